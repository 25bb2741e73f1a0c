import Basics
import ProcessKit
import Synchronization

/// The conditions of all links, as senders on any thread look them up.
final class LinkTable: Sendable {
    private struct State {
        var conditions: [[LinkCondition]]
        var random = SplitMix64(seed: 20_260)
        /// When the line with a bandwidth has sent its queue: towards the higher nodes, and towards the lower ones.
        var lineFreeAt: [Int64] = [0, 0]
    }

    /// What happens to one packet.
    enum Fate: Hashable, Sendable {
        case passed
        case dropped
        /// Forwarded after a delay in nanoseconds.
        case delayed(Int64)
    }

    /// A line drops the packets that would wait longer, in nanoseconds.
    private static let longestQueue: Int64 = 100_000_000

    private let state: Mutex<State>

    init(nodes: Int) {
        let row = [LinkCondition](repeating: .good, count: nodes)
        self.state = Mutex(State(conditions: [[LinkCondition]](repeating: row, count: nodes)))
    }

    func set(_ condition: LinkCondition, from: Int, to: Int) {
        self.state.withLock { $0.conditions[from][to] = condition }
    }

    func condition(from: Int, to: Int) -> LinkCondition { self.state.withLock { $0.conditions[from][to] } }

    /// Decides for one packet.
    func fate(from: Int, to: Int, bytes: Int = 0, now: Int64 = MonotonicClock.nanoseconds()) -> Fate {
        self.state.withLock { state in
            let condition = state.conditions[from][to]
            if condition.isCut { return .dropped }
            if condition.loss > 0, state.random.fraction() < condition.loss { return .dropped }
            var delay = Int64(condition.delay * 1_000_000_000)
            if let bandwidth = condition.bandwidth {
                let direction = from < to ? 0 : 1
                let start = max(now, state.lineFreeAt[direction])
                guard start - now <= Self.longestQueue else { return .dropped }
                state.lineFreeAt[direction] = start + Int64(Double(bytes) * 1_000_000_000 / bandwidth)
                delay += state.lineFreeAt[direction] - now
            }
            return delay > 0 ? .delayed(delay) : .passed
        }
    }
}
