import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import StateMachine

/// A leader of three whose messages move only when a line of a trace file says so. Requests count from 1.
final class BatchConversation {
    private let trio: Trio
    private let leader: ReplicaHarness
    private var requests: [RequestID] = []
    private var answered: Set<Int> = []
    /// What the followers have replied, and the leader has not heard yet.
    private var replies: [RaftMessage] = []

    init() throws {
        var limits = ReplicaLimits()
        limits.openBatches = 8
        trio = try Trio(limits: limits)
        leader = try trio.elect(among: [1, 2, 3])
        try leader.define()
        try trio.settle()
    }

    /// - Returns: the answers that the line leads to, and how many batches are in flight then.
    func take(_ line: String) throws -> [String] {
        var words = Words(line)
        switch try words.word() {
        case "create": for _ in 0..<(try words.number()) { try submit(ReplicaHarness.create) }
        case "cancel":
            guard let instance = leader.created(requests[Int(try words.number()) - 1]) else { throw words.unreadable() }
            try submit(.cancelInstance(instance))
        case "replicate":
            for message in leader.takeOutgoing() { try trio[message.to.rawValue].step([.received(message)]) }
            replies += followers.flatMap { $0.takeOutgoing() }
        case "acknowledge":
            try leader.step(replies.map { .received($0) })
            replies = []
        case "depose": try depose()
        default: throw words.unreadable()
        }
        let inFlight = leader.replica.reachedIndex.rawValue - leader.replica.position.appliedIndex.rawValue
        return newAnswers() + ["\(inFlight) in flight"]
    }

    private var followers: [ReplicaHarness] { trio.members.filter { $0 !== leader } }

    private func submit(_ command: Command) throws {
        requests.append(try leader.submit(command))
        try leader.pass(milliseconds: ReplicaLimits().openBatchMilliseconds)
    }

    private func depose() throws {
        trio.isolated = [leader.id.rawValue]
        let successor = try trio.elect(among: followers.map(\.id.rawValue))
        trio.isolated = []
        for _ in 0..<5 {
            try successor.tick()
            try trio.settle()
        }
    }

    private func newAnswers() -> [String] {
        requests.enumerated().compactMap { place, id in
            guard let outcome = leader.answers[id], answered.insert(place).inserted else { return nil }
            let text =
                switch outcome {
                case .answered(.rejected): "rejected"
                case .answered: "done"
                default: leader.isRefused(id) ? "not executed" : "\(outcome)"
                }
            return "request \(place + 1): \(text)"
        }
    }
}
