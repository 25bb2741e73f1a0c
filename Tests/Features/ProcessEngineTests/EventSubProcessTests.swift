import BPMNModel
import ProcessEngine
import Records
import StateStore
import Testing

/// Sub-processes that an event starts.
@Suite struct EventSubProcessTests {
    private static let model = "event-sub-processes"

    @Test func `an interrupting one ends all siblings, then the scope goes on through it alone`() throws {
        try scenario(Self.model) { engine in
            let instance = try engine.start(Self.model, ["key": "\"k\""])
            try engine.work("a")
            try engine.publish("note", key: "k")
            #expect(try StateDump.count("taken_flow", engine.state) == 1)

            try engine.publish("cancel", key: "k")

            #expect(try engine.active(instance) == ["cancel", "cancel-work"])
            for id in ["b", "c", "note", "note-work"] {
                #expect(try engine.states(of: id, in: instance) == [.terminated], "\(id)")
            }
            #expect(try StateDump.count("taken_flow", engine.state) == 0)
            try engine.work("cancel-work")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `an interrupting one fires once and closes all others of its scope`() throws {
        try scenario(Self.model) { engine in
            let instance = try engine.start(Self.model, ["key": "\"k\""])

            try engine.publish("cancel", key: "k")

            #expect(try StateDump.subscriptions(engine.state).isEmpty)
            #expect(try StateDump.timers(engine.state).isEmpty)
            #expect(try engine.state.rows(SignalSubscriptionRecord.self).scan(limit: 1).isEmpty)
            try engine.publish("cancel", key: "k")
            try engine.broadcast("alarm")
            try engine.pass(minutes: 120)
            #expect(try engine.active(instance) == ["cancel", "cancel-work"])
        }
    }

    @Test func `one that does not interrupt runs any number of times, and the scope waits for all`() throws {
        try scenario(Self.model) { engine in
            let instance = try engine.start(Self.model, ["key": "\"k\""])
            try engine.publish("note", key: "k", ["text": "1"])
            try engine.publish("note", key: "k", ["text": "2"])
            try engine.broadcast("alarm")
            try engine.pass(minutes: 25)

            for type in ["a", "b", "c"] { try engine.work(type) }

            let handlers = try engine.active(instance).filter { !$0.hasSuffix("-work") }
            #expect(handlers == ["note", "note", "alarm", "reminder", "reminder"])
            let notes = try engine.activate("note-work")
            #expect(notes.map { $0.variables.entries.first { $0.name == "text" }?.value } == [[0x31], [0x32]])
            #expect(try engine.variables(of: instance) == ["key": "\"k\""])
            for job in notes { try engine.complete(job.key) }
            try engine.work("alarm-work")
            #expect(try engine.instanceState(instance) == .active)
            for job in try engine.activate("reminder-work") { try engine.complete(job.key) }
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `of two interrupting events at the same time the first counts`() throws {
        try scenario(Self.model) { engine in
            let instance = try engine.start(Self.model, ["key": "\"k\""])
            let timers = try StateDump.timers(engine.state)
            engine.skip(milliseconds: 3_600_000)

            try engine.publish("cancel", key: "k")
            for timer in timers { try engine.schedule(.triggerTimer(timer.key)) }

            #expect(try engine.active(instance) == ["cancel", "cancel-work"])
            #expect(try engine.elements(instance).allSatisfy { $0.elementID != "expiry" })
        }
    }

    @Test func `a job that is completed after the interruption is gone`() throws {
        try scenario(Self.model) { engine in
            _ = try engine.start(Self.model, ["key": "\"k\""])
            let job = try engine.job("b")

            try engine.publish("cancel", key: "k")

            let late = Command.completeJob(job.key, variables: .init(), lease: nil)
            #expect(try engine.refusal(of: late).code == .notFound)
        }
    }

    @Test func `an event that comes when the scope has completed finds nobody`() throws {
        try scenario(Self.model) { engine in
            let instance = try engine.start(Self.model, ["key": "\"k\""])
            let timers = try StateDump.timers(engine.state)
            for type in ["a", "b", "c"] { try engine.work(type) }
            #expect(try engine.instanceState(instance) == .completed)

            engine.skip(milliseconds: 7_200_000)
            for timer in timers { try engine.schedule(.triggerTimer(timer.key)) }

            #expect(try engine.elements(instance).allSatisfy { $0.kind != .eventSubProcess })
            #expect(try StateDump.subscriptions(engine.state).isEmpty)
        }
    }

    /// Whatever comes between the turns in which the siblings end.
    @Test(arguments: 0..<12) func `an interruption in many turns lets nothing through that was on its way`(
        turns: Int
    ) throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 1
        limits.childrenPerStep = 1
        try scenario(Self.model, limits: limits) { engine in
            let instance = try engine.start(Self.model, ["key": "\"k\""])
            let job = try engine.job("a")
            engine.continuesChains = false
            try engine.publish("note", key: "k")
            try engine.complete(job.key)

            try engine.publish("cancel", key: "k")
            try engine.continueChains(limit: turns)
            if let late = try engine.activate("c").first { try engine.complete(late.key) }
            try engine.continueChains()

            #expect(try engine.active(instance) == ["cancel", "cancel-work"])
            #expect(try engine.elements(instance).allSatisfy { $0.elementID != "end" })
            #expect(try StateDump.count("taken_flow", engine.state) == 0)
            try engine.work("cancel-work")
            try engine.continueChains()
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `one in a sub-process sees its variables, keeps its own and leaves the border guarded`() throws {
        try scenario("local-handler") { engine in
            let instance = try engine.start("local-handler", ["order": "\"o-1\""])

            try engine.publish("cancel", key: "o-1", ["why": "1"])

            #expect(try engine.active(instance) == ["inner", "cancel", "cancel-work"])
            let handler = try engine.element("cancel", in: instance)
            #expect(handler.kind == .eventSubProcess)
            #expect(try handler.scopeKey == engine.element("inner", in: instance).key)
            #expect(try engine.variable("why", in: handler.key, of: instance) == "1")
            #expect(try engine.variable("reason", in: handler.key, of: instance) == "2")
            #expect(try StateDump.timers(engine.state).map(\.elementID) == ["expiry"])

            try engine.work("cancel-work")

            #expect(try engine.active(instance) == ["after"])
            #expect(try engine.variables(of: instance) == ["order": "\"o-1\"", "outcome": "2"])
        }
    }

    @Test func `a boundary event ends an event sub-process with its scope`() throws {
        try scenario("local-handler") { engine in
            let instance = try engine.start("local-handler", ["order": "\"o-1\""])
            try engine.publish("cancel", key: "o-1", ["why": "1"])

            try engine.pass(minutes: 60)

            #expect(try engine.active(instance) == ["late"])
            #expect(try engine.states(of: "cancel", in: instance) == [.terminated])
        }
    }

    @Test func `mappings of the start event decide what its event brings`() throws {
        try scenario("local-handler") { engine in
            let instance = try engine.start("mapped-handler", ["key": "\"m\"", "reason": "null"])

            try engine.publish("cancel", key: "m", ["why": "7", "noise": "1"])

            #expect(try engine.variables(of: instance)["reason"] == "7")
            let job = try engine.job("taken-work")
            #expect(job.variables.entries.map(\.name).sorted() == ["key", "reason"])
        }
    }

    @Test func `what a message brings that starts a process is known to its event sub-processes`() throws {
        try scenario("local-handler") { engine in
            try engine.publish("ask", ["id": "\"x\""])
            let instance = try #require(try engine.instances(of: "message-started").first?.key)
            #expect(try engine.active(instance) == ["answer"])

            try engine.publish("cancel", key: "x")

            #expect(try engine.active(instance) == ["withdrawn", "withdrawn-work"])
        }
    }

    @Test func `an instance whose event sub-processes cannot wait has an incident and begins when it is resolved`()
        throws
    {
        try scenario(Self.model) { engine in
            let instance = try engine.start(Self.model)
            #expect(try engine.active(instance).isEmpty)
            let incident = try engine.incident(instance)
            #expect(incident.elementInstanceKey == instance)
            try engine.resolve(incident.key)
            #expect(try engine.active(instance).isEmpty)

            let variables = engine.document(["key": "\"k\""])
            try engine.send(.setVariables(scope: instance, variables: variables, isLocal: false))
            try engine.resolve(engine.incident(instance).key)

            #expect(try engine.active(instance) == ["a", "b", "c"])
            #expect(try StateDump.count("taken_flow", engine.state) == 0)
            let other = try engine.start(Self.model)
            try engine.send(.cancelInstance(other))
            #expect(try engine.instanceState(other) == .terminated)
            #expect(try StateDump.count("taken_flow", engine.state) == 0)
        }
    }
}

/// Errors that event sub-processes catch.
@Suite struct ErrorEventSubProcessTests {
    @Test func `the event for a code comes before one for all of the same scope`() throws {
        try scenario("error-handlers") { engine in
            let instance = try engine.start("error-handlers")

            try engine.throwError(engine.job("work").key, "EXACT")

            #expect(try engine.states(of: "exact", in: instance) == [.completed])
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `an inner event for all comes before an outer one for the code`() throws {
        try scenario("error-handlers") { engine in
            let instance = try engine.start("error-handlers")

            try engine.throwError(engine.job("work").key, "OTHER", ["x": "1"])

            #expect(try engine.active(instance) == ["inner", "any", "any-work"])
            #expect(try engine.variable("x", in: engine.element("any", in: instance).key, of: instance) == "1")
            #expect(try engine.states(of: "work", in: instance) == [.terminated])
        }
    }

    @Test func `an event sub-process does not catch its own errors`() throws {
        try scenario("error-handlers") { engine in
            let instance = try engine.start("error-handlers")
            try engine.throwError(engine.job("work").key, "FIRST")

            try engine.throwError(engine.job("any-work").key, "OTHER")

            #expect(try engine.active(instance) == ["outer", "outer-work"])
            try engine.throwError(engine.job("outer-work").key, "OTHER")
            #expect(try engine.incident(instance).type == .unhandledError)
        }
    }

    @Test func `an error in one that does not interrupt is caught beside it`() throws {
        try scenario("error-handlers") { engine in
            let instance = try engine.start("error-handlers")
            try engine.pass(minutes: 1)

            try engine.throwError(engine.job("beside-work").key, "FIRST")

            #expect(try engine.active(instance) == ["inner", "any", "any-work"])
            #expect(try engine.states(of: "beside", in: instance) == [.terminated])
        }
    }

    @Test func `from inside an event sub-process what is around it is undone`() throws {
        try scenario("error-handlers") { engine in
            let instance = try engine.start("undone")
            try engine.work("pay")

            try engine.throwError(engine.job("ship").key, "LOST")

            #expect(try engine.active(instance) == ["undo", "undoing", "refund"])
            try engine.work("refund")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `an error that leaves a called process is caught by an event sub-process of its caller`() throws {
        try scenario("error-handlers") { engine in
            let instance = try engine.start("caller")
            let called = try #require(try engine.instances(of: "error-handlers").first?.key)
            try engine.throwError(engine.job("work").key, "FIRST")
            try engine.throwError(engine.job("any-work").key, "SECOND")

            #expect(try engine.instanceState(called) == .terminated)
            #expect(try engine.active(instance) == ["last", "last-work"])
            try engine.work("last-work")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }
}
