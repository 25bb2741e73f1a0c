import Basics
import ProcessEngine
import StateStore
import Testing

/// Deletion of what was deployed.
@Suite struct DeletionTests {
    @Test func `the version before becomes the latest again, and numbers are not given twice`() throws {
        try scenario("service-task") { engine in
            let first = try engine.latest("service-task")
            let second = try engine.version(of: "service-task", [("type=\"work\"", "type=\"new\"")])

            try engine.send(.deleteResource(second))

            #expect(try engine.latest("service-task") == first)
            _ = try engine.start("service-task")
            #expect(try engine.activate("work").count == 1)
            let again = try engine.version(of: "service-task", [("type=\"work\"", "type=\"new\"")])
            #expect(try engine.state.definition(again)?.version == 3)
            #expect(try engine.version(of: "service-task", [("type=\"work\"", "type=\"new\"")]) == again)
        }
    }

    @Test func `with several groups, a deletion is answered when no group starts the definition any more`() throws {
        let cluster = try SeveralGroups(2)
        _ = try cluster.deploy("timer-start-cycle")
        try cluster.settle()
        let key = try #require(
            try cluster.groups[0].state.latestDefinition(processID: "timer-start-cycle", tenantID: defaultTenantID)
        ).key

        try cluster.send(.deleteResource(key), to: 0)
        for _ in 1...2 { try cluster.deliver(except: 2) }
        #expect(cluster.answers.count == 1)
        #expect(try StateDump.timers(cluster.groups[1].state).isEmpty)
        try cluster.settle()

        #expect(cluster.answers.last?.answer == .done)
        #expect(try cluster.groups.allSatisfy { try $0.state.definition(key)?.deletedAt != nil })
    }

    @Test func `start events and timers of the version before come back`() throws {
        try scenario("message-start", "timer-start-cycle") { engine in
            let message = try engine.version(of: "message-start", [("isExecutable", "name=\"new\" isExecutable")])
            let timer = try engine.version(of: "timer-start-cycle", [("isExecutable", "name=\"new\" isExecutable")])
            let starts = try StateDump.count("start_subscription", engine.state)
            for key in [message, timer] { try engine.send(.deleteResource(key)) }

            #expect(try StateDump.count("start_subscription", engine.state) == starts)
            let old = try [engine.latest("message-start"), engine.latest("timer-start-cycle")]
            #expect(try engine.state.startSubscriptions(definitionKey: old[0]).count == Int(starts))
            #expect(try StateDump.timers(engine.state).map(\.definitionKey) == [old[1]])

            for key in old { try engine.send(.deleteResource(key)) }
            #expect(try StateDump.count("start_subscription", engine.state) == 0)
            #expect(try StateDump.timers(engine.state).isEmpty)
        }
    }

    @Test func `a version with running instances stays`() throws {
        try scenario("service-task") { engine in
            let key = try engine.latest("service-task")
            let instance = try engine.start("service-task")
            let refusal = try engine.refusal(of: .deleteResource(key))
            #expect(refusal.code == .invalidState && refusal.reason.contains("\(instance)"))
            try engine.work("work")

            try engine.send(.deleteResource(key))

            for reference in [DefinitionReference.key(key), .processID("service-task", version: 1)] {
                #expect(try engine.refusal(of: .createInstance(.init(definition: reference))).code == .notFound)
            }
            for wrong in [key, Key(1)] {
                #expect(try engine.refusal(of: .deleteResource(wrong)).code == .notFound)
            }
        }
    }

    @Test func `the answer comes when the cluster group knows as well`() throws {
        try scenario("service-task") { engine in
            let key = try engine.latest("service-task")

            #expect(try engine.send(.deleteResource(key), idempotencyKey: "a") == .done)

            #expect(try engine.cluster.state.definition(key)?.deletedAt == engine.now)
            #expect(try engine.instances.state.outbox(targetGroup: EngineGroups.cluster, limit: 1).isEmpty)
            #expect(try engine.send(.deleteResource(key), idempotencyKey: "a") == .done)
        }
    }
}
