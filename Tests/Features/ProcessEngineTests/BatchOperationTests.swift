import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// Operations on many instances.
@Suite struct BatchOperationTests {
    @Test func `every instance is cancelled, and one that has ended before its turn is said to have failed`() throws {
        try scenario("two-tasks") { engine in
            let instances = try (0..<5).map { _ in try engine.start("two-tasks") }
            try engine.send(.cancelInstance(instances[3]))

            let key = try engine.begin(.init(.cancel), on: instances)
            #expect(try engine.instanceState(instances[0]) == .active)
            try engine.runBatches()

            for instance in instances { #expect(try engine.instanceState(instance) == .terminated) }
            let operation = try #require(try engine.state.batchOperation(key))
            #expect(operation.state == .completed && operation.endedAt == engine.now)
            #expect([operation.itemCount, operation.completedCount, operation.failedCount] == [5, 4, 1])
            let items = try engine.state.batchItems(key, limit: 10)
            #expect(items.map(\.state) == [.completed, .completed, .completed, .failed, .completed])
            #expect(items[3].errorMessage?.contains("active process instance with key \(instances[3])") == true)
        }
    }

    @Test func `nothing is done before the last items have come, and an abandoned operation leaves nothing`() throws {
        try scenario("two-tasks") { engine in
            let instances = try (0..<4).map { _ in try engine.start("two-tasks") }
            let key = try engine.create(.init(.cancel))
            try engine.add(instances[0..<2], to: key, position: 0, isLast: false)
            try engine.runBatches()
            #expect(try engine.instanceState(instances[0]) == .active)
            #expect(try engine.state.batchOperation(key)?.state == .created)

            engine.skip(milliseconds: 10 * 60_000)
            try engine.runBatches()

            #expect(try engine.state.batchOperation(key) == nil)
            #expect(try StateDump.count("batch_item", engine.state) == 0)
            #expect(try engine.instanceState(instances[0]) == .active)
            let late = Command.addBatchItems(.init(to: key, position: 2, [], isLast: true))
            #expect(try engine.refusal(of: late).code == .notFound)
        }
    }

    @Test func `items that come twice count once, and those out of order are refused`() throws {
        try scenario("two-tasks") { engine in
            let instance = try engine.start("two-tasks")
            let key = try engine.create(.init(.cancel))
            try engine.add([instance], to: key, position: 0, isLast: false)
            let item = BatchItem(instance, processInstanceKey: instance, rootInstanceKey: instance)
            let again = Command.addBatchItems(.init(to: key, [item], isLast: true))
            #expect(try engine.refusal(of: again).code == .invalidState)
            try engine.add([], to: key, position: 1, isLast: true)

            // It has begun: the whole request was sent again.
            #expect(try engine.send(again) == .done)
            try engine.runBatches()

            #expect(try engine.state.batchOperation(key)?.itemCount == 1)
        }
    }

    @Test func `an operation without items has ended at once`() throws {
        try scenario { engine in
            let key = try engine.begin(.init(.cancel), on: [])
            #expect(try engine.state.batchOperation(key)?.state == .completed)
        }
    }

    @Test func `a suspended operation rests, a resumed one goes on, and what a cancelled one left is marked`() throws {
        var limits = EngineLimits()
        limits.batchRowsPerStep = 2
        try scenario("two-tasks", limits: limits) { engine in
            let instances = try (0..<9).map { _ in try engine.start("two-tasks") }
            let key = try engine.begin(.init(.cancel), on: instances)
            try engine.runBatches(limit: 2)
            try engine.send(.controlBatchOperation(key, .suspend))
            try engine.runBatches()
            #expect(try engine.state.batchOperation(key)?.completedCount == 2)
            #expect(try engine.refusal(of: .controlBatchOperation(key, .suspend)).code == .invalidState)

            try engine.send(.controlBatchOperation(key, .resume))
            try engine.runBatches(limit: 1)
            #expect(try engine.state.batchOperation(key)?.completedCount == 3)
            try engine.send(.controlBatchOperation(key, .cancel))
            try engine.runBatches()

            let operation = try #require(try engine.state.batchOperation(key))
            #expect(operation.state == .canceled && operation.completedCount == 3 && operation.endedAt != nil)
            let states = try engine.state.batchItems(key, limit: 10).map(\.state)
            #expect(states == [.completed, .completed, .completed] + Array(repeating: .canceled, count: 6))
            #expect(try engine.instanceState(instances[8]) == .active)
            #expect(try engine.refusal(of: .controlBatchOperation(key, .resume)).reason.contains("is cancelled"))
        }
    }

    @Test func `jobs without retries get one when their incidents are resolved`() throws {
        try scenario("service-task") { engine in
            let instances = try (0..<2).map { _ in try engine.start("service-task") }
            for job in try engine.activate("work") { try engine.fail(job.key, retries: 0) }
            let incidents = try StateDump.incidents(engine.state)
            #expect(incidents.count == 2)
            let items = incidents.map {
                BatchItem($0.key, processInstanceKey: $0.processInstanceKey, rootInstanceKey: $0.processInstanceKey)
            }

            let key = try engine.create(.init(.resolveIncident))
            try engine.send(.addBatchItems(.init(to: key, items, isLast: true)))
            try engine.runBatches()

            #expect(try engine.state.batchOperation(key)?.completedCount == 2)
            for job in try engine.activate("work") { try engine.complete(job.key) }
            for instance in instances { #expect(try engine.instanceState(instance) == .completed) }
        }
    }

    @Test func `tokens are moved in all instances that have them, and the others are left as they are`() throws {
        try scenario("two-tasks") { engine in
            let instances = try (0..<3).map { _ in try engine.start("two-tasks") }
            try engine.send(.modifyInstance(instances[1], .init(move: [.init(.element("first"), to: "second")])))

            let key = try engine.begin(.init(.modify, mappings: [.init("first", to: "second")]), on: instances)
            try engine.runBatches()

            for instance in instances { #expect(try engine.active(instance) == ["second"]) }
            let states = try engine.state.batchItems(key, limit: 10).map(\.state)
            #expect(states == [.completed, .failed, .completed])
            #expect(try engine.refusal(of: .createBatchOperation(.init(.modify))).code == .invalidArgument)
        }
    }

    @Test func `what was suspended or resumed with its caller does not fail as an item`() throws {
        try scenario("call") { engine in
            let caller = try engine.start("call")
            let both = try engine.state.rows(ProcessInstanceRecord.self).scan(limit: 9).map(\.key)
            #expect(both.count == 2 && both.first == caller)

            for kind in [BatchOperationKind.suspend, .resume] {
                let key = try engine.begin(.init(kind, suspension: .init(includesCalled: true)), on: both)
                try engine.runBatches()

                #expect(try engine.state.batchOperation(key)?.completedCount == 2)
                #expect(try (engine.state.processInstance(both[1])?.suspendedAt != nil) == (kind == .suspend))
            }
        }
    }

    @Test func `instances are migrated, suspended and resumed`() throws {
        try scenario("two-tasks") { engine in
            let instances = try (0..<3).map { _ in try engine.start("two-tasks") }
            let definition = try #require(try engine.state.processInstance(instances[0])?.definitionKey)
            _ = try engine.begin(.init(.suspend), on: instances)
            try engine.runBatches()
            #expect(try engine.state.processInstance(instances[2])?.suspendedAt != nil)
            _ = try engine.begin(.init(.resume), on: instances)
            try engine.runBatches()
            #expect(try engine.state.processInstance(instances[2])?.suspendedAt == nil)

            let task = try #require(try engine.active(instances[0]).first)
            let key = try engine.begin(
                .init(.migrate, definitionKey: definition, mappings: [.init(task, to: task)]),
                on: instances
            )
            try engine.runBatches()

            #expect(try engine.state.batchOperation(key)?.completedCount == 3)
            #expect(try engine.state.processInstance(instances[2])?.migratedAt == engine.now)
            let unknown = Command.createBatchOperation(.init(.migrate, definitionKey: Key(5)))
            #expect(try engine.refusal(of: unknown).code == .notFound)
        }
    }

    @Test func `what has ended long ago is removed in steps, and earlier when there are many`() throws {
        var limits = EngineLimits()
        limits.batchRowsPerStep = 2
        limits.batchOperations = 2
        try scenario("two-tasks", limits: limits) { engine in
            let instances = try (0..<5).map { _ in try engine.start("two-tasks") }
            let first = try engine.begin(.init(.cancel), on: instances)
            try engine.runBatches()
            let second = try engine.begin(.init(.cancel), on: [])
            #expect(try engine.state.batchOperation(first) != nil)

            let third = try engine.begin(.init(.cancel), on: [])
            try engine.runBatches()

            #expect(try engine.state.batchOperation(first) == nil)
            #expect(try StateDump.count("batch_item", engine.state) == 0)
            #expect(try engine.state.batchOperation(second) != nil)
            engine.skip(milliseconds: limits.batchRetention)
            try engine.runBatches()
            #expect(try engine.state.batchOperation(third) == nil)
        }
    }

    @Test func `as many ended operations go early as it takes to have room for new items`() throws {
        var limits = EngineLimits()
        limits.batchItemsInAll = 6
        try scenario("two-tasks", limits: limits) { engine in
            let instances = try (0..<4).map { _ in try engine.start("two-tasks") }
            let ended = try [1, 2, 3].map { try engine.begin(.init(.cancel), on: Array(instances.prefix($0))) }
            try engine.runBatches()

            let key = try engine.create(.init(.cancel))
            try engine.runBatches()
            #expect(try ended.allSatisfy { try engine.state.batchOperation($0) != nil })
            try engine.add(instances[0..<2], to: key, position: 0, isLast: false)
            try engine.runBatches()

            #expect(try ended.map { try engine.state.batchOperation($0) != nil } == [false, false, true])
            #expect(try StateDump.count("batch_item", engine.state) == 5)
            try engine.add(instances, to: key, position: 2, isLast: false)
            let item = BatchItem(instances[0], processInstanceKey: instances[0], rootInstanceKey: instances[0])
            let more = Command.addBatchItems(.init(to: key, position: 6, [item], isLast: true))
            #expect(try engine.refusal(of: more).reason.contains("with 6 items"))
        }
    }

    @Test func `an operation whose items are still coming can be cancelled, and takes no more then`() throws {
        try scenario("two-tasks") { engine in
            let instances = try (0..<2).map { _ in try engine.start("two-tasks") }
            let key = try engine.create(.init(.cancel))
            try engine.add(instances, to: key, position: 0, isLast: false)

            try engine.send(.controlBatchOperation(key, .cancel))
            try engine.runBatches()

            #expect(try engine.state.batchOperation(key)?.state == .canceled)
            #expect(try engine.instanceState(instances[0]) == .active)
            let late = Command.addBatchItems(.init(to: key, position: 2, [], isLast: true))
            #expect(try engine.refusal(of: late).reason.contains("is cancelled"))
        }
    }

    @Test func `an item that ended processes is left out, and the operation goes on`() throws {
        try scenario("two-tasks") { engine in
            let instances = try (0..<2).map { _ in try engine.start("two-tasks") }
            let key = try engine.begin(.init(.cancel), on: instances)
            let item = try #require(try engine.state.batchItems(key, limit: 1).first)
            let mark = ExecutionMark(kind: .batchItem, id: item.key.rawValue)

            let last = try engine.instances.machine.quarantine(mark, reason: "It ended the process.", in: engine.state)
            try engine.schedule(try #require(last))
            try engine.runBatches()

            #expect(try engine.state.batchItems(key, limit: 2).map(\.state) == [.failed, .completed])
            #expect(try engine.instanceState(instances[0]) == .active)
            #expect(try engine.instances.machine.quarantine(mark, reason: "", in: engine.state) == nil)
        }
    }

    @Test func `there are at most so many items`() throws {
        var limits = EngineLimits()
        limits.batchItems = 1
        try scenario(limits: limits) { engine in
            let key = try engine.create(.init(.cancel))
            let items = (1...2).map {
                BatchItem(Key($0), processInstanceKey: Key($0), rootInstanceKey: Key($0))
            }
            let refusal = try engine.refusal(of: .addBatchItems(.init(to: key, items, isLast: true)))
            #expect(refusal.code == .invalidArgument && refusal.reason.contains("at most 1 items"))
            try engine.send(.addBatchItems(.init(to: key, [items[0]], isLast: true)))
            #expect(try engine.state.batchItems(key, limit: 2).count == 1)
        }
    }

    @Test func `there are at most so many operations that have not ended`() throws {
        var limits = EngineLimits()
        limits.batchOperations = 2
        try scenario(limits: limits) { engine in
            for _ in 1...2 { _ = try engine.create(.init(.cancel)) }
            #expect(try engine.refusal(of: .createBatchOperation(.init(.cancel))).code == .invalidState)
        }
    }
}

extension EngineHarness {
    func create(_ command: Command.CreateBatchOperation) throws -> Key {
        guard case .made(let key, _)? = try send(.createBatchOperation(command)) else {
            Issue.record("a batch operation was not made")
            return Key(0)
        }
        return key
    }

    func add(_ instances: some Sequence<Key>, to key: Key, position: Int32, isLast: Bool) throws {
        let items = instances.map { BatchItem($0, processInstanceKey: $0, rootInstanceKey: $0) }
        try send(.addBatchItems(.init(to: key, position: position, items, isLast: isLast)))
    }

    func begin(_ command: Command.CreateBatchOperation, on instances: [Key]) throws -> Key {
        let key = try create(command)
        try add(instances, to: key, position: 0, isLast: true)
        return key
    }

    /// Does what is due for batch operations, as a leader does.
    func runBatches(limit: Int = .max) throws {
        var left = limit
        while left > 0 {
            let due = try instances.machine.due(state, now: now, limit: 3, endsLeases: true)
            guard !due.isEmpty else { return }
            for command in due.prefix(left) {
                do {
                    try schedule(command)
                } catch let rejection as Rejection {
                    guard let last = command.content.refused(because: rejection.reason) else { throw rejection }
                    try schedule(last)
                }
                left -= 1
            }
            try continueChains()
        }
    }
}
