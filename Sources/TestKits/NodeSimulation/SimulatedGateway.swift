import Alarms
import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import Simulation
import StateMachine
import TestCatalogue

/// What a client learns of a command.
enum CallOutcome {
    case answered(Answer)
    /// Definitely not executed.
    case refused
    /// Possibly executed; definitely if the created instance is known.
    case unknown(instance: Key?)
}

/// The entry points of the nodes. As on a real node, `Requests` decides what happens to a request; this class tracks
/// the callers and performs the driver's actions. Forwarding is in `SimulatedForwarding`.
final class SimulatedGateway {
    /// A caller that waits for a node's response.
    private enum Waiter {
        case client(Client)
        case reader(SimulatedHost, (Bool) -> Void)
        case peer(ForwardedCall)
        case leaderTransfer(SimulatedHost, deadline: Int)

        var host: SimulatedHost {
            switch self {
            case .client(let client): client.host
            case .reader(let host, _): host
            case .peer(let forwardedCall): forwardedCall.target
            case .leaderTransfer(let host, _): host
            }
        }
    }

    private struct Client {
        var host: SimulatedHost
        var deadline: Int
        var done: (CallOutcome) -> Void
    }

    /// A command that may be redirected between groups.
    private struct Call {
        var command: Command
        var key: String?
        var host: SimulatedHost
        var deadline: Int
        var waits: Int64?
        /// The groups that have redirected it since its last pause, and how long the next pause is.
        var asked: Set<GroupID> = []
        var pause = 2
    }

    private static let tickTime = 50
    /// How late after its deadline a caller may get a response, allowing for the leader's final response and tick
    /// granularity.
    private static let lateness = 250
    /// How long an operator waits for another leader.
    private static let operatorPatience = 4_000

    unowned let world: NodeWorld
    private var waiters: [Requests.Caller: Waiter] = [:]
    private var lastCaller: Requests.Caller = 0
    /// The requests submitted to replicas, by ID.
    private var submitted: [RequestID: RequestedCommand] = [:]
    /// The routers of nodes with several instance groups.
    private var routers: [NodeID: GroupRouter] = [:]
    private(set) var plants = GatewayPlants()
    private(set) lazy var forwarding = SimulatedForwarding(self)

    init(_ world: NodeWorld) { self.world = world }

    // MARK: Callers

    /// Submits a command at a node. `done` is called once, later.
    ///
    /// - Parameter key: the client's idempotency key; without one the node assigns a request ID.
    func submit(
        _ command: Command,
        key: String?,
        at host: SimulatedHost,
        timeLimit: Int = 4_000,
        waits: Int64? = nil,
        _ done: @escaping (CallOutcome) -> Void
    ) {
        guard self.world.options.instanceGroups > 1 else {
            return self.submit(command, to: command.group, key: key, at: host, timeLimit, waits, done)
        }
        var router = self.router(of: host)
        let route = router.route(command, key: key) { host.group($0)?.replica.leader != nil }
        self.routers[host.id] = router
        let call = Call(command: command, key: key, host: host, deadline: self.world.now + timeLimit, waits: waits)
        switch route {
        case .to(let number): self.ask(number, call, done)
        // The order rotates with each call.
        case .inTurn(let order): self.ask(order[0], call, done)
        case .spread(let number):
            self.ask(number, call) { [unowned self] outcome in
                self.routers[host.id]?.end(in: number)
                done(outcome)
            }
        }
    }

    private func router(of host: SimulatedHost) -> GroupRouter {
        if let known = self.routers[host.id] { return known }
        // A node that joins is told how many groups there are.
        let counts = self.world.slots.counts
        var router = GroupRouter(groups: GroupCounts.groups(counts.founded))
        router.follow(counts)
        return router
    }

    /// A node learns what group 0 knows of groups and slots.
    func follow(_ survey: PlacementSurvey, at host: SimulatedHost) {
        var router = self.router(of: host)
        router.follow(survey.table.counts)
        router.follow(survey.slots, drained: survey.table.drainedGroups)
        self.routers[host.id] = router
    }

