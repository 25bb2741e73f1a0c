import Alarms
import Gateway
import Identifiers
import Identity
import Logging
import ProcessEngine
import RaftCore
import RaftLog
import ReplicaCore
import SQLite
import StateStore
import Synchronization

/// The body of a group's thread: gives inputs to the `GroupHost`, and does what that decides.
final class GroupLoop {
    private static let watchNanoseconds: Int64 = 100_000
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
    private var lastLeader: NodeID?
    /// Of the state that the alarms were last read from.
    private var alarmsRead: (index: LogIndex, generation: UInt64) = (.zero, 0)
    /// Of the state that the identities were last read from.
    private var identitiesRead: (version: Int64, generation: UInt64) = (0, 0)

    private var replica: Replica { host.replica }

    init(
        runner: GroupRunner,
        replica: Replica,
        files: GroupStorage,
        connections: GroupConnections,
        clock: NodeClock,
        logger: Logger
    ) {
        self.runner = runner
        self.files = files
        self.connections = connections
        self.clock = clock
        self.logger = logger
        host = GroupHost(replica: replica, timing: HostTiming(), time: clock.now)
        files.serve(replica, runner)
    }

    func begin() throws {
        // The log is finite, and nothing is added to it meanwhile.
        try host.begin { repeat { try takeTurn([]) } while host.hasWorkLeft }
        let quarantines = try replica.quarantines
        runner.view.withLock { $0.quarantines = quarantines }
        publish()
    }

    func run() {
        do {
            while let arrived = runner.mailbox.takeInputs(until: host.wakeTime) {
                var inputs = wanted(arrived)
                let step = try addNews(to: &inputs)
                try takeTurn(inputs)
                if let step { leavingSteps.append((step, replica.archivedInAll)) }
                runner.glances.answer { [replica, files] in
                    replica.damage == nil ? files.state.unsavedRows(of: $0, key: $1) : nil
                }
                giveEnded()
                publish()
                if replica.isAlone, arrived.contains(where: GroupLoop.isCommand) {
                    runner.mailbox.watch(nanoseconds: GroupLoop.watchNanoseconds)
                }
            }
            try replica.saveAtTheEnd()
        } catch {
            connections.fail("group \(runner.group) cannot go on: \(error)")
        }
    }

    /// What ended lately goes from memory to the history.
    private func giveEnded() {
        let gone = replica.archivedInAll - replica.archivedPending
        while let first = leavingSteps.first, first.end <= gone { archivedStep = leavingSteps.removeFirst().step }
        guard !files.state.ended.isEmpty, replica.damage == nil else { return }
        let now = clock.now
        guard files.state.ended.count >= GroupLoop.endedTogether || now - lastGiven >= GroupLoop.endedMilliseconds
        else { return }
        lastGiven = now
        do {
            let applied = replica.position.appliedIndex
            guard let ended = try files.state.takeEnded(limit: runner.ended.room, at: applied) else { return }
            runner.ended.post(ended, generation: files.generation)
        } catch {
            // They leave with a save. Something of theirs cannot be read.
            if (error as? any StorageFailure)?.isDamage ?? false { runner.post(.damageFound("\(error)")) }
        }
    }

    /// A thread that has saved may say so late, when the next save has begun: that is not to be waited for.
    private func wanted(_ arrived: [ReplicaInput]) -> [HostInput] {
        arrived.compactMap { input in
            if case .saved = input, !(files.state.saving?.isFinished ?? true) { return nil }
            return .replica(input)
        }
    }

    private static func isCommand(_ input: ReplicaInput) -> Bool {
        if case .submitted = input { true } else { false }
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
        if !host.isSnapshotWaiting { connections.installer?.turned(group: runner.group) }
        let level = runner.group == GroupMachine.clusterGroup ? nil : connections.clusterLevel()
        if let level, level > replica.featureLevel { inputs.append(.replica(.clusterLevel(level))) }
        return step
    }

    /// Steps the host until its turn ends.
    private func takeTurn(_ first: [HostInput]) throws {
        var inputs = first
        var results: [HostInput] = []
        while true {
            let actions = try host.step(inputs, time: clock.now)
            // A core that has stopped itself takes nothing more; nobody may be led to believe otherwise.
            if let fault = replica.fault { throw NodeFailure("the consensus core has stopped: \(fault)") }
            results.removeAll(keepingCapacity: true)
            for action in actions { try perform(action, &results) }
            let isCheckpointDue = files.state.isCheckpointDue
            guard host.finishStep(results, isCheckpointDue: isCheckpointDue, time: clock.now) else { return }
            inputs = wanted(runner.mailbox.takeArrived())
        }
    }

