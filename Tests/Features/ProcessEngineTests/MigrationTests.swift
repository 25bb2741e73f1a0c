import ProcessEngine
import StateStore
import Testing

/// Migration of running instances to other definitions.
@Suite struct MigrationTests {
    // MARK: What is active

    @Test func `what is active goes on in the target with its job, its incident and its variables`() throws {
        try scenario("two-tasks") { engine in
            let instance = try engine.start("two-tasks", ["x": "1"])
            let job = try engine.job("one")
            try engine.fail(job.key, retries: 0, ["local": "2"])
            let target = try engine.version(
                of: "two-tasks",
                [("\"first\"", "\"begin\" name=\"Begin\""), ("one", "uno")]
            )

            try engine.migrate(instance, to: target, ["first": "begin"])

            let element = try engine.element("begin", in: instance)
            #expect(element.key == job.elementInstanceKey && element.name == "Begin")
            #expect(try engine.incident(instance).elementID == "begin")
            #expect(try engine.variable("local", in: element.key, of: instance) == "2")
            try engine.send(.updateJob(job.key, .init(retries: 1), lease: nil))
            try engine.resolve(engine.incident(instance).key)
            let again = try engine.job("one")
            #expect(again.key == job.key && again.elementID == "begin" && again.version == 2)
            try engine.complete(again.key)
            #expect(try engine.active(instance) == ["second"])
            try engine.work("two")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a step that an incident stopped runs again as the target says`() throws {
        try scenario("exclusive-no-default", "error-end") { engine in
            let choosing = try engine.start("exclusive-no-default")
            let failing = try engine.start("error-end", ["code": "\"WORSE\""])
            #expect(try engine.refusal(of: .resolveIncident(engine.incident(failing).key)).code == .invalidState)
            let chosen = try engine.version(
                of: "exclusive-no-default",
                [("=answer = &quot;yes&quot;", "=true"), ("\"choose\"", "\"decide\"")]
            )
            let caught = try engine.version(of: "error-end", [("\"BAD\"", "\"WORSE\"")])

            try engine.migrate(failing, to: caught, ["inner": "inner", "failed": "failed"])
            try engine.migrate(choosing, to: chosen, ["choose": "decide"])
            try engine.resolve(engine.incident(failing).key)
            try engine.resolve(engine.incident(choosing).key)

            #expect(try engine.active(failing) == ["handler"])
            #expect(try engine.active(choosing) == ["yes"])
        }
    }

    @Test func `a user task keeps its state`() throws {
        try scenario("user-task") { engine in
            let instance = try engine.start("user-task", ["owner": "\"ada\"", "priority": "7"])
            let task = try engine.userTask(instance)
            let target = try engine.version(of: "user-task", [("\"task\"", "\"decision\""), ("Decide", "Choose")])

            try engine.migrate(instance, to: target, ["task": "decision"])

            let migrated = try engine.userTask(instance)
            #expect(migrated.key == task.key && migrated.elementID == "decision" && migrated.name == "Choose")
            #expect(migrated.assignee == "ada" && migrated.priority == 7)
        }
    }

    @Test func `scopes keep their nesting, and a called instance is migrated by itself`() throws {
        try scenario("terminate-inside", "service-task", "nested") { engine in
            let caller = try engine.start("terminate-inside")
            let called = try #require(try engine.instances(of: "service-task").first)
            let target = try engine.version(of: "terminate-inside", [("\"a\"", "\"aa\""), ("\"inner\"", "\"sub\"")])

            try engine.migrate(caller, to: target, ["inner": "sub", "a": "aa", "b": "b", "called": "called"])
            #expect(try engine.active(caller) == ["sub", "aa", "b", "called"])
            #expect(try engine.state.processInstance(called.key) == called)
            let newest = try engine.version(of: "service-task", [("\"task\"", "\"other\"")])
            try engine.migrate(called.key, to: newest, ["task": "other"])
            try engine.work("work")

            #expect(try engine.states(of: "called", in: caller) == [.completed])
        }
    }

    // MARK: Events

    @Test func `a mapped event keeps what is left of its timer, another begins anew or ends`() throws {
        try scenario("boundary-timer") { engine in
            let instances = try (0..<3).map { _ in try engine.start("boundary-timer") }
            let target = try engine.version(of: "boundary-timer", [("\"late\"", "\"later\""), ("PT1H", "PT2H")])
            let without = try engine.version(of: "service-task", [])
            try engine.pass(minutes: 50)

            try engine.migrate(instances[0], to: target, ["task": "task", "late": "later"])
            try engine.migrate(instances[1], to: target, ["task": "task"])
            try engine.migrate(instances[2], to: without, ["task": "task"])

            try engine.pass(minutes: 11)
            #expect(try instances.map { try engine.active($0) } == [["rescue"], ["task"], ["task"]])
            try engine.pass(minutes: 110)
            #expect(try instances.map { try engine.active($0) } == [["rescue"], ["rescue"], ["task"]])
        }
    }

    @Test func `a mapped event keeps its subscription and may begin to interrupt`() throws {
        try scenario("boundary-message") { engine in
            let instance = try engine.start("boundary-message", ["key": "\"k\""])
            try engine.send(
                .setVariables(scope: instance, variables: engine.document(["key": "\"new\""]), isLocal: false)
            )
            let target = try engine.version(
                of: "boundary-message",
                [("cancelActivity=\"false\"", ""), ("name=\"info\"", "name=\"other\""), ("\"info\"", "\"note\"")]
            )

            try engine.migrate(instance, to: target, ["task": "task", "info": "note"])
            let open = try StateDump.subscriptions(engine.state)
            #expect(
                Set(open.map { "\($0.messageName) \($0.correlationKey) \($0.elementID)" }) == [
                    "info k note", "cancel new cancel",
                ]
            )
            try engine.publish("info", key: "k")

            #expect(try engine.active(instance) == ["informed"])
        }
    }

    @Test func `events behind a gateway and signals are mapped, too`() throws {
        try scenario("event-gateway", "signals") { engine in
            let race = try engine.start("event-gateway", ["key": "\"k\""])
            let target = try engine.version(
                of: "event-gateway",
                [("\"race\"", "\"choice\""), ("\"on-message\"", "\"told\"")]
            )
            let bounded = try engine.start("bounded")
            try engine.deploy("signals", replacing: "\"note\"", by: "\"notice\"")
            let newest = try engine.latest("bounded")

            try engine.migrate(race, to: target, ["race": "choice", "on-message": "told", "on-timer": "on-timer"])
            try engine.migrate(bounded, to: newest, ["work": "work", "stop": "stop"])
            try engine.publish("answer", key: "k")
            try engine.send(.broadcastSignal("notice"))
            try engine.send(.broadcastSignal("stop"))

            #expect(try engine.active(race) == ["answered"])
            #expect(try engine.states(of: "notice", in: bounded) == [.completed])
            #expect(try engine.instanceState(bounded) == .completed)
        }
    }

    // MARK: Listeners

    @Test func `an element that waits for a listener is migrated, and asks those that are left`() throws {
        try scenario("listeners") { engine in
            let variables = ["x": "1", "second": "\"next\"", "go": "true"]
            let first = "<zeebe:executionListener eventType=\"start\" type=\"first\""
            let before = "<zeebe:executionListener eventType=\"start\" type=\"zeroth\"/>"
            let more = try engine.version(of: "listeners", [("\"task\"", "\"chore\""), (first, before + first)])
            let others = try engine.version(of: "listeners", [("\"first\"", "\"other\"")])
            let source = try engine.version(of: "listeners", [("id=\"no\"", "id=\"none\""), ("\"no\"", "\"none\"")])
            for (target, element, types) in [
                (more, "chore", ["first", "next", "work"]), (others, "task", ["first", "other", "next", "work"]),
            ] {
                let instance = try engine.create(
                    .init(definition: .key(source), variables: engine.document(variables))
                )
                try engine.migrate(instance, to: target, ["task": element, "late": "late"])
                for type in types { try engine.work(type) }
                #expect(try engine.element(element, in: instance).state == .completing)

                try engine.migrate(instance, to: source, [element: "task", "late": "late"])
                try engine.work("last")
                try engine.work("choose")
                #expect(try engine.instanceState(instance) == .completed)
            }
        }
    }

    @Test func `what listeners keep from ending is not migrated, and says so`() throws {
        try scenario("task-listeners", "listeners-of-processes") { engine in
            let late = try engine.start("approval", ["second": "\"sign\""])
            try engine.work("prepare")
            try engine.pass(minutes: 61)
            let canceled = try engine.start("watched-process")
            try engine.send(.cancelInstance(canceled))
            let approval = try engine.version(of: "task-listeners", [("\"approve\"", "\"agree\"")])
            let watched = try engine.version(of: "listeners-of-processes", [("\"stop\"", "\"halt\"")])

            for (instance, target, mappings, id) in [
                (late, approval, ["approve": "agree", "late": "late"], "approve"),
                (canceled, watched, [:], "watched-process"),
            ] {
                let reason = try engine.refusalToMigrate(instance, to: target, mappings).reason
                let advice = "'\(id)' has not ended yet: it waits for a listener; complete its job first"
                #expect(reason.contains(advice) && !reason.contains("try again"))
            }
        }
    }

    @Test func `what waits for its end listener begins to wait for no event but at its border`() throws {
        try scenario("listeners-at-the-end") { engine in
            let instance = try engine.start("closing")
            try engine.deploy("listeners-at-the-end", replacing: "\"late-start\"", by: "\"later-start\"")

            try engine.migrate(instance, to: engine.latest("closing"), ["inner": "inner"])

            #expect(try StateDump.subscriptions(engine.state).isEmpty)
            try engine.work("close")
            #expect(try engine.active(instance) == ["reader"])
        }
    }

    // MARK: Joining gateways

    @Test func `flows that wait at a joining gateway are mapped with it`() throws {
        try scenario("parallel") { engine in
            let instance = try engine.start("parallel")
            try engine.work("a")
            let target = try engine.version(
                of: "parallel",
                [("\"join\"", "\"meet\""), ("\"a.join\"", "\"b.meet\""), ("\"b.join\"", "\"a.meet\"")]
            )
            #expect(
                try engine.refusalToMigrate(instance, to: target, ["b": "b"]).reason
                    == "Flows wait at gateway 'join', which has no mapping"
            )
            let unmapped = try engine.refusalToMigrate(instance, to: target, ["b": "b", "join": "meet"])
            #expect(unmapped.reason.contains("Sequence flow 'a.join'"))
            let wrong = try engine.refusalToMigrate(
                instance,
                to: target,
                ["b": "b", "join": "split", "a.join": "start.split"]
            )
            #expect(wrong.reason.contains("as many incoming flows") && wrong.code == .invalidState)

            try engine.migrate(instance, to: target, ["b": "b", "join": "meet", "a.join": "b.meet"])
            try engine.work("b")

            #expect(try engine.active(instance) == ["after"])
        }
    }

    @Test(arguments: ["parallelGateway", "inclusiveGateway"])
    func `every token at a join is carried, in each instance of a sub-process`(kind: String) throws {
        try scenario { engine in
            let gateway = ("parallelGateway id=\"join\"", "\(kind) id=\"join\"")
            _ = try engine.version(of: "migrated-joins", [gateway])
            let instance = try engine.start("joins")
            let target = try engine.version(of: "migrated-joins", [gateway, ("join\"", "meet\"")])
            var mappings = [
                "each": "each", "slow": "slow", "join": "meet", "quick.join": "quick.meet", "other": "meet",
            ]
            #expect(try engine.refusalToMigrate(instance, to: target, mappings).reason.contains("Two joins"))

            mappings["other"] = nil
            try engine.migrate(instance, to: target, mappings)
            #expect(try engine.activate("after").isEmpty)
            for job in try engine.activate("slow") { try engine.complete(job.key) }

            #expect(try engine.activate("after").count == 4)
        }
    }

    // MARK: Refusals

    @Test func `instructions must name what is there, each once`() throws {
        try scenario("two-tasks", "nested") { engine in
            let instance = try engine.start("two-tasks")
            let target = try engine.latest("nested")
            let refusal = try engine.refusal(
                of: .migrateInstance(
                    instance,
                    to: target,
                    [
                        .init("first", to: "first"), .init("first", to: "last"), .init("nothing", to: "first"),
                        .init("second", to: "none"), .init("start.first", to: "first"), .init("two-tasks", to: "last"),
                    ]
                )
            )
            #expect(refusal.code == .invalidArgument)
            let lines = refusal.reason.split(separator: "\n")
            #expect(lines.count == 5)
            for (line, part) in zip(lines, ["'first'", "'nothing'", "'none'", "'start.first'", "'two-tasks'"]) {
                #expect(line.contains(part))
            }
            for (who, to) in [(instance, Key(1)), (Key(1), target)] {
                #expect(try engine.refusalToMigrate(who, to: to, ["first": "first"]).code == .notFound)
            }
        }
    }

    @Test func `active elements keep their kind, their scope and their events`() throws {
        try scenario("nested", "boundary-message", "user-task", "job-user-task") { engine in
            let nested = try engine.latest("nested")
            let message = try engine.latest("boundary-message")
            let person = try engine.start("user-task", ["priority": "1"])
            let task = try engine.start("boundary-message", ["key": "1"])
            let deep = try engine.create(
                .init(
                    definition: .key(nested),
                    variables: engine.document(["wait": "\"PT1H\""]),
                    startElementIDs: ["middle"]
                )
            )
            let cases: [(Key, Key, [String: String], String)] = [
                (task, message, [:], "element 'task' has no mapping"),
                (task, nested, ["task": "outer"], "'outer' is a sub-process, not a service task"),
                (person, try engine.latest("job-user-task"), ["task": "task"], "done in another way"),
                (deep, nested, ["outer": "outer", "middle": "first"], "'middle' must stay in its scope"),
                (deep, nested, ["outer": "inner", "middle": "deep"], "'outer' must stay in its scope"),
                (deep, message, ["outer": "task", "middle": "task"], "'task' is a service task, not a sub-process"),
                (task, nested, ["task": "first", "cancel": "late"], "'late' is not on 'first'"),
                (
                    task, message, ["task": "task", "cancel": "info", "info": "info"],
                    "Two events are mapped to 'info'"
                ),
            ]
            for (instance, target, mappings, reason) in cases {
                let refusal = try engine.refusalToMigrate(instance, to: target, mappings)
                #expect(refusal.code == .invalidState)
                #expect(refusal.reason.contains(reason), "\(refusal.reason)")
            }
        }
    }

    @Test func `an event without a value in the target keeps the instance where it is`() throws {
        try scenario("service-task", "boundary-message") { engine in
            let instance = try engine.start("service-task")
            let refusal = try engine.refusalToMigrate(
                instance,
                to: engine.latest("boundary-message"),
                ["task": "task"]
            )
            #expect(refusal.code == .invalidState && refusal.reason.contains("correlation key"))
        }
    }

    @Test func `an instance that is going on at this moment is not migrated`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 1
        try scenario("service-task", limits: limits) { engine in
            engine.continuesChains = false
            let instance = try engine.start("service-task")
            let target = try engine.latest("service-task")
            #expect(try engine.refusalToMigrate(instance, to: target, [:]).reason.contains("at this moment"))
            try engine.continueChains()
            try engine.migrate(instance, to: target, ["task": "task"])
        }
    }
}

extension EngineHarness {
    /// The key of the latest version.
    func latest(_ processID: String) throws -> Key {
        try #require(try state.latestDefinition(processID: processID, tenantID: defaultTenantID)).key
    }

    /// Deploys a model with some texts replaced.
    func version(of model: String, _ changes: [(old: String, new: String)]) throws -> Key {
        var resource = try Self.resource(model)
        var text = String(decoding: resource.content, as: UTF8.self)
        for (old, new) in changes {
            precondition(text.contains(old), "Expected '\(old)' in \(model)")
            text = text.replacing(old, with: new)
        }
        resource.content = Array(text.utf8)
        return try #require(try deploy([resource]).processes.first).definitionKey
    }

    func migrate(_ instance: Key, to target: Key, _ mappings: [String: String]) throws {
        try send(migration(instance, target, mappings))
    }

    func refusalToMigrate(_ instance: Key, to target: Key, _ mappings: [String: String]) throws -> Rejection {
        try refusal(of: migration(instance, target, mappings))
    }

    private func migration(_ instance: Key, _ target: Key, _ mappings: [String: String]) -> Command {
        .migrateInstance(instance, to: target, mappings.sorted { $0.key < $1.key }.map { .init($0.key, to: $0.value) })
    }
}
