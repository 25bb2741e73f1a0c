import BPMNModel
import Basics
import ProcessEngine
import StateStore
import Testing

/// Sub-processes whose elements are activated by their ids.
@Suite struct AdHocTests {
    private static func limits(steps: Int) -> EngineLimits {
        var limits = EngineLimits()
        limits.stepsPerCommand = steps
        return limits
    }

    @Test(arguments: [1, 3, 500])
    func `the elements of a list begin, and it ends when all that follows from them has ended`(steps: Int) throws {
        try scenario("ad-hoc", limits: Self.limits(steps: steps)) { engine in
            let instance = try engine.start("help", ["wanted": "[\"search\",\"ask\"]"])
            #expect(try engine.active(instance).sorted() == ["ask", "search", "tools", "tools", "tools"])
            let kinds = try engine.elements(instance).filter { $0.elementID == "tools" }.map(\.kind)
            #expect(kinds == [.adHocSubProcess, .adHocSubProcessInnerInstance, .adHocSubProcessInnerInstance])

            // Each has variables of its own.
            try engine.work("ask", ["answer": "\"yes\""])
            #expect(try engine.states(of: "shorten", in: instance) == [.completed])
            try engine.work("search", ["answer": "\"42\""])

            #expect(try engine.active(instance) == ["after"])
            #expect(try engine.variables(of: instance)["answers"] == "[\"yes!\",\"42\"]")
            #expect(try engine.variables(of: instance)["answer"] == nil)
            #expect(try StateDump.count("loop", engine.state) == 0)
            #expect(try StateDump.count("loop_instance", engine.state) == 0)
        }
    }

    private static func activation(
        _ key: Key,
        _ ids: [String],
        _ variables: VariableDocument = VariableDocument(),
        cancels: Bool = false
    ) -> Command {
        .activateAdHocElements(
            .init(key: key, elements: ids.map { .init(elementID: $0, variables: variables) }, cancelsRemaining: cancels)
        )
    }

    @Test func `without a list it waits for clients, who say what begins`() throws {
        try scenario("ad-hoc") { engine in
            let instance = try engine.start("help")
            #expect(try engine.active(instance) == ["tools"])
            let tools = try engine.element("tools", in: instance).key
            let choice = try engine.variable("adHocSubProcessElements", in: tools, of: instance)
            let rest = #""documentation":null,"properties":{},"parameters":[]"#
            let expected =
                #"[{"elementId":"search","elementName":"Search",\#(rest)},{"elementId":"ask","elementName":null,\#(rest)}]"#
            #expect(choice == expected)

            let variables = engine.document(["answer": "\"from outside\""])
            try engine.send(Self.activation(tools, ["search", "search"], variables))
            let jobs = try engine.activate("search")
            #expect(jobs.count == 2)
            try engine.complete(jobs[0].key)
            try engine.send(Self.activation(tools, ["ask"], variables, cancels: true))
            #expect(try engine.states(of: "search", in: instance) == [.completed, .terminated])
            try engine.work("ask")

            #expect(try engine.active(instance) == ["after"])
            #expect(try engine.variables(of: instance)["answers"] == "[\"from outside\",\"from outside!\"]")
            #expect(try engine.refusal(of: Self.activation(tools, ["search"])).code == .notFound)
        }
    }

    @Test func `what is not inside, or follows from something else, cannot be activated`() throws {
        try scenario("ad-hoc") { engine in
            for wanted in ["[\"shorten\"]", "[\"after\"]", "[\"nothing\"]", "[1]", "3"] {
                let instance = try engine.start("help", ["wanted": wanted])
                let incident = try engine.incident(instance)
                #expect(incident.type == .extractValue)
                try engine.send(
                    .setVariables(scope: instance, variables: engine.document(["wanted": "[\"ask\"]"]), isLocal: true)
                )
                try engine.resolve(incident.key)
                #expect(try engine.states(of: "ask", in: instance) == [.activated])
            }
            let waiting = try engine.start("help")
            let tools = try engine.element("tools", in: waiting).key
            #expect(try engine.refusal(of: Self.activation(tools, ["ask", "shorten"])).code == .invalidArgument)
        }
    }

