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

/// Drives a group's `GroupHost`: feeds it inputs and performs its actions. Sending and log writes are left to
/// `GroupRounds`, which batches them across groups.
///
/// `@unchecked Sendable`: one thread uses it at a time, and passes it to the next through a lock.
final class GroupLoop: @unchecked Sendable {
    /// Where a step has stopped.
    enum Progress {
        /// The turn is over.
        case rests(until: WallTime)
        /// The next step is due at once.
        case goesOn
        /// The step continues with `wrote`.
        case writes(LogWrite)
        /// The step continues with `finishSlowStep`, on a thread of its own.
        case takesLong
        case failed
    }

    /// The values whose change wakes the history.
    private struct HistoryMark: Equatable {
        var applied = LogIndex.zero
        var saved = LogIndex.zero
        var archivedPending = 0
        var archivedStep: Int64 = 0
        var given = 0
    }

    /// Ended instances go to the history in batches of this size, or after `endedMilliseconds`. Each batch has a fixed
    /// cost, and the history does not run more often anyway.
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
    /// The leader and members that were last published.
    private var known: (leader: NodeID?, members: ClusterConfiguration) = (nil, ClusterConfiguration())
    /// How often the state was found damaged, and how often it was replaced.
    private var damages: UInt64 = 0
    private var repairs: UInt64 = 0
    /// History steps whose instances are still leaving the state, each with the running total of instances that had to
    /// wait for a save.
    private var leavingSteps: [(step: Int64, end: Int)] = []
    /// The last history step whose instances have all left.
    private var archivedStep: Int64 = 0
    private var archivedGeneration: UInt64 = 0
    /// When ended instances were last queued for the history.
    private var lastGiven: WallTime = 0
    /// The applied index at which the placement table was last read.
    private var placementIndex = LogIndex.zero
    private var nextPlacement = WallTime.min
    private var lastLeader: NodeID?
    /// The sleep status that was last published to the dispatcher; nil before the first time.
    private var wasAsleep: Bool?
    private let observers: [any StateObserver]

