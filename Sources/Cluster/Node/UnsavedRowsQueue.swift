import Basics
import Records
import StateMachine
import StateStore
import Synchronization

/// Searches' requests for a group's unsaved rows. The group's thread serves them.
final class UnsavedRowsQueue: Sendable {
    enum Wanted: Sendable {
        case row(View, Key)
        case page(UnsavedSelection)
    }

    private enum Question {
        case rows(Wanted, @Sendable (UnsavedRows?) -> Void)
        case isSaved(Table, @Sendable (Bool) -> Void)
    }

    private struct RowsRequest {
        let question: Question
        let deadline: WallTime

        /// Makes the search wait for a save.
        func refuse() {
            switch question {
            case .rows(_, let answer): answer(nil)
            case .isSaved(_, let answer): answer(false)
            }
        }
    }

    private let requests = Mutex<(open: [RowsRequest], isClosed: Bool)>(([], false))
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
    func ask(_ wanted: Wanted, answer: @escaping @Sendable (UnsavedRows?) -> Void) { add(.rows(wanted, answer)) }

    /// Whether the table is known to have no unsaved change.
    func isSaved(_ table: Table) async -> Bool {
        await withCheckedContinuation { waiter in add(.isSaved(table) { waiter.resume(returning: $0) }) }
    }

    private func add(_ question: Question) {
        let request = RowsRequest(question: question, deadline: clock.now + Self.patience)
        let isClosed = requests.withLock { requests in
            if !requests.isClosed { requests.open.append(request) }
            return requests.isClosed
        }
        if isClosed { request.refuse() } else { mailbox.wake() }
    }

    /// Called by the group's thread after each step: under load a turn lasts until the next tick.
    ///
    /// - Parameter state: nil if it must not be read.
    func answer(from state: SQLiteState?, endsTurn: Bool) {
        let open = requests.withLock { exchange(&$0.open, with: []) }
        var waiting: [RowsRequest] = []
        var shared: [View: UnsavedRows?] = [:]
        for request in open {
            switch request.question {
            case .isSaved(let table, let answer): answer(state?.isSaved(table) ?? false)
            case .rows(.row(let view, let key), let answer): answer(state?.unsavedRows(of: view, key: key))
            case .rows(.page(let selection), let answer) where mayPick(selection, from: state):
                picks.add(1, ordering: .relaxed)
                answer(state?.unsavedRows(for: selection))
            case .rows(.page(let selection), let answer) where endsTurn:
                let rows = shared[selection.view] ?? state?.unsavedRows(of: selection.view)
                shared.updateValue(rows, forKey: selection.view)
                answer(rows)
            case .rows(.page, _): waiting.append(request)
            }
        }
        if endsTurn { picks.store(0, ordering: .relaxed) }
        guard !waiting.isEmpty else { return }
        let isClosed = requests.withLock { requests in
            if !requests.isClosed { requests.open.insert(contentsOf: waiting, at: 0) }
            return requests.isClosed
        }
        if isClosed { for request in waiting { request.refuse() } }
    }

    private func mayPick(_ selection: UnsavedSelection, from state: SQLiteState?) -> Bool {
        picks.load(ordering: .relaxed) < Self.picksPerTurn && state?.picksQuickly(selection) ?? true
    }

    /// Fails the requests that have timed out.
    func expire() {
        let now = clock.now
        let late = requests.withLock { requests in
            guard requests.open.contains(where: { $0.deadline <= now }) else { return [] as [RowsRequest] }
            defer { requests.open.removeAll { $0.deadline <= now } }
            return requests.open.filter { $0.deadline <= now }
        }
        for request in late { request.refuse() }
    }

    /// Fails all current and future requests.
    func close() {
        let left = requests.withLock { requests in
            defer { requests = ([], true) }
            return requests.open
        }
        for request in left { request.refuse() }
    }
}