    /// Lets the worker of the sub-process choose.
    private static func choose(
        _ engine: EngineHarness,
        _ ids: [String] = [],
        isFulfilled: Bool = false,
        cancels: Bool = false
    ) throws {
        let job = try engine.job("agent")
        #expect(job.role == .adHocSubProcess)
        try engine.send(
            .completeAdHocJob(
                .init(
                    key: job.key,
                    variables: engine.document(["memory": "1"]),
                    elements: ids.map { .init(elementID: $0) },
                    isFulfilled: isFulfilled,
                    cancelsRemaining: cancels
                )
            )
        )
    }

    @Test(arguments: [false, true]) func `a worker chooses, and is asked again after each inner instance`(
        cancels: Bool
    ) throws {
        try scenario("ad-hoc") { engine in
            let instance = try engine.start("agent")
            try Self.choose(engine, ["look", "look"])
            #expect(try engine.activate("agent").isEmpty)

            let jobs = try engine.activate("look")
            try engine.complete(jobs[0].key, ["answer": "1"])
            let former = try engine.job("agent").key
            try engine.complete(jobs[1].key, ["answer": "2"])
            // Only one of them is open at a time.
            #expect(try engine.state.job(former)?.state == .canceled)
            try Self.choose(engine, ["look"])
            let last = try engine.activate("look")
            try engine.send(Self.activation(try engine.agency(instance), ["look"]))
            try engine.complete(last[0].key, ["answer": "3"])
            try Self.choose(engine, isFulfilled: true, cancels: cancels)

            if !cancels { try engine.work("look", ["answer": "4"]) }
            #expect(try engine.instanceState(instance) == .completed)
            let found = cancels ? "[1,2,3]" : "[1,2,3,4]"
            #expect(try engine.variables(of: instance) == ["found": found])
        }
    }

    @Test func `a worker cannot want both, and no other job has such a result`() throws {
        try scenario("ad-hoc") { engine in
            _ = try engine.start("agent")
            let job = try engine.job("agent").key
            let both = Command.CompleteAdHocJob(key: job, elements: [.init(elementID: "look")], isFulfilled: true)
            #expect(try engine.refusal(of: .completeAdHocJob(both)).code == .invalidArgument)
            let wrong = Command.CompleteAdHocJob(key: job, elements: [.init(elementID: "start-3")])
            #expect(try engine.refusal(of: .completeAdHocJob(wrong)).code == .invalidArgument)

            _ = try engine.start("help", ["wanted": "[\"ask\"]"])
            let other = Command.CompleteAdHocJob(key: try engine.job("ask").key)
            #expect(try engine.refusal(of: .completeAdHocJob(other)).code == .invalidArgument)
        }
    }

