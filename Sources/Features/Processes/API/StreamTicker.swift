import Synchronization

/// Wakes all event streams of a node together. A timer for each stream would cost more than sending its events.
final class StreamTicker: Sendable {
    private static let pace = Duration.milliseconds(100)

    private let waiting = Mutex<[CheckedContinuation<Void, Never>]>([])

    /// Returns at the next tick, even if the task is cancelled. The timer runs only while there are waiters.
    func next() async {
        await withCheckedContinuation { continuation in
            let isFirst = self.waiting.withLock { waiting in
                waiting.append(continuation)
                return waiting.count == 1
            }
            guard isFirst else { return }
            Task {
                try? await Task.sleep(for: Self.pace)
                for woken in self.waiting.withLock({ exchange(&$0, with: []) }) { woken.resume() }
            }
        }
    }
}
