import BPMNModel
import Basics
import ProcessEngine
import StateMachine
import StateStore

/// Instances of a random model, and everybody who has to do with them.
final class RandomWorld {
    let harness: EngineHarness
    private(set) var notes: [String] = []
    let course: RandomCourse
    let model: RandomModel.File
    private let environment: EngineEnvironment
    var story: [String] = []
    var tally: [String: Int] = [:]
    /// Instances that were rewound or the like, and may wait for ever.
    var steered: Set<Key> = []

    init(_ course: RandomCourse, _ model: RandomModel.File) throws {
        var random = SplitMix64(seed: course.seed)
        var limits = EngineLimits()
        limits.stepsPerCommand = [1, 3, 10, 500].randomElement(using: &random) ?? 500
        limits.childrenPerStep = [1, 2, 100].randomElement(using: &random) ?? 100
        limits.loopRowsPerStep = [3, 1_000].randomElement(using: &random) ?? 1_000
        // Where a chain of steps is divided depends on the steps before it, which a change adds to.
        let hasTwin = course.modelChanges == .equal || course.modelChanges == .never
        if hasTwin { limits.stepsPerCommand = 500 }
        self.course = course
        self.model = model
        environment = EngineEnvironment(modelReader: TestModelReader(), limits: limits)
        harness = try EngineHarness(limits: limits)
        harness.longestChain = max(100, 20_000 / limits.stepsPerCommand)
        harness.continuesChains = random.chance(50) || hasTwin
        harness.instances.savesAtOnce = random.chance(50)
        if course.modelChanges != nil { try harness.deploy(RandomModel.Variation.resources) }
        try deploy(model.text)
        // What runs may become an instance of another version, in which nothing else is different.
        try deploy(course.file("second").text)
        for number in 0..<2 {
            let variables = harness.document(["r": "\(number)", "key": "\"k\""])
            let creation = Command.createInstance(
                .init(definition: .processID("main", version: nil), variables: variables)
            )
            try harness.send(Command(creation.content, by: Requester(subject: "rita")))
        }
        if course.isChanged { try startAnywhere(&random) }
    }

    /// Begins an instance at one or two elements of choice, if they can be begun with.
    private func startAnywhere(_ random: inout SplitMix64) throws {
        guard let definition = try harness.state.latestDefinition(processID: "main", tenantID: defaultTenantID),
            let layout = try harness.state.processLayout(definition.key)
        else { return }
        let elements = layout.elementIDs.shuffled(using: &random).prefix(1 + random.next(below: 2))
        notes.append("an instance begins at \(elements.joined(separator: " and "))")
        let variables = harness.document(["r": "2", "key": "\"k\""])
        try attempt(
            .createInstance(
                .init(definition: .key(definition.key), variables: variables, startElementIDs: Array(elements))
            )
        )
    }

    @discardableResult
    func deploy(_ text: String) throws -> Answer.Deployment {
        try harness.deploy([DeploymentResource(name: "random.bpmn", content: Array(text.utf8))])
    }

    /// - Returns: what was wrong; empty if nothing was.
    func run() throws -> [String] {
        for (number, seed) in course.steps.enumerated() {
            var random = SplitMix64(seed: seed)
            do {
                try act(&random)
            } catch let rejection as Rejection {
                // What is suspended, or on its way, refuses some of it.
                notes.append("    refused: \(rejection.reason.prefix(200))")
            }
            try harness.instances.save()
            let faults = try adapt(SplitMix64(seed: ~seed)) + harness.faults() + harness.stuckElements()
            if !faults.isEmpty { return faults.map { "after step \(number): \($0)" } }
        }
        if !course.isChanged {
            notes.append("everybody helps")
            try help(rounds: steered.isEmpty ? 300 : 6)
            if course.modelChanges != nil { try tell() }
            let left = try active()
            if !left.isEmpty, steered.isEmpty {
                let elements = try left.flatMap { try harness.active($0.key) }
                return ["instances do not end: \(elements.joined(separator: ", ")) are active"]
            }
        }
        return try cancelAll() + remainder() + harness.replayFaults() + (course.isChanged ? [] : tokenFaults())
    }

    func note(_ text: String) { notes.append(text) }

    func active() throws -> [ProcessInstanceRecord] {
        try harness.instances.save()
        return try StateDump.processInstances(harness.state).filter { $0.state == .active }
    }

    // MARK: The end

