import Basics
import Gateway
import InstanceRecords
import RaftCore
import RaftLog
import ReplicaCore
import SQLite
import StateMachine
import StateStore
import Synchronization
import System

/// Drives a group's `GroupHost`: feeds it inputs and performs its actions. Sending and log writes are left to
/// `GroupRounds`, which batches them across groups.
///
/// `@unchecked Sendable`: one thread uses it at a time, and passes it to the next through a lock.
final class GroupLoop: @unchecked Sendable {
    /// Where a step has stopped.
    enum Progress {
        /// The turn is over.
        case idle(until: WallTime)
        /// The next step is due at once.
        case continues
        /// The step continues with `wrote`.
        case writes(LogWrite)
        /// The step continues with `finishSlowStep`, on a thread of its own.
        case takesLong
        case failed
    }

    private let runner: GroupRunner
    private let host: GroupHost
    private let files: GroupStorage
    private let connections: GroupConnections
    private let clock: NodeClock
    private let logger: Logger
    private var history: HistoryHandover
    private var publisher: GroupPublisher
    private var reports: GroupReports

    /// The current step's remaining actions, and the results of those performed.
    private var actions: ArraySlice<HostAction> = []
    private var results: [HostInput] = []
    private var isInTurn = false
    private var hasFailed = false
    private let tickPhase: Int64
    /// The saved index at which the state last released its caches.
    private var releasedAt: LogIndex?
    private var unloading = UnloadSchedule()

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
        host = GroupHost(replica: replica, timing: HostTiming(), time: clock.now)
        history = HistoryHandover(
            runner: runner,
            replica: replica,
            files: files,
            connections: connections,
            clock: clock
        )
        publisher = GroupPublisher(
            runner: runner,
            host: host,
            files: files,
            connections: connections,
            clock: clock,
            logger: logger
        )
        reports = GroupReports(group: runner.group, logger: logger)
        files.serve(replica, runner)
    }

    func begin() throws {
        runner.view.withLock { $0.timeAtOpening = replica.position.time }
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
        } catch let copy as OldCopy {
            hasFailed = true
            // The last messages tell the leader.
            for case .replica(.send(let messages)) in actions { connections.send(messages) }
            connections.foundOldCopy(copy)
            return nil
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
        history.beginTurn(adding: &inputs)
        try addPendingInputs(to: &inputs)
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
        let continues = finishStep()
        // Until an installation is finished, readers still have the previous state.
        let isReadable = replica.damage == nil && !files.isInstalling
        runner.unsavedRows.answer(from: isReadable ? files.state : nil, endsTurn: !continues)
        guard !continues, isInTurn else { return .continues }
        isInTurn = false
        history.endTurn()
        publish()
        history.wakeHistory()
        if replica.isAsleep { releaseMemory() }
        guard !mailbox.hasNews else { return .continues }
        return .idle(until: min(host.wakeTime, history.wakeTime))
    }

    private func publish() {
        publisher.publish(archivedStep: history.completedStep, damages: reports.damages, repairs: reports.repairs)
    }

    private func releaseMemory() {
        let (saved, now) = (files.state.position.appliedIndex, clock.now)
        if saved != releasedAt, files.state.releaseMemory() { releasedAt = saved }
        guard connections.placement.hasManyGroups, unloading.isDue(saved: saved, now: now) else { return }
        if files.state.unload() { unloading.noteUnloaded(saved: saved, now: now) }
    }

    /// Drops a late `saved` notification that arrives after the next save has started, which would block on that save.
    private func wanted(_ arrived: [ReplicaInput]) -> [HostInput] {
        arrived.compactMap { input in
            if case .saved = input, !(files.state.saving?.isFinished ?? true) { return nil }
            return .replica(input)
        }
    }

    /// Adds the inputs that other threads have left outside the mailbox.
    private func addPendingInputs(to inputs: inout [HostInput]) throws {
        if let checkpoint = try files.endCheckpoint(isAlone: replica.isAlone) { inputs.append(checkpoint) }
        if runner.wasSavedRead.exchange(false, ordering: .relaxed) { inputs.append(.replica(.savedWasRead)) }
        if let fetched = runner.takeFetchedState() {
            files.fetched = fetched
            inputs.append(.stateFetched(fetched.manifest.position.appliedIndex, from: fetched.source))
        }
        if host.isSnapshotOut, let time = connections.installer?.lastUse(group: runner.group) {
            inputs.append(.snapshotRead(time))
        }
        guard clock.now >= host.nextTick else { return }
        updateLeaderCatchUp()
        host.timing.sleep = connections.placement.letsGroupsSleep ? SleepTiming() : nil
        if !host.isSnapshotWaiting { connections.installer?.turned(group: runner.group) }
        let level = runner.group == GroupMachine.clusterGroup ? nil : connections.clusterLevel()
        if let level, level > replica.featureLevel { inputs.append(.replica(.clusterLevel(level))) }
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
        replica.clock = clock.standing
        actions = try host.step(inputs, time: clock.now)[...]
        // A stopped Raft core accepts no more input, so fail rather than appear alive.
        if let fault = replica.fault {
            if let copy = OldCopy(fault, group: group) { throw copy }
            throw NodeFailure("the consensus core has stopped: \(fault)")
        }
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
            var survey = try files.survey(history: needed.history, held: needed.held)
            survey.unwanted = runner.unwantedIndex.withLock { $0 }
            results.append(.surveyed(survey))
        case .commitDurably: files.state.requestDurableCommit()
        case .cutLog(let index): try files.cutLog(through: index, members: replica.configuration)
        case .leadershipEnded: runner.requests.notify(.leadershipEnded)
        case .installState: results.append(try files.installFetched())
        case .dropState: files.fetched = nil
        case .stateChanged: try files.finishInstalling()
        case .report(let report): reports.note(report)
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
            publisher.prepareRead()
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
            let (reason, count) = (replica.damage?.reason, reports.damages)
            runner.view.withLock { ($0.damage, $0.damages) = (reason, count) }
            connections.repair(runner, repair)
        case .report(let report): reports.note(report)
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
}
