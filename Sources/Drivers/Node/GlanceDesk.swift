import Identifiers
import ProcessEngine
import StateStore
import Synchronization

/// Where searches ask for the rows that a group has in memory alone, and its thread hands them out.
final class GlanceDesk: Sendable {
    enum Wanted: Sendable {
        case row(View, Key)
        case page(UnsavedSelection)
    }

    private struct Glance {
        let wanted: Wanted
        let deadline: WallTime
        let waiter: CheckedContinuation<UnsavedRows?, Never>
    }

    private let glances = Mutex<(open: [Glance], isClosed: Bool)>(([], false))
    private let mailbox: GroupMailbox
    private let clock: NodeClock

    /// Milliseconds that somebody waits for a thread that a disk may hold up.
    private static let patience: Int64 = 2_000
    /// For so many searches at a time the page is picked. Further ones share a copy of all rows, which takes the
    /// thread as long as several picks.
    private static let pagesPerStep = 8

    init(mailbox: GroupMailbox, clock: NodeClock) {
        self.mailbox = mailbox
        self.clock = clock
    }

    /// - Returns: nil if everything has to be saved first.
    func ask(_ wanted: Wanted) async -> UnsavedRows? {
        await withCheckedContinuation { waiter in
            let glance = Glance(wanted: wanted, deadline: clock.now + Self.patience, waiter: waiter)
            let isClosed = glances.withLock { glances in
                if !glances.isClosed { glances.open.append(glance) }
                return glances.isClosed
            }
            if isClosed { waiter.resume(returning: nil) } else { mailbox.wake() }
        }
    }

    /// Called by the group's thread.
    ///
    /// - Parameter state: nil if nothing of it may be shown.
    func answer(from state: SQLiteState?) {
        let glances = glances.withLock { glances in
            defer { glances.open = [] }
            return glances.open
        }
        guard !glances.isEmpty else { return }
        var known: [View: UnsavedRows?] = [:]
        var pages = 0
        for glance in glances {
            let found: UnsavedRows?
            switch glance.wanted {
            case .row(let view, let key): found = state?.unsavedRows(of: view, key: key)
            case .page(let selection) where pages < Self.pagesPerStep:
                pages += 1
                found = state?.unsavedRows(for: selection)
            case .page(let selection):
                found = known[selection.view] ?? state?.unsavedRows(of: selection.view)
                known.updateValue(found, forKey: selection.view)
            }
            glance.waiter.resume(returning: found)
        }
    }

    /// Lets those go who have waited for too long.
    func expire() {
        let now = clock.now
        let late = glances.withLock { glances in
            guard glances.open.contains(where: { $0.deadline <= now }) else { return [] as [Glance] }
            defer { glances.open.removeAll { $0.deadline <= now } }
            return glances.open.filter { $0.deadline <= now }
        }
        for glance in late { glance.waiter.resume(returning: nil) }
    }

    /// Nobody answers any more.
    func close() {
        let left = glances.withLock { glances in
            defer { glances = ([], true) }
            return glances.open
        }
        for glance in left { glance.waiter.resume(returning: nil) }
    }
}
