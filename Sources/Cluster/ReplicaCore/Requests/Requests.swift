package import Basics
import RaftCore
import StateMachine

/// One group's requests on one node: those of local callers on their way to the leader, and those that wait for the
/// local replica, whoever sent them. Decides whom to ask, when to retry and what to respond. Takes inputs and the time,
/// and returns actions; it has no clock, threads or continuations.
///
/// A request that was certainly not executed is retried. One that may have been is retried under the same id, whose
/// receipt the leader keeps, but is never sent to a third leader. If its outcome is still unknown at the deadline, the
/// caller gets that result (`docs/internals/node.md`).
package struct Requests: Sendable {
    /// Identifies a waiting caller.
    package typealias Caller = UInt64

    /// Why a request's outcome is unknown.
    struct Uncertainty: Hashable {
        var reason: String
        /// The instance that it is known to have created.
        var instance: Key?
        /// The other node that was asked.
        var leader: NodeID?

        var outcome: RequestOutcome { .unknown(reason: reason, instance: instance) }
    }

    enum Place: Hashable {
        /// Waiting for a leader, or for the next retry.
        case looking
        /// At this node's own replica.
        case here
        /// Forwarded to another node. `forwardID` numbers the attempt.
        case away(forwardID: UInt64, to: NodeID)
    }

    /// A local caller's request.
    struct Call {
        var id: RequestID
        var operation: LeaderRequest
        var begun: WallTime
        var deadline: WallTime
        var waitsUntil: WallTime?
        var place = Place.looking
        /// The number of attempts with an unknown outcome and no known instance.
        var uncertainties = 0
        var uncertainty: Uncertainty?
        /// Why the last attempt was certainly not executed.
        var lastReason: String?
        /// Its caller has got a response without jobs. It goes on only to release those that it may have activated.
        var isOrphan = false
    }

    /// A request that another node has forwarded here.
    struct RemoteCaller {
        var id: RequestID
        var emptyAnswer: Answer?
        var deadline: WallTime
    }

    /// The callers of one request at the replica. There are several if it was retried before its response.
    struct Waiting {
        var callers: [Caller] = []
        /// The instance whose end the request waits for, as far as that is known to be committed.
        var instance: Key?
    }

    /// A request that may have crashed two leaders must not reach a third.
    static let uncertaintyLimit = 2
    /// How long a request waits for a quorum to return, in milliseconds.
    static let quorumPatience: Int64 = 2_000
    /// How many milliseconds after the deadline a remote leader's final response is still accepted.
    static let lastWordPatience: Int64 = 150
    /// How long a former leader may take to answer once another one is known, in milliseconds.
    static let formerLeaderPatience: Int64 = 200
    /// How long a call without a caller goes on, in milliseconds. Its receipt is kept no longer.
    static let orphanPatience: Int64 = 60_000
    /// The minimum interval between attempts to wake a group, in milliseconds.
    static let wakingPatience: Int64 = 100
    /// The longest time-outs accepted from another node, in milliseconds: for commands, and for operators' requests.
    static let longestWait: Int64 = 24 * 60 * 60 * 1_000
    static let longestOperation: Int64 = 600_000

    package let node: NodeID
    package let group: GroupID
    /// Whether this is a single server, which never retries.
    let isAlone: Bool
    var calls: [Caller: Call] = [:]
    var remoteCallers: [Caller: RemoteCaller] = [:]
    var leaderTransfers: [Caller: PendingLeaderTransfer] = [:]
    /// The calls whose place is `looking`.
    var looking: Set<Caller> = []
    /// At this node's own replica.
    var waiting: [RequestID: Waiting] = [:]
    var questions: [ReadSource: ReadIndexRequests]
    var lanes: OpenLanes
    var lastForwardID: UInt64 = 0
    /// A lower bound of all callers' deadlines.
    var nextDeadline = WallTime.max
    /// When to withdraw the calls that are still with a former leader.
    var recallTime = WallTime.max
    var leader: NodeID?
    var members = ClusterConfiguration()
    var reach: MemberReach
    var trouble: String?
    var conflict: String?
    /// Whether the group sleeps, and when it may be woken once more.
    var isAsleep = false
    var nextWaking = WallTime.min
    var isStopped = false
    var now = WallTime.min
    private var actions: [RequestsAction] = []

    /// - Parameters:
    ///   - isAlone: whether the node is no member of a cluster.
    ///   - incarnation: identifies this run of the node, and is never reused.
    ///   - firstRead: greater than any read id that was used before on this node.
    package init(
        node: NodeID,
        group: GroupID,
        isAlone: Bool,
        incarnation: UInt64,
        firstRead: UInt64
    ) {
        self.node = node
        self.group = group
        self.isAlone = isAlone
        let questions = ReadSource.allCases.map { ($0, ReadIndexRequests(firstID: $0.first(firstRead))) }
        self.questions = Dictionary(uniqueKeysWithValues: questions)
        reach = MemberReach(node: node)
        lanes = OpenLanes(incarnation: incarnation)
    }

    /// Processes an input and returns the actions, in order.
    ///
    /// - Parameter now: from a monotonic clock.
    package mutating func take(_ input: RequestsInput, now: WallTime) -> [RequestsAction] {
        self.now = max(self.now, now)
        if isAsleep { wakeGroup(for: input) }
        switch input {
        case .asked(let caller, let operation, let key, let waits, let timeout):
            begin(caller, operation, key: key, waits: waits, timeout: timeout)
        case .read(let caller, let source, let timeout): read(caller, source, timeout: timeout)
        case .left(let caller): leave(caller)
        case .forwarded(let remoteCaller, let forwarded): receive(remoteCaller, forwarded)
        case .dismissed(let id):
            for remoteCaller in waiting[id]?.callers ?? [] where remoteCallers[remoteCaller] != nil {
                leave(remoteCaller)
            }
        case .brought(let command): pass(command)
        case .returned(let caller, let forwardID, let outcome): returned(caller, forwardID, outcome)
        case .answered(let id, let outcome): answered(id, outcome)
        case .answeredAgain(let id, let answer): notifyAll(id, .answered(answer))
        case .awaits(let id, let instance): waiting[id]?.instance = instance
        case .readAnswered(let id, let isReady): readAnswered(id, isReady: isReady)
        case .turnedAway(let caller): turnAway(caller)
        case .leadershipEnded: endWaiting("leadership was lost before the answer came")
        case .seen(let leader, let members): update(leader, members)
        case .asleep(let sleeps): isAsleep = sleeps
        case .connected(let nodes): reach.connected = nodes
        case .trouble(let reason): trouble = reason
        case .conflict(let reason): conflict = reason
        case .tick: tick()
        case .stopped: stop()
        }
        defer { actions = [] }
        return actions
    }

    func clamped(_ milliseconds: Int64) -> Int64 { min(max(milliseconds, 0), .max / 4) }

    mutating func act(_ action: RequestsAction) { actions.append(action) }

    /// A request wakes the followers directly rather than through the leader: its thread may hang, and only awake
    /// followers can replace it. A follower wakes the others itself.
    private mutating func wakeGroup(for input: RequestsInput) {
        switch input {
        case .asked(_, let operation, _, _, _): if operation.isWatch { return }
        case .forwarded(_, let forwarded): if forwarded.operation.isWatch { return }
        case .read, .brought: break
        default: return
        }
        guard !isAlone, now >= nextWaking else { return }
        nextWaking = now + Self.wakingPatience
        let own = node
        let followers = leader == own ? members.allMembers.filter { $0 != own } : [own]
        for follower in followers { act(.wake(follower)) }
    }

    // MARK: Replicas and their answers

    /// Registers a caller for the replica's response, and submits its request.
    mutating func wait(_ caller: Caller, _ forwarded: ForwardedLeaderRequest, waitsUntil: WallTime?) {
        waiting[forwarded.id, default: Waiting()].callers.append(caller)
        give(forwarded, for: caller, waitsUntil: waitsUntil)
    }

    /// Submits a request to this node's replica.
    mutating func give(_ forwarded: ForwardedLeaderRequest, for caller: Caller, waitsUntil: WallTime? = nil) {
        switch forwarded.operation {
        case .command(let command):
            let request = RequestedCommand(id: forwarded.id, command: command)
            act(
                .submit(
                    caller,
                    SubmittedRequest(request: request, waitsUntil: waitsUntil, lowestOpen: forwarded.lowestOpen)
                )
            )
        case .changeMembers(let change): act(.changeMembers(forwarded.id, change))
        case .chooseState(let node): act(.chooseState(forwarded.id, node))
        case .transferLeadership(let target): act(.transferLeadership(to: target))
        }
    }

    /// Removes a caller that waits for the replica. If nobody else waits for the request, it is abandoned.
    ///
    /// - Returns: the instance whose end the request waits for.
    mutating func stopWaiting(_ caller: Caller, for id: RequestID) -> Key? {
        guard var found = waiting[id], let place = found.callers.firstIndex(of: caller) else { return nil }
        found.callers.remove(at: place)
        waiting[id] = found.callers.isEmpty ? nil : found
        if found.callers.isEmpty { act(.abandon(id)) }
        return found.instance
    }

    private mutating func answered(_ id: RequestID, _ outcome: RequestOutcome) {
        guard waiting[id] == nil, case .answered(let answer) = outcome else { return notifyAll(id, outcome) }
        // A deposed leader knows only of its own requests that no other leader is asked.
        let isPassedOn = !isAlone && leader != node && lanes.hasEnded(id)
        for command in answer.takingBack {
            if isPassedOn { pass(command) } else { act(.takeBack(command)) }
        }
    }

    private mutating func notifyAll(_ id: RequestID, _ outcome: RequestOutcome) {
        guard let found = waiting.removeValue(forKey: id) else { return }
        for caller in found.callers { notify(caller, outcome) }
    }

    /// Delivers the replica's response to a caller that was removed from `waiting`.
    private mutating func notify(_ caller: Caller, _ outcome: RequestOutcome) {
        if remoteCallers.removeValue(forKey: caller) != nil {
            act(.answer(caller, outcome))
        } else {
            conclude(caller, outcome)
        }
    }

    private mutating func turnAway(_ caller: Caller) {
        guard let id = remoteCallers[caller]?.id ?? calls[caller]?.id, var found = waiting[id],
            let place = found.callers.firstIndex(of: caller)
        else { return }
        // Callers of an earlier submission of the same request keep waiting.
        found.callers.remove(at: place)
        waiting[id] = found.callers.isEmpty ? nil : found
        notify(caller, .refused(reason: "too much is waiting for group \(group) already; try again a little later"))
    }

    /// Ends all requests at the replica with an unknown outcome.
    private mutating func endWaiting(_ reason: String) {
        let all = waiting.values.sorted { ($0.callers.first ?? 0) < ($1.callers.first ?? 0) }
        waiting = [:]
        for found in all {
            for caller in found.callers { notify(caller, .unknown(reason: reason, instance: found.instance)) }
        }
    }

    // MARK: Requests of other nodes and groups

    private mutating func receive(_ remoteCaller: Caller, _ forwarded: ForwardedLeaderRequest) {
        precondition(
            calls[remoteCaller] == nil && remoteCallers[remoteCaller] == nil,
            "caller \(remoteCaller) waits already"
        )
        // Certainly not executed, so the sender retries with the next leader.
        guard !isStopped else { return act(.answer(remoteCaller, .misdirected(reason: "node \(node) is stopping"))) }
        if case .transferLeadership = forwarded.operation { return hear(remoteCaller, forwarded) }
        let isCommand = if case .command = forwarded.operation { true } else { false }
        let longest = isCommand ? Self.longestWait : Self.longestOperation
        let deadline = now + min(max(forwarded.timeout, 1), longest)
        remoteCallers[remoteCaller] = RemoteCaller(
            id: forwarded.id,
            emptyAnswer: forwarded.operation.emptyAnswer,
            deadline: deadline
        )
        nextDeadline = min(nextDeadline, deadline)
        wait(remoteCaller, forwarded, waitsUntil: forwarded.waits.map { now + min(max($0, 0), Self.longestWait) })
    }

    /// Passes another group's command to this group's leader. The sender repeats lost ones.
    mutating func pass(_ command: InternalCommand) {
        if isAlone || leader == node {
            act(.schedule(command))
        } else if let leader {
            act(.pass(command, to: leader))
        }
    }

    // MARK: Cancellation, deadlines and shutdown

    /// Removes a caller. Jobs that the replica still activates for it are released at once.
    private mutating func leave(_ caller: Caller) {
        if let remoteCaller = remoteCallers.removeValue(forKey: caller) {
            let instance = stopWaiting(caller, for: remoteCaller.id)
            act(.answer(caller, Self.farewell(remoteCaller.emptyAnswer, instance)))
        } else if let call = calls[caller] {
            if !call.isOrphan { giveUp(caller) }
        } else if leaderTransfers[caller] != nil {
            endTransfer(caller, Self.farewell(nil, nil))
        } else if stopsReading(caller) {
            act(.letRead(caller, false))
        }
    }

    static func farewell(_ emptyAnswer: Answer?, _ instance: Key?) -> RequestOutcome {
        emptyAnswer.map { .answered($0) } ?? .unknown(reason: "the caller is gone", instance: instance)
    }

    /// Whether a call is open, with or without a caller.
    package var hasCalls: Bool { !calls.isEmpty }

    /// Whether a tick would do anything. Watches wait for minutes, in every group.
    package func needsTick(now: WallTime) -> Bool {
        min(nextDeadline, recallTime) <= now || !looking.isEmpty || !leaderTransfers.isEmpty
            || questions.values.contains { $0.hasWaiters }
    }

    private mutating func tick() {
        expire()
        if recallTime <= now { recall() }
        for source in ReadSource.allCases {
            guard let (late, question) = questions[source]?.tick(now: now) else { continue }
            for caller in late { act(.letRead(caller, false)) }
            if let question { act(.ask(question)) }
        }
        retryParked()
        advanceTransfers()
    }

    /// Ends the requests whose deadline has passed.
    private mutating func expire() {
        guard nextDeadline <= now else { return }
        for caller in remoteCallers.filter({ $0.value.deadline <= now }).keys.sorted() {
            guard let remoteCaller = remoteCallers.removeValue(forKey: caller) else { continue }
            let instance = stopWaiting(caller, for: remoteCaller.id)
            act(.answer(caller, .unknown(reason: Self.tooLate, instance: instance)))
        }
        for caller in calls.filter({ $0.value.end <= now }).keys.sorted() { expire(caller) }
        let deadlines = (remoteCallers.values.lazy.map(\.deadline).min(), calls.values.lazy.map(\.deadline).min())
        nextDeadline = min(deadlines.0 ?? .max, deadlines.1 ?? .max)
    }

    static let tooLate = "no answer came within the time the caller waits"

    private mutating func stop() {
        let reason = "the server stopped before the answer came"
        isStopped = true
        endWaiting(reason)
        for caller in calls.keys.sorted() { abort(caller, reason) }
        for caller in leaderTransfers.keys.sorted() { endTransfer(caller, .unknown(reason: reason)) }
        for source in ReadSource.allCases {
            for caller in questions[source]?.close() ?? [] { act(.letRead(caller, false)) }
        }
    }

    // MARK: Reads

    /// - Returns: whether the caller was waiting to read.
    private mutating func stopsReading(_ caller: Caller) -> Bool {
        for source in ReadSource.allCases where questions[source]?.leave(caller) ?? false { return true }
        return false
    }

    private mutating func read(_ caller: Caller, _ source: ReadSource, timeout: Int64) {
        let deadline = now + clamped(timeout)
        guard let (isTaken, question) = questions[source]?.enter(caller, now: now, deadline: deadline),
            isTaken
        else { return act(.letRead(caller, false)) }
        if let question { act(.ask(question)) }
    }

    /// Retries reads right after an election, without waiting for a tick: new leaders of other groups wait for reads of
    /// group 0.
    mutating func resumeReads() {
        for source in ReadSource.allCases {
            if let question = questions[source]?.resume(now: now) { act(.ask(question)) }
        }
    }

    private mutating func readAnswered(_ id: ReadRequestID, isReady: Bool) {
        guard let (passing, question) = questions[ReadSource(of: id)]?.answered(id, isReady: isReady, now: now) else {
            return
        }
        for caller in passing { act(.letRead(caller, true)) }
        if let question { act(.ask(question)) }
    }
}
