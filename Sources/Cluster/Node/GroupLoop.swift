import Gateway
import Identifiers
import InstanceRecords
import Logging
import RaftCore
import RaftLog
import ReplicaCore
import SQLite
import StateMachine
import StateStore
import Synchronization

/// Gives a group's inputs to its `GroupHost`, and does what that decides. Sending and writing to the log are left to
/// `GroupRounds`, which does them for many groups at once.
///
/// `@unchecked Sendable`: one thread has it at a time, and hands it to the next through a lock.
final class GroupLoop: @unchecked Sendable {
    /// Where a step has got to.
    enum Progress {
        /// The turn is over.
        case rests(until: WallTime)
        /// The next step is due at once.
        case goesOn
        /// It goes on with `wrote`.
        case writes(LogWrite)
        /// It goes on with `finishSlowStep`, on a thread that no other group needs.
        case takesLong
        case failed
    }

    /// What the history has to look at when it changes.
    private struct HistoryMark: Equatable {
        var applied = LogIndex.zero
        var saved = LogIndex.zero
        var archivedPending = 0
        var archivedStep: Int64 = 0
        var given = 0
    }

    /// So many ended instances, or all after so many milliseconds, go to the history together: each step costs as much
    /// as some instances, and the history looks after them no more often.
    private static let endedTogether = 256
    private static let endedMilliseconds: Int64 = 200

    private let runner: GroupRunner
    private let host: GroupHost
    private let files: GroupStorage
    private let connections: GroupConnections
    private let clock: NodeClock
    private let logger: Logger
    /// The feature level that the data folder is known to have.
    private var notedLevel = FeatureLevel.first
    /// What was last said of the group to those who wait.
    private var known: (leader: NodeID?, members: ClusterConfiguration) = (nil, ClusterConfiguration())
    /// How often the state was found wrong, and replaced.
    private var damages: UInt64 = 0
    private var repairs: UInt64 = 0
    /// Steps of the history, each with how many instances of it and of those before had to wait for a save.
    private var leavingSteps: [(step: Int64, end: Int)] = []
    /// The last one of which none waits any more.
    private var archivedStep: Int64 = 0
    private var archivedGeneration: UInt64 = 0
    /// When ended instances were given to the history last.
    private var lastGiven: WallTime = 0
    /// As of which entry the placement table was read.
    private var placementIndex = LogIndex.zero
    private var nextPlacement = WallTime.min
    private var lastLeader: NodeID?
    /// Whether those who wait were last told that the group sleeps; nil before they were told anything.
    private var wasAsleep: Bool?
    private let observers: [any StateObserver]

    /// Of the present step: what is still to be done, and what came of the rest.
    private var actions: ArraySlice<HostAction> = []
    private var results: [HostInput] = []
    private var isInTurn = false
    /// The step of the history whose instances leave in this turn.
    private var leavingStep: Int64?
    private var hasFailed = false
    private let tickPhase: Int64
    private var pace: WritePace
    /// How many ended instances were given to the history in all.
    private var given = 0
    /// How far the state was saved when it last gave its caches back.
    private var releasedAt: LogIndex?
    private var unloading = UnloadSchedule()
    private var historyMark = HistoryMark()

    private var replica: Replica { host.replica }
    var group: GroupID { runner.group }
    var mailbox: GroupMailbox { runner.mailbox }

    init(
        runner: GroupRunner,
        replica: Replica,
        files: GroupStorage,
        connections: GroupConnections,
        tickPhase: Int64,
        clock: NodeClock,
        logger: Logger
    ) {
        self.runner = runner
        self.files = files
        self.connections = connections
        self.clock = clock
        self.logger = logger
        self.tickPhase = tickPhase
        observers = connections.observers(runner.group)
        pace = WritePace(now: clock.now)
        host = GroupHost(replica: replica, timing: HostTiming(), time: clock.now)
        files.serve(replica, runner)
    }

    func begin() throws {
        seeToBriefing()
        // The log is finite, and nothing is added to it meanwhile.
        try host.begin { repeat { try takeTurnAlone() } while host.hasWorkLeft }
        let quarantines = try replica.quarantines
        runner.view.withLock { $0.quarantines = quarantines }
        publish()
        // The next group that is opened uses the same memory.
        if connections.placement.hasManyGroups { files.state.unload() }
    }

    /// Saves what can be, once no thread steps the group any more.
    func end() { attempt { try replica.saveAtTheEnd() } }

    /// Takes what has arrived, and does what follows from it as far as that needs no waiting.
    func step(send: ([RaftMessage]) -> Void) -> Progress {
        let progress = attempt { () throws -> Progress in
            try decide(try takeInputs())
            return try carryOut(send)
        }
        return progress ?? .failed
    }

