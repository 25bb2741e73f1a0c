import Dispatch
import Synchronization

/// A save or checkpoint that runs once, on whichever thread claims it first: the one that it was given to, or the one
/// that needs its result.
///
/// `@unchecked Sendable`: the claiming thread runs the work and stores the result, which others read after `isDone`.
package final class StateSaving: @unchecked Sendable {
    /// Released when done, so that this object keeps no file open.
    private var work: (() throws -> Void)?
    private let isClaimed = Atomic(false)
    private let hasEnded = Atomic(false)
    private let isDone = DispatchSemaphore(value: 0)
    private var failure: (any Error)?

    init(_ work: @escaping () throws -> Void) { self.work = work }

    /// Runs the work, unless another thread has claimed it.
    package func run() {
        guard !isClaimed.exchange(true, ordering: .relaxed) else { return }
        perform()
        hasEnded.store(true, ordering: .releasing)
        isDone.signal()
    }

    private func perform() {
        let work = self.work.take()
        do { try work?() } catch { failure = error }
    }

    package var isFinished: Bool { hasEnded.load(ordering: .acquiring) }

    /// Cancels the work, or waits for it if it is running, because its resources are about to be released.
    func abandon() {
        if isClaimed.exchange(true, ordering: .relaxed) { if !isFinished { isDone.wait() } } else { work = nil }
    }

    /// Runs the work or waits for it. Called once, by the thread that started the save.
    ///
    /// - Throws: the work's error.
    func finish() throws {
        run()
        isDone.wait()
        if let failure { throw failure }
    }
}