    // MARK: Actions

    private func perform(_ action: HostAction, _ results: inout [HostInput]) throws {
        switch action {
        case .replica(let action): perform(action)
        case .write(let work): results.append(try write(work))
        case .checkpoint: files.beginCheckpoint()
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
        case .lostLeadership: logger.notice("no longer leads its group", metadata: ["group": "\(runner.group)"])
        case .readReady(let id):
            if runner.group == .cluster { publishIdentities(isWanted: true) }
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
            connections.repair(runner, repair)
        case .report(let report): note(report)
        }
    }

    private func write(_ work: LogWork) throws -> HostInput {
        // Putting a snapshot in place may take long on a healthy disk.
        guard work.append.snapshot == nil else { return try files.write(work) }
        let vitals = runner.vitals
        if vitals.isReplicationPaused.load(ordering: .relaxed), replica.role != .leader, !work.append.entries.isEmpty {
            return .noSpace("replication is paused until more space is free")
        }
        vitals.writeMark.wrappingAdd(1, ordering: .relaxed)
        defer { vitals.writeMark.wrappingAdd(1, ordering: .relaxed) }
        return try files.write(work)
    }

    /// Only what is committed: an open batch has its effects in the state.
    private func publishAlarms() {
        guard !replica.hasOpenBatch, replica.damage == nil else { return }
        if alarmsRead != (replica.appliedIndex, files.generation) {
            // What cannot be read is found by the scan; the last alarms stay until then.
            guard let book = try? AlarmBook(reading: files.state) else { return }
            alarmsRead = (replica.appliedIndex, files.generation)
            runner.vitals.alarms.withLock { $0.book = book }
        }
        if replica.isReady { runner.vitals.alarms.withLock { [term = replica.term] in $0.ledTerm = term } }
    }

    /// Only what is committed. They are read again only when their version has changed.
    ///
    /// - Parameter isWanted: whether a reader is about to be told that it may go on.
    private func publishIdentities(isWanted: Bool = false) {
        let applied = replica.appliedIndex
        if isWanted { runner.vitals.identities.withLock { $0.wanted = applied } }
        // What cannot be read is found by the scan. Until then nothing is confirmed.
        guard replica.damage == nil, let version = try? IdentityBook.version(in: files.state) else { return }
        if identitiesRead != (version, files.generation) {
            guard !replica.hasOpenBatch, let book = try? IdentityBook(reading: files.state) else { return }
            identitiesRead = (version, files.generation)
            runner.vitals.identities.withLock { $0.book = book }
        }
        runner.vitals.identities.withLock { $0.index = applied }
    }

    private func publish() {
        if runner.group == .cluster {
            publishAlarms()
            publishIdentities()
        }
        let (leader, members) = (replica.leader, replica.latestMembership.configuration)
        let isNews = leader != known.leader || members != known.members
        if isNews {
            known = (leader, members)
            if let leader, let lastLeader, leader != lastLeader {
                runner.vitals.leaderChanges.wrappingAdd(1, ordering: .relaxed)
            }
            lastLeader = leader ?? lastLeader
            runner.see(own: GroupSight(leader: leader, members: members))
        }
        runner.view.withLock { snapshot in
            snapshot.isReady = replica.isReady && !host.isLogFull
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
            snapshot.digest = replica.savedDigest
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

    /// Only between batches does the state show nothing but what is committed.
    private func publishPlacement() {
        guard replica.appliedIndex != placementIndex, !replica.hasOpenBatch, replica.damage == nil else { return }
        placementIndex = replica.appliedIndex
        do {
            guard let layout = try files.state.clusterLayout() else { return }
            // First, so that no table is seen with slots that are older than it.
            if let slots = try files.state.slotTable()?.slots { connections.placement.adopt(slots: slots) }
            try connections.placement.adopt(layout)
        } catch {
            logger.error("the placement table cannot be read", metadata: ["error": "\(error)"])
            if (error as? any StorageFailure)?.isDamage ?? false { runner.post(.damageFound("\(error)")) }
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
        case .logHasSpace: logger.notice("there is space again")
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
                "the state is wrong; it serves nothing until another member's has taken its place",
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
                "another member's state has taken the place of the damaged one",
                metadata: ["group": "\(group)", "raft.index": "\(index)"]
            )
        }
    }
}