    /// Sends to a group and follows its redirects. During a slot move two groups redirect to each other, and the
    /// request then backs off briefly.
    private func ask(_ number: GroupID, _ call: Call, _ done: @escaping (CallOutcome) -> Void) {
        let rest = call.deadline - self.world.now
        guard rest > 0 else { return done(.refused) }
        self.submit(call.command, to: number, key: call.key, at: call.host, rest, call.waits) {
            [unowned self] outcome in
            guard case .answered(let answer) = outcome, let target = answer.as(Answer.Redirection.self)?.group else {
                return done(outcome)
            }
            var next = call
            var pause = 0
            next.asked.insert(number)
            if next.asked.contains(target) {
                (pause, next.pause, next.asked) = (call.pause, min(2 * call.pause, 50), [])
            }
            self.world.plan(after: pause) { [unowned self, next] in self.ask(target, next, done) }
        }
    }

    /// Submits a command to a specific group.
    func submit(
        _ command: Command,
        to number: GroupID,
        key: String?,
        at host: SimulatedHost,
        _ timeLimit: Int,
        _ waits: Int64?,
        _ done: @escaping (CallOutcome) -> Void
    ) {
        guard host.isUp, host.pausedUntil <= self.world.now, let group = host.group(number) else {
            self.world.plan(after: 5) { done(.refused) }
            return
        }
        var command = command
        command.requester.subject = key
        let deadline = self.world.now + timeLimit + Int(waits ?? 0)
        let caller = self.enter(.client(Client(host: host, deadline: deadline, done: done)))
        self.take(.asked(caller, .command(command), key: key, waits: waits, timeout: Int64(timeLimit)), at: host, group)
    }

    /// Waits until a node's state includes everything acknowledged so far. `body` is called once.
    func read(_ group: HostedGroup, timeLimit: Int, _ body: @escaping (Bool) -> Void) {
        if self.world.options.has(group.isLeader ? .staleReadAfterPause : .readsBeforeApplied) { return body(true) }
        let caller = self.enter(.reader(group.host, body))
        self.take(.read(caller, timeout: Int64(timeLimit)), at: group.host, group)
    }

    /// An operator requests a leadership transfer; nil means to any other node.
    func transferLeadership(_ group: HostedGroup, to target: NodeID?) {
        let deadline = self.world.now + Self.operatorPatience
        let caller = self.enter(.leaderTransfer(group.host, deadline: deadline))
        let operation = LeaderRequest.transferLeadership(to: target)
        let timeout = Int64(Self.operatorPatience)
        self.take(.asked(caller, operation, key: nil, waits: nil, timeout: timeout), at: group.host, group)
    }

    private func enter(_ waiter: Waiter) -> Requests.Caller {
        self.lastCaller += 1
        self.waiters[self.lastCaller] = waiter
        return self.lastCaller
    }

    /// Receives a request that another node has forwarded.
    ///
    /// - Returns: its caller number on this node.
    func receive(_ operation: ForwardedLeaderRequest, _ forwardedCall: ForwardedCall, _ group: HostedGroup)
        -> Requests.Caller
    {
        let caller = self.enter(.peer(forwardedCall))
        self.take(.forwarded(caller, operation), at: forwardedCall.target, group)
        return caller
    }

    /// Fails all requests that were pending on a node that has stopped.
    func hostEnded(_ host: SimulatedHost) {
        for caller in self.waiters.keys.sorted() where self.waiters[caller]?.host === host {
            switch self.waiters.removeValue(forKey: caller) {
            case .client(let client): self.world.plan(after: 1) { client.done(.unknown(instance: nil)) }
            case .reader(_, let body): body(false)
            case .peer, .leaderTransfer, nil: break
            }
        }
        self.forwarding.hostEnded(host)
    }

    func clear() {
        self.waiters = [:]
        self.forwarding.clear()
    }

    /// Deadlines keep running while the disk hangs, unless the injected bug stops them.
    func planTicks(_ host: SimulatedHost) {
        self.world.plan(on: host, after: Self.tickTime) { [unowned self] in
            if !self.world.options.has(.deadlinesWaitForDisk) || !self.world.isHung(host) {
                let connected = self.forwarding.reach(of: host)
                for group in host.groups {
                    self.take(.connected(connected), at: host, group)
                    self.take(.tick, at: host, group)
                    self.world.turnArrival(of: group)
                }
            }
            self.planTicks(host)
        }
    }

    // MARK: Decisions and actions

