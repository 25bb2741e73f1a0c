import Basics
import RaftCore
import ReplicaCore
import StateMachine
import StateStore
import Testing

@testable import ProcessEngine

/// Batches that are on their way to the other members at the same time.
@Suite struct OpenBatchTests {
    private static let gap = ReplicaLimits().openBatchMilliseconds

    @Test(arguments: Transcript.names("batches"))
    func `a conversation goes as it is written down`(name: String) throws {
        try Transcript.check(name, take: try BatchConversation().take)
    }

    @Test func `a command does not wait for those that are on their way`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        harness.holdsPersisting = true
        let first = try harness.submit(ReplicaHarness.create)
        let second = try harness.submit(ReplicaHarness.create)
        let before = harness.replica.reachedIndex
        #expect(harness.replica.wakeTime == harness.time + Self.gap)

        try harness.pass(milliseconds: Self.gap)

        #expect(harness.replica.reachedIndex == before.next, "the second is not proposed")
        #expect(harness.answers[first] == nil && harness.answers[second] == nil)
        try harness.finishPersisting()
        let instances = try [first, second].map { try #require(harness.created($0)) }
        #expect(instances[0] < instances[1])
    }

    @Test func `what rests on a batch that is on its way is answered after it`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let instance = try #require(harness.created(try harness.submit(ReplicaHarness.create)))
        harness.holdsPersisting = true
        let first = try harness.submit(.cancelInstance(instance))
        let second = try harness.submit(.cancelInstance(instance))

        try harness.pass(milliseconds: Self.gap)

