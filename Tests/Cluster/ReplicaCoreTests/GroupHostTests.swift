import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import TestCatalogue
import Testing

@testable import StateStore

/// Conversations between a host and what surrounds it: its disk, its clock and the other members.
@Suite struct GroupHostTests {
    static let names = Transcript.names("host")

    @Test func `there are conversations`() { #expect(GroupHostTests.names.count >= 10) }

    @Test(arguments: names) func `a conversation goes as it is written down`(name: String) throws {
        let conversation = try HostConversation()
        try Transcript.check(name) { line in
            let actions = try conversation.take(line)
            #expect(conversation.host.checkInvariants() == [], "after: \(line)")
            return actions
        }
    }

    @Test(
        arguments: [
            (LogSurvey(saved: 9, durable: 9_000, first: LogIndex(1), committed: LogIndex(9_000)), 4_904),
            (
                LogSurvey(saved: 9, durable: 9_000, history: 8_500, first: LogIndex(1), committed: LogIndex(9_000)),
                4_404
            ),
            (LogSurvey(saved: 9, durable: 9_000, held: 4_100, first: LogIndex(1), committed: LogIndex(9_000)), nil),
            (LogSurvey(saved: 9, durable: 9_000, first: LogIndex(1), committed: LogIndex(4_500)), 4_500),
            (LogSurvey(saved: 9, durable: 9_000, first: LogIndex(900), committed: LogIndex(9_000)), nil),
            (LogSurvey(saved: 9, durable: 4_096, first: LogIndex(1), committed: LogIndex(9_000)), nil),
            (LogSurvey(saved: 9, durable: 500, first: LogIndex(1), committed: LogIndex(500), heaviest: 400), 400),
            (LogSurvey(saved: 9, durable: 300, first: LogIndex(1), committed: LogIndex(500), heaviest: 400), 300),
            (LogSurvey(saved: 9, durable: 500, first: LogIndex(1), committed: LogIndex(500), damaged: 200), 500),
            (LogSurvey(saved: 9, durable: 500, first: LogIndex(1), committed: LogIndex(600), damaged: 550), nil),
            (LogSurvey(saved: 9, durable: 500, first: LogIndex(201), committed: LogIndex(500), damaged: 200), nil),
        ] as [(LogSurvey, UInt64?)]
    )
    func `the log keeps what somebody needs, and a tail`(survey: LogSurvey, through: UInt64?) {
        #expect(survey.cut(tail: 4_096)?.rawValue == through)
    }
}

/// Node 1 of three, a follower, unless it is said to be alone.
private final class HostConversation {
    private var harness: ReplicaHarness
    private(set) var host: GroupHost
    private var start: WallTime
    private var now: Int64 = 0
    private var work: LogWork?

    init() throws {
        harness = try ReplicaHarness(voters: [1, 2, 3])
        start = harness.time
        host = GroupHost(replica: harness.replica, timing: HostTiming(), time: start)
    }

    private func step(_ inputs: [HostInput]) throws -> [String] {
        var result: [String] = []
        var inputs = inputs
        var results: [HostInput] = []
        repeat {
            let actions = try host.step(inputs, time: start + now)
            inputs = []
            results = []
            for action in actions {
                if case .replica(.save) = action { results.append(.replica(.saved)) }
                if case .write(let work) = action { self.work = work }
                if let text = Self.text(action) { result.append(text) }
            }
        } while host.finishStep(results, isCheckpointDue: false, time: start + now)
        return result
    }

