import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// Events that happen when all of their definitions have (`parallelMultiple`).
@Suite struct ParallelEventTests {
    @Test(arguments: [("border", "stopped"), ("inside", "handle"), ("race", "won")])
    func `a boundary event, an event sub-process and a gateway wait for all parts`(process: String, next: String) throws
    {
        try scenario("parallel-events") { engine in
            let instance = try engine.start(process, ["key": "\"k\""])
            let before = try engine.active(instance)
            try engine.publish("go", key: "k", ["a": "1", "b": "1"])
            try engine.publish("go", key: "k")
            #expect(try engine.active(instance) == before)
            #expect(try engine.variable("a", in: instance) == nil)

            try engine.broadcast("alarm", ["b": "2"])

            #expect(
                try engine.activate(next, fetch: ["a", "b"]).map(\.variables) == [
                    engine.document(["a": "1", "b": "2"])
                ]
            )
            #expect(try StateDump.count("event_part", engine.state) == 0)
        }
    }

    @Test func `a non-interrupting event happens once for each full set of parts`() throws {
        try scenario("parallel-events") { engine in
            let instance = try engine.start("repeated", ["key": "\"k\""])
            for number in 1...2 { try engine.publish("go", key: "k", ["n": "\(number)"]) }
            #expect(try engine.active(instance) == ["watch"])

            try engine.pass(minutes: 200)
            #expect(try engine.active(instance) == ["watch", "report"])
            #expect(try engine.variable("n", in: instance) == "2")
            for _ in 1...2 { try engine.publish("go", key: "k") }

            #expect(try engine.active(instance) == ["watch", "report", "report"])
        }
    }

    @Test func `parts are forgotten when the wait ends in another way`() throws {
        try scenario("parallel-events") { engine in
            let instances = try ["border", "inside", "race"].map { try engine.start($0, ["key": "\"k\""]) }
            try engine.broadcast("alarm")
            #expect(try StateDump.count("event_part", engine.state) == 3)

            try engine.work("work")
            try engine.send(.cancelInstance(instances[1]))
            try engine.pass(minutes: 60)

            #expect(try StateDump.count("event_part", engine.state) == 0)
        }
    }

    @Test(arguments: [true, false])
    func `a migration keeps the parts of a mapped event only`(isMapped: Bool) throws {
        try scenario("parallel-events") { engine in
            let instance = try engine.start("border", ["key": "\"k\""])
            try engine.broadcast("alarm")
            try engine.deploy("parallel-events", replacing: "both", by: "all")
            let target = try #require(try engine.state.latestDefinition(processID: "border", tenantID: defaultTenantID))

            try engine.migrate(instance, to: target.key, isMapped ? ["work": "work", "both": "all"] : ["work": "work"])
            try engine.publish("go", key: "k")

            #expect(try engine.active(instance) == [isMapped ? "stopped" : "work"])
        }
    }

    @Test func `a process leaves its start event when all messages have come with one correlation key`() throws {
        try scenario("parallel-events") { engine in
            try engine.publish("order", key: "1", ["ordered": "1"])
            try engine.publish("payment", key: "2")
            try engine.publish("order", key: "1")
            let instances = try engine.instances(of: "opened").map(\.key)
            try #require(try instances.map { try engine.active($0) } == [["complete"], ["complete"]])

            try engine.publish("payment", key: "1", ["paid": "2"])

            #expect(try instances.map { try engine.active($0) } == [["ship"], ["complete"]])
            #expect(try engine.variables(of: instances[0]) == ["ordered": "1", "paid": "2"])
            // An event sub-process ends the wait of the other one.
            try engine.pass(minutes: 60)
            #expect(try engine.instanceState(instances[1]) == .completed)
        }
    }
}