    /// Everybody does what instances wait for until all have ended.
    private func help(rounds: Int) throws {
        for round in 0..<rounds {
            let instances = try active()
            if instances.isEmpty { return }
            for instance in instances {
                if instance.suspendedAt != nil { try attempt(.resumeInstance(instance.key)) }
                let value = harness.document(["r": "\(5 + round % 4)"])
                try attempt(.setVariables(scope: instance.key, variables: value, isLocal: false))
                // What a listener at the start of a scope says is known there only, and hides the instance's value.
                for element in try harness.elements(instance.key)
                where element.kind == .intermediateCatchEvent && !element.state.isFinal {
                    try attempt(.setVariables(scope: element.key, variables: value, isLocal: false))
                }
            }
            try resolveIncidents()
            // What comes from outside begins new work, again and again: that of before is done first.
            for _ in 0..<100 where try work() { try resolveIncidents() }
            try harness.publish("go", key: "k", ttl: round.isMultiple(of: 2) ? 0 : 30_000)
            if course.modelChanges != nil { try callWebhooks() }
            try attempt(.broadcastSignal("alarm"))
            try harness.pass(minutes: 4)
        }
    }

    /// Does all jobs and user tasks that there are.
    ///
    /// - Returns: whether there were any.
    private func work() throws -> Bool {
        try harness.continueChains()
        let (choices, jobs) = (try harness.activate("agent"), try harness.activate("work"))
        for job in choices { try attempt(.completeAdHocJob(.init(key: job.key, isFulfilled: true))) }
        for job in jobs { try attempt(.completeJob(job.key, variables: .init(), lease: nil)) }
        return try completeUserTasks() + choices.count + jobs.count > 0
    }

    /// Sends what may be refused.
    func attempt(_ command: Command) throws {
        do { try harness.send(command) } catch is Rejection {}
    }

    func resolveIncidents() throws {
        try harness.instances.save()
        for incident in try StateDump.incidents(harness.state) where !incident.isResolved {
            if let job = incident.jobKey { try attempt(.updateJob(job, .init(retries: 2), lease: nil)) }
            try attempt(.resolveIncident(incident.key))
        }
    }

    /// - Returns: how many there were.
    @discardableResult
    func completeUserTasks() throws -> Int {
        try harness.instances.save()
        let open = try StateDump.userTasks(harness.state).filter { $0.state == .created }
        for task in open { try complete(task) }
        return open.count
    }

    private func cancelAll() throws -> [String] {
        for instance in try active() where instance.parentInstanceKey == nil {
            // The end of one may end another.
            try attempt(.cancelInstance(instance.key))
        }
        try harness.runDue()
        // Who listens to that comes before the end, even if a worker that says nothing more has the job.
        for _ in 0..<100 {
            try resolveIncidents()
            if try work() { continue }
            if try active().isEmpty { break }
            try harness.pass(minutes: 1)
        }
        return try active().map { "instance \($0.key) is left after all were canceled" }
    }

    /// What is there although no instance is.
    private func remainder() throws -> [String] {
        let tables = [
            "timer", "message_subscription", "signal_subscription", "condition_subscription", "taken_flow",
            "continuation", "held_input", "loop", "loop_items", "loop_instance", "complex_gateway", "signal",
            "variable_changes", "user_task_change", "variable_lock", "region_variable",
        ]
        var faults = try tables.filter { try StateDump.count($0, harness.state) != 0 }.map { "rows are left in \($0)" }
        faults += try harness.faults()
        for job in try StateDump.jobs(harness.state) where job.state != .completed && job.state != .canceled {
            faults.append("job \(job.key) is left")
        }
        for element in try StateDump.elementInstances(harness.state) where !element.state.isFinal {
            faults.append("'\(element.elementID)' is left")
        }
        return faults
    }

    /// Blocks that were left more or less often than they were entered, in scopes that came to their own end.
    private func tokenFaults() throws -> [String] {
        let elements = try StateDump.elementInstances(harness.state)
        var ids: [Key: [String: Int]] = [:]
        for element in elements {
            if let scope = element.scopeKey { ids[scope, default: [:]][element.elementID, default: 0] += 1 }
        }
        // What holds instances of an activity together has none of the model's elements in it.
        let holders: [ElementKind] = [.multiInstanceBody, .adHocSubProcess]
        return elements.filter {
            $0.state == .completed && $0.interruptedBy == nil && !holders.contains($0.kind)
        }.flatMap { scope in
            let counts = ids[scope.key] ?? [:]
            if model.enders.contains(where: { counts[$0] != nil }) { return [String]() }
            return model.blocks.filter { counts[$0.entry] ?? 0 != counts[$0.exit] ?? 0 }.map {
                "in '\(scope.elementID)' \(scope.key), '\($0.entry)' was entered \(counts[$0.entry] ?? 0) times, and "
                    + "'\($0.exit)' behind it \(counts[$0.exit] ?? 0) times, of "
                    + elements.filter { $0.scopeKey == scope.key }.map { "\($0.elementID) \($0.state)" }
                    .joined(separator: ", ")
            }
        }
    }

    /// Goes on as after a crash, with what was saved and the log.
    func crash(afterSaving: Bool) throws {
        if afterSaving { return try harness.instances.saveToDisk() }
        guard try harness.instances.crash(environment) else { throw ExecutionFault("The state is another one") }
    }
}
