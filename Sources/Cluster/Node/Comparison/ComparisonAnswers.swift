import Basics
import Comparison
import Networking
import ReplicaCore
import Synchronization

/// Answers comparison queries about this node's states.
struct ComparisonAnswers: Sendable {
    let groups: NodeGroups
    /// Reading blocks, so it has threads of its own.
    let threads: BlockingPool
    let clock: NodeClock

    func answer(_ question: ComparisonQuestion, _ group: GroupID, _ session: UInt64) async -> ComparisonAnswer {
        guard let runner = groups[group], runner.isHosted else { return .failed("it has no group \(group)") }
        let view = runner.view.withLock { $0 }
        if let damage = view.damage {
            return .failed("its state is wrong and is being replaced by another member's: \(damage)")
        }
        if let block = view.block { return .failed("its state stands still: \(block)") }
        let comparison = runner.comparison
        switch question {
        case .prepare:
            let answer = comparison.begin(session, now: clock.now)
            if answer == .taken { runner.post(.showState) }
            return answer
        case .check:
            runner.post(.checkStates)
            return .taken
        default:
            let now = clock.now
            let answer = try? await threads.run { comparison.answer(question, session, now: now) }
            return answer ?? .failed("it is stopping")
        }
    }
}
