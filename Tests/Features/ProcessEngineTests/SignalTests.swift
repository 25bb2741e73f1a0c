import ProcessEngine
import Records
import StateStore
import Testing

@Suite struct SignalTests {
    private static func instances(of processID: String, _ engine: EngineHarness) throws -> [ProcessInstanceRecord] {
        try StateDump.processInstances(engine.state).filter {
            try engine.state.definition($0.definitionKey)?.processID == processID
        }
    }

    @Test func `a signal starts processes and reaches all who wait, with its variables`() throws {
        try scenario("signals") { engine in
            let waiting = try (0..<3).map { _ in try engine.start("caught") }

            let answer = try engine.broadcast("go", ["x": "1"])

            guard case .made(_, let tenantID)? = answer else { throw ExecutionFault("Expected the signal's key") }
            #expect(tenantID == defaultTenantID)
            for instance in waiting {
                #expect(try engine.instanceState(instance) == .completed)
                #expect(try engine.variables(of: instance) == ["x": "1"])
            }
            let started = try Self.instances(of: "started", engine)
            #expect(started.map(\.state) == [.completed])
            #expect(try engine.variables(of: started[0].key) == ["x": "1"])
            #expect(try engine.state.rows(SignalRecord.self).scan(limit: 10).isEmpty)
        }
    }

    @Test func `a signal is not kept for who waits later, and nobody has to wait`() throws {
        try scenario("signals") { engine in
            #expect(try engine.broadcast("nobody") != nil)
            try engine.broadcast("go")

            let late = try engine.start("caught")

            #expect(try engine.active(late) == ["wait"])
        }
    }

    @Test func `a boundary event interrupts its activity, or is triggered again and again beside it`() throws {
        try scenario("signals") { engine in
            let instance = try engine.start("bounded")
            try engine.broadcast("note")
            try engine.broadcast("note")
            #expect(try engine.elements(instance).filter { $0.elementID == "noted" }.count == 2)
            #expect(try engine.active(instance) == ["work"])

            try engine.broadcast("stop")

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.elements(instance).filter { $0.elementID == "stopped" }.count == 1)
            #expect(
                try engine.state.rows(SignalSubscriptionRecord.self).scan(limit: 10).map(\.processID) == ["started"]
            )
        }
    }

    @Test func `a throw event tells its own variables, an end event ends with a signal`() throws {
        try scenario("signals") { engine in
            let waiting = try engine.start("caught")
            let bounded = try engine.start("bounded")

            let thrower = try engine.start("thrown", ["signal": "\"go\"", "amount": "21"])

            #expect(try engine.instanceState(thrower) == .completed)
            #expect(try engine.variables(of: waiting) == ["told": "42"])
            #expect(try engine.instanceState(bounded) == .completed)
        }
    }

    @Test func `a name that is no text becomes an incident`() throws {
        try scenario("signals") { engine in
            let thrower = try engine.start("thrown", ["signal": "7", "amount": "1"])

            #expect(try engine.active(thrower) == ["throw"])
            #expect(try StateDump.incidents(engine.state).map(\.elementID) == ["throw"])
        }
    }

    @Test func `the first event behind a gateway closes the others`() throws {
        try scenario("signals") { engine in
            let instance = try engine.start("chosen")

            try engine.broadcast("stop")

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.elements(instance).map(\.elementID).contains("second"))
            #expect(try engine.state.signalSubscriptions(elementInstance: instance).isEmpty)
        }
    }

    @Test func `a new version takes over what the one before was started by`() throws {
        try scenario("signals") { engine in
            try engine.deploy("signals", replacing: "id=\"go\" name=\"go\"", by: "id=\"go\" name=\"come\"")

            try engine.broadcast("go")
            #expect(try Self.instances(of: "started", engine).isEmpty)
            try engine.broadcast("come")
            #expect(try Self.instances(of: "started", engine).count == 1)
        }
    }

    @Test func `those who wait are reached in turns when there are many, each of them once`() throws {
        var limits = EngineLimits()
        limits.subscriptionsPerMessage = 7
        limits.stepsPerCommand = 5
        try scenario("signals", limits: limits) { engine in
            let waiting = try (0..<50).map { _ in try engine.start("caught") }
            engine.continuesChains = false

            try engine.broadcast("go")
            #expect(try waiting.contains { try engine.instanceState($0) == .active })
            #expect(try engine.continueChains() > 5)

            for instance in waiting { #expect(try engine.instanceState(instance) == .completed) }
            #expect(try Self.instances(of: "started", engine).count == 1)
            #expect(try engine.state.rows(SignalRecord.self).scan(limit: 10).isEmpty)
        }
    }

    @Test func `a process that starts itself again does so in turns, until a new version ends it`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 20
        try scenario("signal-loop", limits: limits) { engine in
            engine.continuesChains = false
            try engine.broadcast("again")

            #expect(try (1...20).contains(Self.instances(of: "loop", engine).count))
            #expect(try engine.continueChains(limit: 5) == 5)
            try engine.deploy("signal-loop", replacing: "name=\"again\"", by: "name=\"never\"")

            #expect(try engine.continueChains(limit: 5) < 5)
            #expect(try Self.instances(of: "loop", engine).allSatisfy { $0.state == .completed })
        }
    }

    @Test func `a chain of signals has one budget, also when the instances before it have moved away`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 20
        let engine = try EngineHarness(limits: limits)
        try engine.deploy(["signal-loop"])
        engine.continuesChains = false
        try engine.broadcast("again")
        let first = try #require(try Self.instances(of: "loop", engine).map(\.key).min())

        for _ in 0..<5 {
            try engine.state.begin()
            try engine.state.removeArchived(instances: try engine.state.finishedInstances(limit: 1_000))
            try engine.state.commit(engine.state.position)
            #expect(try engine.continueChains(limit: 1) == 1)

            #expect(try engine.state.continuations(after: Key(0), limit: 10).map(\.payerKey) == [first])
        }
    }
}

extension EngineHarness {
    @discardableResult
    func broadcast(_ name: String, _ variables: [String: String] = [:]) throws -> Answer? {
        try send(.broadcastSignal(name, variables: document(variables)))
    }
}
