import Basics
import ProcessEngine
import ReplicaCore
import StateMachine
import Testing

@Suite struct LongPollTests {
    @Test func `an activation waits for a job and gets it`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let poll = try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000)
        #expect(harness.answers[poll] == nil)
        #expect(harness.replica.parkedRequests == 1)

        try harness.submit(ReplicaHarness.create)

        #expect(harness.jobs(poll)?.count == 1)
        #expect(harness.replica.parkedRequests == 0)
    }

    @Test func `a waiting poll gets a job with the commit that creates it, and not before`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let poll = try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000)
        let index = harness.replica.appliedIndex
        harness.holdsPersisting = true

        try harness.submit(ReplicaHarness.create)
        #expect(harness.answers[poll] == nil)
        try harness.persistOnce()

        #expect(harness.jobs(poll)?.count == 1)
        #expect(harness.replica.appliedIndex == index.next)
    }

    @Test func `each job wakes one, the one that has waited longest`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let polls = try (0..<3).map { _ in try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000) }

        try harness.submit(ReplicaHarness.create)
        #expect(polls.map { harness.jobs($0)?.count } == [1, nil, nil])
        try harness.submit(ReplicaHarness.create)

        #expect(polls.map { harness.jobs($0)?.count } == [1, 1, nil])
    }

    @Test func `a job that is offered again wakes too`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        try harness.submit(ReplicaHarness.create)
        #expect(harness.jobs(try harness.submit(ReplicaHarness.activate()))?.count == 1)
        let poll = try harness.submit(ReplicaHarness.activate(), waitsFor: 600_000)

        try harness.pass(milliseconds: 60_000)

        #expect(harness.jobs(poll)?.count == 1)
    }

    @Test func `a poll ends with no jobs when its time is over`() throws {
        let harness = try ReplicaHarness()
        try harness.save()
        let poll = try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000)
        #expect(harness.replica.wakeTime == harness.time + 10_000)
        try harness.pass(milliseconds: 9_999)
        #expect(harness.answers[poll] == nil)
        try harness.pass(milliseconds: 1)
        #expect(harness.jobs(poll) == [])
    }

    @Test func `a poll that nobody waits for takes no job`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let poll = try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000)
        try harness.step([.abandoned(poll)])

        try harness.submit(ReplicaHarness.create)

        #expect(harness.answers[poll] == nil)
        #expect(harness.jobs(try harness.submit(ReplicaHarness.activate()))?.count == 1)
    }

    @Test func `a poll that is given up after it was woken passes the job on`() throws {
        var limits = ReplicaLimits()
        (limits.commandsPerBatch, limits.openBatches) = (1, 1)
        let harness = try ReplicaHarness(limits: limits)
        try harness.define()
        let first = try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000)
        let second = try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000)
        harness.holdsPersisting = true
        try harness.submit(ReplicaHarness.create)
        // The creation has filled its batch, so the first poll waits for the next one.
        #expect(harness.replica.parkedRequests == 1)
        try harness.finishPersisting(with: [.abandoned(first)])

        #expect(harness.jobs(second)?.count == 1)
    }

    @Test func `a job of one tenant does not wake who waits for another`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let other = try harness.submit(ReplicaHarness.activate(tenantIDs: ["other"]), waitsFor: 10_000)
        let poll = try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000)

        try harness.submit(ReplicaHarness.create)

        #expect(harness.jobs(poll)?.count == 1)
        #expect(harness.answers[other] == nil)
    }

    @Test func `no more polls wait than the limit allows`() throws {
        var limits = ReplicaLimits()
        limits.parkedRequests = 1
        let harness = try ReplicaHarness(limits: limits)
        let first = try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000)
        let second = try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000)
        #expect(harness.answers[first] == nil)
        #expect(harness.jobs(second) == [])
    }

    /// Has a node watch for the jobs that `ReplicaHarness.activate` asks for; node 1 is the leader's.
    private func watch(_ harness: ReplicaHarness, by node: UInt64) throws -> RequestID {
        let command = try #require(ReplicaHarness.activate().content.watch(for: Requester(), by: NodeID(node)))
        return try harness.submit(command, waitsFor: 10_000)
    }

    @Test func `a watch is answered while there is a job, and neither takes it nor writes to the log`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let first = try watch(harness, by: 2)
        #expect(harness.answers[first] == nil)
        try harness.submit(ReplicaHarness.create)
        #expect(harness.answers[first] == RequestOutcome.done)

        let index = harness.replica.appliedIndex
        let second = try watch(harness, by: 2)
        #expect(harness.answers[second] == RequestOutcome.done && harness.replica.appliedIndex == index)
        let poll = try harness.submit(ReplicaHarness.activate())
        #expect(harness.jobs(poll)?.count == 1)
    }

    @Test func `a watch does not use up the turn of a poll that waits in the group`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let watching = try watch(harness, by: 1)
        let poll = try harness.submit(ReplicaHarness.activate(), waitsFor: 10_000)

        try harness.submit(ReplicaHarness.create)

        #expect(harness.jobs(poll)?.count == 1)
        #expect(harness.answers[watching] == nil && harness.replica.parkedRequests == 1)
    }

    @Test func `the leader's node hears of a job first, and the others one by one while it is still there`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let watches = try [2, 3, 1].map { (node: UInt64) in try watch(harness, by: node) }
        func told() -> [Bool] { watches.map { harness.answers[$0] != nil } }

        try harness.submit(ReplicaHarness.create)
        try harness.pass(milliseconds: 49)
        #expect(told() == [false, false, true])
        try harness.pass(milliseconds: 1)
        #expect(told().count(where: { $0 }) == 2)

        try harness.submit(ReplicaHarness.activate())
        try harness.pass(milliseconds: 50)
        #expect(told().count(where: { $0 }) == 2)
        try harness.submit(ReplicaHarness.create)
        #expect(told() == [true, true, true])
    }

    @Test func `only those share a watch who may have all the jobs that they ask for`() {
        func requester(_ access: Access) -> Requester? {
            ReplicaHarness.activate().content.watch(for: Requester(access), by: NodeID(1))?.requester
        }
        #expect(requester(Access(subject: "a", grants: [.work: ["work"]])) == Requester())
        let limited = [
            Access(subject: "b"), Access(subject: "c", grants: [.updateInstance: ["p"]]),
            Access(subject: "d", grants: [.work: ["work"]], tenants: ["other"]),
        ]
        for access in limited { #expect(requester(access) == Requester(access)) }
    }

    @Test func `a poll with an idempotency key still gets its job`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let poll = try harness.submit(ReplicaHarness.activate(), key: "k", waitsFor: 10_000)

        try harness.submit(ReplicaHarness.create)

        #expect(harness.jobs(poll)?.count == 1)
        let first = harness.answers[poll]
        let again = try harness.submit(ReplicaHarness.activate(), key: "k")
        #expect(harness.answers[again] == first)
    }
}
