import Basics
import ProcessEngine
import StateStore
import Testing

/// Receive tasks and event-based gateways that begin instances (BPMN 2.0.2, clauses 10.3.3 and 10.6.6).
@Suite struct InstantiationTests {
    @Test func `a receive task that no flow leads to begins an instance with its message`() throws {
        try scenario("instantiation") { engine in
            try engine.publish("order", ["item": "\"tea\""])

            let instance = try #require(try engine.instances(of: "by-task").first).key
            #expect(try engine.states(of: "ordered", in: instance) == [.completed])
            #expect(try engine.active(instance) == ["serve"])
            #expect(try engine.variables(of: instance) == ["item": "\"tea\""])
        }
    }

    @Test func `each event behind an instantiating gateway begins an instance of its own`() throws {
        try scenario("instantiation") { engine in
            try engine.publish("call", key: "1")
            try engine.broadcast("bell")
            try engine.publish("letter", key: "1")

            let instances = try engine.instances(of: "by-any").map(\.key)
            // The one that began by a message with this key keeps the next one away until it has ended.
            #expect(instances.count == 2)
            for (instance, event) in zip(instances, ["called", "rung"]) {
                #expect(try engine.elements(instance).map(\.elementID) == ["either", event, "open"])
                #expect(try engine.active(instance) == ["open"])
            }
        }
    }

    @Test(arguments: [["paid", "packed"], ["packed", "paid"]])
    func `the first event behind a parallel gateway begins an instance that waits for all others`(
        order: [String]
    ) throws {
        try scenario("instantiation") { engine in
            try engine.publish(order[0], key: "7", ["key": "\"7\""])
            let instance = try #require(try engine.instances(of: "by-all").first).key
            #expect(try engine.active(instance) == [order[1]])

            try engine.publish(order[1], key: "7")

            #expect(try engine.active(instance) == ["ship"])
            #expect(try engine.instances(of: "by-all").count == 1)
        }
    }

    @Test func `a receive task behind an event-based gateway is done by its message, or not at all`() throws {
        try scenario("event-gateway-task") { engine in
            let told = try engine.start("race", ["key": "\"1\""])
            let late = try engine.start("race", ["key": "\"2\""])

            try engine.publish("answer", key: "1", ["text": "\"yes\"", "more": "1"])
            try engine.pass(minutes: 60)

            #expect(try engine.active(told) == ["read"])
            #expect(try engine.variables(of: told) == ["key": "\"1\"", "told": "\"yes\""])
            #expect(try engine.active(late) == ["remind"])
            #expect(try engine.states(of: "answer", in: late).isEmpty)
            #expect(try StateDump.subscriptions(engine.state).isEmpty)
        }
    }
}
