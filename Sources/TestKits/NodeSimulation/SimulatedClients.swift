import Basics
import ProcessEngine
import RaftCore
import Records
import ReplicaCore
import Simulation
import StateStore
import TestCatalogue

/// Clients and workers. They record their acknowledgements, which serve as the test oracle.
final class SimulatedClients {
    unowned let world: NodeWorld
    private(set) var registers: SimulatedRegisters
    private var workers: SimulatedWorkers
    private let endless: SimulatedEndless
    private(set) var isDeployed = false
    /// Commands whose outcome is still awaited.
    private(set) var pending = 0
    /// The keys of the created instances, by business ID.
    private var created: [String: Key] = [:]
    private var attempts = 0

    init(_ world: NodeWorld) {
        self.world = world
        self.registers = SimulatedRegisters(world)
        self.workers = SimulatedWorkers(world)
        self.endless = SimulatedEndless(world)
    }

    private var events: EventModel? { self.world.checkers[EngineGroups.instances]?.events }

    /// Whether a repeating timer still has occurrences left.
    private var isTimerRepeating: Bool {
        self.world.options.timerOccurrences > 1 && self.world.instanceCheckers.contains { $0.events.startTimers > 0 }
    }

    // MARK: Phases

    func begin() {
        if self.world.options.hasClusterGroup { self.deploy() } else { self.define() }
        self.planResolver()
        self.planCancellations()
        self.workers.begin()
    }

    func heal() {
        self.endless.cancel()
        self.registers.stop()
        self.workers.heal()
    }

    /// Whether nobody waits for anything but the ends of instances.
    var isAtRest: Bool { self.isDeployed && self.pending == 0 && self.registers.isIdle && !self.isTimerRepeating }

    var restlessness: String {
        var instances: [Key: EventModel.Instance] = [:]
        for checker in self.world.instanceCheckers {
            instances.merge(checker.events.instances.filter { $0.value.state == .active }) { $1 }
        }
        let names = instances.keys.sorted().prefix(5).map { "\($0) \(instances[$0]?.businessID ?? "")" }
        return "deployed \(self.isDeployed), pending \(self.pending), registers idle \(self.registers.isIdle), "
            + "\(instances.count) unfinished: \(names.joined(separator: ", ")), "
            + "incidents \(self.events?.openIncidents.count ?? 0)"
    }

    // MARK: Calls

    /// A node that clients would try next.
    func someHost() -> SimulatedHost {
        let up = self.world.hosts.filter(\.isUp)
        return up.isEmpty ? self.world.anyHost() : up[self.world.random.next(below: up.count)]
    }

    /// Retries a command with the same idempotency key until the outcome is known or the client gives up.
    ///
    /// - Parameter patience: the chance in thousandths of retrying after an unknown outcome.
    func insist(_ command: Command, key: String, patience: Int = 800, _ done: @escaping (CallOutcome) -> Void) {
        self.pending += 1
        self.attempt(command, key, patience) { [unowned self] outcome in
            self.pending -= 1
            switch outcome {
            case .answered(.rejected): self.world.count(\.commands.failed)
            case .answered: self.world.count(\.commands.ok)
            case .refused, .unknown: self.world.count(\.commands.unknown)
            }
            done(outcome)
        }
    }

    /// Sends a command a single time.
    func once(_ command: Command, _ done: @escaping (CallOutcome) -> Void) {
        self.pending += 1
        self.world.gateway.submit(command, key: nil, at: self.someHost()) { [unowned self] outcome in
            self.pending -= 1
            done(outcome)
        }
    }

    private func attempt(_ command: Command, _ key: String, _ patience: Int, _ done: @escaping (CallOutcome) -> Void) {
        self.world.gateway.submit(command, key: key, at: self.someHost()) { [unowned self] outcome in
            switch outcome {
            case .answered: done(outcome)
            case .unknown where !self.world.isHealing && self.world.random.next(below: 1_000) >= patience:
                done(outcome)
            case .refused, .unknown:
                self.world.plan(after: 50 + self.world.random.next(below: 200)) { [unowned self] in
                    self.attempt(command, key, patience, done)
                }
            }
        }
    }

    // MARK: Definitions