    /// Goes on with a step whose write is durable, or has failed.
    func wrote(failure: (any Error)?, send: ([RaftMessage]) -> Void) -> Progress {
        runner.vitals.writeMark.wrappingAdd(1, ordering: .relaxed)
        let progress = attempt { () throws -> Progress in
            results.append(try failure.map(GroupStorage.noSpace) ?? .written)
            return try carryOut(send)
        }
        return progress ?? .failed
    }

    /// Puts another state in place. The step after that closes and removes the old one, which takes long as well.
    func finishSlowStep() {
        attempt {
            try performAll()
            _ = endStep()
            try decide(try takeInputs())
            try performAll()
            _ = endStep()
        }
    }

    /// - Returns: nil if the group has failed, now or earlier.
    @discardableResult
    private func attempt<Value>(_ body: () throws -> Value) -> Value? {
        guard !hasFailed else { return nil }
        do {
            return try body()
        } catch {
            hasFailed = true
            connections.fail("group \(runner.group) cannot go on: \(error)")
            return nil
        }
    }

    private func takeInputs() throws -> [HostInput] {
        let arrived = mailbox.takeArrived(beginsTurn: !isInTurn)
        var inputs = wanted(arrived)
        guard !isInTurn else { return inputs }
        leavingStep = try addNews(to: &inputs)
        isInTurn = true
        return inputs
    }

    private func carryOut(_ send: ([RaftMessage]) -> Void) throws -> Progress {
        while let action = actions.first {
            switch action {
            case .replica(.send(let messages)): send(messages)
            case .write(let work) where work.append.snapshot != nil: return .takesLong
            case .installState, .stateChanged: return .takesLong
            case .write(let work) where !isPaused(work):
                actions.removeFirst()
                runner.vitals.writeMark.wrappingAdd(1, ordering: .relaxed)
                return .writes(files.logWrite(work))
            default: try perform(action, &results)
            }
            actions.removeFirst()
        }
        return endStep()
    }

    private func endStep() -> Progress {
        let goesOn = finishStep()
        runner.glances.answer(from: replica.damage == nil ? files.state : nil, endsTurn: !goesOn)
        guard !goesOn, isInTurn else { return .goesOn }
        isInTurn = false
        if let step = leavingStep.take() { leavingSteps.append((step, replica.archivedInAll)) }
        let givenBefore = given
        giveEnded()
        pace.note(ended: given - givenBefore, groups: connections.placement.visibleCount, now: clock.now)
        replica.stretchSaves(by: pace.saveStretch)
        publish()
        tellHistory()
        if replica.isAsleep { releaseMemory() }
        guard !mailbox.hasNews else { return .goesOn }
        return .rests(until: hasEnded ? min(host.wakeTime, nextGiving) : host.wakeTime)
    }

    private func releaseMemory() {
        let (saved, now) = (files.state.position.appliedIndex, clock.now)
        if saved != releasedAt, files.state.releaseMemory() { releasedAt = saved }
        guard connections.placement.hasManyGroups, unloading.isDue(saved: saved, now: now) else { return }
        if files.state.unload() { unloading.noteUnloaded(saved: saved, now: now) }
    }

    /// The history looks at a group only when there may be something for it.
    private func tellHistory() {
        let mark = HistoryMark(
            applied: replica.appliedIndex,
            saved: files.state.position.appliedIndex,
            archivedPending: replica.archivedPending,
            archivedStep: archivedStep,
            given: given
        )
        guard mark != historyMark else { return }
        historyMark = mark
        runner.history?.wake(stretch: pace.stretch)
    }

    private var hasEnded: Bool { !files.state.ended.isEmpty && replica.damage == nil }
    private var nextGiving: WallTime { lastGiven + GroupLoop.endedMilliseconds * pace.stretch }

    /// What ended lately goes from memory to the history.
    private func giveEnded() {
        let gone = replica.archivedInAll - replica.archivedPending
        while let first = leavingSteps.first, first.end <= gone { archivedStep = leavingSteps.removeFirst().step }
        guard hasEnded else { return }
        let now = clock.now
        guard files.state.ended.count >= GroupLoop.endedTogether || now >= nextGiving else { return }
        lastGiven = now
        do {
            let applied = replica.position.appliedIndex
            guard let ended = try files.state.takeEnded(limit: runner.ended.room, at: applied) else { return }
            runner.ended.post(ended, generation: files.generation)
            given += ended.keys.count
        } catch {
            // They leave with a save. Something of theirs cannot be read.
            connections.damages.note(error, group: runner.group)
        }
    }

