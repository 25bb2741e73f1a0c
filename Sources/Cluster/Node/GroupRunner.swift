package import Basics
import Foundation
import RaftCore
import RaftLog
import ReplicaCore
import StateMachine
package import StateStore
package import Synchronization
import System

/// One group on this node: its mailbox, its published state, and the start and stop of its replica.
package final class GroupRunner: Sendable {
    package let group: GroupID
    let mailbox: GroupMailbox
    /// Holds the requests that wait for the group.
    package let requests: RequestDispatcher
    /// Serves state comparisons.
    let comparison = ComparisonResponder()
    /// The latest contact with the group's leaders.
    let signs = LeaderContact()
    package let vitals = GroupVitals()
    package let view = Mutex(GroupView())
    /// Nil without a replica, and for a group without instances.
    let readers = Mutex<GroupReaders?>(nil)
    /// The replica's own view, and the view that overrides it while other nodes serve the group.
    private let topologies = Mutex<(own: GroupTopology, elsewhere: GroupTopology?)>((GroupTopology(), nil))
    /// The history still needs the entries after this index; `.max` for a group without a history.
    let historyIndex = Mutex<LogIndex>(.max)
    package let deletions = PendingDeletions()
    /// See `LogSurvey.unwanted`.
    let unwantedIndex = Mutex(LogIndex.zero)
    /// The log entries that backups still need.
    let logHolds = LogHolds()
    /// Another member's state, fetched to replace a damaged one.
    private let fetchedState = Mutex<StateFetch.Result?>(nil)
    /// Recently ended instances, queued for the history.
    let ended = EndedQueue()
    /// Searches' requests for unsaved rows.
    let unsavedRows: UnsavedRowsQueue
    /// Archived instances, with the generation and step of the history that has them.
    private let archived = Mutex<[(generation: UInt64, keys: [Key], step: Int64)]>([])
    /// Whether a stale read has used the saved state.
    let wasSavedRead = Atomic<Bool>(false)
    /// Nil for a single server.
    private let link: ClusterLink?
    private let clock: NodeClock
    private let logger: Logger
    private let running = Mutex<(loop: GroupLoop, threads: GroupThreads)?>(nil)
    private let isStarted = Atomic<Bool>(false)

    init(group: GroupID, node: NodeID, link: ClusterLink?, clock: NodeClock, logger: Logger) {
        self.group = group
        self.link = link
        self.clock = clock
        self.logger = logger
        mailbox = GroupMailbox(group: group)
        unsavedRows = UnsavedRowsQueue(mailbox: mailbox, clock: clock)
        requests = RequestDispatcher(node: node, group: group, mailbox: mailbox, link: link, clock: clock)
    }

    /// Whether a replica runs here.
    package var isHosted: Bool { isStarted.load(ordering: .relaxed) }
    /// Whether requests are routed by other nodes' reports, and queries are forwarded.
    package var isElsewhere: Bool { topologies.withLock { $0.elsewhere != nil } }
    package var topology: GroupTopology { topologies.withLock { $0.elsewhere ?? $0.own } }

    /// Nil without a replica, and for a group without instances.
    var history: HistoryRunner? { readers.withLock { $0?.history } }

    /// The last entry that has reached the history. Valid while there is a `readerPool`.
    package var archivedIndex: LogIndex { historyIndex.withLock { $0 } }

    /// Reads this node's saved state and history. Nil without a replica, and for a group without instances.
    package var readerPool: ReaderPool? { readers.withLock { $0?.pool } }

    func update(own topology: GroupTopology) { update { $0.own = topology } }
    func update(elsewhere topology: GroupTopology?) { update { $0.elsewhere = topology } }

    private func update(_ change: (inout (own: GroupTopology, elsewhere: GroupTopology?)) -> Void) {
        topologies.withLock { topologies in
            let before = topologies.elsewhere ?? topologies.own
            change(&topologies)
            let after = topologies.elsewhere ?? topologies.own
            if after != before { requests.notify(.seen(leader: after.leader, after.members)) }
        }
    }

    /// How far this replica is behind, as far as this node knows.
    var lag: ReplicaLag { ReplicaLag(view.withLock { $0 }, signs.seen, now: clock.now) }

    /// Called every tick by a thread that never waits for a disk.
    func tickRequests() {
        if let link {
            requests.notify(.connected(link.reach.connected))
            requests.notify(.conflict(link.conflict.reason))
        }
        requests.notify(.tick)
        comparison.expire(now: clock.now)
        unsavedRows.expire()
    }

    /// - Returns: false if the input was dropped because the mailbox is full or closed.
    @discardableResult
    func post(_ input: ReplicaInput) -> Bool { mailbox.post(input) }

    /// Reports instances that the history of a generation now has. Reports for an earlier generation are dropped, since
    /// the current history may lack those instances. Does not block.
    func postArchived(_ keys: [Key], generation: UInt64, step: Int64) {
        archived.withLock { $0.append((generation, keys, step)) }
        mailbox.wake()
    }

    /// Records that a stale read has used the saved state.
    func noteSavedRead() { if !wasSavedRead.exchange(true, ordering: .relaxed) { mailbox.wake() } }

    /// - Returns: the instances that may leave the state, and the history step that contains them.
    func takeArchived(generation: UInt64) -> (keys: [Key], step: Int64) {
        archived.withLock { archived in
            defer { archived = [] }
            let own = archived.filter { $0.generation == generation }
            return (own.flatMap(\.keys), own.map(\.step).max() ?? 0)
        }
    }

    /// Passes the replacement for a damaged state to the group's thread.
    func postRepair(_ fetched: StateFetch.Result) {
        fetchedState.withLock { $0 = fetched }
        mailbox.wake()
    }

    func takeFetchedState() -> StateFetch.Result? { fetchedState.withLock { $0.take() } }

    func dropFetchedState() { fetchedState.withLock { $0 = nil } }

    /// Sets whether commands are refused, and why.
    func setTrouble(_ reason: String?) {
        view.withLock { $0.trouble = reason }
        requests.notify(.trouble(reason))
    }

    /// Creates the replica and replays its log on a thread of its own. Afterwards `threads` steps it.
    func start(
        log: any DurableLog,
        incarnation: IncarnationID,
        generation: UInt64,
        connections: GroupConnections,
        threads: GroupThreads,
        makeReplica: @escaping @Sendable () throws -> (Replica, SQLiteState)
    ) throws {
        let outcome = Mutex<Result<Void, any Error>?>(nil)
        let started = DispatchSemaphore(value: 0)
        threads.expect(group)
        isStarted.store(true, ordering: .relaxed)
        GroupThread.start("group-start") { [self] in
            do {
                let (replica, state) = try makeReplica()
                let storage = GroupStorage(
                    group: group,
                    log: log,
                    incarnation: incarnation,
                    state: state,
                    generation: generation,
                    installer: connections.installer,
                    saver: threads.saver(of: group),
                    logger: logger
                )
                let loop = GroupLoop(
                    runner: self,
                    replica: replica,
                    files: storage,
                    connections: connections,
                    tickPhase: threads.tickPhase,
                    clock: clock,
                    logger: logger
                )
                try loop.begin()
                running.withLock { $0 = (loop, threads) }
                threads.add(loop, log: log, send: connections.send)
                outcome.withLock { $0 = .success(()) }
            } catch {
                outcome.withLock { $0 = .failure(error) }
            }
            started.signal()
        }
        started.wait()
        try outcome.withLock { $0 }?.get()
    }

    func stopReaders() { readers.withLock { $0.take() }?.stop() }

    /// Stops the replica while the node keeps running. Requests are still accepted, and a new replica may start.
    func endReplica() {
        endLoop()
        mailbox.close()
        view.withLock { $0 = GroupView(trouble: $0.trouble) }
        dropFetchedState()
        _ = ended.take(generation: .max)
        update(own: GroupTopology())
        requests.notify(.asleep(false))
        requests.notify(.leadershipEnded)
    }

    /// Takes the replica from its thread and saves it on the caller's.
    private func endLoop() {
        isStarted.store(false, ordering: .relaxed)
        guard let (loop, threads) = running.withLock({ $0.take() }) else { return }
        threads.remove(group)
        mailbox.attach(nil)
        loop.end()
    }

    /// Stops the replica after its current step. Blocks.
    func stop() {
        endLoop()
        unsavedRows.close()
        requests.notify(.stopped)
    }
}