    private func deploy() {
        let times = self.world.options.timerOccurrences - (self.world.options.has(.lastOccurrenceDropped) ? 1 : 0)
        let timed: [DeploymentResource] = times > 0 ? [SimulatedModels.punctual(times: times)] : []
        let resources = SimulatedModels.allCases.map(\.resource) + timed
        self.insist(.deploy(resources: resources, tenantID: defaultTenantID), key: "deploy", patience: 1_000) {
            [unowned self] outcome in
            guard case .answered(let answer) = outcome, let deployment = answer.deployment,
                deployment.processes.count == resources.count
            else { return self.world.violation("the deployment came to \(outcome)") }
            self.beginWork()
            self.redeploy(round: 1, earlier: [])
        }
    }

    /// Deploys successive versions of an unused process, and repeats an earlier deployment with its idempotency key,
    /// which must return the original result.
    private func redeploy(round: Int, earlier: [Answer.Deployment]) {
        guard !self.world.isHealing else { return }
        let command = Command.deploy(resources: [SimulatedModels.version(round)], tenantID: defaultTenantID)
        self.insist(command, key: "deploy-\(round)") { [unowned self] outcome in
            guard case .answered(let answer) = outcome, let deployment = answer.deployment else { return }
            if deployment.processes.first.map({ $0.version != Int32(round) }) ?? true {
                self.world.violation("deployment \(round) came to \(deployment.processes)")
            }
            self.repeatDeployment(earlier + [deployment])
        }
    }

    private func repeatDeployment(_ known: [Answer.Deployment]) {
        let round = 1 + self.world.random.next(below: known.count)
        let command = Command.deploy(resources: [SimulatedModels.version(round)], tenantID: defaultTenantID)
        self.world.plan(after: self.world.draw(100...1_000)) { [unowned self] in
            self.insist(command, key: "deploy-\(round)") { [unowned self] outcome in
                if case .answered(let answer) = outcome, answer != .deployed(known[round - 1]) {
                    self.world.violation("a deployment repeated under its key is the first: \(round) came to \(answer)")
                }
                self.redeploy(round: known.count + 1, earlier: known)
            }
        }
    }

    /// Gives group 1 its definitions as group 0 would, one after the other, until all have arrived.
    private func define() {
        let known = self.events?.definitions.count ?? 0
        guard known < SimulatedModels.allCases.count else { return self.beginWork() }
        let sequence = Int64(known + 1)
        let model = SimulatedModels.allCases[known]
        let resource = ResourceRecord.make { resource in
            resource.key = Key(group: 0, counter: sequence * 10)
            resource.name = model.resource.name
            resource.content = model.resource.content
        }
        let definition = DefinitionRecord.make { definition in
            definition.key = Key(group: 0, counter: sequence * 10 + 1)
            definition.processID = model.rawValue
            definition.version = 1
            definition.tenantID = defaultTenantID
            definition.deploymentKey = Key(group: 0, counter: sequence * 10 + 2)
            definition.resourceName = resource.name
            definition.resourceHash = sequence
            definition.resourceKey = resource.key
            definition.deployedAt = GroupTime(by: NodeWorld.epoch)
        }
        let transfer = Transfer.definitions([definition], resources: [resource])
        self.world.gateway.forwarding.route(
            .receive(transfer, sourceGroup: 0, sequence: sequence),
            to: EngineGroups.instances,
            from: self.someHost()
        )
        self.world.plan(after: 60) { [unowned self] in self.define() }
    }

    private func beginWork() {
        self.isDeployed = true
        guard !self.world.isHealing else { return }
        let time = max(1, (self.world.options.faultyTime - self.world.now) * 4 / 5)
        for number in 0..<self.world.options.instances {
            self.world.plan(after: self.world.random.next(below: time)) { [unowned self] in
                let models = SimulatedModels.allCases.filter { ![.hold, .runaway, .trap].contains($0) }
                self.create(models[self.world.random.next(below: models.count)], name: "b\(number)") { _ in }
            }
        }
        self.world.messages.begin(within: time)
        if self.world.options.hasRunaway {
            self.create(.runaway, name: SimulatedEndless.runaway) { _ in }
            self.endless.watch()
        }
        if self.world.options.hasTrap {
            self.world.plan(after: self.world.random.next(below: time)) { [unowned self] in
                self.create(.trap, name: SimulatedEndless.trap) { _ in }
            }
        }
        for number in 0..<self.world.options.registers {
            self.create(.hold, name: "r\(number)") { [unowned self] key in self.registers.begin(key) }
        }
    }