    func take(_ input: RequestsInput, at host: SimulatedHost, _ group: HostedGroup) {
        let now = NodeWorld.epoch + Int64(self.world.now) + group.host.errorAtStart
        let actions = group.requests.take(input, now: now)
        for sentence in group.requests.checkInvariants() { self.world.violation(sentence) }
        for action in actions { self.perform(action, host, group) }
    }

    private func perform(_ action: RequestsAction, _ host: SimulatedHost, _ group: HostedGroup) {
        switch action {
        case .submit(let caller, let request): self.submit(request, for: caller, host, group)
        case .changeMembers(let id, let change): self.give(.changeMembers(id, change), host, group)
        case .chooseState(let id, let node): self.give(.chooseState(id, node), host, group)
        case .transferLeadership(let node): self.give(.transferLeadership(to: node), host, group)
        case .schedule(let command): self.forwarding.pass(command, to: host.id, group.number, from: host)
        case .pass(let command, let node): self.forwarding.pass(command, to: node, group.number, from: host)
        case .wake(let node): self.world.wake(group.number, at: node, from: host)
        case .abandon(let id): self.give(.abandoned(id), host, group)
        case .takeBack(let command): self.give(.scheduled(command), host, group)
        case .ask(let id): self.give(.read(id), host, group)
        case .forward(let caller, let number, let node, let operation):
            self.forwarding.begin(
                ForwardedCall(caller, number, from: host, group.number, to: self.world.host(node)),
                operation
            )
        case .dismiss(let id, let node): self.forwarding.dismiss(id, at: node, group.number, from: host)
        case .withdraw(let caller): self.forwarding.withdraw(caller)
        case .answer(let caller, let outcome):
            switch self.waiters.removeValue(forKey: caller) {
            case .client(let client): self.notify(client, outcome)
            case .peer(let forwardedCall): self.forwarding.bringBack(forwardedCall, outcome)
            case .leaderTransfer(let host, let deadline): self.notifyOperator(of: host, deadline, outcome)
            case .reader, nil: break
            }
        case .letRead(let caller, let may):
            if case .reader(_, let body) = self.waiters.removeValue(forKey: caller) { body(may) }
        }
    }

    /// Puts something into the mailbox of a replica.
    private func give(_ input: ReplicaInput, _ host: SimulatedHost, _ group: HostedGroup) {
        self.world.plan(on: host, after: 0) { [unowned self, unowned group] in self.world.step(host, group, [input]) }
    }

    private func submit(
        _ submission: SubmittedRequest,
        for caller: Requests.Caller,
        _ host: SimulatedHost,
        _ group: HostedGroup
    ) {
        var submission = submission
        let request = submission.request
        self.submitted[request.id] = request
        if self.isForgotten(request) { submission.request.id = self.plants.rename(request.id) }
        if self.world.options.has(.activationsRepeatedBlindly), let answer = self.plants.first(request.id) {
            return self.answeredAgain(request.id, answer, host, group)
        }
        guard self.world.isHung(host) else { return self.give(.submitted(submission), host, group) }
        if !group.put(.submitted(submission)) { self.take(.turnedAway(caller), at: host, group) }
    }

    private func checkInTime(_ host: SimulatedHost, _ deadline: Int) {
        // A paused process cannot respond.
        let late = self.world.now - max(deadline, host.pausedUntil)
        guard late > Self.lateness else { return }
        self.world.violation("deadlines hold while a disk hangs: a client of \(host.id) is told \(late) ms late")
    }

    private func notifyOperator(of host: SimulatedHost, _ deadline: Int, _ outcome: RequestOutcome) {
        self.checkInTime(host, deadline)
        switch outcome {
        case .answered, .refused, .impossible: break
        case .unknown, .failed, .misdirected, .tooEarly:
            self.world.violation("an operator learns whether another node leads: \(outcome)")
        }
    }

    private func notify(_ client: Client, _ result: RequestOutcome) {
        let outcome = self.plants.spoiled(result, self.world.options)
        self.checkInTime(client.host, client.deadline)
        let learned: CallOutcome
        switch outcome {
        case .answered(let answer): learned = .answered(answer)
        case .refused: learned = .refused
        case .unknown(_, let instance): learned = .unknown(instance: instance)
        case .failed, .misdirected, .impossible, .tooEarly:
            self.world.violation("a client learns what became of its command: \(outcome)")
            learned = .unknown(instance: nil)
        }
        self.world.plan(after: 1) { client.done(learned) }
    }

