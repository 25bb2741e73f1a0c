import Foundation
package import Identifiers
import Logging
import RaftCore
import RaftLog
import ReplicaCore
import StateMachine
package import StateStore
package import Synchronization

/// One group on this node: what arrives for its replica, what others see of it, and its start and end.
package final class GroupRunner: Sendable {
    package let group: GroupID
    let mailbox: GroupMailbox
    /// Where those wait who want something of the group.
    package let requests: RequestDispatcher
    /// Shows the state to whoever compares it with others'.
    let comparison = ComparisonResponder()
    /// What the group's leaders have let this node know.
    let signs = LeaderContact()
    package let vitals = GroupVitals()
    package let view = Mutex(GroupView())
    /// Nil without a replica, and for a group without instances.
    let readers = Mutex<GroupReaders?>(nil)
    /// What the replica knows, and what counts instead for a group that is served by other nodes.
    private let sights = Mutex<(own: GroupTopology, elsewhere: GroupTopology?)>((GroupTopology(), nil))
    /// The log is needed from here on for the history; all of it is free for a group without one.
    let historyIndex = Mutex<LogIndex>(.max)
    /// What backups still need of the log.
    let logHolds = LogHolds()
    /// Another member's state that has arrived, for a group whose own is wrong.
    private let fetchedState = Mutex<StateFetch.Result?>(nil)
    /// Instances that ended lately, on their way to the history.
    let ended = EndedQueue()
    /// Where rows are asked for that are in memory alone.
    let glances: UnsavedRowsQueue
    /// Finished instances that the history of a generation of the state has, and how far it was then.
    private let archived = Mutex<[(generation: UInt64, keys: [Key], step: Int64)]>([])
    /// Whether somebody has read what is saved without asking for more.
    let wasSavedRead = Atomic<Bool>(false)
    /// Nil for a node that is alone.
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
        glances = UnsavedRowsQueue(mailbox: mailbox, clock: clock)
        requests = RequestDispatcher(node: node, group: group, mailbox: mailbox, link: link, clock: clock)
    }

    /// Whether a replica runs here.
    package var isHosted: Bool { isStarted.load(ordering: .relaxed) }
    /// Whether requests go by what other nodes report, and queries to them.
    package var isElsewhere: Bool { sights.withLock { $0.elsewhere != nil } }
    package var sight: GroupTopology { sights.withLock { $0.elsewhere ?? $0.own } }

    /// Nil without a replica, and for a group without instances.
    var history: HistoryRunner? { readers.withLock { $0?.history } }

    /// The last entry that has reached the history. Valid while there is a `readerPool`.
    package var archivedIndex: LogIndex { historyIndex.withLock { $0 } }

    /// Reads this node's saved state and history. Nil without a replica, and for a group without instances.
    package var readerPool: ReaderPool? { readers.withLock { $0?.pool } }

    func see(own sight: GroupTopology) { see { $0.own = sight } }
    func see(elsewhere sight: GroupTopology?) { see { $0.elsewhere = sight } }

    private func see(_ change: (inout (own: GroupTopology, elsewhere: GroupTopology?)) -> Void) {
        sights.withLock { sights in
            let before = sights.elsewhere ?? sights.own
            change(&sights)
            let after = sights.elsewhere ?? sights.own
            if after != before { requests.tell(.seen(leader: after.leader, after.members)) }
        }
    }

    /// How far this replica is behind, as far as this node knows.
    var lag: ReplicaLag { ReplicaLag(view.withLock { $0 }, signs.seen, now: clock.now) }

    /// Called every few milliseconds by a thread that no disk holds up.
    func tickRequests() {
        if let link {
            requests.tell(.connected(link.reach.connected))
            requests.tell(.conflict(link.conflict.reason))
        }
        requests.tell(.tick)
        comparison.expire(now: clock.now)
        glances.expire()
    }

    /// - Returns: whether there is room; without it, what others send is dropped.
    @discardableResult
    func post(_ input: ReplicaInput) -> Bool { mailbox.post(input) }

    /// Says what is in the history that belongs to this generation of the state. What comes for an earlier one than
    /// that in use is forgotten: the history in use may not have it. Nobody waits for it.
    func postArchived(_ keys: [Key], generation: UInt64, step: Int64) {
        archived.withLock { $0.append((generation, keys, step)) }
        mailbox.wake()
    }

    /// Somebody has read what is saved without asking for more.
    func noteSavedRead() { if !wasSavedRead.exchange(true, ordering: .relaxed) { mailbox.wake() } }

    /// - Returns: instances that may leave the state, and how far the history must be that has them.
    func takeArchived(generation: UInt64) -> (keys: [Key], step: Int64) {
        archived.withLock { archived in
            defer { archived = [] }
            let own = archived.filter { $0.generation == generation }
            return (own.flatMap(\.keys), own.map(\.step).max() ?? 0)
        }
    }

    /// Gives the group's thread a state in place of a damaged one.
    func postRepair(_ fetched: StateFetch.Result) {
        fetchedState.withLock { $0 = fetched }
        mailbox.wake()
    }

    func takeFetchedState() -> StateFetch.Result? { fetchedState.withLock { $0.take() } }

    func dropFetchedState() { fetchedState.withLock { $0 = nil } }

    /// Sets whether commands are refused, and why.
    func setTrouble(_ reason: String?) {
        view.withLock { $0.trouble = reason }
        requests.tell(.trouble(reason))
    }

    /// Makes the replica and brings it up to its log, on a thread that no other group needs; then `threads` step it.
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

    /// Ends the replica of a node that goes on; requests are still taken, and another replica may be started.
    func endReplica() {
        endLoop()
        mailbox.close()
        view.withLock { $0 = GroupView(trouble: $0.trouble) }
        dropFetchedState()
        _ = ended.take(generation: .max)
        see(own: GroupTopology())
        requests.tell(.asleep(false))
        requests.tell(.leadershipEnded)
    }

    /// Takes the replica from its thread and saves it on the caller's.
    private func endLoop() {
        isStarted.store(false, ordering: .relaxed)
        guard let (loop, threads) = running.withLock({ $0.take() }) else { return }
        threads.remove(group)
        mailbox.attach(nil)
        loop.end()
    }

    /// Ends the replica after what it is doing; waits for it.
    func stop() {
        endLoop()
        glances.close()
        requests.tell(.stopped)
    }
}
