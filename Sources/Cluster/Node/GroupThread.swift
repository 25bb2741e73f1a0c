import Basics
import Foundation
import RaftCore
import RaftLog
import Synchronization
import System

/// A thread that steps groups, and sleeps while none of them has anything to do. It runs while it has any.
final class GroupThread: GroupWaker {
    private typealias Departure = (group: GroupID, isDone: DispatchSemaphore)

    /// Notifications from other threads.
    private struct ThreadInbox {
        var woken: [GroupID] = []
        /// New groups, and those returning from a slow step.
        var arriving: [GroupLoop] = []
        var leaving: [Departure] = []

        var isEmpty: Bool { woken.isEmpty && arriving.isEmpty && leaving.isEmpty }
    }

    private static let longestSleep: Int64 = 60_000

    /// The sum of `GroupRounds.worked`.
    let worked = Atomic<Int64>(0)
    private let name: String
    private let clock: NodeClock
    private let news = Mutex(ThreadInbox())
    /// Groups that were added and have not left.
    private let groupCount = Atomic<Int>(0)
    private let condition = MonotonicCondition()

    init(name: String, clock: NodeClock) {
        self.name = name
        self.clock = clock
    }

    /// Starts a thread with the stack that executing commands needs.
    static func start(_ name: String, _ body: @escaping @Sendable () -> Void) {
        startThread(name, stackSize: 8 << 20, body)
    }

    func add(_ loop: GroupLoop, log: any DurableLog, send: @escaping @Sendable ([RaftMessage]) -> Void) {
        let isFirst = groupCount.add(1, ordering: .sequentiallyConsistent).oldValue == 0
        loop.mailbox.attach(self)
        notify { $0.arriving.append(loop) }
        guard isFirst else { return }
        Self.start(name) { [self] in run(GroupRounds(log: log, clock: clock, send: send)) }
    }

    /// Removes a group between two of its steps. Blocks.
    func remove(_ group: GroupID) {
        let isDone = DispatchSemaphore(value: 0)
        notify { $0.leaving.append((group, isDone)) }
        isDone.wait()
    }

    func wake(_ groups: [GroupID]) { notify { $0.woken += groups } }

    private func notify(_ change: (inout ThreadInbox) -> Void) {
        condition.lock()
        news.withLock { change(&$0) }
        condition.unlock()
        // Signal after unlocking: a thread woken earlier would block on the lock and need a second wake-up.
        condition.signal()
    }

    private func run(_ rounds: GroupRounds) {
        var leaving: [Departure] = []
        while true {
            leaving += takeNotifications(for: rounds)
            // A group in a slow step leaves when it returns.
            while let place = leaving.firstIndex(where: { rounds.has($0.group) }) {
                let departure = leaving.remove(at: place)
                rounds.remove(departure.group)
                let isLast = groupCount.subtract(1, ordering: .sequentiallyConsistent).newValue == 0
                departure.isDone.signal()
                if isLast { return }
            }
            for loop in rounds.run() {
                Self.start("group-aside") { [self] in
                    loop.finishSlowStep()
                    notify { $0.arriving.append(loop) }
                }
            }
            worked.add(rounds.worked, ordering: .relaxed)
        }
    }

    /// Waits for work, and passes the notifications to `rounds`.
    ///
    /// - Returns: the groups that are to leave.
    private func takeNotifications(for rounds: GroupRounds) -> [Departure] {
        condition.lock()
        let deadline = rounds.wakeTime
        while news.withLock({ $0.isEmpty }) {
            let now = clock.now
            guard deadline > now else { break }
            let wait = clock.seconds(until: min(deadline, now + Self.longestSleep))
            if !condition.wait(until: MonotonicCondition.deadline(after: wait)) { break }
        }
        let taken = news.withLock { news -> ThreadInbox in
            defer { news = ThreadInbox() }
            return news
        }
        condition.unlock()
        for loop in taken.arriving { rounds.add(loop) }
        for group in taken.woken { rounds.wake(group) }
        return taken.leaving
    }
}
