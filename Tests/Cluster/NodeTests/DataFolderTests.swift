import Basics
import Foundation
import Gateway
import Glibc
import InstalledFeatures
import System
import Testing

@testable import Node

/// Runs `body` with the path of a folder that does not exist yet, and removes it behind it.
private func withFolder(_ body: (String) throws -> Void) throws {
    let parent = "\(FileManager.default.temporaryDirectory.path)/thalweg-test-\(UUID().uuidString)"
    try FileManager.default.createDirectory(atPath: parent, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: parent) }
    try body("\(parent)/data")
}

/// What opening throws as text; empty if nothing.
private func refusal(_ folder: String) -> String {
    do {
        _ = try DataFolder(path: folder)
        return ""
    } catch {
        return String(describing: error)
    }
}

private func write(_ text: String, _ path: String) throws { try Data(text.utf8).write(to: URL(fileURLWithPath: path)) }

/// All names and bytes of a folder.
private func contents(_ folder: String) throws -> [String: Data] {
    var found: [String: Data] = [:]
    for name in try FileManager.default.subpathsOfDirectory(atPath: folder) {
        found[name] = FileManager.default.contents(atPath: "\(folder)/\(name)") ?? Data()
    }
    return found
}

private func cluster(_ node: UInt64 = 2) throws -> ClusterSettings {
    try ClusterSettings(
        founder: node,
        clusterID: "9f3c01d2a4b56e78",
        certificates: "/c",
        members: try ClusterSettings.members("1=a:1,2=b:1,3=c:1"),
        listen: nil
    )
}

@Suite struct DataFolderTests {
    @Test func `a start that fails late leaves no threads behind that hold the folder`() throws {
        try withFolder { folder in
            // Its certificates are nowhere, which is noticed when everything else runs.
            try ClusterSettings.initialize(folder: folder, settings: try cluster())
            let configuration = NodeConfiguration(
                installation: .installed,
                dataFolder: folder,
                historyRetention: .seconds(60),
                host: "127.0.0.1",
                version: "test",
                onFailure: { _ in }
            )
            let logger = Logger.silent
            #expect(throws: (any Error).self) { try ThalwegNode(configuration: configuration, logger: logger) }

            // The last thread may take a moment until it has ended.
            let end = ContinuousClock.now + .seconds(20)
            while !refusal(folder).isEmpty, ContinuousClock.now < end { sched_yield() }
            #expect(refusal(folder).isEmpty)
        }
    }

    @Test func `a folder is the same server's when it is opened again`() throws {
        try withFolder { folder in
            let first = try DataFolder(path: folder).identity

            let again = try DataFolder(path: folder)

            #expect(again.identity == first)
            #expect(!again.hasLog)
        }
    }

    // MARK: Format

    @Test(arguments: ["0", "-1", "1", "999", "", "two"])
    func `another format is refused, and the folder is left as it is`(format: String) throws {
        try withFolder { folder in
            _ = try DataFolder(path: folder)
            try write("\(format)\n", "\(folder)/format")
            try write("before", "\(folder)/lock")
            let before = try contents(folder)

            let text = refusal(folder)

            #expect(text.contains("format"), "\(text)")
            #expect(try contents(folder) == before)
        }
    }

    @Test(arguments: ["", "a", "a 1", "a b c", "a 1 xyz", "a 1 ff other", "a 1 ff log log"])
    func `another identity is refused, and the folder is left as it is`(text: String) throws {
        try withFolder { folder in
            _ = try DataFolder(path: folder)
            try write("\(text)\n", "\(folder)/identity")
            let before = try contents(folder)

            #expect(refusal(folder).contains("instead of a cluster, a node and a folder"))
            #expect(try contents(folder) == before)
        }
    }

    @Test func `data without an identity is not taken for a new folder`() throws {
        try withFolder { folder in
            _ = try DataFolder(path: folder)
            try write("data", "\(folder)/log/segment-0000000001.log")
            try FileManager.default.removeItem(atPath: "\(folder)/identity")

            let text = refusal(folder)

            #expect(text.contains("'identity'") && text.contains("backup"), "\(text)")
            #expect(!FileManager.default.fileExists(atPath: "\(folder)/identity"))
        }
    }

    // MARK: Amnesia

    @Test(arguments: [true, false])
    func `a server that has had a log does not start without it`(isEmptyFile: Bool) throws {
        try withFolder { folder in
            try DataFolder(path: folder).noteLog()
            if isEmptyFile { try write("", "\(folder)/log/segment-0000000001.log") }
            let before = try contents(folder)

            let text = refusal(folder)

            #expect(text.contains("what this server acknowledged") && text.contains("backup"), "\(text)")
            #expect(try contents(folder) == before)
        }
    }