    /// The current step's remaining actions, and the results of those performed.
    private var actions: ArraySlice<HostAction> = []
    private var results: [HostInput] = []
    private var isInTurn = false
    /// The step of the history whose instances leave in this turn.
    private var leavingStep: Int64?
    private var hasFailed = false
    private let tickPhase: Int64
    private var pace: WriteSchedule
    /// The total number of ended instances queued for the history.
    private var given = 0
    /// The saved index at which the state last released its caches.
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
        pace = WriteSchedule(now: clock.now)
        host = GroupHost(replica: replica, timing: HostTiming(), time: clock.now)
        files.serve(replica, runner)
    }

    func begin() throws {
        updateLeaderCatchUp()
        // This terminates: nothing is appended to the log meanwhile.
        try host.begin { repeat { try takeTurnAlone() } while host.hasWorkLeft }
        let quarantines = try replica.quarantines
        runner.view.withLock { $0.quarantines = quarantines }
        publish()
        // Free the caches, so that the next group to be opened reuses the memory.
        if connections.placement.hasManyGroups { files.state.unload() }
    }

    /// Saves the state, once no thread steps the group any more.
    func end() { attempt { try replica.saveAtTheEnd() } }

    /// Processes new inputs, and performs actions until one has to wait.
    func step(send: ([RaftMessage]) -> Void) -> Progress {
        let progress = attempt { () throws -> Progress in
            try decide(try takeInputs())
            return try carryOut(send)
        }
        return progress ?? .failed
    }

    /// Continues a step after its write has been synced or has failed.
    func wrote(failure: (any Error)?, send: ([RaftMessage]) -> Void) -> Progress {
        runner.vitals.writeMark.wrappingAdd(1, ordering: .relaxed)
        let progress = attempt { () throws -> Progress in
            results.append(try failure.map(GroupStorage.noSpace) ?? .written)
            return try carryOut(send)
        }
        return progress ?? .failed
    }

    /// Installs a new state. Also runs the next step, which closes and deletes the old state and is slow too.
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
        leavingStep = try addPendingInputs(to: &inputs)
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
        replica.saver.stretch(by: pace.saveStretch)
        publish()
        wakeHistory()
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

    /// Wakes the history only when there may be work for it.
    private func wakeHistory() {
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

    /// Queues recently ended instances for the history.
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
            // Some of their rows cannot be read. They leave with a save instead.
            connections.damages.note(error, group: runner.group)
        }
    }

    /// Drops a late `saved` notification that arrives after the next save has started, which would block on that save.
    private func wanted(_ arrived: [ReplicaInput]) -> [HostInput] {
        arrived.compactMap { input in
            if case .saved = input, !(files.state.saving?.isFinished ?? true) { return nil }
            return .replica(input)
        }
    }

    /// Adds the inputs that other threads have left outside the mailbox.
    ///
    /// - Returns: the history step whose instances are to leave the state.
    private func addPendingInputs(to inputs: inout [HostInput]) throws -> Int64? {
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
        updateLeaderCatchUp()
        host.timing.sleep = connections.placement.letsGroupsSleep ? SleepTiming() : nil
        if !host.isSnapshotWaiting { connections.installer?.turned(group: runner.group) }
        let level = runner.group == GroupMachine.clusterGroup ? nil : connections.clusterLevel()
        if let level, level > replica.featureLevel { inputs.append(.replica(.clusterLevel(level))) }
        return step
    }

    /// Only one of several groups in a cluster can be passed over, and a cluster may get more groups at any time.
    private func updateLeaderCatchUp() {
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
        // A stopped Raft core accepts no more input, so fail rather than appear alive.
        if let fault = replica.fault { throw NodeFailure("the consensus core has stopped: \(fault)") }
        host.alignTick(phase: tickPhase)
    }

    private func performAll() throws {
        while let action = actions.popFirst() { try perform(action, &results) }
    }

    /// - Returns: whether the turn continues.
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
        case .leadershipEnded: runner.requests.notify(.leadershipEnded)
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
        case .answer(let id, let outcome): runner.requests.notify(.answered(id, outcome))
        case .answerAgain(let id, let answer): runner.requests.notify(.answeredAgain(id, answer))
        case .awaits(let id, let instance): runner.requests.notify(.awaits(id, instance: instance))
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
            runner.requests.notify(.readAnswered(id, isReady: true))
        case .readFailed(let id): runner.requests.notify(.readAnswered(id, isReady: false))
        case .membersChanged(let membership): connections.membersChanged(runner.group, membership)
        case .quarantinesChanged(let records): runner.view.withLock { $0.quarantines = records }
        case .settled(let mark): connections.settled(runner.group, mark)
        case .announce(let report):
            connections.notify(runner.group, replica.latestMembership.configuration.allMembers, report)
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

    /// Whether a follower must refuse entries because its disk is nearly full.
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
            runner.update(own: GroupTopology(leader: leader, members: members))
        }
        if wasAsleep != replica.isGroupAsleep {
            wasAsleep = replica.isGroupAsleep
            runner.requests.notify(.asleep(replica.isGroupAsleep))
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

    /// Only the source group of a slot move reads its state for this.
    private var slotMovePhase: UInt64 {
        let placement = connections.placement
        guard placement.visibleCount > 1, placement.slotMoveSource == runner.group, replica.damage == nil,
            let record = try? files.state.slotMove(), let table = try? files.state.slotTable()
        else { return 0 }
        return table.slots.holds(record.move.run) ? 1 : 2
    }

    /// The state shows only committed changes while no batch is open.
    private func publishPlacement() {
        guard replica.appliedIndex != placementIndex, !replica.hasOpenBatch, replica.damage == nil else { return }
        // Rate-limited with many groups: reading all links is slow, and every group acknowledges each deployment.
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
