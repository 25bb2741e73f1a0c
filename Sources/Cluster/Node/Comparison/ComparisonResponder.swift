import Comparison
import Identifiers
import StateStore
import Synchronization

/// Answers what is asked about the state of one group while members' states are compared. One comparison at a time:
/// it holds a read transaction, and with it the write-ahead file, until it is over, or nobody has asked for a while.
final class ComparisonResponder: Sendable {
    /// After so long without a question the comparison is over; and after so long in any case.
    private static let idleMilliseconds: Int64 = 10_000
    private static let longestMilliseconds: Int64 = 600_000
    /// How long one question is worked on before it is said how far that is.
    private static let turn = Duration.milliseconds(250)

    private enum Stage {
        case idle
        /// The state is to be seen at the next check entry.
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

    /// Begins a comparison. The state shows itself by `show`.
    ///
    /// - Parameter now: by a clock that does not jump while the node runs.
    /// - Returns: `taken`, or why not.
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

    /// Takes the state as it is committed now. Called by the group's thread, right after a check entry.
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

    /// Answers a question, or says how far it is. Takes up to a quarter of a second: not for threads that others wait
    /// for.
    func answer(_ question: ComparisonQuestion, _ session: UInt64, now: WallTime) -> ComparisonAnswer {
        state.withLock { state in
            guard state.session == session else { return .failed("it has given this comparison up; begin anew") }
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

    /// Ends a comparison that nobody goes on with. Waits for nobody: called by the thread that keeps deadlines.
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
