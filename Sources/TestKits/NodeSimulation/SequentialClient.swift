import Basics
import ProcessEngine
import Records
import Simulation

/// A client that sends its next command when the last one is acknowledged. Its choices depend only on its seed and on
/// what it was told, so it does the same in two clusters for as long as they behave alike.
final class SequentialClient {
    private static let commands = 80
    private static let created = ["one", "two"]
    private static let started = "started"

    private unowned let world: NodeWorld
    private var random: SplitMix64
    private let isPlain: Bool
    /// Whether it migrates to other processes and renames. If not, it uses versions of the same ones.
    private let changesIDs: Bool
    private var templates: [String: MessageModel.Template] = [:]
    /// By the first id of a process: its present id, its latest definition, and an equal process.
    private var ids: [String: String] = [:]
    private var definitions: [String: Key] = [:]
    private var twins: [String: Key] = [:]
    private var lastRequest = 0
    private var number = 0
    /// The newest instance of each process and first correlation key.
    private var instances: [String: Key] = [:]
    private var suspended: Key?
    private var jobs: [Answer.ActivatedJob] = []
    /// Each command with its result.
    private(set) var dialogue: [String] = []
    private(set) var isDone = false

    init(_ world: NodeWorld, seed: UInt64, changesIDs: Bool) {
        self.world = world
        self.changesIDs = changesIDs
        self.random = SplitMix64(seed: seed ^ 0x0DE5_0000_C11E_0105)
        self.isPlain = self.random.next(below: 4) == 0
    }

    func deploy(_ done: @escaping () -> Void) {
        var resources: [DeploymentResource] = []
        for id in Self.created + [Self.started] {
            let isStarted = id == Self.started
            let template = MessageModel.template(
                id,
                seed: self.random.next(),
                isPlain: self.isPlain,
                isStarted: isStarted
            )
            self.templates[id] = template
            resources.append(template.resource(id, file: id, withCalled: true))
            if !isStarted { resources.append(template.resource("\(id).twin", file: "\(id).twin")) }
        }
        self.deploy(resources, retiring: [], done)
    }

    private func deploy(_ resources: [DeploymentResource], retiring: [String], _ done: @escaping () -> Void) {
        let command = Command.deploy(resources: resources, tenantID: defaultTenantID, retiring: retiring)
        self.send(command) { [unowned self] answer in
            guard let deployment = answer.deployment else {
                return self.world.violation("the deployment came to \(answer)")
            }
            for process in deployment.processes {
                let first = Self.firstID(of: process.processID)
                if process.processID.hasSuffix(".twin") {
                    self.twins[first] = process.definitionKey
                } else {
                    self.ids[first] = process.processID
                    self.definitions[first] = process.definitionKey
                }
            }
            done()
        }
    }

    private static func firstID(of processID: String) -> String { String(processID.prefix { $0 != "." && $0 != " " }) }

    func next() {
        self.number += 1
        guard self.number <= Self.commands else { return self.activate { [unowned self] in self.isDone = true } }
        let pair = self.random.next(below: 2)
        switch self.random.next(below: 25) {
        case 0...2: self.replace(Self.created[self.random.next(below: 2)], pair: pair)
        case 3: self.publish(MessageModel.start, key: "k0", variables: self.firstVariables(pair: 0))
        case 4...7: self.activate { [unowned self] in self.complete() }
        case 8: self.perform("signal", .broadcastSignal(MessageModel.signal))
        case 9 where self.isPlain: self.suspendOrResume()
        case 20, 21: self.migrate()
        case 22, 23: self.modify()
        case 24: self.rename()
        default:
            let names = MessageModel.names + (self.isPlain ? [] : MessageModel.names + MessageModel.calledNames)
            let key = "k\(self.isPlain || self.random.next(below: 3) > 0 ? pair : pair + 2)"
            self.publish(names[self.random.next(below: names.count)], key: key, variables: self.payload)
        }
    }

    private var payload: VariableDocument { .one("value", "\(self.number)") }

    private func firstVariables(pair: Int) -> VariableDocument {
        let values = [
            (PathRecorder.label, "\(self.number)"), ("value", "0"), ("first", "\"k\(pair)\""),
            ("second", "\"k\(pair + 2)\""),
        ]
        return VariableDocument(values.map { .init(name: $0.0, value: Array($0.1.utf8)) })
    }

    /// Cancels the instance that has these keys, so that two never compete for a message, and creates another.
    private func replace(_ processID: String, pair: Int) {
        let name = "\(processID) k\(pair)"
        let create = { [unowned self] in
            let variables = self.firstVariables(pair: pair)
            let latest = DefinitionReference.processID(self.ids[processID] ?? processID, version: nil)
            let command = Command.CreateInstance(definition: latest, variables: variables)
            self.send(.createInstance(command)) { [unowned self] answer in
                self.instances[name] = answer.createdInstance?.processInstanceKey
                self.note("create \(name)", answer)
                self.next()
            }
        }
        guard let former = self.instances[name] else { return create() }
        self.send(.cancelInstance(former)) { [unowned self] answer in
            self.note("cancel \(name)", answer)
            create()
        }
    }