    @Test func `an event sub-process that interrupts ends what was chosen, and then the whole`() throws {
        try scenario("ad-hoc") { engine in
            let instance = try engine.start("watched", ["key": "1"])
            #expect(try engine.activate("work").count == 2)

            try engine.publish("stop", key: "1")
            #expect(try engine.states(of: "w", in: instance) == [.terminated, .terminated])
            let watch = try #require(try engine.elements(instance).first { $0.kind == .adHocSubProcess }).key
            #expect(try engine.refusal(of: Self.activation(watch, ["w"])).code == .invalidState)
            try engine.work("tidy")

            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `what ends while an event sub-process takes over does not end that`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 1
        try scenario("ad-hoc", limits: limits) { engine in
            let instance = try engine.start("raced", ["key": "1"])
            let jobs = try engine.activate("work")
            #expect(jobs.count == 2)

            engine.continuesChains = false
            try engine.complete(jobs[0].key)
            try engine.publish("stop", key: "1")
            try engine.continueChains()
            engine.continuesChains = true
            try engine.work("tidy")

            #expect(try engine.states(of: "sweep", in: instance) == [.completed])
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a completion condition ends it, with or without what is still active`() throws {
        try scenario("ad-hoc") { engine in
            let instance = try engine.start("until-done", ["wanted": "[\"a\",\"b\"]"])
            var jobs = try engine.activate("work")
            try engine.complete(jobs[0].key)
            try engine.complete(jobs[1].key)
            // Everything has ended, but the condition does not hold.
            let first = try engine.element("first", in: instance)
            #expect(try engine.active(instance) == ["first"])
            try engine.send(Self.activation(try #require(first.scopeKey), ["a", "b"]))

            jobs = try engine.activate("work")
            try engine.complete(jobs[0].key, ["done": "true"])
            #expect(try engine.states(of: "b", in: instance) == [.completed, .terminated])

            jobs = try engine.activate("work")
            #expect(jobs.map(\.elementID) == ["c", "c"])
            try engine.complete(jobs[0].key)
            #expect(try engine.instanceState(instance) == .active)
            try engine.complete(jobs[1].key)
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test(arguments: [1, 500]) func `in sequential order one path ends before the next begins`(steps: Int) throws {
        try scenario("ad-hoc", limits: Self.limits(steps: steps)) { engine in
            let instance = try engine.start("in-turns", ["wanted": "[\"x\",\"y\"]"])
            let queue = try #require(try engine.elements(instance).first { $0.kind == .adHocSubProcess }).key
            try engine.send(Self.activation(queue, ["x"], engine.document(["answer": "9"])))

            for (element, answer) in [("x", "1"), ("z", "2"), ("y", "3"), ("x", "4"), ("z", "5")] {
                let job = try engine.job("work")
                #expect(job.elementID == element)
                try engine.complete(job.key, ["answer": answer])
            }

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variables(of: instance)["done"] == "[2,3,5]")
        }
    }

    @Test func `what waits for its turn can be migrated, suspended and canceled`() throws {
        try scenario("ad-hoc") { engine in
            let instance = try engine.start("in-turns", ["wanted": "[\"x\",\"y\",\"y\"]"])
            try engine.deploy("ad-hoc", replacing: "id=\"f2\"", by: "id=\"f2b\"")
            let target = try #require(
                try engine.state.latestDefinition(processID: "in-turns", tenantID: defaultTenantID)
            )
            let mappings = ["queue", "x", "y"].map { MappingInstruction($0, to: $0) }
            try engine.send(.migrateInstance(instance, to: target.key, mappings))
            try engine.send(.suspendInstance(instance))
            try engine.send(.resumeInstance(instance))
            try engine.work("work")
            try engine.work("work")
            #expect(try engine.job("work").elementID == "y")

            try engine.send(.cancelInstance(instance))

            #expect(try engine.instanceState(instance) == .terminated)
            #expect(try engine.states(of: "y", in: instance) == [.terminated])
        }
    }

    @Test func `a worker without retries is an incident of its own kind, and gets the same job again`() throws {
        try scenario("ad-hoc") { engine in
            let instance = try engine.start("agent")
            let job = try engine.job("agent").key
            try engine.fail(job, retries: 0)
            let incident = try engine.incident(instance)
            #expect(incident.type == .adHocNoRetries)

            try engine.send(.updateJob(job, .init(retries: 1), lease: nil))
            try engine.resolve(incident.key)

            #expect(try engine.job("agent").key == job)
        }
    }

    @Test func `the list of elements has their documentation, properties and parameters`() throws {
        try scenario("rules") { engine in
            let instance = try engine.start("agent")

            let tools = try engine.element("tools", in: instance).key
            let expected = """
                [{"elementId":"fetch","elementName":null,"documentation":"Fetches a page.","properties":{"cost":"low"},\
                "parameters":[{"name":"toolCall.url","description":"Where"},\
                {"name":"toolCall.n","type":"number","schema":{"enum":[-1,2]}}]}]
                """
            #expect(try engine.variable("adHocSubProcessElements", in: tools, of: instance) == expected)
        }
    }
}

extension EngineHarness {
    /// The ad-hoc sub-process of an agent.
    fileprivate func agency(_ instance: Key) throws -> Key {
        try #require(try elements(instance).first { $0.kind == .adHocSubProcess }).key
    }
}
