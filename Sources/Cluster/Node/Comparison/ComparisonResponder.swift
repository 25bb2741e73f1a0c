import Basics
import Comparison
import StateStore
import Synchronization

/// Answers comparison queries about one group's state. Serves one comparison at a time, and holds a read transaction,
/// which pins the write-ahead file, until it ends or times out.
final class ComparisonResponder: Sendable {
    /// A comparison ends after this long without a query, or after `longestMilliseconds` in any case.
    private static let idleMilliseconds: Int64 = 10_000
    private static let longestMilliseconds: Int64 = 600_000
    /// How long to work on one query before responding with progress.
    private static let turn = Duration.milliseconds(250)

    private enum Stage {
        case idle
        /// Waiting to capture the state at the next check entry.
        case wanted
        case shown(ComparedState)
        case failed(String)
    }

    private struct State {
        var stage = Stage.idle
        var session: UInt64 = 0
        var begun: WallTime = 0
        var lastUse: WallTime = 0

        mutating func end() {
            stage = .idle
            session = 0
        }
    }

    private let state = Mutex(State())

    /// Starts a comparison. `show` supplies the state.
    ///
    /// - Parameter now: from a monotonic clock.
    /// - Returns: `taken`, or the reason for refusing.
    func begin(_ session: UInt64, now: WallTime) -> ComparisonAnswer {
        state.withLock { state in
            guard state.session == session || state.session == 0 else {
                return .failed("its state is being compared already; try again when that has ended")
            }
            if state.session != session { state.begun = now }
            state.stage = .wanted
            state.session = session
            state.lastUse = now
            return .taken
        }
    }

    /// Captures the committed state. Called by the group's thread, right after a check entry.
    func show(_ file: StateFile?) {
        state.withLock { state in
            guard case .wanted = state.stage, let file else { return }
            do {
                state.stage = .shown(try ComparedState(file))
            } catch {
                state.stage = .failed("its state cannot be read: \(error)")
            }
        }
    }

    /// Answers a query or reports its progress. Blocks for up to 250 ms, so avoid latency-sensitive threads.
    func answer(_ question: ComparisonQuestion, _ session: UInt64, now: WallTime) -> ComparisonAnswer {
        state.withLock { state in
            guard state.session == session else { return .failed("it has given up this comparison; start again") }
            state.lastUse = now
            if question == .finish {
                state.end()
                return .taken
            }
            switch state.stage {
            case .idle, .wanted: return .waiting
            case .failed(let reason): return .failed(reason)
            case .shown(let compared):
                do {
                    return try compared.answer(question, until: .now + ComparisonResponder.turn)
                } catch {
                    return .failed("its state cannot be read: \(error)")
                }
            }
        }
    }

    /// Ends an abandoned comparison. Never blocks, because the deadline thread calls it.
    func expire(now: WallTime) {
        _ = state.withLockIfAvailable { state in
            guard state.session != 0 else { return }
            let isOver =
                now - state.lastUse > ComparisonResponder.idleMilliseconds
                || now - state.begun > ComparisonResponder.longestMilliseconds
            if isOver { state.end() }
        }
    }
}