    /// A thread that has saved may say so late, when the next save has begun: that is not to be waited for.
    private func wanted(_ arrived: [ReplicaInput]) -> [HostInput] {
        arrived.compactMap { input in
            if case .saved = input, !(files.state.saving?.isFinished ?? true) { return nil }
            return .replica(input)
        }
    }

    /// What other threads have left here for this one.
    ///
    /// - Returns: the step of the history whose instances are to leave.
    private func addNews(to inputs: inout [HostInput]) throws -> Int64? {
        if archivedGeneration != files.generation {
            archivedGeneration = files.generation
            (leavingSteps, archivedStep) = ([], 0)
        }
        let archived = runner.takeArchived(generation: files.generation)
        if !archived.keys.isEmpty {
            files.state.historyStep = max(files.state.historyStep, archived.step)
            inputs.append(.replica(.archived(archived.keys)))
        }
        if let checkpoint = try files.endCheckpoint(isAlone: replica.isAlone) { inputs.append(checkpoint) }
        if runner.wasSavedRead.exchange(false, ordering: .relaxed) { inputs.append(.replica(.savedWasRead)) }
        if let fetched = runner.takeFetchedState() {
            files.fetched = fetched
            inputs.append(.stateFetched(fetched.manifest.position.appliedIndex, from: fetched.source))
        }
        if host.isSnapshotOut, let time = connections.installer?.lastUse(group: runner.group) {
            inputs.append(.snapshotRead(time))
        }
        let step = archived.keys.isEmpty ? nil : archived.step
        guard clock.now >= host.nextTick else { return step }
        seeToBriefing()
        host.timing.sleep = connections.placement.letsGroupsSleep ? SleepTiming() : nil
        if !host.isSnapshotWaiting { connections.installer?.turned(group: runner.group) }
        let level = runner.group == GroupMachine.clusterGroup ? nil : connections.clusterLevel()
        if let level, level > replica.featureLevel { inputs.append(.replica(.clusterLevel(level))) }
        return step
    }

    /// Only one of several groups in a cluster can be passed over, and a cluster may get more groups at any time.
    private func seeToBriefing() {
        guard !replica.needsBriefing, runner.group != .cluster, connections.briefing != nil else { return }
        replica.needsBriefing = connections.placement.isInUse
    }

    /// Steps the host until its turn ends, on a thread that has no other group.
    private func takeTurnAlone() throws {
        var inputs: [HostInput] = []
        while true {
            try decide(inputs)
            try performAll()
            guard finishStep() else { return }
            inputs = wanted(mailbox.takeArrived())
        }
    }

    private func decide(_ inputs: [HostInput]) throws {
        actions = try host.step(inputs, time: clock.now)[...]
        // A core that has stopped itself takes nothing more; nobody may be led to believe otherwise.
        if let fault = replica.fault { throw NodeFailure("the consensus core has stopped: \(fault)") }
        host.alignTick(phase: tickPhase)
    }

    private func performAll() throws {
        while let action = actions.popFirst() { try perform(action, &results) }
    }

    /// - Returns: whether the turn goes on.
    private func finishStep() -> Bool {
        defer { results.removeAll(keepingCapacity: true) }
        actions = []
        return host.finishStep(results, isCheckpointDue: files.state.isCheckpointDue, time: clock.now)
    }

    // MARK: Actions

    private func perform(_ action: HostAction, _ results: inout [HostInput]) throws {
        switch action {
        case .replica(let action): perform(action)
        case .write(let work): results.append(try write(work))
        case .checkpoint: files.beginCheckpoint { [mailbox = runner.mailbox] in mailbox.wake() }
        case .survey:
            let held = min(connections.heldIndex(runner.group), runner.logHolds.heldIndex(now: clock.now))
            let needed = (history: runner.historyIndex.withLock { $0 }, held: held)
            results.append(.surveyed(try files.survey(history: needed.history, held: needed.held)))
        case .commitDurably: files.state.requestDurableCommit()
        case .cutLog(let index): try files.cutLog(through: index, members: replica.configuration)
        case .leadershipEnded: runner.requests.tell(.leadershipEnded)
        case .installState: results.append(try files.installFetched())
        case .dropState: files.fetched = nil
        case .stateChanged: try files.finishInstalling()
        case .report(let report): note(report)
        }
    }