    // MARK: Instances

    private func create(_ model: SimulatedModels, name: String, _ done: @escaping (Key) -> Void) {
        guard !self.world.isHealing else { return }
        // Sometimes await the result of an instance that is sure to end.
        let isAwaited = [.single, .parallel, .timer].contains(model) && self.world.random.next(below: 2) == 0
        let command = Command.createInstance(
            .init(
                definition: .processID(model.rawValue, version: nil),
                variables: .one("key", "\"\(name)\""),
                businessID: name,
                awaitedResult: isAwaited ? AwaitedResult(fetchVariables: []) : nil
            )
        )
        let noteOutcome = { [unowned self] (outcome: CallOutcome) in
            switch outcome {
            case .answered(let answer):
                if let instance = answer.createdInstance {
                    if isAwaited { self.checkResult(instance, of: name) }
                    self.created[name] = instance.processInstanceKey
                    done(instance.processInstanceKey)
                } else if let key = answer.instanceOfLostResult, isAwaited {
                    self.created[name] = key
                } else {
                    self.world.violation("creating \(name) came to \(answer)")
                }
            case .unknown(let instance?): self.created[name] = instance
            case .refused, .unknown: break
            }
        }
        // Without an idempotency key it cannot be retried.
        if self.world.options.instanceGroups > 1, name.hasPrefix("b"), self.world.random.next(below: 4) > 0 {
            self.once(command, noteOutcome)
        } else {
            self.insist(command, key: "create-\(name)", noteOutcome)
        }
        guard model == .message else { return }
        let publish = Command.publishMessage(
            .init(name: "go", correlationKey: name, timeToLiveMilliseconds: 600_000, variables: .one("got", "1"))
        )
        self.world.plan(after: self.world.random.next(below: 3_000)) { [unowned self] in
            self.insist(publish, key: "publish-\(name)", patience: 1_000) { _ in }
        }
    }

    /// An awaited result must have the instance's variables, even after a change of leader.
    private func checkResult(_ answer: Answer.InstanceCreated, of name: String) {
        let value = answer.variables?.entries.first { $0.name == "key" }?.value
        guard value == Array("\"\(name)\"".utf8) else {
            return self.world.violation("an awaited result has the instance's variables: that of \(name) has not")
        }
        guard let checker = self.world.checker(of: answer.processInstanceKey) else { return }
        checker.whenRead(through: checker.highestCommit) { [unowned self] events in
            guard events.instances[answer.processInstanceKey]?.state != .completed else { return }
            self.world.violation("an awaited result comes at the end: \(name) is still running")
        }
    }

    private func planCancellations() {
        self.world.plan(after: self.world.draw(1_000...6_000)) { [unowned self] in
            guard !self.world.isHealing else { return }
            let names = self.created.keys.filter { $0.hasPrefix("b") }.sorted()
            if !names.isEmpty {
                let name = names[self.world.random.next(below: names.count)]
                if let key = self.created[name] {
                    self.attempts += 1
                    self.insist(.cancelInstance(key), key: "cancel-\(self.attempts)") { [unowned self] outcome in
                        guard case .answered(.done) = outcome,
                            let checker = self.world.checker(of: key)
                        else { return }
                        checker.whenRead(through: checker.highestCommit) { [unowned self] events in
                            guard events.instances[key]?.state == .active else { return }
                            self.world.violation("instance \(key) runs on after its cancellation was acknowledged")
                        }
                    }
                }
            }
            self.planCancellations()
        }
    }

    // MARK: Incidents