    private func publish(_ name: String, key: String, variables: VariableDocument) {
        let way = self.random.next(below: 5)
        guard way > 0 else {
            let command = Command.CorrelateMessage(name: name, correlationKey: key, variables: variables)
            return self.perform("correlate \(name) \(key)", .correlateMessage(command))
        }
        var command = Command.PublishMessage(name: name, correlationKey: key, variables: variables)
        command.timeToLiveMilliseconds = way > 2 ? 86_400_000 : 0
        self.perform("publish \(name) \(key) for \(command.timeToLiveMilliseconds)", .publishMessage(command))
    }

    private func suspendOrResume() {
        if let key = exchange(&self.suspended, with: nil) { return self.perform("resume", .resumeInstance(key)) }
        guard let name = self.instances.keys.min(), let key = self.instances[name] else { return self.next() }
        self.suspended = key
        self.perform("suspend \(name)", .suspendInstance(key))
    }

    private func any<Value>(of values: [Value]) -> Value? {
        values.isEmpty ? nil : values[self.random.next(below: values.count)]
    }

    private func rename() {
        guard let first = self.any(of: Self.created + [Self.started]), let template = self.templates[first],
            let present = self.ids[first]
        else { return self.next() }
        let next = "\(first).\(self.number)"
        let resource = template.resource(self.changesIDs ? next : first, file: next)
        self.deploy([resource], retiring: self.changesIDs ? [present] : []) { [unowned self] in self.next() }
    }

    /// To an equal process, or back.
    private func migrate() {
        let isToTwin = self.random.next(below: 3) > 0 && self.changesIDs
        guard let name = self.any(of: self.instances.keys.sorted()), let key = self.instances[name],
            let template = self.templates[Self.firstID(of: name)],
            let target = (isToTwin ? self.twins : self.definitions)[Self.firstID(of: name)]
        else { return self.next() }
        let mappings = template.ids.map { MappingInstruction($0, to: $0) }
        self.perform("migrate \(name)", .migrateInstance(key, to: target, mappings))
    }

    /// Activates an element, and may end another for it.
    private func modify() {
        guard let name = self.any(of: self.instances.keys.sorted()), let key = self.instances[name],
            let activities = self.templates[Self.firstID(of: name)]?.activities, let target = self.any(of: activities)
        else { return self.next() }
        let source = self.any(of: self.jobs.filter { $0.processInstanceKey == key })?.elementID
        let change =
            source.map { Command.ModifyInstance(move: [MoveInstruction(.element($0), to: target)]) }
            ?? Command.ModifyInstance(activate: [ActivateInstruction(target)])
        self.perform("modify \(name) from \(source ?? "nowhere") to \(target)", .modifyInstance(key, change))
    }

    /// Takes all jobs, from each group in turn.
    private func activate(in group: Int = 1, found: [Answer.ActivatedJob] = [], _ done: @escaping () -> Void) {
        guard group <= self.world.options.instanceGroups else {
            // Those of one instance are in the order of their keys.
            let sorted = found.sorted { (Self.text(of: $0), $0.key) < (Self.text(of: $1), $1.key) }
            self.dialogue.append("\(self.number): jobs \(sorted.map(Self.text))")
            self.jobs += sorted
            return done()
        }
        let command = Command.ActivateJobs(
            type: MessageModel.jobType,
            worker: "w",
            timeoutMilliseconds: 86_400_000,
            limit: 100
        )
        self.send(.activateJobs(command), to: GroupID(UInt32(group))) { [unowned self] answer in
            self.activate(in: group + 1, found: found + (answer.activatedJobs ?? []), done)
        }
    }

    private static func text(of job: Answer.ActivatedJob) -> String {
        let variables = job.variables.entries.map { "\($0.name)=\(String(decoding: $0.value, as: UTF8.self))" }
        return "\(Self.firstID(of: job.processID)) \(job.elementID) \(variables.sorted().joined(separator: " "))"
    }

    private func complete() {
        guard !self.jobs.isEmpty else { return self.next() }
        let job = self.jobs.remove(at: self.random.next(below: self.jobs.count))
        self.perform("complete \(Self.text(of: job))", .completeJob(job.key, variables: self.payload, lease: nil))
    }

    private func perform(_ name: String, _ command: Command) {
        self.send(command) { [unowned self] answer in
            self.note(name, answer)
            self.next()
        }
    }

    /// Of a correlation, only the success: which of several instances it names is a named exception.
    private func note(_ name: String, _ answer: Answer) {
        let result = if case .rejected(let rejection) = answer { "\(rejection.code)" } else { "done" }
        self.dialogue.append("\(self.number): \(name): \(result)")
        self.world.count(result == "done" ? \.commands.ok : \.commands.failed)
    }

    /// Repeats a command under one idempotency key until it is answered.
    private func send(_ command: Command, to group: GroupID? = nil, _ done: @escaping (Answer) -> Void) {
        self.lastRequest += 1
        self.attempt(command, key: "request-\(self.lastRequest)", to: group, done)
    }

    private func attempt(_ command: Command, key: String, to group: GroupID?, _ done: @escaping (Answer) -> Void) {
        let check = { [unowned self] (outcome: CallOutcome) in
            if case .answered(let answer) = outcome { return done(answer) }
            self.world.plan(after: 50) { [unowned self] in self.attempt(command, key: key, to: group, done) }
        }
        let host = self.world.clients.someHost()
        guard let group else { return self.world.gateway.submit(command, key: key, at: host, check) }
        self.world.gateway.submit(command, to: group, key: key, at: host, 4_000, nil, check)
    }
}
