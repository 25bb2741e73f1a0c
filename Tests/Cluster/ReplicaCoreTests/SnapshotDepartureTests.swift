import Basics
import RaftCore
import ReplicaCore
import Testing

/// Conversations about the snapshot that a replica offers to others.
@Suite struct SnapshotDepartureTests {
    static let names = Transcript.names("departure")

    @Test(arguments: names) func `a conversation goes as it is written down`(name: String) throws {
        var conversation = Conversation()
        try Transcript.check(name) { line in
            let found = try conversation.take(line)
            #expect(conversation.departure.checkInvariants() == [], "after: \(line)")
            return found.map { [$0] } ?? []
        }
    }

    @Test func `a log that was held too late is noticed`() {
        var departure = SnapshotDeparture()
        _ = departure.asked(atLeast: 5, durable: 7, isDamaged: false, now: 1)
        _ = departure.made(Conversation.snapshot(6), number: 1, now: 2)

        #expect(departure.checkInvariants().count == 1)
    }
}

private struct Conversation {
    var departure = SnapshotDeparture()
    private var now: WallTime = 0

    static func snapshot(_ index: UInt64) -> Snapshot {
        Snapshot(
            metadata: SnapshotMetadata(index: LogIndex(index), term: Term(1), configuration: ClusterConfiguration())
        )
    }

    /// - Returns: what is to be done, or the answer.
    mutating func take(_ line: String) throws -> String? {
        var words = Words(line)
        switch try words.word() {
        case "at": now = WallTime(Int64(try words.number()))
        case "ask":
            let index = LogIndex(try words.number())
            let durable = LogIndex(try words.number(after: "durable") ?? 0)
            let isDamaged = words.text() == "damaged"
            return departure.asked(atLeast: index, durable: durable, isDamaged: isDamaged, now: now).map(Self.text)
        case "behind":
            return departure.historyLags(number: try words.number(), now: now) ? "wait" : "give up"
        case "made":
            let number = try words.number()
            guard let index = try words.number(after: "as") else { throw words.unreadable() }
            return departure.made(Self.snapshot(index), number: number, now: now).map(Self.text)
        case "failed":
            return departure.failed(number: try words.number()) ? "it matters" : "it does not matter"
        case "read": return departure.read(number: try words.number(), now: now) ? "it is here" : "it is gone"
        case "replaced": departure.replaced()
        case "log":
            let index = departure.heldIndex(now: now)
            return index == .max ? "nobody needs the log" : "the log is held behind \(index)"
        default: throw words.unreadable()
        }
        return nil
    }

    private static func text(_ action: SnapshotDeparture.Action) -> String {
        switch action {
        case .offer(let snapshot): "offer \(snapshot.metadata.index)"
        case .make(let number): "make \(number)"
        case .remove(let number): "remove the files of \(number)"
        }
    }
}
