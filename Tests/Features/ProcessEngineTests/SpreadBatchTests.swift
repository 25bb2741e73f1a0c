import Basics
import ProcessEngine
import Records
import StateStore
import Testing

/// Batch operations whose items are in several groups.
@Suite struct SpreadBatchTests {
    private let cluster: SeveralGroups

    init() throws {
        cluster = try SeveralGroups(3)
        _ = try cluster.deploy("service-task")
        try cluster.settle()
    }

    private func start(_ count: Int, in groups: Int...) throws -> [Key] {
        try groups.flatMap { group in
            try (0..<count).map { _ in
                try #require(try cluster.create("service-task", in: group)?.createdInstance?.processInstanceKey)
            }
        }
    }

    private func begin(_ instances: [Key], isLast: Bool = true) throws -> Key {
        guard case .made(let key, _)? = try cluster.send(.createBatchOperation(.init(.cancel)), to: 1) else {
            throw ExecutionFault("Expected a batch operation")
        }
        let items = instances.map { BatchItem($0, processInstanceKey: $0, rootInstanceKey: $0) }
        try cluster.send(.addBatchItems(.init(to: key, items, isLast: isLast)), to: 1)
        return key
    }

    private func operation(_ key: Key) throws -> BatchOperationRecord {
        try #require(try cluster.groups[1].state.batchOperation(key))
    }

    private func items(_ key: Key) throws -> [BatchItemRecord] {
        try cluster.groups.flatMap { try $0.state.batchItems(key, limit: .max) }
    }

    private func activeCount(_ instances: [Key]) throws -> Int {
        try instances.count { key in
            try cluster.groups[Int(key.group?.rawValue ?? 0)].state.processInstance(key)?.state == .active
        }
    }

    private func hasNoRows() throws -> Bool {
        try cluster.groups.allSatisfy {
            try StateDump.count("batch_operation", $0.state) + StateDump.count("batch_item", $0.state) == 0
        }
    }

    @Test func `each group does its own items, the first has the sums, and all forget it together`() throws {
        let instances = try start(2, in: 1, 2) + start(130, in: 3)
        try cluster.send(.cancelInstance(instances[2]), to: 2)

        let key = try begin(instances)
        try cluster.finish()

        let ended = try operation(key)
        #expect(ended.state == .completed)
        #expect([ended.itemCount, ended.completedCount, ended.failedCount] == [134, 133, 1])
        #expect(try activeCount(instances) == 0)
        #expect(try items(key).filter { $0.state == .failed }.map(\.item.key) == [instances[2]])
        #expect(try items(key).allSatisfy { $0.key.group == $0.item.key.group })

        cluster.skip(milliseconds: EngineLimits().batchRetention)
        try cluster.finish()
        #expect(try hasNoRows())
    }

    @Test func `an operation that waits for another group keeps its leader idle`() throws {
        let key = try begin(start(1, in: 1, 2))

        while try cluster.doDue(in: 1) {}

        #expect(try operation(key).state == .active)
        #expect(try cluster.groups[1].machine.nextDueTime(cluster.groups[1].state) == nil)
    }

    @Test func `a suspension holds in all groups, and what was done meanwhile counts`() throws {
        let instances = try start(3, in: 2)
        let key = try begin(instances)
        try cluster.settle()
        try cluster.send(.controlBatchOperation(key, .suspend), to: 1)
        try cluster.doDue(in: 2, limit: 1)
        try cluster.finish()
        #expect(try activeCount(instances) == 2 && operation(key).completedCount == 1)

        try cluster.send(.controlBatchOperation(key, .resume), to: 1)
        try cluster.settle()
        try cluster.send(.controlBatchOperation(key, .suspend), to: 1)
        try cluster.doDue(in: 2)
        try cluster.finish()
        #expect(try activeCount(instances) == 0 && operation(key).state == .suspended)

        try cluster.send(.controlBatchOperation(key, .resume), to: 1)
        #expect(try operation(key).state == .completed)
    }

    @Test func `nothing is done anywhere before the last items have come, and nothing is left of that`() throws {
        let instances = try start(2, in: 2, 3)
        _ = try begin(instances, isLast: false)
        try cluster.finish()

        cluster.skip(milliseconds: EngineLimits().batchItemsDelay)
        try cluster.finish()

        #expect(try activeCount(instances) == 4 && hasNoRows())
    }

    /// Whatever is lost, comes twice or out of order, and whatever an operator does meanwhile.
    @Test(arguments: UInt64(1)...12)
    func `the counts of an operation are what became of its items`(seed: UInt64) throws {
        var generator = SplitMix64(seed: seed)
        for group in cluster.groups { group.savesAtOnce = false }
        let instances = try start(5, in: 1, 2, 3)
        let key = try begin(instances)
        func control(_ action: BatchAction) throws {
            // Refused where it does not fit.
            do { try cluster.send(.controlBatchOperation(key, action), to: 1) } catch is Rejection {}
        }
        for _ in 0..<80 {
            switch generator.next(below: 10) {
            case 0: try control(generator.chance(10) ? .cancel : generator.chance(50) ? .suspend : .resume)
            case 1, 2: try cluster.doDue(in: 1 + generator.next(below: 3), limit: 1)
            case 3: cluster.underWay += try cluster.outgoing(1 + generator.next(below: 3))
            default: try cluster.deliverCarelessly(&generator)
            }
        }
        try control(.resume)
        try cluster.finish()

        let (ended, states) = (try operation(key), try items(key).map(\.state))
        let done = states.count { $0 == .completed }
        #expect(ended.itemCount == 15 && ended.completedCount == done && ended.failedCount == 0)
        #expect(try activeCount(instances) == 15 - done)
        #expect(ended.state == .canceled ? states.count { $0 == .canceled } == 15 - done : done == 15)
        for group in cluster.groups {
            #expect(try group.replayed(groups: cluster.groups.count - 1).state.digest == group.state.digest)
        }
    }
}