    /// An operator who looks for incidents now and then, and resolves the first.
    private func planResolver() {
        self.world.plan(after: 300 + self.world.random.next(below: 300)) { [unowned self] in
            self.attempts += 1
            // Others are for somebody else to decide.
            let open = self.world.instanceCheckers.lazy.flatMap(\.events.openIncidents)
            guard let incident = open.first(where: { $0.jobKey != nil }),
                let job = incident.jobKey
            else {
                self.planResolver()
                return
            }
            let number = self.attempts
            self.insist(.updateJob(job, .init(retries: 1), lease: nil), key: "retries-\(number)") {
                [unowned self] _ in
                self.insist(.resolveIncident(incident.key), key: "resolve-\(number)") { [unowned self] _ in
                    self.planResolver()
                }
            }
        }
    }

    // MARK: Jobs from the gateway

    func dispatch(_ job: Key, to worker: String, until deadline: GroupTime) {
        self.workers.takeEarly(job, worker: worker, until: deadline)
    }

    // MARK: The end

    /// Checks that everything acknowledged is in every state.
    func checkAtTheEnd() {
        for name in self.created.keys.sorted() {
            guard let key = self.created[name] else { continue }
            if self.world.checker(of: key)?.events.instances[key]?.businessID != name {
                self.world.violation("no acknowledged instance is lost: \(name) as \(key) is not there")
            }
        }
        self.workers.checkAtTheEnd()
        self.world.operators.checkRoles()
        self.world.checkStreams()
        self.world.checkPages()
        self.registers.checkAtTheEnd()
        self.checkGroups()
        for checker in self.world.instanceCheckers {
            let leader = self.world.newestLeader(of: checker.group)
            let members = leader?.replica.configuration.allMembers ?? []
            // A node that was removed may not have heard of it.
            for host in self.world.hosts where members.contains(host.id) {
                guard let group = host.group(checker.group) else { continue }
                self.world.attempt(on: host) { try self.compare(checker.events, with: group, on: host) }
            }
        }
    }

    /// Every group has the same definitions, and neither a request nor a timer has made an instance in two of them.
    private func checkGroups() {
        let starts = self.world.instanceCheckers.map(\.events.timerStarts)
        let occurrences = self.world.options.timerOccurrences
        if occurrences > 0, starts.reduce(0, +) != occurrences {
            self.world.violation(
                "a start timer fires once per occurrence: for \(occurrences) it does so \(starts) times in the groups"
            )
        }
        guard self.world.options.instanceGroups > 1 else { return }
        self.world.slots.checkAtTheEnd()
        self.world.messages.checkAtTheEnd()
        var names: Set<String> = []
        for checker in self.world.instanceCheckers {
            for name in checker.events.instanceByBusinessID.keys.sorted() where !names.insert(name).inserted {
                self.world.violation("one request made two instances: \(name) is in several groups")
            }
        }
        let leader = self.world.newestLeader(of: EngineGroups.cluster)
        let members = leader?.replica.configuration.allMembers ?? []
        for host in self.world.hosts where members.contains(host.id) {
            self.world.attempt(on: host) {
                let definitions = try host.groups.map { try $0.state.rows(DefinitionRecord.self).scan(limit: .max) }
                if Set(definitions).count > 1 {
                    self.world.violation("every deployment is the same everywhere: on \(host.id) it is not")
                }
            }
        }
    }

    private func compare(_ events: EventModel, with group: HostedGroup, on host: SimulatedHost) throws {
        for key in events.instances.keys.sorted() {
            let state = try group.state.processInstance(key)?.state
            // An ended instance may have left the state.
            if state == nil, events.instances[key].map({ $0.state != .active }) ?? false { continue }
            if state != events.instances[key]?.state {
                self.world.violation("instance \(key) is \(String(describing: state)) on \(host.id)")
            }
        }
        for key in events.jobs.keys.sorted() where events.jobs[key]?.isCompleted ?? false {
            let state = try group.state.job(key)?.state
            if state == nil, let instance = events.jobs[key]?.instance,
                try group.state.processInstance(instance) == nil
            {
                continue
            }
            if state != .completed {
                self.world.violation("completed job \(key) is \(String(describing: state)) on \(host.id)")
            }
        }
        for group in host.groups {
            let found = try SQLiteState.recomputeDigest(try group.state.openReader(), schema: .simulated)
            if found != group.replica.digest {
                self.world.violation("group \(group.number) on \(host.id) has other rows than its digest says")
            }
        }
    }
}
