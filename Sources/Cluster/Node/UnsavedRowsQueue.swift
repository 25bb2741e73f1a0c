import Identifiers
import StateMachine
import StateStore
import Synchronization

/// Searches' requests for a group's unsaved rows. The group's thread serves them.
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
    /// The number of pages selected in the current turn.
    private let picks = Atomic(0)
    private let mailbox: GroupMailbox
    private let clock: NodeClock

    /// Milliseconds to wait for the group's thread, which a disk may stall.
    private static let patience: Int64 = 2_000
    /// This many searches a turn get their own page of rows. Further ones, and those that are slow to select, share one
    /// copy of all rows at the end of the turn, so that searches cannot starve commands.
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
    /// - Parameter state: nil if it must not be read.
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

    /// Fails the requests that have timed out.
    func expire() {
        let now = clock.now
        let late = glances.withLock { glances in
            guard glances.open.contains(where: { $0.deadline <= now }) else { return [] as [RowsRequest] }
            defer { glances.open.removeAll { $0.deadline <= now } }
            return glances.open.filter { $0.deadline <= now }
        }
        for glance in late { glance.answer(nil) }
    }

    /// Fails all current and future requests.
    func close() {
        let left = glances.withLock { glances in
            defer { glances = ([], true) }
            return glances.open
        }
        for glance in left { glance.answer(nil) }
    }
}
