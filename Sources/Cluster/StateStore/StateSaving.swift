import Dispatch
import Synchronization

/// A save, or a checkpoint: done once, by whoever comes first, the thread that it was given to or the one that needs
/// it.
///
/// `@unchecked Sendable`: who has claimed the work runs it and notes how it went; the others read that behind `isDone`.
package final class StateSaving: @unchecked Sendable {
    /// Gone once it is done: whoever still holds this keeps no file open.
    private var work: (() throws -> Void)?
    private let isClaimed = Atomic(false)
    private let hasEnded = Atomic(false)
    private let isDone = DispatchSemaphore(value: 0)
    private var failure: (any Error)?

    init(_ work: @escaping () throws -> Void) { self.work = work }

    /// Does it, unless somebody has begun.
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

    /// Whether somebody has done it.
    package var isFinished: Bool { hasEnded.load(ordering: .acquiring) }

    /// Nobody wants it any more. Waits for who is at it, for what it uses is about to go.
    func abandon() {
        if isClaimed.exchange(true, ordering: .relaxed) { if !isFinished { isDone.wait() } } else { work = nil }
    }

    /// Called once, by whoever began to save.
    ///
    /// - Throws: what kept it from being done.
    func finish() throws {
        run()
        isDone.wait()
        if let failure { throw failure }
    }
}
