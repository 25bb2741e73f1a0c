import Basics
import ProcessEngine
import StateStore
import Testing

/// Activities that take or give several tokens (BPMN 2.0.2, clause 10.3).
@Suite struct QuantityTests {
    @Test func `an activity begins when enough flows have come, and what is too few waits`() throws {
        try scenario("quantities") { engine in
            let instance = try engine.start("pairs")
            try engine.work("make")

            #expect(try engine.active(instance) == ["pack"])
            try engine.work("pack")

            #expect(try engine.active(instance).isEmpty)
            #expect(try engine.instanceState(instance) == .active)
            try engine.send(.cancelInstance(instance))
        }
    }

    @Test func `the quantities of a loop are those of the whole`() throws {
        try scenario("quantities") { engine in
            let instance = try engine.start("even")
            for _ in 0..<2 {
                let jobs = try engine.activate("two", limit: 2)
                for job in jobs { try engine.complete(job.key) }
            }
            try engine.work("last")

            #expect(try engine.instanceState(instance) == .completed)
        }
    }
}
