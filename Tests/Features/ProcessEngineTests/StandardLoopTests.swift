import ProcessEngine
import StateStore
import Testing

/// Activities that are repeated as long as a condition holds (BPMN 2.0.2, clause 13.3.6).
@Suite struct StandardLoopTests {
    @Test func `an activity is repeated as long as its condition holds`() throws {
        try scenario("standard-loop") { engine in
            let instance = try engine.start("until")
            try engine.work("work", ["done": "false"])
            #expect(try engine.instanceState(instance) == .active)
            try engine.work("work", ["done": "true"])

            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.states(of: "try", in: instance) == [.completed, .completed, .completed])
            #expect(try StateDump.count("loop", engine.state) == 0)
        }
    }

    @Test func `the maximum ends a loop whose condition still holds`() throws {
        try scenario("standard-loop") { engine in
            let instance = try engine.start("until")
            for _ in 1...3 { try engine.work("work", ["done": "false"]) }
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test(arguments: [("0", "0", 1), ("1", "1", 2), ("4", "10", 5)])
    func `a condition that is tested before may hold never`(times: String, sum: String, elements: Int) throws {
        try scenario("standard-loop") { engine in
            let instance = try engine.start("while", ["n": "0", "times": times])
            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.variables(of: instance)["n"] == sum)
            #expect(try engine.states(of: "add", in: instance).count == elements)
        }
    }

    @Test func `a condition that is none is an incident, and is asked again`() throws {
        try scenario("standard-loop") { engine in
            let instance = try engine.start("until")
            try engine.work("work")
            let incident = try engine.incident(instance)
            #expect(incident.type == .extractValue)

            try engine.send(.setVariables(scope: instance, variables: engine.document(["done": "true"]), isLocal: true))
            try engine.resolve(incident.key)
            #expect(try engine.instanceState(instance) == .completed)

            let before = try engine.start("while", ["n": "0", "times": "null"])
            let second = try engine.incident(before)
            try engine.send(.setVariables(scope: before, variables: engine.document(["times": "2"]), isLocal: true))
            try engine.resolve(second.key)
            #expect(try engine.variables(of: before)["n"] == "3")
        }
    }

    @Test func `boundary events are on the loop as a whole`() throws {
        try scenario("standard-loop") { engine in
            let instance = try engine.start("until")
            try engine.pass(minutes: 30)
            try engine.work("work", ["done": "false"])
            try engine.pass(minutes: 30)
            #expect(try engine.instanceState(instance) == .completed)
            #expect(try engine.states(of: "try", in: instance) == [.terminated, .completed, .terminated])
        }
    }

    @Test func `a loop without an end takes turns with others`() throws {
        var limits = EngineLimits()
        limits.stepsPerCommand = 50
        try scenario("standard-loop", limits: limits) { engine in
            engine.continuesChains = false
            let instance = try engine.start("while", ["n": "0", "times": "1000000000"])
            #expect(try engine.continueChains(limit: 20) == 20)
            try engine.send(.cancelInstance(instance))
            try engine.continueChains(limit: 10)
            #expect(try engine.instanceState(instance) == .terminated)
        }
    }
}