        #expect(harness.answers[second] == nil, "it says that the instance has ended, which may yet be untrue")
        try harness.finishPersisting()
        #expect(harness.rejection(first) == nil)
        #expect(harness.rejection(second)?.code == .notFound)
    }

    @Test func `only so many are on their way`() throws {
        var limits = ReplicaLimits()
        limits.openBatches = 2
        let harness = try ReplicaHarness(limits: limits)
        try harness.define()
        harness.holdsPersisting = true
        let before = harness.replica.reachedIndex

        let ids = try (0..<4).map { _ in
            defer { try? harness.pass(milliseconds: Self.gap) }
            return try harness.submit(ReplicaHarness.create)
        }

        #expect(harness.replica.reachedIndex == before.next.next)
        try harness.finishPersisting()
        #expect(ids.allSatisfy { harness.created($0) != nil })
    }

    @Test func `no batch begins while those on their way have too many bytes`() throws {
        var limits = ReplicaLimits()
        limits.openBytes = 1
        let harness = try ReplicaHarness(limits: limits)
        try harness.define()
        harness.holdsPersisting = true
        let before = harness.replica.reachedIndex

        let first = try harness.submit(ReplicaHarness.create)
        try harness.pass(milliseconds: Self.gap)
        let second = try harness.submit(ReplicaHarness.create)
        try harness.pass(milliseconds: Self.gap)

        #expect(harness.replica.reachedIndex == before.next)
        try harness.finishPersisting()
        #expect(harness.created(first) != nil && harness.created(second) != nil)
    }

    @Test func `a leader is deposed with eight batches on their way, of which three count`() throws {
        let trio = try Trio()
        let old = try trio.elect(among: [1, 2, 3])
        try old.define()
        try trio.settle()
        let others = [UInt64(1), 2, 3].filter { $0 != old.id.rawValue }
        func create(_ count: Int) throws -> [RequestID] {
            try (0..<count).map { _ in
                defer { try? old.pass(milliseconds: Self.gap) }
                return try old.submit(ReplicaHarness.create)
            }
        }
        let counting = try create(3)
        // The others get these, and the leader never hears of it.
        for message in old.takeOutgoing() { try trio[message.to.rawValue].step([.received(message)]) }
        for id in others { _ = trio[id].takeOutgoing() }
        trio.isolated = [old.id.rawValue]
        let lost = try create(5)
        #expect((counting + lost).allSatisfy { old.answers[$0] == nil })

        let new = try trio.elect(among: others)
        trio.isolated = []
        for _ in 0..<5 {
            try new.tick()
            try trio.settle()
        }

        #expect(counting.allSatisfy { old.created($0) != nil })
        #expect(lost.allSatisfy { old.isRefused($0) })
        #expect(old.replica.digest == new.replica.digest)
    }

    /// A leader with a batch, a check entry and another batch on their way, and the requests of the two batches.
    private func checking() throws -> (trio: Trio, leader: ReplicaHarness, requests: [RequestID]) {
        var limits = ReplicaLimits()
        // Before a save is due.
        limits.checkMilliseconds = 10
        let trio = try Trio(limits: limits)
        let leader = try trio.elect(among: [1, 2, 3])
        try leader.define()
        try trio.settle()
        let first = try leader.submit(ReplicaHarness.create)
        try leader.pass(milliseconds: limits.checkMilliseconds)
        let second = try leader.submit(ReplicaHarness.create)
        try #require(leader.replica.reachedIndex == leader.replica.appliedIndex + 3)
        return (trio, leader, [first, second])
    }

    @Test func `states are compared between batches that are on their way`() throws {
        let (trio, leader, requests) = try checking()
        let check = leader.replica.reachedIndex.previous
        #expect(!leader.told.contains { $0.index == check }, "the entry may yet be lost")

        try trio.settle()

        #expect(requests.allSatisfy { leader.created($0) != nil })
        #expect(trio.members.allSatisfy { $0.replica.confirmedIndex == check && $0.replica.damage == nil })
    }

    @Test func `a check that is lost with its leader's batches is told to nobody`() throws {
        let (trio, old, requests) = try checking()
        let check = old.replica.reachedIndex.previous
        trio.isolated = [old.id.rawValue]

        let new = try trio.elect(among: [UInt64(1), 2, 3].filter { $0 != old.id.rawValue })
        for _ in 0..<5 {
            try new.tick()
            for message in new.takeOutgoing() { try trio[message.to.rawValue].step([.received(message)]) }
        }
        #expect(!old.told.contains { $0.index == check })
        trio.isolated = []
        for _ in 0..<5 {
            try new.tick()
            try trio.settle()
        }

        #expect(requests.allSatisfy { old.isRefused($0) })
        #expect(old.replica.digest == new.replica.digest && old.replica.damage == nil)
    }

    @Test func `upkeep holds up no batch, and what it sends waits for those that are on their way`() throws {
        let harness = try ReplicaHarness(group: 0)
        func deploy(_ model: String) throws {
            let resource = DeploymentResource(name: "p.bpmn", content: Array(model.utf8))
            try harness.submit(.deploy(resources: [resource], tenantID: defaultTenantID))
        }
        harness.holdsPersisting = true
        try deploy(ReplicaHarness.oneTask)
        try harness.tick(25)
        try harness.pass(milliseconds: Self.gap)

        try deploy(ReplicaHarness.timer)

        #expect(harness.replica.reachedIndex == harness.replica.appliedIndex + 2)
        #expect(harness.transfers.isEmpty, "the deployment may yet be lost")
        try harness.finishPersisting()
        #expect(harness.transfers.count { $0.sequence == 1 } >= 2, "once by itself, and once by the upkeep")
    }

    @Test func `a command counts, and the state turns out to be wrong before that is applied`() throws {
        let trio = try Trio()
        let leader = try trio.elect(among: [1, 2, 3])
        try leader.define()
        try trio.settle()
        let id = try leader.submit(ReplicaHarness.create)
        for message in leader.takeOutgoing() { try trio[message.to.rawValue].step([.received(message)]) }
        let replies = trio.members.filter { $0 !== leader }.flatMap { $0.takeOutgoing() }
        // The commit is there, and what is to be written goes first.
        _ = try leader.replica.step(replies.map { .received($0) }, time: leader.time)
        #expect(leader.replica.hasWorkLeft && leader.answers[id] == nil)

        try leader.step([.damageFound("a page has another checksum")])

        #expect(leader.created(id) != nil)
    }
}
