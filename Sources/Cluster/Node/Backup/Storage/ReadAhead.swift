import Dispatch
import Synchronization

/// Works on the next few items of a list at once, and hands out the results in order. This hides a bucket's latency,
/// and spreads encryption over the processors.
final class ReadAhead<Item: Sendable, Value: Sendable> {
    private final class Slot: Sendable {
        let done = DispatchSemaphore(value: 0)
        let result = Mutex<Result<Value, any Error>>(.failure(CancellationError()))
    }

    private var items: AnyIterator<Item>
    private let work: @Sendable (Item) throws -> Value
    private var slots: [Slot] = []

    init(_ items: some Sequence<Item>, work: @escaping @Sendable (Item) throws -> Value) {
        self.items = AnyIterator(items.makeIterator())
        self.work = work
    }

    /// Waits, so that nothing is written after the caller has cleaned up.
    deinit { for slot in slots { slot.done.wait() } }

    /// The result of the next item, which must exist. Blocks.
    func next() throws -> Value {
        while slots.count < 8, let item = items.next() {
            let slot = Slot()
            slots.append(slot)
            startThread("backup-io") { [work] in
                let result = Result { try work(item) }
                slot.result.withLock { $0 = result }
                slot.done.signal()
            }
        }
        let slot = slots.removeFirst()
        slot.done.wait()
        return try slot.result.withLock { $0 }.get()
    }
}