    func take(_ line: String) throws -> [String] {
        var words = Words(line)
        switch try words.word() {
        case "alone":
            harness = try ReplicaHarness()
            start = harness.time
            host = GroupHost(replica: harness.replica, timing: HostTiming(), time: start)
            return []
        case "at":
            now = Int64(try words.number())
            return try step([])
        // Time in which something was done.
        case "busy":
            now = Int64(try words.number())
            host.rested(time: start + now)
            return []
        // When the actions of the last step were carried out, and what came of that.
        case "finish": return [finish(at: start + Int64(try words.number()), words.text())]
        case "append": return try step([.replica(.received(try append(&words)))])
        case "heartbeat":
            let heartbeat = Heartbeat(commit: LogIndex(try words.number()))
            return try step([.replica(.received(message(.heartbeat(heartbeat))))])
        case "publish":
            let message = Command.publishMessage(.init(name: "m", timeToLiveMilliseconds: 600_000))
            return try step([.replica(harness.submission(harness.newRequest(), message))])
        case "written":
            guard let work else { throw words.unreadable() }
            if let hardState = work.hardState { harness.storage.set(hardState) }
            harness.storage.append(work.append.entries)
            self.work = nil
            return try step([.written])
        case "full": return try step([.noSpace("the disk is full")])
        case "checkpoint-due": return try step([.checkpointDue])
        case "checkpointed": return try step([.checkpointed])
        case "checkpoint-failed": return try step([.checkpointFailed("a page is damaged")])
        case "damage": return try step([.replica(.damageFound("a row is wrong"))])
        case "fetched":
            return try step([.stateFetched(LogIndex(try words.number()), from: NodeID(try words.number()))])
        case "installed": return try step([.stateInstalled(try state(at: try words.number()))])
        case "unusable": return try step([.stateRefused(isDamaged: true)])
        case "no-space-for-it": return try step([.stateRefused(isDamaged: false)])
        case "survey":
            let (durable, saved) = (LogIndex(try words.number()), LogIndex(try words.number()))
            let survey = LogSurvey(saved: saved, durable: durable, first: LogIndex(1), committed: durable)
            return try step([.surveyed(survey)])
        default: throw words.unreadable()
        }
    }

    private func finish(at time: WallTime, _ news: String) -> String {
        let results: [HostInput] = news == "survey-due" ? [.surveyDue] : []
        if host.finishStep(results, isCheckpointDue: news == "checkpoint-due", time: time) { return "the turn goes on" }
        return host.wakeTime <= time ? "the turn ends, and the next one comes at once" : "the turn ends"
    }

    /// `append 3 2 commit 4`: two entries from the third on, by node 2, which leads.
    private func append(_ words: inout Words) throws -> RaftMessage {
        let (first, count) = (try words.number(), try words.number())
        let commit = LogIndex(try words.number(after: "commit") ?? 0)
        let entries = (first..<(first + count)).map { LogEntry(term: Term(5), index: LogIndex($0), payload: []) }
        let previous = EntryID(term: first == 1 ? .zero : Term(5), index: LogIndex(first - 1))
        return message(.appendRequest(AppendRequest(previous: previous, commit: commit, entries: entries)))
    }

    private func message(_ body: RaftMessage.Body) -> RaftMessage {
        RaftMessage(
            group: GroupID(1),
            incarnation: RaftConfiguration(id: NodeID(1), group: GroupID(1)).incarnation,
            from: NodeID(2),
            to: NodeID(1),
            term: Term(5),
            body: body
        )
    }

    /// Another member's state as of an entry.
    private func state(at index: UInt64) throws -> SQLiteState {
        let state = try SQLiteState.inMemory()
        try state.begin()
        var position = state.position
        position.appliedIndex = LogIndex(index)
        position.appliedTerm = 5
        try state.commit(position)
        return state
    }

    private static func text(_ action: HostAction) -> String? {
        switch action {
        case .replica(let action): text(action)
        case .write(let work):
            "write \(work.append.entries.count) entries"
                + (work.hardState.map { ", committed \($0.commit)" } ?? "")
        case .checkpoint: "checkpoint"
        case .survey: "survey"
        case .commitDurably: "commit durably"
        case .cutLog(let index): "cut the log through \(index)"
        case .leadershipEnded: "leadership ended"
        case .installState: "install the state"
        case .dropState: "drop the state"
        case .stateChanged: "the state changed"
        case .report(.paused(let milliseconds)): "paused for \(milliseconds) ms"
        case .report(.logFull): "the log is full"
        case .report(.logHasSpace): "the log has space"
        }
    }

    /// Nil for what other suites look at.
    private static func text(_ action: ReplicaAction) -> String? {
        switch action {
        case .send(let messages): "send \(messages.map { text($0.body) }.joined(separator: ", "))"
        case .answer(_, let outcome): "answer: \(outcome)".split(separator: "(").first.map(String.init)
        case .repair(let repair):
            "fetch a state from \(repair.atLeast) on"
                + (repair.sources.isEmpty ? "" : ", of \(repair.sources.map { "\($0)" }.joined(separator: " "))")
        case .becameLeader: "became leader"
        case .lostLeadership: "lost leadership"
        default: nil
        }
    }

    private static func text(_ body: RaftMessage.Body) -> String {
        "\(body)".split(separator: "(").first.map(String.init) ?? ""
    }
}
