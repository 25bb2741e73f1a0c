import Compression
package import Identifiers
import Outcomes
package import RaftCore
package import StateMachine

/// One replica of one group: Raft, a state machine and the state. It decides what is executed, when a batch is
/// committed or rolled back, and what may leave the node. The machine gives commands and events their meaning. It takes
/// inputs and returns actions, changes the state only through its protocol, and has no clock, I/O or threads.
///
/// See `docs/internals/commands.md`.
package final class Replica {
    var raft: RaftNode
    var state: any TransactionalState
    let machine: GroupMachine
    let marker: any ExecutionMarker
    let limits: ReplicaLimits
    let compressor = Compressor()
    let decompressor = Decompressor()
    /// The time given with the last inputs.
    var time: WallTime = 0
    var actions: [ReplicaAction] = []
    package internal(set) var statistics = ReplicaStatistics()
    private var interruptions = StepInterruptions()
    var sleep = Sleep()

    // MARK: Executing

    var queue = CommandQueue()
    var parked = ParkedRequests()
    var hints = HintOrder()
    var background: BackgroundWork
    var poisons = PoisonedInputs()
    var upkeep = UpkeepTimer()
    /// Which requests gateways have ended, while this replica leads.
    var gateways = GatewayProgress()
    /// Batches whose entries are not committed yet, oldest first.
    var openBatches: [OpenBatch] = []
    var orphans = OrphanedBatches()
    /// Whether to publish the quarantines once no batch is open. Until then they could show uncommitted changes.
    var areQuarantinesDue = false
    /// Whether the machine's caches must be reloaded from the state.
    var isMachineStale = false
    /// Nothing is executed before this time.
    var retryTime: WallTime = .min
    /// The reason given to callers while there is no space.
    var refusal = "committed entries wait to be applied"
    /// Until when each command gets its own batch, to find the one that hits damage.
    var isolatedUntil: WallTime = .min

    // MARK: Applying and saving

    /// The state's position, saved or not, excluding open batches.
    package internal(set) var position: StatePosition
    /// Committed entries that are to be applied.
    var applyQueue: [StorageApply] = []
    /// Committed entries that wait for space in the state.
    var waitingEntries: [CommittedEntry] = []
    var saves: SaveSchedule
    var wasHeldUp = false
    var archived = ArchivedInstances()
    var reads = WaitingReads()

    // MARK: Members and leadership

    /// The members as of the last entry that Raft has delivered.
    package internal(set) var membership: Membership
    var memberChanges = MemberChangeQueue()
    var silence = PeerSilence()
    var campaign = EarlyCampaign()
    var notices = CommitNotices()
    private(set) var wasLeader = false
    /// The feature level stored in the state, which all members support.
    package internal(set) var featureLevel: FeatureLevel
    var levels = LevelReports()
    /// The level to raise to: the members' common level in group 0, and group 0's level in other groups.
    var wantedLevel: FeatureLevel?

    // MARK: Comparing and repairing states

    var checks = CheckSchedule()
    /// Decides whose state is right.
    var vote: StateVote
    /// Why this replica serves nothing until its state is replaced; nil for a healthy one.
    package internal(set) var damage: StateDamage?
    /// The entry that cannot be applied.
    package internal(set) var block: EntryBlock?
    /// Whether no state has a majority, so that only an operator can say which is right.
    package internal(set) var isSplit = false
    /// The last check at which this state was the majority's.
    package internal(set) var confirmedIndex: LogIndex = .zero
    var voids = VoidedEntries()
    /// What the log contains beyond the applied entries, while none can be applied.
    var lookahead: Lookahead?
    var ticksOfDamagedLeader = 0

    // MARK: Set by the host

    /// Whether the host lets this node lead.
    private(set) var hostLetsLead = true
    /// Keeps any batch from starting.
    package var isExecutionHeld = false
    /// Set where the group may be passed over: then a new leader waits for the input `briefed`.
    package var needsBriefing = false
    /// Called when the state is saved as it is right after a check entry, if `showState` asked for it; set by the host.
    package var showState: (LogIndex) -> Void = { _ in }
    /// Drops archived instances that were never saved, and returns the others; set by a host with a history.
    package var forgetEnded: ([Key]) throws -> [Key] = { $0 }
    /// Removes archived instances with the next save; set by a host with a history.
    package var removeArchived: ([Key]) throws -> Void = { _ in }

    /// A batch that was executed and waits for its entry to be committed.
    struct OpenBatch {
        var entry: EntryID
        var position: StatePosition
        var events: EventSummary
        /// The size of its entry.
        var byteCount: Int
        var outcome: BatchOutcome
        /// All client requests in it.
        var taken: [RequestID]
        /// When it was proposed.
        var time: WallTime
        /// The transfers to send once it is committed, as of the state right after this batch.
        var outgoing: [(command: InternalCommand, to: GroupID)] = []
        /// The digest, if this is a check entry between batches. It then has no events.
        var check: StateCheck?
    }

    /// What is released when a batch is committed.
    struct BatchOutcome {
        var answers: [(RequestID, RequestOutcome)] = []
        /// The work to charge to budgets.
        var charges: [(payer: Payer, cost: Int64)] = []
        var allowances: [WorkAllowance] = []
        /// Responses to repeated requests.
        var repeats: [(RequestID, Answer)] = []
        /// Requests that wait for the end of an instance.
        var awaited: [(RequestID, instance: Key)] = []
        /// Requests that were executed before.
        var known: Set<RequestID> = []
        var parked: [ParkedRequests.Entry] = []
        var effects: [Effect] = []
        var commands = 0
        var rejections = 0

        /// Adds the outcome of a later batch without events, which may depend on this one.
        mutating func add(_ other: BatchOutcome) {
            answers += other.answers
            charges += other.charges
            allowances += other.allowances
            repeats += other.repeats
            awaited += other.awaited
            known.formUnion(other.known)
            parked += other.parked
            effects += other.effects
        }
    }

    package init(
        raft: RaftNode,
        state: any TransactionalState,
        machine: GroupMachine,
        marker: any ExecutionMarker,
        limits: ReplicaLimits = ReplicaLimits()
    ) throws {
        self.raft = raft
        self.state = state
        self.machine = machine
        self.marker = marker
        self.limits = limits
        background = BackgroundWork(machine: machine, limits: limits)
        saves = SaveSchedule(limits)
        position = state.position
        vote = StateVote(own: raft.id, plantedDefects: limits.plantedDefects)
        membership = try Membership(decoding: state.membership)
        featureLevel = try machine.featureLevel(of: state)
        try machine.reload(from: state)
    }

    package var group: GroupID { machine.group }
    /// The group's time for what a leader executes now.
    var groupTime: GroupTime { max(GroupTime(by: time), reached.time) }
    /// The state's position, including open batches.
    var reached: StatePosition { openBatches.last?.position ?? position }
    package var reachedIndex: LogIndex { reached.appliedIndex }
    /// The role, term and indexes of this replica.
    package var role: Role { raft.role }
    package var term: Term { raft.term }
    package var commitIndex: LogIndex { withRaft { $0.commitIndex } }
    package var leader: NodeID? { raft.leader }
    package var appliedIndex: LogIndex { position.appliedIndex }
    /// The last entry that reads can see. Lags behind the applied index while the disk accepts no writes.
    package var readableIndex: LogIndex { saves.isStuck ? state.position.appliedIndex : position.appliedIndex }
    package var fault: String? { withRaft { $0.fault }.map { "\($0)" } }
    package var queuedCommands: Int { queue.clientCount }
    package var parkedRequests: Int { parked.count }
    package var archivedPending: Int { archived.count }
    /// How many archived instances have ever waited to be removed.
    package var archivedInAll: Int { archived.total }
    /// The members of the group.
    package var configuration: ClusterConfiguration { raft.members }
    /// Whether a batch waits for its entry to be committed.
    package var hasOpenBatch: Bool { !openBatches.isEmpty }
    /// Whether the state has effects of entries that are not saved.
    package var hasUnsaved: Bool { hasOpenBatch || state.position != position }
    /// Whether `step` should be called again once the actions of the last one are performed.
    package var hasWorkLeft: Bool { interruptions.isInterrupted }
    /// Whether this replica is the whole group.
    package var isAlone: Bool {
        withRaft { $0.members.voters.count == 1 && $0.members.voters.first == $0.id && !$0.members.isJoint }
    }
    /// Whether batches proposed before leadership was lost still have an unknown outcome.
    package var hasOrphans: Bool { !orphans.isEmpty }
    /// What a leader knows of each member.
    package var peers: [PeerStatus] { raft.role == .leader ? withRaft { $0.status.peers } : [] }
    package var digest: StateDigest { state.digest }
    /// The newest digest that needs no computation: that of the last check or the last save. Members save at different
    /// times, so only digests of the same entry can be compared.
    package var knownDigest: (index: LogIndex, digest: StateDigest) {
        let saved = state.position.appliedIndex
        guard let digest = checks.lastDigest, checks.lastIndex > saved else { return (saved, state.savedDigest) }
        return (checks.lastIndex, digest)
    }
    /// The quarantined items, up to `shownQuarantines`.
    package var quarantines: [QuarantineRecord] {
        get throws { try state.quarantines(limit: limits.shownQuarantines) }
    }

    /// Whether this replica executes commands: it leads, has applied all earlier terms, and has space for everything
    /// committed. Commands may still wait briefly for entries of its own term, such as a check.
    package var isReady: Bool {
        raft.role == .leader && position.appliedTerm == raft.term && damage == nil && block == nil && !isSplit
            && !isStalled && !isHeldUpBySave
    }

    /// Processes inputs, does all possible work, and returns the actions for the driver, in order.
    ///
    /// - Parameter time: by this node's clock. A leader's group time follows it, but never goes back.
    /// - Throws: storage errors. The replica must then be stopped: its state may lag behind its log until a restart.
    package func step(_ inputs: [ReplicaInput], time: WallTime) throws -> [ReplicaAction] {
        self.time = max(self.time, time)
        for input in inputs { try take(input) }
        try proceed()
        reviewHoldUp()
        try reviewSleep()
        let result = actions
        actions.removeAll(keepingCapacity: true)
        return result
    }

    /// Starts an election at once if this is the group's only voter.
    package func campaignAlone() {
        if raft.members.voters == [raft.id] { raft.campaign() }
    }

    /// When `step` should be called again without an input; nil when only an input can change anything.
    package var wakeTime: WallTime? {
        // A replica with a wrong state has no background work.
        guard damage == nil else { return [campaign.time, notices.departure].compactMap { $0 }.min() }
        if !appliableEntries.isEmpty { return max(retryTime, time) }
        let own = raft.role == .leader ? nextExecution : nil
        return [campaign.time, nextSave, notices.departure, own].compactMap { $0 }.min()
    }

    /// When a leader next has background work.
    private var nextExecution: WallTime? {
        if retryTime > time { return retryTime }
        let waiting = [parked.nextDeadline, nextBatchTime].compactMap { $0 }.min()
        // Only an input can make execution possible again.
        guard mayExecute, !isSplit, !queue.isHeld else { return waiting }
        switch background.nextDue {
        case .unknown: return queue.isEmpty ? time : nil
        case .never: return waiting
        case .at(let due):
            let moment = WallTime(reaching: due)
            return waiting.map { min($0, moment) } ?? moment
        }
    }

    private func take(_ input: ReplicaInput) throws {
        if sleep.timing != nil { wake(for: input) }
        switch input {
        case .tick where isAsleep: tickAsleep()
        case .tick:
            raft.tick()
            if raft.role == .leader {
                silence.tick(withRaft { $0.status.peers })
                upkeep.tick()
            }
            repeatReport()
            askWhileStuck()
            insistOnSteppingDown()
            seeToFeatureLevel()
            countIdleTick()
        case .submitted(let request): submit(request)
        case .scheduled(let command):
            // Dropping these is safe: their senders repeat them, or can do without.
            let isTaken = raft.role == .leader && (!queue.isHeld || CommandQueue.Item.scheduled(command).passesHold)
            if isTaken || queue.urgentCount < limits.duePerBatch {
                queue.appendUrgent(.scheduled(command))
            }
        case .abandoned(let id):
            parked.remove(id)
            // It may have been woken for work that another request also waits for.
            if let request = queue.remove(id) {
                for topic in request.request.command.content.topics { wake(topic) }
            }
        case .received(let message): raft.step(message)
        case .persisted(let work): send(raft.persisted(work))
        case .archived(let keys): try noteArchived(keys)
        case .poisoned(let mark, let reason): poisons.add(mark, reason: reason)
        case .changeMembers(let id, let change): accept(change, id)
        case .transferLeadership(let node): transferLeadership(to: node)
        case .read(let id): read(id)
        case .snapshotReported(let node, let succeeded): raft.reportSnapshot(to: node, succeeded: succeeded)
        case .unreachable(let node): raft.reportUnreachable(node)
        case .peerDied(let node, let random): notePeerDied(node, random: random)
        case .peerSilent(let node, let ticks): noteSilence(of: node, ticks: ticks)
        case .peerHeard(let node): raft.reportHeard(node)
        case .wake: break
        case .mayLead(let may):
            hostLetsLead = may
            settleRightToLead()
        case .resumed: raft.resumeAfterPause()
        case .stateReported(let node, let report): take(report, from: node)
        case .damageFound(let reason):
            // A single server has no peer to fetch a replacement from.
            if !isAlone { noteDamage(reason, sources: [], floor: position.appliedIndex) }
        case .chooseState(let id, let node): chooseState(of: node, id)
        case .showState: checks.isShowWanted = true
        case .checkStates: if raft.role == .leader { checks.request() }
        case .clusterLevel(let level): wantedLevel = level
        case .briefed(let term, let isUpToDate):
            if raft.role == .leader, term == raft.term { queue.isHeld = !isUpToDate }
        case .savedWasRead: saves.hurryForReaders()
        case .saved: try endSave()
        }
    }

    /// Wakes the oldest request that waits for a topic, and all its watches. Watches take no job, so none may use up
    /// another request's wake-up.
    func wake(_ topic: Topic) {
        if let woken = parked.wake(topic) { queue.appendUrgent(.client(woken)) }
        for watch in parked.wakeWatches(topic, first: raft.id) { queue.appendUrgent(.client(watch)) }
    }

    private func submit(_ request: SubmittedRequest) {
        guard raft.role == .leader else {
            answer(request.request.id, .misdirected(reason: "this node does not lead group \(group)"))
            return
        }
        if isSplit { return answer(request.request.id, .refused(reason: splitReason)) }
        if isStalled, block == nil { return answer(request.request.id, .refused(reason: refusal)) }
        if let reason = holdUpReason { return answer(request.request.id, .refused(reason: reason)) }
        if let refusal = request.request.command.content.sizeRefusal {
            return answer(request.request.id, .answered(.rejected(refusal)))
        }
        guard queue.clientCount < limits.queuedCommands else {
            let cause = isSaveBehind ? " until the disk has taken the changes that fill the memory" : ""
            let reason = "\(queue.clientCount) commands are waiting already\(cause); try again a little later"
            return answer(request.request.id, .refused(reason: reason))
        }
        queue.append(request)
        if let command = gateways.note(request.request.id, lowestOpen: request.lowestOpen) {
            queue.appendUrgent(.scheduled(command))
        }
    }

    func answer(_ id: RequestID, _ answer: RequestOutcome) { actions.append(.answer(id, answer)) }

    /// Works until only an input can change anything.
    private func proceed() throws {
        let mayInterrupt = interruptions.beginStep()
        var appliedBytes = 0
        repeat {
            campaignIfDue()
            if let departure = notices.departure, time >= departure { actions.append(.send(notices.takeAll())) }
            while hasReady { try handle(raft.ready()) }
            try lookAhead()
            try retryStalled()
            try noteRole()
            expireParked()
            // Return first if there are messages, log writes or responses: others are waiting for them.
            if mayInterrupt, hasUrgentActions, !applyQueue.isEmpty || isSaveDue || mayExecute {
                return interruptions.interrupt()
            }
            appliedBytes += try applyQueued()
            // A replica that catches up must still answer heartbeats, and yield its thread to other groups.
            if appliedBytes >= limits.appliedBytesPerStep, hasReady { return interruptions.interrupt() }
            if mayInterrupt, hasUrgentActions, isSaveDue || mayExecute { return interruptions.interrupt() }
            if isSaveDue { try beginSave() }
        } while try hasReady || executeBatch()
        interruptions.finishStep()
    }

    /// Whether there are actions that should not wait for further work in this step.
    private var hasUrgentActions: Bool {
        actions.contains { action in
            switch action {
            case .persist, .send, .answer, .save: true
            default: false
            }
        }
    }

    /// - Returns: the size of the entries.
    private func applyQueued() throws -> Int {
        // Entries that cannot be applied now stay unacknowledged, so Raft delivers no more.
        guard !applyQueue.isEmpty, damage == nil, block == nil, waitingEntries.isEmpty else { return 0 }
        if isSaveBehind, !hasOpenBatch, !isAlone {
            // The entries stay in the log, and the thread is free for the log and for other groups.
            for work in applyQueue where hasOrphans { for entry in work.entries { resolveOrphans(by: entry.id) } }
            return 0
        }
        let works = applyQueue
        applyQueue = []
        let entries = works.flatMap(\.entries)
        try apply(entries)
        for work in works { raft.applied(work.acknowledgement) }
        return entries.reduce(0) { $0 + $1.payload.count }
    }

    func handle(_ ready: Ready) throws {
        send(ready.messages)
        statistics.consensusAlarms += UInt64(ready.alarms.count)
        for alarm in ready.alarms { actions.append(.report(.raftAlarm("\(alarm)"))) }
        note(reads: ready.readStates, failed: ready.failedReads)
        if let work = ready.storageAppend { actions.append(.persist(work)) }
        if let work = ready.storageApply {
            applyQueue.append(work)
            // Their clients need not wait until the state is repaired.
            if damage != nil || block != nil || !waitingEntries.isEmpty {
                for entry in work.entries { resolveOrphans(by: entry.id) }
            }
        }
    }

    private func send(_ messages: [RaftMessage]) {
        var leaving = messages
        if limits.commitNoticeMilliseconds > 0, raft.role == .leader {
            let (last, departure) = (withRaft { $0.lastIndex }, time + limits.commitNoticeMilliseconds)
            leaving = notices.holdBack(from: messages, lastIndex: last, until: departure)
        } else if notices.departure != nil {
            actions.append(.send(notices.takeAll()))
        }
        if !leaving.isEmpty { actions.append(.send(leaving)) }
    }

    /// A deposed leader rolls back its uncommitted batches. The new leader's log decides whether they count.
    private func noteRole() throws {
        let isLeader = raft.role == .leader
        guard isLeader != wasLeader else { return }
        wasLeader = isLeader
        gateways.forget()
        checks.takeRequest()
        queue.isHeld = isLeader && needsBriefing
        if isLeader {
            background.beginLeadership(now: time)
            poisons.beginLeadership()
            upkeep.request()
            silence = PeerSilence()
            checks.start(now: time, interval: limits.checkMilliseconds)
            if group != GroupMachine.clusterGroup { queueWantedLevel() }
            actions.append(.becameLeader(raft.term))
            return
        }
        actions.append(.lostLeadership)
        try dropOpenBatches()
        actions += memberChanges.dropAll(group: group)
        for request in queue.removeAllClients() {
            answer(request.request.id, .misdirected(reason: "this node no longer leads group \(group)"))
        }
        for entry in parked.removeAll() {
            answer(entry.id, .misdirected(reason: "this node no longer leads group \(group)"))
        }
    }

    private func expireParked() {
        guard parked.count > 0 else { return }
        for entry in parked.expire(now: time) {
            if entry.isPostponed {
                queue.appendUrgent(.client(entry.request))
            } else {
                answer(entry.id, .answered(entry.answer))
            }
        }
    }
}
