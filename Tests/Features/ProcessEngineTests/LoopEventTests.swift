import Basics
import ProcessEngine
import StateStore
import Testing

/// What multi-instance activities throw by themselves (BPMN 2.0.2, clause 10.3.8, `behavior`).
@Suite struct LoopEventTests {
    @Test func `a loop throws an event for each instance that completes`() throws {
        try scenario("loop-events") { engine in
            let instance = try engine.start("each")
            for job in try engine.activate("work") { try engine.complete(job.key) }

            let notes = try engine.activate("note")
            #expect(notes.count == 3)
            let counts = try engine.elements(instance).filter { $0.elementID == "note" }.count
            #expect(counts == 3)
            #expect(try engine.variables(of: instance)["numberOfCompletedInstances"] == "3")
            for job in notes { try engine.complete(job.key) }
            #expect(try engine.instanceState(instance) == .completed)
        }
    }

    @Test func `the event of the first one may end the others`() throws {
        try scenario("loop-events") { engine in
            let instance = try engine.start("one")
            try engine.complete(try engine.activate("work")[1].key)

            #expect(try engine.active(instance) == ["go"])
            #expect(try engine.states(of: "ask", in: instance) == [.terminated, .terminated, .completed, .terminated])
        }
    }

    @Test func `a condition says after which instance an event is thrown`() throws {
        try scenario("loop-events") { engine in
            let instance = try engine.start("some")
            for (number, job) in try engine.activate("work").enumerated() {
                try engine.complete(job.key)
                #expect(try engine.states(of: "tell", in: instance).count == (number > 0 ? 1 : 0))
            }
            try engine.work("tell")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }
}
