import Basics
import Foundation
import ProcessEngine
import RaftCore
import RaftLog
import Records
import ReplicaCore
import TestCatalogue
import Testing

@testable import Node

/// The log of a node that does not run, as people and programs see it.
@Suite struct LogListingTests {
    private static let newLearner = ConfigurationChange(
        [.init(.addLearner, NodeID(4))],
        context: Array("10.0.0.4:9301".utf8)
    )

    private static let entries = [
        LogEntry(term: 2, index: 1),
        LogEntry(term: 2, index: 2, payload: batch),
        LogEntry(term: 2, index: 3, kind: .configurationChangeV2, payload: newLearner.encoded()),
        LogEntry(term: 2, index: 4, payload: MarkerEntry.void(2).encoded()),
    ]

    /// Two jobs are handed out, then one ends.
    private static let batch: [UInt8] = {
        var writer = ByteWriter()
        var activated = JobActivated.blank
        activated.key = Key(2_251_799_813_685_259)
        activated.worker = "anna"
        activated.deadline = 1_700_000_060_007
        for _ in 0..<2 { Event(activated).write(to: &writer) }
        Event(JobEnded.blank).write(to: &writer)
        let header = BatchEntry.Header(time: 1_700_000_000_123, keyCounter: 5, chain: 0)
        return BatchEntry.encode(header, eventBytes: writer.bytes)
    }()

    /// Gives the folder of a stopped node with these entries in group 1.
    private func withFolder(_ entries: [LogEntry], _ body: (String) throws -> Void) throws {
        let path = FileManager.default.temporaryDirectory.appendingPathComponent("listing-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        do {
            let folder = try DataFolder(path: path)
            let log = try SegmentRaftLog(
                path: "\(path)/log",
                identity: LogIdentity(node: NodeID(folder.identity.nodeID), directory: folder.identity.directoryID),
                options: RaftLogOptions(preallocates: false, segmentBytes: 8_192)
            )
            let members = ClusterConfiguration(voters: [NodeID(1)])
            try log.createGroup(1, incarnation: IncarnationID(1), configuration: members)
            let hardState = HardState(term: 2, vote: NodeID(1))
            try log.append(LogWrite(group: 1, incarnation: IncarnationID(1), hardState: hardState))
            for entry in entries {
                try log.append(LogWrite(group: 1, incarnation: IncarnationID(1), entries: [entry]))
            }
            let committed = HardState(term: 2, vote: NodeID(1), commit: 3)
            try log.append(LogWrite(group: 1, incarnation: IncarnationID(1), hardState: committed))
            log.close()
            try folder.noteLog()
        }
        try body(path)
    }

    private func lines(
        _ folder: String,
        group: UInt32? = nil,
        from first: UInt64? = nil,
        count: Int? = nil,
        showsEvents: Bool = false,
        isJSON: Bool = false
    ) throws -> [String] {
        let selection = LogListing.Selection(
            group: group,
            first: first,
            count: count,
            showsEvents: showsEvents,
            isJSON: isJSON
        )
        let found = Lines()
        try LogListing.show(dataFolder: folder, selection, by: .installed) { found.all.append($0) }
        return found.all
    }

    private final class Lines {
        var all: [String] = []
    }

    @Test func `people see in a line what an entry says`() throws {
        try withFolder(Self.entries) { folder in
            let heading = "group 1: entries 1 to 4, committed at least up to 3, term 2, vote for node 1"
            let shown = [
                "  1  term 2  a leader begins its term",
                "  2  term 2  2023-11-14T22:13:20.123Z  2 × JobActivated, JobEnded",
                "  3  term 2  node 4 becomes a learner (10.0.0.4:9301)",
                "  4  term 2  entry 2 counts as empty",
            ]

            #expect(try lines(folder) == [heading] + shown)
            #expect(try lines(folder, count: 2) == [heading] + shown[2...])
            #expect(try lines(folder, group: 1, from: 2, count: 1) == [heading, shown[1]])
            let events = try lines(folder, from: 2, count: 1, showsEvents: true)
            #expect(events.count == 5)
            #expect(
                events[2] == #"      JobActivated {"jobKey":"2251799813685259","worker":"anna","#
                    + #""deadline":"2023-11-14T22:14:20.007Z","time":"1970-01-01T00:00:00.000Z","hasPlainKey":null}"#
            )
        }
    }

    @Test func `programs get a document for each entry`() throws {
        try withFolder(Self.entries) { folder in
            let documents = try lines(folder, isJSON: true)

            #expect(documents.count == 4)
            #expect(
                documents[0]
                    == #"{"group":1,"index":1,"term":2,"isCommitted":true,"note":"a leader begins its term"}"#
            )
            #expect(documents[1].contains(#""time":"2023-11-14T22:13:20.123Z","events":[{"event":"JobActivated""#))
            #expect(documents[1].contains(#"{"event":"JobEnded","fields":{"jobKey":"0","state":"completed""#))
            #expect(documents[3].contains(#""isCommitted":false"#))
        }
    }

    @Test func `a damaged entry is shown as such, and the others as they are`() throws {
        let long = (1...40 as ClosedRange<UInt64>).map { index in
            LogEntry(term: 2, index: LogIndex(index), payload: [UInt8](repeating: UInt8(100 + index), count: 900))
        }
        try withFolder(long) { folder in
            let names = try FileManager.default.contentsOfDirectory(atPath: "\(folder)/log")
            #expect(names.count > 4)
            for name in names {
                let file = URL(fileURLWithPath: "\(folder)/log/\(name)")
                var bytes = try Data(contentsOf: file)
                guard let place = bytes.range(of: Data(repeating: 110, count: 900)) else { continue }
                bytes[place.lowerBound + 5] ^= 1
                try bytes.write(to: file)
            }

            let shown = try lines(folder)

            #expect(shown.count == 41)
            #expect(shown[10].contains("  10  cannot be read: ") && shown[10].contains("/log/segment-"))
            #expect(shown.filter { $0.contains("cannot be read") }.count == 1)
        }
    }

    @Test func `what cannot be shown is refused in words`() throws {
        try withFolder(Self.entries) { folder in
            let group = #expect(throws: NodeFailure.self) { try lines(folder, group: 7) }
            #expect(group?.description == "This log has no group 7. Use one of 1")
            let running = try DataFolder(path: folder)
            let used = #expect(throws: DataFolderError.self) { try lines(folder) }
            #expect(used?.description.contains("Another process uses") == true)
            withExtendedLifetime(running) {}
        }
        let none = #expect(throws: NodeFailure.self) { try lines("/nowhere") }
        #expect(none?.description.contains("'/nowhere' is not the data folder") == true)
    }
}
