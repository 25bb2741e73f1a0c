import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// What holds for all processes: cluster variables, global task listeners, unique business ids.
@Suite struct ClusterSettingTests {
    private func variable(
        _ action: Command.ChangeSetting.Action,
        _ name: String,
        _ value: String = "null",
        of tenantID: String? = nil
    ) -> Command {
        let record = ClusterVariableRecord(name: name, tenantID: tenantID, value: Array(value.utf8))
        return .changeSetting(action, .variable(record))
    }

    private func listener(_ id: String, _ event: String, priority: Int32 = 50, isAfter: Bool = false) -> Command {
        var record = GlobalListenerRecord(listenerID: id, jobType: id, eventTypes: [event])
        (record.priority, record.isAfterModel) = (priority, isAfter)
        return .changeSetting(.create, .listener(record))
    }

    private func uniqueness(_ isOn: Bool) -> Command {
        .changeSetting(.update, .options(EngineOptionsRecord(hasUniqueBusinessIDs: isOn)))
    }

    private func evaluate(_ text: String, _ engine: EngineHarness, tenant: String = defaultTenantID) throws -> String? {
        try engine.send(.evaluateExpression(.init(text, tenantID: tenant)))?.as(Answer.Evaluation.self)
            .map { String(decoding: $0.value, as: UTF8.self) }
    }

    // MARK: Cluster variables

