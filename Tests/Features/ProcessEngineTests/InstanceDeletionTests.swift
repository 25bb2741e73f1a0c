import Basics
import ProcessEngine
import StateStore
import Testing

/// Deletion of ended instances.
@Suite struct InstanceDeletionTests {
    @Test func `only what has ended is deleted, and that once`() throws {
        try scenario("two-tasks") { engine in
            let instance = try engine.start("two-tasks")
            let early = try engine.refusal(of: .deleteInstance(instance))
            #expect(early.code == .invalidState && early.reason.contains("is still active"))
            try engine.send(.cancelInstance(instance))

            try engine.send(.deleteInstance(instance))
            try engine.send(.deleteInstance(instance))

            #expect(try engine.state.isDeleted(instance))
            #expect(try engine.state.oldestDeletions(limit: 9).map(\.processInstanceKey) == [instance])
            // Members let go of its rows in their own time: the states stay alike.
            #expect(try engine.state.processInstance(instance) != nil)
        }
    }

    @Test func `called instances go with their root alone`() throws {
        try scenario("call") { engine in
            let root = try engine.start("call")
            let called = try #require(try engine.instances(of: "called-process").first?.key)
            try engine.send(.cancelInstance(root))

            let refusal = try engine.refusal(of: .deleteInstance(called))

            #expect(refusal.code == .invalidState && refusal.reason.contains("delete instance \(root)"))
        }
    }

    @Test func `a key that was never given out is no instance`() throws {
        try scenario { engine in
            for key in [Key(group: 1, counter: 1 << 40), Key(group: 0, counter: 1), Key(-1)] {
                let refusal = try engine.refusal(of: .deleteInstance(key))
                #expect(refusal.code == .notFound)
            }
        }
    }

    @Test func `many are deleted by a batch operation, and forgotten when no history can have them`() throws {
        var limits = EngineLimits()
        limits.batchRowsPerStep = 2
        limits.batchRetention = limits.deletionRetention
        try scenario("two-tasks", limits: limits) { engine in
            let instances = try (0..<4).map { _ in try engine.start("two-tasks") }
            for instance in instances.dropFirst() { try engine.send(.cancelInstance(instance)) }

            let key = try engine.begin(.init(.delete), on: instances)
            try engine.runBatches()

            let operation = try #require(try engine.state.batchOperation(key))
            #expect(operation.completedCount == 3 && operation.failedCount == 1)
            #expect(try engine.state.oldestDeletions(limit: 9).count == 3)
            engine.skip(milliseconds: limits.deletionRetention)
            try engine.runBatches()
            #expect(try engine.state.oldestDeletions(limit: 9).isEmpty)
        }
    }
}
