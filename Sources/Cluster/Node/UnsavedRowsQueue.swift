import Identifiers
import StateMachine
import StateStore
import Synchronization

/// Where searches ask for the rows that a group has in memory alone, and its thread hands them out.
final class UnsavedRowsQueue: Sendable {
    enum Wanted: Sendable {
        case row(View, Key)
        case page(UnsavedSelection)
    }

    private struct RowsRequest {
        let wanted: Wanted
        let deadline: WallTime
        let answer: @Sendable (UnsavedRows?) -> Void
    }

    private let glances = Mutex<(open: [RowsRequest], isClosed: Bool)>(([], false))
    /// In the present turn.
    private let picks = Atomic(0)
    private let mailbox: GroupMailbox
    private let clock: NodeClock

    /// Milliseconds that somebody waits for a thread that a disk may hold up.
    private static let patience: Int64 = 2_000
    /// For so many searches of a turn the page is picked. Further ones, and those whose page takes long to pick, share
    /// a copy of all rows at its end, so that no number of searches keeps the thread from its commands.
    static let picksPerTurn = 8

    init(mailbox: GroupMailbox, clock: NodeClock) {
        self.mailbox = mailbox
        self.clock = clock
    }

    /// - Returns: nil if everything has to be saved first.
    func ask(_ wanted: Wanted) async -> UnsavedRows? {
        await withCheckedContinuation { waiter in ask(wanted) { waiter.resume(returning: $0) } }
    }

    /// - Parameter answer: called once, on any thread.
    func ask(_ wanted: Wanted, answer: @escaping @Sendable (UnsavedRows?) -> Void) {
        let glance = RowsRequest(wanted: wanted, deadline: clock.now + Self.patience, answer: answer)
        let isClosed = glances.withLock { glances in
            if !glances.isClosed { glances.open.append(glance) }
            return glances.isClosed
        }
        if isClosed { answer(nil) } else { mailbox.wake() }
    }

    /// Called by the group's thread after each step: under load a turn lasts until the next tick.
    ///
    /// - Parameter state: nil if nothing of it may be shown.
    func answer(from state: SQLiteState?, endsTurn: Bool) {
        let open = glances.withLock { exchange(&$0.open, with: []) }
        var waiting: [RowsRequest] = []
        var shared: [View: UnsavedRows?] = [:]
        for glance in open {
            switch glance.wanted {
            case .row(let view, let key): glance.answer(state?.unsavedRows(of: view, key: key))
            case .page(let selection) where mayPick(selection, from: state):
                picks.add(1, ordering: .relaxed)
                glance.answer(state?.unsavedRows(for: selection))
            case .page(let selection) where endsTurn:
                let rows = shared[selection.view] ?? state?.unsavedRows(of: selection.view)
                shared.updateValue(rows, forKey: selection.view)
                glance.answer(rows)
            case .page: waiting.append(glance)
            }
        }
        if endsTurn { picks.store(0, ordering: .relaxed) }
        guard !waiting.isEmpty else { return }
        let isClosed = glances.withLock { glances in
            if !glances.isClosed { glances.open.insert(contentsOf: waiting, at: 0) }
            return glances.isClosed
        }
        if isClosed { for glance in waiting { glance.answer(nil) } }
    }

    private func mayPick(_ selection: UnsavedSelection, from state: SQLiteState?) -> Bool {
        picks.load(ordering: .relaxed) < Self.picksPerTurn && state?.picksQuickly(selection) ?? true
    }

    /// Lets those go who have waited for too long.
    func expire() {
        let now = clock.now
        let late = glances.withLock { glances in
            guard glances.open.contains(where: { $0.deadline <= now }) else { return [] as [RowsRequest] }
            defer { glances.open.removeAll { $0.deadline <= now } }
            return glances.open.filter { $0.deadline <= now }
        }
        for glance in late { glance.answer(nil) }
    }

    /// Nobody answers any more.
    func close() {
        let left = glances.withLock { glances in
            defer { glances = ([], true) }
            return glances.open
        }
        for glance in left { glance.answer(nil) }
    }
}