    @Test func `a tenant's variable replaces the cluster's as a whole, and other tenants do not see it`() throws {
        try scenario { engine in
            #expect(try engine.send(variable(.create, "api", #"{"host":"a","port":1}"#)) == .done)
            try engine.send(variable(.create, "api", #"{"host":"b"}"#, of: "shop"))
            let all = "=[camunda.vars.cluster.api.host, camunda.vars.tenant.api.host, camunda.vars.env.api.port]"

            #expect(try evaluate(all, engine, tenant: "shop") == #"["a","b",null]"#)
            #expect(try evaluate(all, engine) == #"["a",null,1]"#)
        }
    }

    @Test func `the next expression sees a changed cluster variable, unless the instance hides it`() throws {
        try scenario("user-task") { engine in
            try engine.deploy("user-task", replacing: "=owner", by: "=camunda.vars.env.clerk")
            func assignee(_ more: [String: String] = [:]) throws -> String? {
                let variables = ["groups": "[]", "priority": "1"].merging(more) { $1 }
                return try engine.userTask(try engine.start("user-task", variables)).assignee
            }

            try engine.send(variable(.create, "clerk", #""ada""#))
            #expect(try assignee() == "ada")
            try engine.send(variable(.update, "clerk", #""eve""#))
            #expect(try assignee() == "eve")
            #expect(try assignee(["camunda": #"{"vars":{"env":{"clerk":"own"}}}"#]) == "own")
            try engine.send(variable(.delete, "clerk"))
            #expect(try evaluate("=camunda.vars.env.clerk", engine) == "null")
        }
    }

    @Test func `a start event reads cluster variables when it is deployed`() throws {
        try scenario { engine in
            func deploy() throws {
                try engine.deploy("timer-start-cycle", replacing: "R3/PT10M", by: "=camunda.vars.env.cycle")
            }
            #expect(throws: Rejection.self) { try deploy() }

            try engine.send(variable(.create, "cycle", #""R2/PT1M""#))
            try deploy()
            try engine.pass(minutes: 10)

            #expect(try engine.instances(of: "timer-start-cycle").count == 2)
        }
    }

    @Test func `a name is taken once, an update creates nothing, and all variables together are bounded`() throws {
        var limits = EngineLimits()
        (limits.clusterVariables, limits.clusterVariableBytes) = (2, 20)
        try scenario(limits: limits) { engine in
            try engine.send(variable(.create, "a", "1"))

            #expect(try engine.refusal(of: variable(.create, "a", "2")).code == .alreadyExists)
            #expect(try engine.refusal(of: variable(.update, "b", "2")).code == .notFound)
            #expect(try engine.refusal(of: variable(.delete, "a", of: "shop")).code == .notFound)
            #expect(try engine.refusal(of: variable(.update, "a", "12345678901234567890")).code == .invalidArgument)
            try engine.send(variable(.create, "b", "2"))
            #expect(try engine.refusal(of: variable(.create, "c", "3")).code == .invalidArgument)
            #expect(try engine.send(variable(.update, "b", "3")) == .done)
        }
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func `a change is answered when every group has it, and an added group gets all settings`(seed: UInt64) throws {
        var generator = SplitMix64(seed: seed)
        let cluster = try SeveralGroups(3, founded: 2)
        let first = RequestedCommand(id: .client("first"), command: variable(.create, "a", "1"))
        func repetition() throws -> Repetition {
            try cluster.groups[0].machine.repetition(of: first, state: cluster.groups[0].state, now: cluster.now)
        }

        try cluster.run(.client(first), in: 0)
        for _ in 1...2 { try cluster.deliver(except: 2) }
        #expect(cluster.answers.isEmpty)
        #expect(try repetition() == .pending(awaitedInstance: nil))
        for command in [listener("audit", "all"), variable(.create, "b", "2")] { try cluster.send(command, to: 0) }
        var counts = GroupCounts(founded: 2)
        counts.total = 3
        try cluster.send(.changeLayout(ClusterLayoutRecord(version: 1, counts: counts)), to: 0)
        try cluster.send(variable(.delete, "b"), to: 0)
        for _ in 0..<30 { try cluster.deliverCarelessly(&generator) }
        try cluster.settle()

        #expect(cluster.answers.map(\.answer) == [.done, .done, .done, .done])
        #expect(try repetition() == .answered(.done))
        for group in cluster.groups {
            #expect(try group.state.clusterVariables().map(\.name) == ["a"])
            #expect(try group.state.globalListeners().map(\.listenerID) == ["audit"])
        }
    }

    // MARK: Global task listeners

    /// Completes the one listener job that is open, and says which it was.
    private func workNext(_ engine: EngineHarness) throws -> String? {
        let open = try engine.state.rows(JobRecord.self).scan(limit: 99).filter { $0.state == .activatable }
        #expect(open.count <= 1)
        if let job = open.first { try engine.work(job.type) }
        return open.first?.type
    }

    @Test func `global listeners are asked before or after the model's, by priority and then by id`() throws {
        try scenario("task-listeners") { engine in
            for command in [
                listener("b", "creating"), listener("last", "all", priority: 100, isAfter: true),
                listener("a", "creating"), listener("first", "creating", priority: 51), listener("other", "updating"),
            ] {
                try engine.send(command)
            }

            let instance = try engine.start("approval")

            let asked = try (1...6).compactMap { _ in try workNext(engine) }
            #expect(asked == ["first", "a", "b", "prepare", "last"])
            #expect(try engine.userTask(instance).state == .created)
        }
    }

    @Test func `a change that has begun keeps its global listeners, also through a migration`() throws {
        try scenario("task-listeners") { engine in
            for id in ["a", "b"] { try engine.send(listener(id, "creating")) }
            let instance = try engine.start("approval")

            try engine.send(.changeSetting(.delete, .listener(GlobalListenerRecord(listenerID: "a"))))
            try engine.send(listener("c", "creating"))
            try engine.deploy("task-listeners", replacing: "prepare", by: "renamed")
            let target = try #require(
                try engine.state.latestDefinition(processID: "approval", tenantID: defaultTenantID)
            )
            try engine.send(.migrateInstance(instance, to: target.key, [.init("approve", to: "approve")]))

            #expect(try (1...4).compactMap { _ in try workNext(engine) } == ["a", "b", "renamed"])
        }
    }

    @Test func `a task without listeners of its own is held up by global ones, also when it is canceled`() throws {
        try scenario("user-task") { engine in
            let instance = try engine.start("user-task", ["owner": #""ada""#, "groups": "[]", "priority": "1"])
            try engine.send(listener("audit", "all"))

            try engine.send(
                .setVariables(
                    scope: try engine.element("task", in: instance).key,
                    variables: engine.document(["x": "1"]),
                    isLocal: true
                )
            )
            #expect(try engine.userTask(instance).state == .updating)
            try engine.work("audit")
            try engine.send(.cancelInstance(instance))
            #expect(try engine.userTask(instance).state == .canceling)
            try engine.work("audit")

            #expect(try engine.instanceState(instance) == .terminated)
        }
    }

    // MARK: Business ids

    @Test func `a unique business id is free again when its instance has ended, and in other processes`() throws {
        try scenario("service-task", "two-tasks") { engine in
            func creation(_ processID: String, _ businessID: String? = "7") -> Command.CreateInstance {
                .init(definition: .processID(processID, version: nil), businessID: businessID)
            }
            let earlier = try (1...2).map { _ in try engine.create(creation("service-task")) }
            try engine.send(uniqueness(true))
            try engine.deploy("service-task", replacing: "<bpmn:endEvent", by: "<bpmn:endEvent name=\"new\"")

            #expect(try engine.refusal(of: .createInstance(creation("service-task"))).code == .alreadyExists)
            _ = try engine.create(creation("two-tasks"))
            let late = try engine.create(creation("service-task", nil))
            #expect(try engine.refusal(of: .assignBusinessID("8", to: late)).code == .invalidState)
            for instance in earlier { try engine.send(.cancelInstance(instance)) }
            _ = try engine.create(creation("service-task"))
        }
    }
}
