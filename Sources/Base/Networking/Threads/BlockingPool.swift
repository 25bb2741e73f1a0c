import Dispatch
import Synchronization

/// Threads for work that blocks, such as queries and file access. They are started as needed, and last until
/// `shutDown`. Work starts in the order of submission.
package final class BlockingPool: Sendable {
    private struct State {
        var waiting = Queue<@Sendable () -> Void>()
        var threads = 0
        /// Threads that sleep, and for which no wake-up is on its way.
        var idle = 0
        var whenEnded: [CheckedContinuation<Void, Never>] = []
    }

    private final class Flag: Sendable {
        let isSet = Atomic(false)
    }

    package static let shared = BlockingPool(threads: max(4, EventLoop.coreCount), name: "blocking")

    private let limit: Int
    private let name: String
    private let state = Mutex(State())
    private let wake = DispatchSemaphore(value: 0)
    /// Changed only under the lock.
    private let isShutDown = Atomic(false)

    package init(threads: Int, name: String) {
        precondition(threads > 0, "A pool needs a thread")
        self.limit = threads
        self.name = name
    }

    /// - Throws: `CancellationError`, without running the work, if the task is cancelled or the pool is shut down
    ///   before its turn. Work that has started is always awaited.
    package func run<T: Sendable>(_ work: @escaping @Sendable () throws -> T) async throws -> T {
        let cancelled = Flag()
        return try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                self.submit {
                    if cancelled.isSet.load(ordering: .relaxed) || self.isShutDown.load(ordering: .relaxed) {
                        return continuation.resume(throwing: CancellationError())
                    }
                    continuation.resume(with: Result(catching: work))
                }
            }
        } onCancel: {
            cancelled.isSet.store(true, ordering: .relaxed)
        }
    }

    /// Runs the work on one of the threads, even after `shutDown`.
    package func submit(_ work: @escaping @Sendable () -> Void) {
        let hasSleeper = self.state.withLock { state in
            state.waiting.append(work)
            if state.idle > 0 {
                state.idle -= 1
                return true
            }
            if state.threads < self.limit {
                state.threads += 1
                startThread(named: self.name) { while let work = self.nextWork() { work() } }
            }
            return false
        }
        if hasSleeper { self.wake.signal() }
    }

    /// Waits for the work that has started, and ends the threads.
    package func shutDown() async {
        await withCheckedContinuation { continuation in
            self.state.withLock { state in
                self.isShutDown.store(true, ordering: .relaxed)
                guard state.threads > 0 else { return continuation.resume() }
                state.whenEnded.append(continuation)
                for _ in 0..<exchange(&state.idle, with: 0) { self.wake.signal() }
            }
        }
    }

    /// Blocks until there is work. Nil tells the thread to end.
    private func nextWork() -> (@Sendable () -> Void)? {
        while true {
            var isEnding = false
            let work: (@Sendable () -> Void)? = self.state.withLock { state in
                if let work = state.waiting.popFirst() { return work }
                isEnding = self.isShutDown.load(ordering: .relaxed)
                if isEnding { state.threads -= 1 } else { state.idle += 1 }
                if state.threads == 0 { for waiter in exchange(&state.whenEnded, with: []) { waiter.resume() } }
                return nil
            }
            if work != nil || isEnding { return work }
            self.wake.wait()
        }
    }
}
