package import Basics
package import RaftCore
import StateMachine

/// The pure logic around a replica: ordering and retrying log writes, ticks and pauses, checkpoints, log compaction,
/// snapshot retries and the repair of a damaged state. Takes inputs and the time, and returns actions. Driven by the
/// group's thread and by the simulator.
package final class GroupHost {
    package let replica: Replica
    package var timing: HostTiming
    var log = LogQueue()
    /// The results of the last step's actions, which the next step processes first.
    private var results: [HostInput] = []
    /// Inputs for the replica's next step.
    var following: [ReplicaInput] = []
    var actions: [HostAction] = []
    var now: WallTime
    /// When the last step finished.
    var lastRest: WallTime
    /// When the next tick is due, which is seconds away while the replica sleeps. A busy driver must publish the
    /// replica's state by then.
    package private(set) var nextTick: WallTime
    var nextSurvey: WallTime
    /// Whether callers are still waiting that this node accepted as leader.
    var hasLostLeadership = false
    /// The leader's view of its peers at the last tick.
    package private(set) var peers: [PeerStatus] = []
    /// Since when each follower has waited for a snapshot, and when any of them last requested a part of one.
    var snapshotWaits: [NodeID: WallTime] = [:]
    var lastSnapshotRead = WallTime.min
    var checkpoint = Checkpoint.none
    /// The fetched replacement for a damaged state.
    var fetched: FetchedState?

    enum Checkpoint {
        case none
        /// Requested as soon as the state is healthy.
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

    /// When `step` should be called again if no input arrives.
    package var wakeTime: WallTime {
        if !results.isEmpty { return now }
        // While the disk is full, only the retry and the tick matter.
        if let retry = log.retryTime, !log.isWriting { return min(nextTick, retry) }
        if hasWorkLeft { return now }
        return min(nextTick, replica.wakeTime ?? .max)
    }

    /// Processes inputs, steps the replica, and returns the actions for the driver, in order.
    ///
    /// - Throws: what `Replica.step` throws, or `BrokenInvariant`, in which case no action reaches the driver.
    package func step(_ inputs: [HostInput], time: WallTime) throws -> [HostAction] {
        now = max(now, time)
        var given = following
        following = []
        replica.sleep.timing = timing.sleep
        if now - lastRest > timing.pause, !replica.isAlone, !replica.isAsleep {
            // After such a pause, a leader cannot know whether it still leads.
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
        // A stopped consensus core has its own report.
        if replica.fault == nil { try replica.requireSafety() }
        replaceState()
        maintain()
        planTick()
        defer { actions = [] }
        return actions
    }

    /// Called after the last step's actions were performed. A turn is a series of back-to-back steps. It ends when no
    /// work is left or a tick is due, so that a busy group still publishes its progress. Remaining work starts the next
    /// turn at once.
    ///
    /// - Parameters:
    ///   - results: the results of the actions.
    ///   - isCheckpointDue: whether the state's write-ahead file needs a checkpoint.
    /// - Returns: whether the turn continues. The next step also takes the inputs that have arrived meanwhile.
    package func finishStep(_ results: [HostInput], isCheckpointDue: Bool, time: WallTime) -> Bool {
        self.results += results
        if isCheckpointDue, checkpoint == .none { self.results.append(.checkpointDue) }
        rested(time: time)
        return hasWorkLeft && time < nextTick
    }

    /// Records the end of some work, so that its duration does not count as a pause.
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
            // Nothing was served from the damaged page. Another member's state replaces this one.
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
        // A state fetched before now was for an earlier damage.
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

    /// Decides how far to compact the log, and whether the state needs a sync.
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
            // Only another leader can still answer them.
            hasLostLeadership = false
            act(.leadershipEnded)
        }
    }

    /// A sleeping replica gets no tick until its sleep ends, unless work is in progress that the driver handles on
    /// ticks.
    private func planTick() {
        if let end = replica.sleep.end, !hasWorkLeft, log.isEmpty, checkpoint == .none, !hasLostLeadership,
            !replica.saver.schedule.isPending
        {
            nextTick = end
        } else {
            nextTick = min(nextTick, now + timing.tick)
        }
    }

    /// A follower that dies while fetching a snapshot never reports back, and is sent nothing else meanwhile. So the
    /// snapshot counts as failed, and is offered again, if nobody has requested a part of it for a while.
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

    /// Whether a follower is fetching a snapshot, so that `snapshotRead` inputs matter.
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

    /// Replaces a damaged state with the fetched one, once the log has reached its index.
    private func replaceState() {
        guard let state = fetched, !state.isBeingInstalled else { return }
        guard let damage = replica.damage else {
            // A snapshot from the leader has already replaced it.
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