    private func perform(_ action: ReplicaAction) {
        switch action {
        case .persist: preconditionFailure("the host brings the work for the log in order")
        case .save: files.save { [mailbox = runner.mailbox] in mailbox.post(.saved) }
        case .send(let messages): connections.send(messages)
        case .answer(let id, let outcome): runner.requests.tell(.answered(id, outcome))
        case .answerAgain(let id, let answer): runner.requests.tell(.answeredAgain(id, answer))
        case .awaits(let id, let instance): runner.requests.tell(.awaits(id, instance: instance))
        case .forward(let command, let group): connections.route(group, command)
        case .becameLeader(let term):
            logger.info("leads its group", metadata: ["group": "\(runner.group)", "raft.term": "\(term)"])
            guard replica.needsBriefing, let briefing = connections.briefing else { return }
            Task { [runner] in await briefing.brief(runner, term: term) }
        case .lostLeadership: logger.notice("lost leadership of the group", metadata: ["group": "\(runner.group)"])
        case .readReady(let id):
            if runner.group == .cluster || !observers.isEmpty {
                runner.vitals.lastReadIndex.withLock { [applied = replica.appliedIndex] in $0 = applied }
                notifyObservers()
            }
            runner.requests.tell(.readAnswered(id, isReady: true))
        case .readFailed(let id): runner.requests.tell(.readAnswered(id, isReady: false))
        case .membersChanged(let membership): connections.membersChanged(runner.group, membership)
        case .quarantinesChanged(let records): runner.view.withLock { $0.quarantines = records }
        case .settled(let mark): connections.settled(runner.group, mark)
        case .tell(let report):
            connections.tell(runner.group, replica.latestMembership.configuration.allMembers, report)
        case .repair(let repair):
            files.fetched = nil
            runner.dropFetchedState()
            // The repair ends when the view shows no damage, so the view cannot wait for the end of the turn.
            let (reason, count) = (replica.damage?.reason, damages)
            runner.view.withLock { ($0.damage, $0.damages) = (reason, count) }
            connections.repair(runner, repair)
        case .report(let report): note(report)
        }
    }

    private func write(_ work: LogWork) throws -> HostInput {
        // Putting a snapshot in place may take long on a healthy disk.
        guard work.append.snapshot == nil else { return try files.write(work) }
        guard !isPaused(work) else { return .noSpace("replication is paused until more space is free") }
        let vitals = runner.vitals
        vitals.writeMark.wrappingAdd(1, ordering: .relaxed)
        defer { vitals.writeMark.wrappingAdd(1, ordering: .relaxed) }
        return try files.write(work)
    }

    /// Whether the disk has too little space for what a leader sends.
    private func isPaused(_ work: LogWork) -> Bool {
        runner.vitals.isReplicationPaused.load(ordering: .relaxed) && replica.role != .leader
            && !work.append.entries.isEmpty
    }

    private func notifyObservers() {
        guard !observers.isEmpty, replica.damage == nil else { return }
        let observed = ObservedReplica(
            state: files.state,
            appliedIndex: replica.appliedIndex,
            generation: files.generation,
            hasOpenBatch: replica.hasOpenBatch,
            ledTerm: replica.isReady ? replica.term : nil
        )
        for observer in observers { observer.observe(observed) }
    }

    /// After a failure, such as a full disk, the next round tries again. The state refuses older releases meanwhile.
    private func noteFeatureLevel() {
        let level = replica.featureLevel
        if level > notedLevel, (try? connections.noteLevel(level)) != nil { notedLevel = level }
    }

    private func publish() {
        noteFeatureLevel()
        notifyObservers()
        let (leader, members) = (replica.leader, replica.latestMembership.configuration)
        let isNews = leader != known.leader || members != known.members
        if isNews {
            known = (leader, members)
            if let leader, let lastLeader, leader != lastLeader {
                runner.vitals.leaderChanges.wrappingAdd(1, ordering: .relaxed)
            }
            lastLeader = leader ?? lastLeader
            runner.see(own: GroupTopology(leader: leader, members: members))
        }
        if wasAsleep != replica.isGroupAsleep {
            wasAsleep = replica.isGroupAsleep
            runner.requests.tell(.asleep(replica.isGroupAsleep))
        }
        let phase = slotMovePhase
        runner.view.withLock { snapshot in
            snapshot.slotMovePhase = phase
            if snapshot.isAsleep, !replica.isAsleep { snapshot.wakingTime = clock.now }
            snapshot.isAsleep = replica.isAsleep
            snapshot.isReady = replica.isReady && !host.isLogFull
            snapshot.holdUp = replica.holdUpReason
            snapshot.isLeader = replica.role == .leader
            snapshot.term = replica.term
            snapshot.commitIndex = replica.commitIndex
            snapshot.appliedIndex = replica.appliedIndex
            snapshot.readableIndex = replica.readableIndex
            snapshot.durableAppliedIndex = files.state.durableAppliedIndex
            snapshot.queuedCommands = replica.queuedCommands
            snapshot.parkedActivations = replica.parkedRequests
            snapshot.archivedPending = replica.archivedPending
            snapshot.archivedStep = archivedGeneration == files.generation ? archivedStep : 0
            snapshot.generation = files.generation
            snapshot.walBytes = files.state.walBytes
            snapshot.statistics = replica.statistics
            snapshot.groupTime = replica.position.time
            snapshot.leader = leader
            snapshot.role = replica.role
            snapshot.membership = replica.latestMembership
            snapshot.peers = host.peers
            (snapshot.digestIndex, snapshot.digest) = replica.knownDigest
            snapshot.damage = replica.damage?.reason
            snapshot.block = replica.block.map { "entry \($0.index) cannot be applied: \($0.reason)" }
            snapshot.isSplit = replica.isSplit
            snapshot.confirmedIndex = replica.confirmedIndex
            snapshot.damages = damages
            snapshot.repairs = repairs
            snapshot.featureLevel = replica.featureLevel
            snapshot.supportedLevel = replica.supportedLevel
            snapshot.levelHolders = replica.levelHolders
        }
        if runner.group == .cluster { publishPlacement() }
        if isNews { connections.sightChanged() }
    }

