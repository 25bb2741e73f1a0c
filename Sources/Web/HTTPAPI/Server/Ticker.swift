import Synchronization

/// Wakes many tasks together. A timer for each poll or stream would cost more than the work that it waits for.
package final class Ticker: Sendable {
    private struct State {
        var waiting: [Int: CheckedContinuation<Void, Never>] = [:]
        var isRunning = false
    }

    private let pace: Duration
    private let state = Mutex(State())
    private let waits = Atomic(0)

    package init(pace: Duration) { self.pace = pace }

    /// Waits for the next tick. The timer runs only while there are waiters.
    ///
    /// - Returns: false, at once, if the task is cancelled.
    @discardableResult
    package func next() async -> Bool {
        let id = self.waits.wrappingAdd(1, ordering: .relaxed).newValue
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                let isRunning = self.state.withLock { state in
                    state.waiting[id] = continuation
                    return exchange(&state.isRunning, with: true)
                }
                if !isRunning { Task { await self.tick() } }
                // The handler may have run already.
                if Task.isCancelled { self.wake(id) }
            }
        } onCancel: {
            self.wake(id)
        }
        return !Task.isCancelled
    }

    private func wake(_ id: Int) { self.state.withLock { $0.waiting.removeValue(forKey: id) }?.resume() }

    private func tick() async {
        try? await Task.sleep(for: self.pace)
        for woken in self.state.withLock({ exchange(&$0, with: State()) }).waiting.values { woken.resume() }
    }
}
