import Basics
import Foundation
import RaftCore
import RaftLog
import Testing

/// A log that is looked at while its node does not run.
struct StoppedLogTests {
    private static func files(_ fixture: LogFixture) throws -> [String: Data] {
        let names = try FileManager.default.contentsOfDirectory(atPath: fixture.folder.path)
        return Dictionary(
            uniqueKeysWithValues: try names.map {
                ($0, try Data(contentsOf: URL(fileURLWithPath: fixture.path($0))))
            }
        )
    }

    @Test func `it shows what a crash has left, changes nothing, and keeps others out`() throws {
        let running = try LogFixture()
        let log = try running.open()
        try log.createGroup(.one, incarnation: .first, configuration: .three)
        for index in 1...150 as ClosedRange<UInt64> {
            let hardState = HardState(term: Term(1), commit: LogIndex(index - 1))
            try log.append(.one(hardState, entries: .run(index...index, term: 1, payloadBytes: 500)))
        }
        try log.compact(.one, incarnation: .first, through: LogIndex(20), configuration: .three)
        let left = try LogFixture()
        for (name, bytes) in try Self.files(running) { try bytes.write(to: URL(fileURLWithPath: left.path(name))) }
        let before = try Self.files(left)
        #expect(before.count > 3)

        let stopped = try StoppedLog(path: left.folder.path, identity: LogFixture.identity)
        let error = #expect(throws: RaftLogError.self) { try left.open() }
        let entries = try stopped.entries(of: .one, from: LogIndex(21), through: LogIndex(150), maxBytes: .max)

        #expect(error?.code == .locked)
        #expect(try stopped.groups == [log.status(of: .one)])
        #expect(try entries == log.all())
        #expect(try Self.files(left) == before)
        log.close()
    }

    @Test func `a folder without a log, and the log of another node, are refused`() throws {
        let fixture = try LogFixture()
        let missing = #expect(throws: RaftLogError.self) {
            try StoppedLog(path: fixture.folder.path, identity: LogFixture.identity)
        }
        try fixture.openWithEntries(3).close()
        let foreign = #expect(throws: RaftLogError.self) {
            try StoppedLog(path: fixture.folder.path, identity: LogIdentity(node: NodeID(2), directory: 5))
        }

        #expect(missing?.code == .corrupted)
        #expect(foreign?.code == .foreignIdentity)
    }
}
