import Basics
import ProcessEngine
import StateStore
import Testing

/// Suspension and resumption of instances.
@Suite struct SuspensionTests {
    @Test func `workers get no jobs of a suspended instance, and answers to others are refused`() throws {
        try scenario("parallel", "two-tasks") { engine in
            let instance = try engine.start("parallel")
            let taken = try engine.job("a")

            try engine.suspend(instance)

            #expect(try engine.state.processInstance(instance)?.suspendedAt == engine.now)
            #expect(try engine.activate("b").isEmpty)
            for command in [
                Command.completeJob(taken.key, variables: .init(), lease: nil),
                .failJob(taken.key, .init(retries: 1), lease: nil),
                .throwJobError(taken.key, .init(errorCode: "E"), lease: nil),
                .updateJob(taken.key, .init(retries: 2), lease: nil), .suspendInstance(instance),
                .modifyInstance(instance, .init(activate: [.init("after")])),
            ] {
                let refusal = try engine.refusal(of: command)
                #expect(refusal.code == .invalidState && refusal.reason.contains("\(instance) is suspended"))
            }
            // Its time is over meanwhile.
            try engine.pass(minutes: 2)
            #expect(try engine.activate("a").isEmpty)

            try engine.resume(instance)

            #expect(engine.availableTypes.suffix(2).sorted() == ["a", "b"])
            try engine.work("a")
            try engine.work("b")
            #expect(try engine.active(instance) == ["after"])
        }
    }