    // MARK: Responses of replicas

    /// Handles a replica's response, which must be committed.
    func answered(_ name: RequestID, _ outcome: RequestOutcome, _ host: SimulatedHost, _ group: HostedGroup) {
        if self.world.operators.answered(name, outcome) { return }
        let id = self.plants.realName(name)
        if case .answered(let answer) = outcome {
            self.checkCommitted(answer, id, group)
            if let jobs = answer.activatedJobs { self.plants.note(id, jobs) }
        }
        self.take(.answered(id, outcome), at: host, group)
    }

    /// Handles a replica's response to a repeated request, which must still be valid.
    func answeredAgain(_ id: RequestID, _ answer: Answer, _ host: SimulatedHost, _ group: HostedGroup) {
        if let checker = self.world.checkers[group.number], let jobs = answer.activatedJobs,
            group.replica.appliedIndex == checker.highestApplied
        {
            for job in jobs where !checker.events.isHeld(job.key, activation: job.activation) {
                self.world.violation("no job is handed out twice: \(job.key), activation \(job.activation), is over")
            }
        }
        self.checkCommitted(answer, id, group)
        self.take(.answeredAgain(id, answer), at: host, group)
    }

    private func checkCommitted(_ answer: Answer, _ id: RequestID, _ group: HostedGroup) {
        guard let checker = self.world.checkers[group.number], let request = self.submitted[id] else { return }
        checker.whenRead(through: group.replica.commitIndex) { [unowned self] events in
            self.check(answer, request, events)
        }
    }

    private func check(_ answer: Answer, _ request: RequestedCommand, _ events: EventModel) {
        if case .rejected = answer { return }
        // Nothing was done.
        if answer.as(Answer.Redirection.self) != nil { return }
        // It leaves no receipt.
        if request.command.as(ChangeAlarms.self) != nil { return }
        if answer.instanceOfLostResult != nil { return }
        if let jobs = answer.activatedJobs {
            for job in jobs where events.jobs[job.key]?.activations.count ?? 0 < Int(job.activation) {
                self.world.violation("nothing leaves uncommitted: job \(job.key) is handed out until \(job.deadline)")
            }
            return
        }
        if let created = answer.createdInstance, request.command.lane == .results {
            guard events.instances[created.processInstanceKey]?.state == .completed else {
                return self.world.violation(
                    "nothing leaves uncommitted: \(created.processInstanceKey) is said to have completed"
                )
            }
            return
        }
        if self.isForgotten(request) { return }
        // A single server keeps no receipts for request IDs that it assigned itself.
        if request.id.lane == .local, let created = answer.createdInstance,
            events.instances[created.processInstanceKey] != nil
        {
            return
        }
        guard events.receipts[request.id]?.stands(for: answer) != true else { return }
        self.world.violation("nothing leaves uncommitted: \(request.id) is answered with \(answer)")
    }

    // MARK: Planted defects

    /// Whether an injected bug gives the request a new ID each time, so that it leaves no receipt under its own.
    private func isForgotten(_ request: RequestedCommand) -> Bool {
        self.world.options.has(
            request.command.as(Command.Deploy.self) == nil ? .noDeduplication : .deploymentsForgotten
        )
    }

    /// Called with a leader's proposals before they are durable anywhere. Two injected bugs send responses at this
    /// point.
    func proposed(_ work: StorageAppend, _ host: SimulatedHost, _ group: HostedGroup) {
        guard group.isLeader else { return }
        for entry in work.entries where entry.kind == .normal && !entry.payload.isEmpty {
            _ = try? BatchEntry.decode(entry.payload, by: .simulated) { event in
                if self.world.options.has(.answersBeforeCommit), let record = event.as(RequestAnswered.self)?.request,
                    let answer = GatewayPlants.answer(record.receipt)
                {
                    self.take(.answered(record.id, .answered(answer)), at: host, group)
                }
                if self.world.options.has(.dispatchesBeforeCommit), let event = event.as(JobActivated.self) {
                    self.world.clients.dispatch(event.key, to: event.worker, until: event.deadline)
                }
            }
        }
    }
}
