package import Basics
package import RaftCore
package import StateMachine

/// One replica of one group: Raft, a state machine and the state. It decides what is executed, when a batch is
/// committed or rolled back, and what may leave the node. The machine gives commands and events their meaning. It takes
/// inputs and returns actions, changes the state only through its protocol, and has no clock, I/O or threads.
///
/// Each job has a type in the folder `Replica`, which cannot reach the replica. The replica connects them, and keeps
/// the order of their effects. See `docs/internals/node.md`.
package final class Replica {
    var raft: RaftNode
    var state: any TransactionalState
    /// The state's position, saved or not, excluding open batches.
    package internal(set) var position: StatePosition
    let machine: GroupMachine
    let limits: ReplicaLimits
    /// The time given with the last inputs.
    private(set) var time: WallTime = 0

    let outbox = ReplicaOutbox()
    let commands: PendingCommands
    let executor: BatchExecutor
    var pipeline: BatchPipeline
    let applier: EntryApplier
    package let saver: StateSaver
    let integrity: StateIntegrity
    var members: GroupMembers
    var leadership: LeadershipPolicy
    var levels: LevelAgreement
    var reads: WaitingReads
    var sleep = SleepSchedule()
    private var notices = CommitNotices()
    private var interruptions = StepInterruptions()

    /// The role, and whether a save blocked the group, when they were last handled.
    private(set) var was = (leader: false, heldUp: false)
    /// Nothing is executed before this time, and the reason that callers get while there is no space.
    var backOff = (until: WallTime.min, reason: "committed entries wait to be applied")
    /// Whether to publish the quarantines once no batch is open. Until then they could show uncommitted changes.
    var areQuarantinesDue = false
    /// Keeps any batch from starting; set by the host.
    package var isExecutionHeld = false
    /// Set by the host where the group may be passed over: then a new leader waits for the input `briefed`.
    package var needsBriefing = false
    /// Set by the host.
    package var clock = ClockStanding() {
        didSet { if clock != oldValue { executor.background.noteClock(now: clock.groupTime(at: time)) } }
    }

    package init(
        raft: RaftNode,
        state: any TransactionalState,
        machine: GroupMachine,
        marker: any ExecutionMarker,
        limits: ReplicaLimits = ReplicaLimits()
    ) throws {
        (self.raft, self.state, self.machine, self.limits) = (raft, state, machine, limits)
        let (own, group) = (raft.id, machine.group)
        position = state.position
        commands = PendingCommands(own: own, limits: limits, outbox: outbox)
        executor = BatchExecutor(
            machine: machine,
            marker: marker,
            own: own,
            limits: limits,
            commands: commands,
            outbox: outbox
        )
        pipeline = BatchPipeline(group: group, outbox: outbox)
        applier = EntryApplier(catalogue: machine.catalogue)
        saver = StateSaver(limits: limits)
        integrity = StateIntegrity(own: own, group: group, outbox: outbox)
        leadership = LeadershipPolicy(integrity: integrity)
        reads = WaitingReads(limits: limits, outbox: outbox)
        members = GroupMembers(try Membership(decoding: state.membership), group: group, limits: limits, outbox: outbox)
        let level = try machine.featureLevel(of: state)
        levels = LevelAgreement(current: level, supported: machine.catalogue.featureLevel, group: group, outbox: outbox)
        levels.agreed = limits.agreedLevel
        levels.isKept = limits.keepsLevel
        try machine.reload(from: state)
    }

    /// Accesses the Raft core in place. Reading its computed properties directly would copy all of it.
    @inline(__always)
    func withRaft<Value>(_ look: (inout RaftNode) -> Value) -> Value { look(&raft) }

    // MARK: Steps

    /// Processes inputs, does all possible work, and returns the actions for the driver, in order.
    ///
    /// - Parameter time: by this node's steady clock. A leader's group time follows its date, but never goes back.
    /// - Throws: storage errors. The replica must then be stopped: its state may lag behind its log until a restart.
    package func step(_ inputs: [ReplicaInput], time: WallTime) throws -> [ReplicaAction] {
        self.time = max(self.time, time)
        raft.date = self.time + clock.correction
        reviewExpiry()
        for input in inputs { try take(input) }
        try proceed()
        reviewHoldUp()
        try reviewSleep()
        return outbox.takeAll()
    }

    /// Group time that a wrong clock has pushed ahead of the date expires nothing.
    private func reviewExpiry() {
        let mayExpire = clock.mayExpire && reached.time <= clock.groupTime(at: time).later(by: ClockKeeper.tolerance)
        guard mayExpire != machine.mayExpire else { return }
        machine.mayExpire = mayExpire
        executor.background.rescan()
    }

    /// Starts an election at once if this is the group's only voter.
    package func campaignAlone() {
        if raft.members.voters == [raft.id] { raft.campaign() }
    }

    /// When `step` should be called again without an input; nil when only an input can change anything.
    package var wakeTime: WallTime? {
        // A replica with a wrong state has no background work.
        guard damage == nil else { return [leadership.nextCampaign, notices.departure].compactMap { $0 }.min() }
        if !applier.waiting(before: block).isEmpty { return max(backOff.until, time) }
        let own = raft.role == .leader ? nextExecution : nil
        return [leadership.nextCampaign, nextSave, notices.departure, own].compactMap { $0 }.min()
    }

    /// When a leader next has background work.
    private var nextExecution: WallTime? {
        if backOff.until > time { return backOff.until }
        let waiting = [commands.nextDeadline, nextBatchTime].compactMap { $0 }.min()
        // Only an input can make execution possible again.
        guard mayExecute, !isSplit, !commands.queue.isHeld else { return waiting }
        switch executor.background.nextDue {
        case .unknown: return commands.queue.isEmpty ? time : nil
        case .never: return waiting
        case .at(let due):
            let moment = clock.moment(reaching: due)
            return waiting.map { min($0, moment) } ?? moment
        }
    }

    /// Whether `step` should be called again once the actions of the last one are performed.
    package var hasWorkLeft: Bool { interruptions.isInterrupted }

    private func take(_ input: ReplicaInput) throws {
        if sleep.timing != nil { sleep.wake(&raft, for: input, maySleep: maySleep) }
        let isLeader = raft.role == .leader
        switch input {
        case .tick where isAsleep: if sleep.tickAsleep(&raft, now: time) { executor.upkeep.request() }
        case .tick: tick()
        case .submitted(let request) where !isLeader: redirect(request.request.id)
        case .changeMembers(let id, _) where !isLeader, .chooseState(let id, _) where !isLeader: redirect(id)
        case .submitted(let request): submit(request)
        case .scheduled(let command): commands.admit(command, isLeader: isLeader)
        case .abandoned(let id): commands.abandon(id)
        case .received(let message): raft.step(message)
        case .persisted(let work): send(raft.persisted(work))
        case .archived(let keys): try saver.noteArchived(keys, now: time)
        case .poisoned(let mark, let reason): executor.notePoisoned(mark, reason: reason)
        case .changeMembers(let id, let change): members.accept(change, id)
        case .transferLeadership(let node): leadership.transfer(to: node, raft: &raft)
        case .renewTerm: leadership.renewTerm(&raft)
        case .read(let id): reads.request(id, from: &raft, isDamaged: damage != nil)
        case .snapshotReported(let node, let succeeded): raft.reportSnapshot(to: node, succeeded: succeeded)
        case .unreachable(let node): raft.reportUnreachable(node)
        case .peerDied(let node, let random): notePeerDied(node, random: random)
        case .peerSilent(let node, let ticks):
            // No ticks count the silence during sleep, and the node must not be chosen as successor.
            if isAsleep { leadership.silence.note(ticks: raft.configuration.electionTicks, of: node) }
            raft.reportSilent(node, ticks: ticks)
        case .peerHeard(let node): raft.reportHeard(node)
        case .wake: break
        case .mayLead(let may):
            leadership.hostLetsLead = may
            reviewLeadership()
        case .resumed: raft.resumeAfterPause()
        case .stateReported(let node, let report): take(report, from: node)
        case .damageFound(let reason):
            // A single server has no peer to fetch a replacement from.
            if !isAlone { noteDamage(reason) }
        case .chooseState(let id, let node): outbox.answer(id, integrity.choose(stateOf: node, raft: &raft))
        case .showState: integrity.checks.isShowWanted = true
        case .checkStates: if isLeader { integrity.checks.request() }
        case .clusterLevel(let level): levels.wanted = level
        case .keepLevel(let isKept): levels.isKept = isKept
        case .briefed(let term, let isUpToDate): if isLeader, term == raft.term { commands.queue.isHeld = !isUpToDate }
        case .savedWasRead: saver.schedule.hurryForReaders()
        case .saved: try endSave()
        }
    }

    private func tick() {
        raft.tick()
        if raft.role == .leader {
            leadership.silence.tick(withRaft { $0.status.peers })
            executor.upkeep.tick()
        }
        if let index = integrity.blockToRepeat() {
            follow(integrity.announceBlock(at: index, members: raft.members, latest: latestMembership.configuration))
        }
        integrity.proposeCheckWhileBlocked(to: &raft, now: time)
        leadership.stepDownIfDamaged(&raft)
        if levels.tick(&raft, applied: appliedIndex, isDamaged: damage != nil) { queueLevelRaise() }
        sleep.tickAwake(&raft, isIdleLeader: raft.role == .leader && !isGroupAsleep && isIdle)
    }

    private func redirect(_ id: RequestID) {
        outbox.answer(id, .misdirected(reason: "this node does not lead group \(group)"))
    }

    private func submit(_ request: SubmittedRequest) {
        if isSplit { return outbox.answer(request.request.id, .refused(reason: integrity.splitReason)) }
        if isStalled, block == nil { return outbox.answer(request.request.id, .refused(reason: backOff.reason)) }
        if let reason = holdUpReason { return outbox.answer(request.request.id, .refused(reason: reason)) }
        commands.admit(request, isSaveBehind: isSaveBehind)
    }

    /// Works until only an input can change anything.
    private func proceed() throws {
        let mayInterrupt = interruptions.beginStep()
        var appliedBytes = 0
        repeat {
            leadership.campaignIfDue(&raft, now: time)
            if let departure = notices.departure, time >= departure { outbox.add(.send(notices.takeAll())) }
            while hasReady { try handle(raft.ready()) }
            if let index = integrity.readAhead(in: &raft) { skipVoided(index) }
            try retryStalled()
            try noteRole()
            commands.expireParked(now: time)
            // Return first if there are messages, log writes or responses: others are waiting for them.
            if mayInterrupt, outbox.hasUrgentActions, !applier.queued.isEmpty || isSaveDue || mayExecute {
                return interruptions.interrupt()
            }
            appliedBytes += try applyQueued()
            // A replica that catches up must still answer heartbeats, and yield its thread to other groups.
            if appliedBytes >= limits.appliedBytesPerStep, hasReady { return interruptions.interrupt() }
            if mayInterrupt, outbox.hasUrgentActions, isSaveDue || mayExecute { return interruptions.interrupt() }
            if isSaveDue { try beginSave() }
        } while try hasReady || executeBatch()
        interruptions.finishStep()
    }

    // MARK: Raft

    var hasReady: Bool { withRaft { $0.hasReady } }

    private func handle(_ ready: Ready) throws {
        send(ready.messages)
        outbox.statistics.consensusAlarms += UInt64(ready.alarms.count)
        for alarm in ready.alarms { outbox.report(.raftAlarm("\(alarm)")) }
        if reads.note(ready.readStates, failed: ready.failedReads, isDamaged: damage != nil) { releaseReads() }
        if let work = ready.storageAppend { outbox.add(.persist(work)) }
        if let work = ready.storageApply {
            applier.queued.append(work)
            // Their clients need not wait until the state is repaired.
            if !integrity.isSound || !applier.waiting.isEmpty { pipeline.resolveOrphans(by: work) }
        }
    }

    private func send(_ messages: [RaftMessage]) {
        var leaving = messages
        if limits.commitNoticeMilliseconds > 0, raft.role == .leader {
            let (last, departure) = (withRaft { $0.lastIndex }, time + limits.commitNoticeMilliseconds)
            leaving = notices.holdBack(from: messages, lastIndex: last, until: departure)
        } else if notices.departure != nil {
            outbox.add(.send(notices.takeAll()))
        }
        if !leaving.isEmpty { outbox.add(.send(leaving)) }
    }

    func releaseReads() {
        if reads.count > 0 { reads.release(applied: position.appliedIndex, saved: state.position.appliedIndex) }
    }

    // MARK: Leadership

    /// A deposed leader rolls back its uncommitted batches. The new leader's log decides whether they count.
    private func noteRole() throws {
        let isLeader = raft.role == .leader
        guard isLeader != was.leader else { return }
        was.leader = isLeader
        commands.noteNewRole(isHeld: isLeader && needsBriefing)
        integrity.checks.takeRequest()
        if isLeader {
            executor.beginLeadership(now: clock.groupTime(at: time))
            leadership.silence = PeerSilence()
            integrity.checks.start(now: time, interval: limits.checkMilliseconds)
            if group != GroupMachine.clusterGroup || levels.agreed > featureLevel { queueLevelRaise() }
            return outbox.add(.becameLeader(raft.term))
        }
        outbox.add(.lostLeadership)
        try dropOpenBatches()
        members.noteLostLeadership()
        commands.redirectAll(group: group)
    }

    /// Must be called whenever this replica's fitness to lead may have changed.
    func reviewLeadership() { leadership.review(&raft, isHeldUpBySave: isHeldUpBySave) }

    /// A refused connection shows that a process has exited. If it was the leader, there is no need to wait for the
    /// election time-out, and the other followers that noticed will not defend it (`docs/internals/raft.md`).
    private func notePeerDied(_ node: NodeID, random: UInt64) {
        raft.reportUnreachable(node)
        guard raft.role != .leader, raft.leader == node else { return }
        raft.forgetLeader()
        // Let healthier members campaign first.
        guard damage == nil, !isHeldUpBySave else { return }
        let survivors = latestMembership.configuration.allVoters.filter { $0 != node }
        leadership.scheduleCampaign(of: raft, among: survivors, random: random, now: time)
    }

    /// A group that is added does this before its first command, so that it never works by the rules of an older level.
    private func queueLevelRaise() {
        guard raft.role == .leader, commands.queue.urgentCount < limits.duePerBatch, let level = levels.target,
            let command = machine.raise(to: level)
        else { return }
        commands.schedule(command)
    }

    /// Refuses waiting commands once a save has blocked them for too long. Called after each step; ticks continue
    /// during a save.
    private func reviewHoldUp() {
        saver.schedule.note(isBehind: isSaveBehind, now: time)
        if let reason = holdUpReason {
            for request in commands.queue.removeClients() {
                outbox.answer(request.request.id, .refused(reason: reason))
            }
        }
        guard was.heldUp != isHeldUpBySave else { return }
        was.heldUp.toggle()
        reviewLeadership()
    }

    // MARK: Sleep

    /// Whether the replica is healthy enough to do without ticks.
    private var maySleep: Bool {
        sleep.timing != nil && group != GroupMachine.clusterGroup && integrity.isSound && !isSplit && !isStalled
    }

    /// Whether a leader has nothing to do until an input comes or something is due.
    private var isIdle: Bool {
        guard maySleep, isReady, !isExecutionHeld, time >= backOff.until, commands.queue.isEmpty, !hasOpenBatch,
            members.changes.isIdle, !sleep.hasOutgoing, !integrity.checks.isRequested, levels.target == nil
        else { return false }
        let needsNoCheck =
            limits.checkMilliseconds == 0 || raft.members.allMembers.count == 1
            || integrity.hasCompared(through: appliedIndex)
        return needsNoCheck && withRaft { $0.canSleep }
    }

    /// Called at the end of every step: wakes the replica if necessary, and sets the end of its sleep.
    private func reviewSleep() throws {
        if isGroupAsleep {
            if raft.role == .leader ? isIdle : maySleep { raft.reviewSleep() } else { raft.wake() }
            while hasReady { try handle(raft.ready()) }
        }
        sleep.endStep(isAsleep: isAsleep, isLeader: raft.role == .leader, now: time)
    }
}
