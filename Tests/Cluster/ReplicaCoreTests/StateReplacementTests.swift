import Basics
import RaftCore
import ReplicaCore
import Testing

/// Conversations of a node that needs another member's state.
@Suite struct StateReplacementTests {
    static let names = Transcript.names("replacement")

    @Test(arguments: names) func `a conversation goes as it is written down`(name: String) throws {
        var conversation = Conversation()
        try Transcript.check(name) { try conversation.take($0).map { [$0] } ?? [] }
    }

    @Test func `any member gives its state where a majority has the same, and else only the leader`() {
        #expect(Self.answer(to: .member) == .here([7]))
        #expect(Self.answer(to: .leader) == .notLeader)
        #expect(Self.answer(to: .leader, isLeader: true) == .here([7]))
    }

    @Test func `the search goes on after any number of failures, with rests that double up to a limit`() {
        let timing = StateReplacement.Timing(longestRest: 30_000)
        var search = StateReplacement(StateRepair(atLeast: 0, sources: []), for: NodeID(1), timing: timing)
        var rests: [Int64] = []

        for _ in 0..<100 {
            rests.append(search.failed(now: 0).rawValue)
            let action = search.rested(members: [NodeID(1), NodeID(2)], isDamaged: true, now: 0)
            #expect(action == .ask(NodeID(2), timeout: timing.answer))
        }

        #expect(rests.prefix(6) == [1_000, 2_000, 4_000, 8_000, 16_000, 30_000])
        #expect(rests.last == 30_000)
    }

    @Test func `a damaged state is given to nobody`() {
        #expect(Self.answer(to: .member, isDamaged: true) == .notLeader)
        #expect(Self.answer(to: .leader, isLeader: true, isDamaged: true) == .notLeader)
    }

    @Test func `no snapshot is begun that cannot be new enough`() {
        var isBegun = false
        let answer = StateRequest(atLeast: 9, from: .member).answer(isLeader: true, isDamaged: false, applied: 8) {
            isBegun = true
            return nil
        }

        #expect(answer == .notYet)
        #expect(!isBegun)
        #expect(Self.answer(to: .member, snapshot: nil) == .notYet)
    }

    private static func answer(
        to source: StateRequest.Source,
        isLeader: Bool = false,
        isDamaged: Bool = false,
        snapshot: Snapshot? = Snapshot(data: [7])
    ) -> StateResponse {
        StateRequest(atLeast: 9, from: source).answer(isLeader: isLeader, isDamaged: isDamaged, applied: 9) { snapshot }
    }
}

private struct Conversation {
    private var replacement = StateReplacement(StateRepair(atLeast: 0, sources: []), for: NodeID(1))
    private var members: [NodeID] = []
    private var now: WallTime = 0

    /// - Returns: what is to be done.
    mutating func take(_ line: String) throws -> String? {
        var words = Words(line)
        switch try words.word() {
        case "at": now = WallTime(Int64(try words.number()))
        case "members": members = try words.numbers().map { NodeID($0) }
        case "need":
            let index = LogIndex(try words.number())
            if !words.isAtEnd, try words.word() != "of" { throw words.unreadable() }
            let repair = StateRepair(atLeast: index, sources: try words.numbers().map { NodeID($0) })
            replacement = StateReplacement(repair, for: NodeID(1))
        case "begin": return Self.text(replacement.begin(members: members, now: now))
        case "turned": return Self.text(replacement.turned(now: now))
        case "offer": return Self.text(replacement.answered(.here([UInt8(try words.number())]), now: now))
        case "answer":
            let answers: [String: StateResponse?] = ["not yet": .notYet, "no": .notLeader, "nothing": nil]
            guard let answer = answers[words.text()] else { throw words.unreadable() }
            return Self.text(replacement.answered(answer, now: now))
        case "failed": return "rest until \(replacement.failed(now: now))"
        case "rested":
            let isDamaged = words.text() != "sound"
            return replacement.rested(members: members, isDamaged: isDamaged, now: now).map(Self.text)
        default: throw words.unreadable()
        }
        return nil
    }

    private static func text(_ action: StateReplacement.Action) -> String {
        switch action {
        case .ask(let node, let timeout): "ask \(node), for \(timeout) ms"
        case .fetch(let offer, let node): "fetch \(offer[0]) from \(node)"
        case .wait(let time): "wait until \(time)"
        case .giveUp: "give up"
        }
    }
}
