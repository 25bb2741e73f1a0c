import Foundation
import Glibc
import Identifiers
import ReplicaCore
import Synchronization

/// What has arrived for a group's thread, which sleeps here when there is nothing.
final class GroupMailbox: Sendable {
    private struct Inbox {
        var arrived = ReplicaInbox()
        var isStopping = false
        /// Whether there is no replica to take anything.
        var isClosed = false
        /// Whether somebody has something for the thread that is no input.
        var isWoken = false
    }

    private let inbox = Mutex(Inbox())
    /// Set with each input, so that a look at the inbox needs no lock.
    private let hasArrivals = Atomic<Bool>(false)
    /// Until when `watch` does nothing.
    private let crowdedUntil = Mutex(ContinuousClock.now)
    private let condition = NSCondition()
    private let clock: NodeClock

    init(clock: NodeClock) { self.clock = clock }

    /// - Returns: whether there is room; without it, what others send is dropped.
    @discardableResult
    func post(_ input: ReplicaInput) -> Bool {
        condition.lock()
        defer { condition.unlock() }
        guard inbox.withLock({ !$0.isClosed && $0.arrived.append(input) }) else { return false }
        hasArrivals.store(true, ordering: .releasing)
        condition.signal()
        return true
    }

    /// Lets the group's thread look after what it finds elsewhere.
    func wake() {
        condition.lock()
        inbox.withLock { $0.isWoken = true }
        hasArrivals.store(true, ordering: .releasing)
        condition.signal()
        condition.unlock()
    }

    /// Drops what has arrived, and all that comes until `open`.
    func close() { inbox.withLock { $0 = Inbox(isClosed: true) } }
    func open() { inbox.withLock { $0.isClosed = false } }

    /// From now on nothing is taken out.
    func stop() {
        condition.lock()
        inbox.withLock { $0.isStopping = true }
        condition.signal()
        condition.unlock()
    }

    /// Takes what has arrived, waiting until `deadline` for the first. Nil when the group's thread is to end.
    func takeInputs(until deadline: WallTime) -> [ReplicaInput]? {
        condition.lock()
        defer { condition.unlock() }
        while true {
            let (inputs, isStopping, isWoken) = inbox.withLock { inbox in
                defer { inbox.isWoken = false }
                return (inbox.arrived.takeAll(), inbox.isStopping, inbox.isWoken)
            }
            if isStopping { return nil }
            let wait = deadline - clock.now
            if !inputs.isEmpty || isWoken || wait <= 0 { return inputs }
            if !condition.wait(until: Date(timeIntervalSinceNow: Double(wait) / 1_000)) { return [] }
        }
    }

    /// Looks out for an input for a moment before the thread goes to sleep: a client that sends one command after the
    /// other has its next one here sooner than a sleeping thread would wake up.
    func watch(nanoseconds: Int64) {
        hasArrivals.store(false, ordering: .relaxed)
        guard inbox.withLock({ $0.arrived.inputs.isEmpty && !$0.isStopping }) else { return }
        var now = ContinuousClock.now
        guard crowdedUntil.withLock({ now >= $0 }) else { return }
        let end = now + .nanoseconds(nanoseconds)
        while !hasArrivals.load(ordering: .acquiring), now < end {
            sched_yield()
            now = .now
        }
        // A busy neighbour keeps the core for its whole time slice, whereas a sleeping thread is woken at once.
        if now > end + .milliseconds(1) { crowdedUntil.withLock { $0 = now + .milliseconds(250) } }
    }

    /// What has arrived by now.
    func takeArrived() -> [ReplicaInput] { inbox.withLock { $0.arrived.takeAll() } }
}
