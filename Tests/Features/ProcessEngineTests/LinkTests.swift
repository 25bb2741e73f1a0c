import ProcessEngine
import StateStore
import Testing

@Suite struct LinkTests {
    @Test func `a link goes on in its scope where it is caught, from wherever it is thrown`() throws {
        try scenario("links") { engine in
            let instance = try engine.start("links")
            #expect(try engine.active(instance) == ["a", "b", "inner", "d"])

            try engine.work("a")
            #expect(try engine.active(instance) == ["b", "inner", "d", "c"])
            #expect(try engine.variables(of: instance)["left"] == "1")
            try engine.work("b")

            #expect(try engine.states(of: "leave-b", in: instance) == [.completed])
            #expect(try engine.states(of: "arrive", in: instance) == [.completed, .completed])
            for job in try engine.activate("c") { try engine.complete(job.key) }
            try engine.work("d")
            #expect(try engine.instanceState(instance) == .completed)
        }
    }
}