    @Test func `who listens to the end of an instance is asked: what is being canceled cannot be suspended`() throws {
        try scenario("listeners-of-processes", "call-dynamic") { engine in
            let caller = try engine.start("call-dynamic", ["wanted": "\"watched-process\"", "items": "[]"])
            let called = try #require(try engine.instances(of: "watched-process").first).key
            try engine.send(.cancelInstance(caller))

            for instance in [caller, called] {
                let refusal = try engine.refusal(of: .suspendInstance(instance))
                #expect(refusal.code == .invalidState && refusal.reason.contains("\(instance) is being canceled"))
            }
            for type in ["clean", "report"] { try engine.work(type) }

            for instance in [caller, called] { #expect(try engine.instanceState(instance) == .terminated) }
        }
    }

    @Test func `who listens to the end of an interrupted task is asked when its suspended instance is canceled`() throws
    {
        try scenario("task-listeners") { engine in
            let instance = try engine.start("approval", ["second": "\"sign\""])
            try engine.work("prepare")
            try engine.pass(minutes: 61)
            try engine.suspend(instance)
            #expect(try engine.activate("tidy").isEmpty)

            try engine.send(.cancelInstance(instance))
            #expect(try engine.instanceState(instance) == .active)
            try engine.work("tidy")

            #expect(try engine.instanceState(instance) == .terminated)
        }
    }

    @Test func `a worker that is done after the resumption completes its job`() throws {
        try scenario("service-task") { engine in
            let instance = try engine.start("service-task")
            let job = try engine.job("work")
            try engine.suspend(instance)
            try engine.resume(instance)

            try engine.complete(job.key)

            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `timers fire once when the instance is resumed, and keep their rhythm`() throws {
        try scenario("boundary-timer", "boundary-cycle") { engine in
            let late = try engine.start("boundary-timer")
            let early = try engine.start("boundary-timer")
            let reminded = try engine.start("boundary-cycle")
            let begin = engine.now
            for instance in [late, early, reminded] { try engine.suspend(instance) }
            try engine.pass(minutes: 59)
            try engine.resume(early)
            try engine.pass(minutes: 91)
            #expect(try engine.active(late) == ["task"])
            #expect(try engine.active(early) == ["rescue"])
            #expect(try engine.active(reminded) == ["task"])

            for instance in [late, reminded] { try engine.resume(instance) }
            try engine.runDue()

            #expect(try engine.active(late) == ["rescue"])
            #expect(try engine.active(reminded) == ["task", "reminder"])
            #expect(try StateDump.timers(engine.state).map(\.dueAt) == [begin + 180 * 60_000])
        }
    }

    @Test func `buffered messages correlate after the resumption, signals are lost`() throws {
        try scenario("boundary-message", "signals") { engine in
            let told = try engine.start("boundary-message", ["key": "\"k\""])
            let bounded = try engine.start("bounded")
            for instance in [told, bounded] { try engine.suspend(instance) }
            try engine.publish("cancel", key: "k")
            try engine.publish("info", key: "k", ttl: 60_000)
            #expect(
                try engine.refusal(of: .correlateMessage(.init(name: "info", correlationKey: "k"))).code == .notFound
            )
            try engine.send(.broadcastSignal("stop"))
            #expect(try engine.active(told) == ["task"])

            for instance in [told, bounded] { try engine.resume(instance) }

            #expect(try engine.active(told) == ["task", "informed"])
            #expect(try engine.active(bounded) == ["work"])
        }
    }

    @Test func `conditions are asked at the resumption, once, however often variables have changed`() throws {
        try scenario("conditions") { engine in
            let instance = try engine.start("guarded")
            try engine.suspend(instance)
            for value in 5...20 {
                let variables = engine.document(["y": "\(value)", "x": "\(value - 11)"])
                try engine.send(.setVariables(scope: instance, variables: variables, isLocal: true))
            }
            #expect(try StateDump.count("held_input", engine.state) == 0)
            #expect(try engine.active(instance) == ["work"])

            try engine.resume(instance)

            #expect(try engine.active(instance) == ["work", "noted"])
            #expect(try StateDump.count("condition_subscription WHERE hasChanged > 0", engine.state) == 0)
        }
    }

    @Test func `what was on its way waits in its order, and goes on at the resumption`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 1
        try scenario("parallel", limits: limits) { engine in
            engine.continuesChains = false
            let instance = try engine.start("parallel")
            try engine.suspend(instance)
            try engine.continueChains()
            #expect(try engine.active(instance).isEmpty)
            #expect(try StateDump.count("held_input", engine.state) > 0)

            try engine.resume(instance)
            try engine.continueChains()

            #expect(try engine.active(instance) == ["a", "b"])
            #expect(try StateDump.count("held_input", engine.state) == 0)
        }
    }

    @Test func `a called instance goes on, and its caller takes the end when it is resumed`() throws {
        try scenario("call") { engine in
            let caller = try engine.start("call")
            let called = try #require(try engine.instances(of: "called-process").first?.key)
            try engine.suspend(caller)

            try engine.work("called", ["result": "7"])
            #expect(try engine.instanceState(called) == .completed)
            #expect(try engine.active(caller) == ["called"])
            try engine.resume(caller)

            #expect(try engine.active(caller) == ["after"])
            #expect(try engine.variables(of: caller)["result"] == "7")
        }
    }

    @Test func `user tasks rest, but variables may be changed`() throws {
        try scenario("user-task") { engine in
            let instance = try engine.start("user-task", ["priority": "1"])
            let task = try engine.userTask(instance)
            try engine.suspend(instance)
            let variables = engine.document(["x": "1"])

            for command in [
                Command.assignUserTask(task.key, assignee: "ada", allowOverride: true, action: nil),
                .completeUserTask(task.key, variables: .init(), action: nil),
                .setVariables(scope: task.elementInstanceKey, variables: variables, isLocal: true),
            ] {
                #expect(try engine.refusal(of: command).code == .invalidState)
            }
            try engine.send(.setVariables(scope: instance, variables: variables, isLocal: false))

            #expect(try engine.variables(of: instance)["x"] == "1")
        }
    }

    @Test func `a suspended instance can be canceled, also by its caller`() throws {
        try scenario("call", "boundary-timer") { engine in
            let alone = try engine.start("boundary-timer")
            let caller = try engine.start("call")
            let called = try #require(try engine.instances(of: "called-process").first?.key)
            for instance in [alone, called] { try engine.suspend(instance) }
            try engine.pass(minutes: 90)

            for instance in [alone, caller] { try engine.send(.cancelInstance(instance)) }

            for instance in [alone, caller, called] { #expect(try engine.instanceState(instance) == .terminated) }
            #expect(try StateDump.count("held_input", engine.state) == 0)
            #expect(try StateDump.timers(engine.state).isEmpty)
        }
    }

    @Test func `only what is suspended is resumed`() throws {
        try scenario("service-task") { engine in
            let instance = try engine.start("service-task")
            #expect(try engine.refusal(of: .resumeInstance(instance)).code == .invalidState)
            #expect(try engine.refusal(of: .resumeInstance(Key(1))).code == .notFound)
            #expect(try engine.refusal(of: .suspendInstance(Key(1))).code == .notFound)
            try engine.work("work")
            #expect(try engine.refusal(of: .suspendInstance(instance)).code == .notFound)
        }
    }

    @Test(arguments: [
        ["message", "signal", "timer"], ["signal", "timer", "message"], ["timer", "message", "signal"],
    ])
    func `what arrives during a suspension takes effect in the order in which it came`(order: [String]) throws {
        try scenario("rules") { engine in
            let instance = try engine.start("arrivals", ["key": "\"k\""])
            try engine.send(.suspendInstance(instance, keepsSignals: true))
            for event in order {
                switch event {
                case "message": try engine.publish("go", key: "k", ttl: 86_400_000)
                case "signal": try engine.broadcast("alarm")
                default: try engine.pass(minutes: 60)
                }
            }
            #expect(try engine.active(instance) == ["gateway"])

            try engine.resume(instance)

            #expect(try engine.elements(instance).map(\.elementID) == ["s1", "gateway", order[0]])
            #expect(try StateDump.count("signal", engine.state) == 0)
        }
    }

    @Test func `signals are kept up to a limit, and dropped with a canceled instance`() throws {
        var limits = EngineLimits()
        limits.keptSignals = 2
        try scenario("signals", limits: limits) { engine in
            let (resumed, canceled) = (try engine.start("bounded"), try engine.start("bounded"))
            for instance in [resumed, canceled] { try engine.send(.suspendInstance(instance, keepsSignals: true)) }
            for _ in 1...3 { try engine.broadcast("note") }

            try engine.resume(resumed)
            try engine.send(.cancelInstance(canceled))

            #expect(try engine.states(of: "note", in: resumed).count == 2)
            #expect(try engine.states(of: "note", in: canceled).isEmpty)
            for table in ["signal", "suspension"] { #expect(try StateDump.count(table, engine.state) == 0) }
        }
    }

    @Test func `called instances follow on request, except one that was suspended on its own`() throws {
        try scenario("rules") { engine in
            let root = try engine.start("deep")
            for _ in 1...2 { try engine.work("beside") }
            try engine.suspend(try engine.instances(of: "deep")[1].key)

            try engine.send(.suspendInstance(root, includesCalled: true))
            #expect(try engine.activate("beside").isEmpty)
            try engine.resume(root)

            #expect(try engine.instances(of: "deep").map { $0.suspendedAt != nil } == [false, true, false])
            #expect(try engine.activate("beside").count == 1)
        }
    }
}

extension EngineHarness {
    fileprivate func suspend(_ instance: Key) throws { try send(.suspendInstance(instance)) }
    fileprivate func resume(_ instance: Key) throws { try send(.resumeInstance(instance)) }
}
