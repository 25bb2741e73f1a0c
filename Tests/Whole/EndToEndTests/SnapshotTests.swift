import Basics
import Foundation
import InstalledFeatures
import JSON
import Node
import ProcessKit
import SQLite
import Testing
import Tiers

@testable import StateStore

/// Nodes that get their state as a snapshot: one that joins, one whose own is damaged.
@Suite(.timeLimit(.minutes(10))) struct SnapshotTests {
    private static func createInstances(_ cluster: TestCluster) async throws {
        try await cluster[1].deploy(Locations.example("one-task"))
        for _ in 0..<5 {
            try await cluster[1].call(.post("/v2/process-instances", #"{"processDefinitionId":"one-task"}"#))
        }
    }

    /// How many instances a node shows.
    private static func count(_ server: TestServer) async throws -> Int64? {
        let reply = try await server.send(.post("/v2/process-instances/search"))
        return reply.status == 200 ? reply.json["page"]["totalItems"].int64Value : nil
    }

    /// Lets the spare server join as node 4, and starts it.
    private static func join(_ cluster: TestCluster) async throws -> TestServer {
        try await cluster.issue(4)
        let port = try ReservedPort.next()
        try await cluster.command([
            "cluster", "join", "--data", cluster[4].data, "--certs", "\(cluster.folder)/certs4", "--address",
            "127.0.0.1:\(port)", "--server", cluster[1].url,
        ])
        try await onOwnThread { try cluster[4].launch() }
        return cluster[4]
    }

    @Test(arguments: [1, 3])
    func `a node that joins gets the states as snapshots, and then its vote`(groups: Int) async throws {
        try await TestCluster.with(groups: groups, spares: 1) { cluster in
            try await cluster.start(1, 2, 3)
            try await Self.createInstances(cluster)

            let joiner = try await Self.join(cluster)

            let promoted = try await cluster.client(["cluster", "promote", "4"], node: 1)
            #expect(promoted.ending == .exited(0), "\(promoted)\n\(joiner.log)")
            #expect(try await Self.count(joiner) == 5)
            #expect(joiner.log.contains("fetched a snapshot") && joiner.log.contains("installed a snapshot"))
        }
    }

    @Test(.long)
    func `a damaged page that is met while a snapshot is made is reported, and does not spread`() async throws {
        try await TestCluster.with(spares: 1) { cluster in
            // given: a leader with a changed byte in a variable that nobody reads, and no scan that would find it
            try await cluster.start(1, 2, 3)
            try await Self.createInstances(cluster)
            let padding = String(repeating: "-", count: 20_000)
            _ = try await cluster[1].create("one-task", variables: #"{"note":"\#(padding)needle\#(padding)"}"#)
            // This search waits until the node has saved the variable.
            try await cluster[1].call(.post("/v2/variables/search"))
            try await cluster[1].stop()
            let file = URL(fileURLWithPath: "\(cluster[1].data)/state/1/0/state.db")
            try SQLiteState(folder: file.deletingLastPathComponent().path, schema: Installation.installed.schema)
                .database
                .execute("PRAGMA wal_checkpoint(TRUNCATE)")
            var bytes = try Data(contentsOf: file)
            bytes[try #require(bytes.range(of: Data("needle".utf8))).lowerBound] ^= 0x20
            try bytes.write(to: file)
            try await cluster.start(1) { _ in ["--scan-interval", "3600"] }
            try await cluster.command(["cluster", "transfer-leader", "--to", "1", "--server", cluster[1].url])
            try #require(!cluster[1].log.contains("damage"))

            // when
            let joiner = try await Self.join(cluster)

            // then
            try await cluster.untilLogged(1, "damage was found in this node's files", "state.db")
            try await cluster.untilLogged(1, "replaced the damaged state from another member")
            try await cluster.untilLogged(4, "installed a snapshot", "group=1")
            let variables = try await eventually("the variable on the new node") {
                let reply = try await joiner.send(.post("/v2/variables/search?truncateValues=false"))
                return reply.status == 200 ? String(decoding: reply.body, as: UTF8.self) : nil
            }
            #expect(variables.contains("-needle-"))
        }
    }

    @Test func `a damaged state is replaced by the leader's, and what the node has promised stays`() async throws {
        try await TestCluster.with { cluster in
            try await cluster.start(1, 2, 3)
            _ = try await cluster.client(["cluster", "transfer-leader", "--to", "1"], node: 1)
            try await Self.createInstances(cluster)
            let busy = try await run([Locations.binary, "cluster", "reset-state", "--data", cluster[3].data])
            #expect(busy.ending == .exited(2) && busy.errors.contains("Another process uses"), "\(busy)")
            try await cluster[3].stop()
            for group in [0, 1] {
                let file = "\(cluster[3].data)/state/\(group)/0/state.db"
                try Data(repeating: 7, count: 65_536).write(to: URL(fileURLWithPath: file))
            }
            // A start would do the same by itself.
            try await cluster[1].call(.post("/v2/process-instances", #"{"processDefinitionId":"one-task"}"#))

            // On a busy machine the leader may change at any time.
            let before = try await cluster.leader()
            let reset = try await cluster.command(["cluster", "reset-state", "--data", cluster[3].data])
            let after = try await cluster.leader()

            let namesLeader = [before, after].contains { reset.output.contains("group 1: the state of node \($0),") }
            #expect(reset.lines.count == 3 && namesLeader, "\(reset)")
            try await onOwnThread { try cluster[3].launch() }
            for node in 1...3 { try await cluster.untilHealthy(node) }
            #expect(try await Self.count(cluster[3]) == 6)
            // It votes and leads like any other.
            _ = try await eventually("the lead at node 3") {
                try await cluster.client(["cluster", "transfer-leader", "--to", "3"], node: 1).isSuccess ? true : nil
            }
            try await cluster[2].stop()
            try await cluster[3].call(.post("/v2/process-instances", #"{"processDefinitionId":"one-task"}"#))
            #expect(try await Self.count(cluster[1]) == 7)
        }
    }

    @Test func `a node that lacks a segment in the middle of its log names it and repairs itself`() async throws {
        try await TestCluster.with { cluster in
            // given: a log of three segments or more, filled with what hardly compresses
            try await cluster.start(1, 2, 3)
            try await Self.createInstances(cluster)
            var random = SplitMix64(seed: 1)
            let noise = (0..<125_000).map { _ in random.next() }.withUnsafeBytes { Data($0).base64EncodedString() }
            let body = #"{"processDefinitionId":"one-task","variables":{"noise":"\#(noise)"}}"#
            for _ in 0..<18 { try await cluster[3].call(.post("/v2/process-instances", body)) }
            #expect(try await Self.count(cluster[3]) == 23)
            try await cluster[3].stop()
            try #require(FileManager.default.fileExists(atPath: "\(cluster[3].data)/log/segment-0000000003.log"))

            // when
            try FileManager.default.removeItem(atPath: "\(cluster[3].data)/log/segment-0000000002.log")
            try await onOwnThread { try cluster[3].launch() }

            // then: it has everything, and counts towards the quorum
            for node in 1...3 { try await cluster.untilHealthy(node) }
            #expect(cluster[3].log.contains("Segment 2 of the log is missing"))
            try await cluster[2].stop()
            try await cluster[3].call(.post("/v2/process-instances", #"{"processDefinitionId":"one-task"}"#))
            #expect(try await Self.count(cluster[3]) == 24)
        }
    }

    @Test func `what has no copy elsewhere, or a damaged log, is not thrown away`() async throws {
        let folder = try Locations.temporaryFolder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try await TestServer.with(data: "\(folder)/alone") { server in
            try await server.start()
            try await server.stop()
            let alone = try await run([Locations.binary, "cluster", "reset-state", "--data", server.data])
            #expect(alone.ending == .exited(2) && alone.errors.contains("data folder of a cluster's node"), "\(alone)")
        }
        let missing = try await run([Locations.binary, "cluster", "reset-state", "--data", "\(folder)/none"])
        #expect(missing.ending == .exited(2), "\(missing)")
        #expect(!FileManager.default.fileExists(atPath: "\(folder)/none"))
        try await TestCluster.with { cluster in
            try await cluster.start(1, 2, 3)
            try await cluster[3].stop()
            let log = "\(cluster[3].data)/log"
            for name in try FileManager.default.contentsOfDirectory(atPath: log) where name.hasSuffix(".log") {
                let handle = try FileHandle(forWritingTo: URL(fileURLWithPath: "\(log)/\(name)"))
                // The first write, behind the header: there are others behind it.
                try handle.seek(toOffset: 100)
                try handle.write(contentsOf: Data(repeating: 9, count: 16))
                try handle.close()
            }
            let damaged = try await run([Locations.binary, "cluster", "reset-state", "--data", cluster[3].data])
            #expect(damaged.ending == .exited(2) && damaged.errors.contains("cluster remove 3"), "\(damaged)")
            #expect(FileManager.default.fileExists(atPath: "\(cluster[3].data)/state/1/0/state.db"))
        }
    }
}
