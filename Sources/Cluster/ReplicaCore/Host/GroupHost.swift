package import Identifiers
package import RaftCore
import StateMachine

/// A replica and what surrounds it on its node: the order of work for the log and what found no space, ticks and
/// pauses, checkpoints, how far the log may be cut, when a follower is offered another snapshot, and the repair of a
/// wrong state. Inputs with the time in, actions out; driven by the group's thread, and by the simulator.
package final class GroupHost {
    package let replica: Replica
    package var timing: HostTiming
    var log = LogQueue()
    /// What came of the actions of the last step, with which the next one begins.
    private var results: [HostInput] = []
    /// What the replica is given with the next step.
    var following: [ReplicaInput] = []
    var actions: [HostAction] = []
    var now: WallTime
    /// When all that was to be done was done.
    var lastRest: WallTime
    /// When the next tick is due: in seconds while the replica sleeps. Whoever is busy must let others see the replica
    /// by then.
    package private(set) var nextTick: WallTime
    var nextSurvey: WallTime
    /// Whether callers wait who were accepted while this node led.
    var hasLostLeadership = false
    /// What a leader knew of the members at the last tick.
    package private(set) var peers: [PeerStatus] = []
    /// Since when a follower has been waiting for a snapshot, and when any has last asked for a part of one.
    var snapshotWaits: [NodeID: WallTime] = [:]
    var lastSnapshotRead = WallTime.min
    var checkpoint = Checkpoint.none
    /// Another member's state that is here, in place of a damaged one.
    var fetched: FetchedState?

    enum Checkpoint {
        case none
        /// To be asked for as soon as the state is sound.
        case wanted
        case underWay
    }

    struct FetchedState {
        var index: LogIndex
        var source: NodeID
        var isBeingInstalled = false
    }

    package init(replica: Replica, timing: HostTiming, time: WallTime) {
        self.replica = replica
        self.timing = timing
        now = time
        lastRest = time
        nextTick = time + timing.tick
        nextSurvey = time + timing.survey
    }

    /// Work for the log that is not durable yet, in order.
    package var unwritten: [StorageAppend] { log.works }

    /// Whether the replica has taken a snapshot that is not in place yet.
    package var isSnapshotWaiting: Bool { log.works.contains { $0.snapshot != nil } }

    /// Whether log work waits for space.
    package var isLogFull: Bool { log.retryTime != nil }

    /// Whether `step` should be called again once the actions of the last one are carried out.
    package var hasWorkLeft: Bool { !results.isEmpty || !following.isEmpty || replica.hasWorkLeft }

    /// When `step` should be called again without an input.
    package var wakeTime: WallTime {
        if !results.isEmpty { return now }
        // While the log finds no space there is nothing else to wake up for.
        if let retry = log.retryTime, !log.isWriting { return min(nextTick, retry) }
        if hasWorkLeft { return now }
        return min(nextTick, replica.wakeTime ?? .max)
    }

    /// Takes inputs, lets the replica decide, and returns what is to be done outside, in order.
    ///
    /// - Throws: what `Replica.step` throws.
    package func step(_ inputs: [HostInput], time: WallTime) throws -> [HostAction] {
        now = max(now, time)
        var given = following
        following = []
        replica.sleep.timing = timing.sleep
        if now - lastRest > timing.pause, !replica.isAlone, !replica.isAsleep {
            // Whoever was stopped for so long cannot know whether it still leads.
            act(.report(.paused(now - lastRest)))
            given.insert(.resumed, at: 0)
        }
        lastRest = now
        for result in results { try take(result, &given) }
        results.removeAll(keepingCapacity: true)
        for input in inputs { try take(input, &given) }
        if now >= nextTick { tick(&given) }
        if log.retryTime != nil { writeNext() }
        for action in try replica.step(given, time: now) { follow(action) }
        replaceState()
        maintain()
        planTick()
        defer { actions = [] }
        return actions
    }

    /// The actions of the last step are carried out. A turn is made of steps that follow each other at once; it ends
    /// when nothing is left to do, or when a tick is due: whoever always has work must still let others see how far it
    /// is. What is left then is the beginning of the next turn, which comes at once.
    ///
    /// - Parameters:
    ///   - results: what came of the actions.
    ///   - isCheckpointDue: whether the stored state has grown so much that it wants a checkpoint.
    /// - Returns: whether the turn goes on: the next step takes along what has arrived meanwhile.
    package func finishStep(_ results: [HostInput], isCheckpointDue: Bool, time: WallTime) -> Bool {
        self.results += results
        if isCheckpointDue, checkpoint == .none { self.results.append(.checkpointDue) }
        rested(time: time)
        return hasWorkLeft && time < nextTick
    }

    /// All that was to be done is done. The time that it took was no pause.
    package func rested(time: WallTime) { lastRest = max(lastRest, time) }

    /// Brings the next tick forward to a grid that the groups of a node share, so that their heartbeats leave together.
    package func alignTick(phase: Int64) {
        // A tick before the end of a sleep would do nothing.
        guard nextTick != replica.sleep.end else { return }
        let aligned = WallTime(nextTick.rawValue - (nextTick.rawValue - phase) % timing.tick)
        if aligned > now { nextTick = min(nextTick, aligned) }
    }

    func act(_ action: HostAction) { actions.append(action) }

    private func take(_ input: HostInput, _ given: inout [ReplicaInput]) throws {
        switch input {
        case .replica(let input): given.append(input)
        case .written: given.append(.persisted(noteWritten()))
        case .installed(let state):
            try replica.install(state)
            act(.stateChanged)
            given.append(.persisted(noteWritten()))
        case .noSpace(let reason):
            log.noSpace(until: now + timing.fullLog)
            act(.report(.logFull(reason)))
        case .checkpointDue: if checkpoint == .none { checkpoint = .wanted }
        case .checkpointed: endCheckpoint()
        case .checkpointFailed(let reason):
            endCheckpoint()
            // Nobody has been told what the page says: another member's state takes the place of this one.
            given.append(.damageFound(reason))
        case .surveyed(let survey): cutLog(survey)
        case .surveyDue: nextSurvey = now
        case .stateFetched(let index, let source): fetched = FetchedState(index: index, source: source)
        case .stateInstalled(let state): try takeState(state)
        case .stateRefused(let isDamaged): fetchAgain(except: isDamaged ? fetched?.source : nil)
        case .snapshotRead(let time): lastSnapshotRead = max(lastSnapshotRead, time)
        }
    }

    private func follow(_ action: ReplicaAction) {
        switch action {
        case .persist(let work):
            log.append(work)
            writeNext()
            return
        case .lostLeadership: hasLostLeadership = true
        // Whatever is here was fetched for an earlier damage.
        case .repair: fetched = nil
        default: break
        }
        act(.replica(action))
    }

    // MARK: The log

    private func writeNext() {
        let advance = log.advance(now: now)
        for work in advance.done { following.append(.persisted(work)) }
        if let next = advance.next { act(.write(next)) }
        if advance.hasSpaceAgain { act(.report(.logHasSpace)) }
    }

    private func noteWritten() -> StorageAppend {
        let work = log.written()
        writeNext()
        return work
    }

    /// Decides how far the log is cut, and whether the state lags behind on disk.
    private func cutLog(_ survey: LogSurvey) {
        // A damaged database is left as it is.
        guard replica.damage == nil else { return }
        if survey.durable < survey.saved { act(.commitDurably) }
        if let through = survey.cut(tail: timing.logTail) { act(.cutLog(through: through)) }
    }

    // MARK: Time

    private func tick(_ given: inout [ReplicaInput]) {
        // After a pause one tick is enough: a burst of them would look like the silence of others.
        nextTick = now + timing.tick
        given.append(.tick)
        peers = replica.peers
        giveUpSnapshots(&given)
        if hasLostLeadership, replica.role != .leader, !replica.hasOrphans {
            // What they wait for will be answered by another leader, if at all.
            hasLostLeadership = false
            act(.leadershipEnded)
        }
    }

    /// A replica that sleeps is given no tick before its sleep ends, unless something is under way here that the driver
    /// looks after with its ticks.
    private func planTick() {
        if let end = replica.sleep.end, !hasWorkLeft, log.isEmpty, checkpoint == .none, !hasLostLeadership,
            replica.unsaved.saveTime == nil, !replica.unsaved.isUnderWay
        {
            nextTick = end
        } else {
            nextTick = min(nextTick, now + timing.tick)
        }
    }

    /// A follower that dies while it fetches a snapshot says nothing more, and is sent nothing else until then. If
    /// nobody has asked for anything for a while, it is offered one anew.
    private func giveUpSnapshots(_ given: inout [ReplicaInput]) {
        for peer in peers {
            guard peer.state == .snapshot else {
                snapshotWaits[peer.id] = nil
                continue
            }
            let since = snapshotWaits[peer.id] ?? now
            snapshotWaits[peer.id] = since
            guard now - max(since, lastSnapshotRead) > timing.snapshotPatience else { continue }
            snapshotWaits[peer.id] = nil
            given.append(.snapshotReported(peer.id, succeeded: false))
        }
    }

    /// Whether a follower is fetching a snapshot, so that it counts when one has last asked for a part.
    package var isSnapshotOut: Bool { !snapshotWaits.isEmpty }

    // MARK: The stored state

    private func maintain() {
        guard replica.damage == nil else { return }
        if checkpoint == .wanted {
            checkpoint = .underWay
            act(.checkpoint)
        }
        guard now >= nextSurvey else { return }
        nextSurvey = now + timing.survey
        act(.survey)
    }

    private func endCheckpoint() {
        precondition(checkpoint == .underWay, "no checkpoint was asked for")
        checkpoint = .none
    }

    /// Puts a fetched state in the place of a wrong one, once the log has got as far.
    private func replaceState() {
        guard let state = fetched, !state.isBeingInstalled else { return }
        guard let damage = replica.damage else {
            // A snapshot of the leader's was first.
            fetched = nil
            return act(.dropState)
        }
        guard log.isEmpty else { return }
        guard state.index >= damage.floor else { return fetchAgain(except: nil) }
        guard replica.canReplaceState(at: state.index) else { return }
        fetched?.isBeingInstalled = true
        act(.installState)
    }

    private func takeState(_ state: any TransactionalState) throws {
        precondition(fetched?.isBeingInstalled ?? false, "no state was to be installed")
        fetched = nil
        try replica.replaceState(state)
        act(.stateChanged)
    }

    private func fetchAgain(except source: NodeID?) {
        fetched = nil
        act(.dropState)
        if let damage = replica.damage { act(.replica(.repair(damage.repair(except: source)))) }
    }
}