    /// Only the one group that gives slots away reads its state for this.
    private var slotMovePhase: UInt64 {
        let placement = connections.placement
        guard placement.visibleCount > 1, placement.slotMoveSource == runner.group, replica.damage == nil,
            let record = try? files.state.slotMove(), let table = try? files.state.slotTable()
        else { return 0 }
        return table.slots.holds(record.move.run) ? 1 : 2
    }

    /// Only between batches does the state show nothing but what is committed.
    private func publishPlacement() {
        guard replica.appliedIndex != placementIndex, !replica.hasOpenBatch, replica.damage == nil else { return }
        // Reading the links to many groups takes a while, and each of them answers a deployment.
        guard !connections.placement.hasManyGroups || clock.now >= nextPlacement else { return }
        (placementIndex, nextPlacement) = (replica.appliedIndex, clock.now + 250)
        do {
            // First, so that no table is seen with slots that are older than it.
            if let slots = try files.state.slotTable()?.slots { connections.placement.adopt(slots: slots) }
            if let layout = try files.state.clusterLayout() { try connections.placement.adopt(layout) }
            let open = try connections.placement.isInUse ? connections.coordinator.openLinks(in: files.state) : []
            connections.placement.adopt(open, at: placementIndex)
        } catch {
            logger.error("the placement table cannot be read", metadata: ["error": "\(error)"])
            connections.damages.note(error, group: runner.group)
        }
    }

    // MARK: Reports

    private func note(_ report: HostReport) {
        switch report {
        case .paused(let milliseconds):
            logger.warning(
                "did not run for a while; the process was stopped or the disk hung",
                metadata: ["group": "\(runner.group)", "milliseconds": "\(milliseconds)"]
            )
        case .logFull(let error):
            logger.critical("the disk is full; free some space", metadata: ["error": "\(error)"])
        case .logHasSpace: logger.notice("disk space is available again")
        }
    }

    private func note(_ report: ReplicaReport) {
        let group = "\(runner.group)"
        switch report {
        case .fault(let text): logger.error("executing a command failed", metadata: ["fault": "\(text)"])
        case .quarantined(let record):
            let text = "quarantined: it is not executed any more until an operator looks at it"
            logger.critical("\(text)", metadata: ["subject": "\(record.subject)", "reason": "\(record.reason)"])
        case .raftAlarm(let text): logger.critical("consensus alarm", metadata: ["alarm": "\(text)"])
        case .outOfSpace(let text):
            logger.critical("the disk is full; free some space", metadata: ["error": "\(text)"])
        case .stateDamaged(let reason):
            damages += 1
            logger.critical(
                "the state has diverged; it is not served until it is replaced from another member",
                metadata: ["group": "\(group)", "reason": "\(reason)"]
            )
        case .stateDoubted(let reason):
            logger.critical("the state is in doubt", metadata: ["group": "\(group)", "reason": "\(reason)"])
        case .entryVoided(let index):
            logger.critical(
                "an entry was left out that a majority could not apply: what it acknowledged is undone",
                metadata: ["group": "\(group)", "raft.index": "\(index)"]
            )
        case .stateRepaired(let index):
            repairs += 1
            logger.notice(
                "replaced the damaged state from another member",
                metadata: ["group": "\(group)", "raft.index": "\(index)"]
            )
        }
    }
}
