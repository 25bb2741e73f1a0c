import ProcessEngine
import Testing

/// What happens in a scope that is being ended, which may take several turns: nothing of it has an effect elsewhere.
@Suite struct EndingTests {
    /// Has a message end a sub-process, does something inside before all of it has ended, and lets the rest follow.
    private static func interrupt(_ body: (EngineHarness) throws -> Void) throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 1
        try scenario("ending", limits: limits) { engine in
            let instance = try engine.start("ending", ["key": "1"])
            engine.continuesChains = false
            try engine.publish("stop", key: "1")
            #expect(try engine.element("inner", in: instance).state == .terminating)
            try body(engine)
            try engine.continueChains()
            engine.continuesChains = true

            #expect(try engine.states(of: "inner", in: instance) == [.terminated])
            try engine.work("after")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `a terminate end event does not complete a scope that is being terminated`() throws {
        try Self.interrupt { try $0.work("listen") }
    }

    @Test func `an error does not leave a scope that is being terminated`() throws {
        try Self.interrupt { try $0.throwError(try $0.job("b").key, "E") }
    }
}