    @Test func `a node of a cluster that has forgotten its promises says how it is replaced`() throws {
        try withFolder { folder in
            try ClusterSettings.initialize(folder: folder, settings: try cluster())
            try DataFolder(path: folder).noteLog()

            let text = refusal(folder)

            #expect(text.contains("thalweg cluster remove 2") && text.contains("thalweg cluster join"), "\(text)")
        }
    }

    @Test func `the mark of the log stays beside that of the cluster`() throws {
        try withFolder { folder in
            try ClusterSettings.initialize(folder: folder, settings: try cluster())
            let open = try DataFolder(path: folder)
            try open.noteLog()
            try write("log", "\(folder)/log/segment-0000000001.log")

            let file = try #require(try DataFolder.readIdentity(folder))

            #expect(file.marks == [.cluster, .log])
            #expect(file.identity == open.identity)
            #expect(IdentityFile(text: file.text) == file)
        }
    }

    // MARK: Emptied folders

    @Test func `the emptied folder of a cluster's node does not become a server of its own`() throws {
        try withFolder { folder in
            try ClusterSettings.initialize(folder: folder, settings: try cluster())
            try FileManager.default.removeItem(atPath: folder)
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)

            let text = refusal(folder + "/")

            #expect(text.contains("node 2 of cluster 9f3c01d2a4b56e78") && text.contains("\(folder).node"), "\(text)")
            #expect(try contents(folder).isEmpty)
            try FileManager.default.removeItem(atPath: "\(folder).node")
            #expect(refusal(folder).isEmpty)
        }
    }

    @Test func `a founder is not formatted twice, a joiner may take its place`() throws {
        try withFolder { folder in
            try ClusterSettings.initialize(folder: folder, settings: try cluster())
            try FileManager.default.removeItem(atPath: folder)

            let error = #expect(throws: DataFolderError.self) {
                try ClusterSettings.initialize(folder: folder, settings: try cluster())
            }
            #expect(error?.description.contains("cluster join") == true)
            #expect(!FileManager.default.fileExists(atPath: folder))

            let joiner = try ClusterSettings(
                joiner: 4,
                clusterID: "9f3c01d2a4b56e78",
                certificates: "/c",
                address: try #require(NodeAddress("d:1")),
                members: try ClusterSettings.members("1=a:1,3=c:1")
            )
            try ClusterSettings.initialize(folder: folder, settings: joiner)
            #expect(FolderOwner.read(of: folder) == joiner.owner)
            #expect(refusal(folder).isEmpty)
        }
    }

    // MARK: The place

    @Test func `a folder that stays is not missed`() throws {
        try withFolder { folder in
            let place = try DataFolder(path: folder).place
            try write("more", "\(folder)/log/segment-0000000001.log")

            #expect(place.loss() == nil)
        }
    }

    @Test func `a folder that is removed or replaced is missed`() throws {
        try withFolder { folder in
            let place = try DataFolder(path: folder).place
            try FileManager.default.moveItem(atPath: folder, toPath: "\(folder)-moved")
            let gone = place.loss()
            try FileManager.default.copyItem(atPath: "\(folder)-moved", toPath: folder)
            let replaced = place.loss()
            try FileManager.default.removeItem(atPath: folder)
            try FileManager.default.moveItem(atPath: "\(folder)-moved", toPath: folder)

            #expect(gone?.contains("is gone") == true, "\(gone ?? "")")
            #expect(replaced?.contains("was replaced") == true, "\(replaced ?? "")")
            #expect(place.loss() == nil)
        }
    }
}

@Suite struct TimeCheckTests {
    @Test(arguments: [(0, nil), (2_500, nil), (9_000, 8_000)] as [(GroupTime, Int64?)])
    func `a group's time stands still if it is well ahead of the node's date`(group: GroupTime, expected: Int64?) {
        #expect(TimeCheck.standstill(groupTime: group, date: 1_000) == expected)
    }

    @Test func `a clock that is told to be ahead is`() {
        let plain = NodeClock()
        let ahead = NodeClock(ahead: 3_600_000)

        #expect(abs(ahead.now - plain.now - 3_600_000) < 1_000)
        #expect(abs(plain.now - NodeClock.wall) < 1_000)
    }

    @Test func `a clock can be moved on, never back`() {
        let clock = NodeClock()
        let copy = clock

        #expect(clock.move(to: clock.now + 3_600_000))
        #expect(abs(copy.now - NodeClock.wall - 3_600_000) < 1_000)
        #expect(!clock.move(to: NodeClock.wall))
    }
}
