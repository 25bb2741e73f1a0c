import Basics
import RaftCore
import ReplicaCore
import Testing

/// Conversations about snapshots on their way to a replica.
@Suite struct SnapshotArrivalTests {
    static let names = Transcript.names("arrival")

    @Test(arguments: names) func `a conversation goes as it is written down`(name: String) throws {
        var arrival = SnapshotArrival()
        try Transcript.check(name) { try Self.take($0, &arrival).map { [Self.text($0)] } ?? [] }
    }

    private static func take(_ line: String, _ arrival: inout SnapshotArrival) throws -> SnapshotArrival.Action? {
        var words = Words(line)
        switch try words.word() {
        case "offer":
            let index = try words.number()
            let node = try words.number(after: "by") ?? 0
            let term = try words.number(after: "term") ?? 0
            return arrival.offered(message(index, node, term), committed: .zero)
        case "fetched": return arrival.fetched(term: Term(try words.number(after: "term") ?? 0))
        case "failed": return arrival.failed()
        case "turned": return arrival.turned(committed: LogIndex(try words.number(after: "committed") ?? 0))
        case "take": if !arrival.take() { throw words.unreadable() }
        case "installed": return arrival.installed()
        case "removed": arrival.removed()
        default: throw words.unreadable()
        }
        return nil
    }

    private static func message(_ index: UInt64, _ node: UInt64, _ term: UInt64) -> RaftMessage {
        let metadata = SnapshotMetadata(index: LogIndex(index), term: Term(1), configuration: ClusterConfiguration())
        return RaftMessage(
            group: GroupID(1),
            incarnation: IncarnationID(1),
            from: NodeID(node),
            to: NodeID(1),
            term: Term(term),
            body: .snapshot(Snapshot(metadata: metadata, data: [UInt8(index)]))
        )
    }

    private static func text(_ action: SnapshotArrival.Action) -> String {
        switch action {
        case .fetch(let snapshot, let node): "fetch \(snapshot.metadata.index) from \(node)"
        case .post(let message):
            if case .snapshot(let snapshot) = message.body {
                "give \(snapshot.metadata.index) to the replica, in the name of \(message.from) in term \(message.term)"
            } else {
                "give something else to the replica"
            }
        case .remove: "remove the files"
        case .decline(let node): "decline what \(node) offered"
        }
    }
}
