import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import StateMachine
import StateStore
import Testing

@Suite struct RememberedRequestTests {
    @Test func `the same request again gets the same answer, also after a restart`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let id = try harness.submit(ReplicaHarness.create, key: "k")
        let first = harness.answers[id]
        try harness.submit(ReplicaHarness.create, key: "k")
        try harness.replica.saveAtTheEnd()
        let restarted = try ReplicaHarness(storage: harness.storage, state: harness.state.inner)
        try restarted.submit(ReplicaHarness.create, key: "k")

        #expect(harness.created(id) != nil)
        #expect(harness.answers[id] == first)
        #expect(restarted.answers[id] == first)
    }

    @Test func `twice in one batch is once`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let id = RequestID.client("k")

        try harness.step([
            harness.submission(id, ReplicaHarness.create), harness.submission(id, ReplicaHarness.create),
        ])

        #expect(harness.created(id) != nil)
        #expect(harness.answers[id] == harness.repeats[id].map { .answered($0) })
        #expect(harness.replica.statistics.counts[.instancesCreated] == 1)
    }

    /// The answer was kept in the log with all variables, beside the events: it fitted into no entry, poll after poll.
    @Test func `a backlog of any size is handed out`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let variable = "\"\(String(repeating: "v", count: 10_000))\""
        let creations = (0..<500).map { _ in harness.submission(harness.newRequest(), ReplicaHarness.create(variable)) }
        try harness.step(creations)
        let first = harness.storage.lastIndex.next
        var handedOut: Set<Key> = []

        for round in 0..<3 {
            let poll = try harness.submit(ReplicaHarness.activate(limit: 1_000), key: "poll-\(round)")
            let jobs = try #require(harness.jobs(poll))
            let before = handedOut.count
            handedOut.formUnion(jobs.map(\.key))
            #expect(handedOut.count == before + jobs.count, "no job is handed out twice")
            let again = try harness.submit(ReplicaHarness.activate(limit: 1_000), key: "poll-\(round)")
            #expect(harness.jobs(again)?.map(\.key) == jobs.map(\.key))
        }

        #expect(handedOut.count == 500)
        let entries = try harness.storage.entries(from: first, to: harness.storage.lastIndex.next, maxBytes: .max)
        #expect((entries.map(\.payload.count).max() ?? .max) < 64 << 10, "no variables in the log")
    }

    @Test func `a job that was taken back is not handed out again by a receipt`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        try harness.submit(ReplicaHarness.create)
        let poll = try harness.submit(ReplicaHarness.activate(), key: "k")
        let job = try #require(harness.jobs(poll)?.first)

        try harness.step([.scheduled(.returnJob(job.key, activation: job.activation))])
        let other = try harness.submit(ReplicaHarness.activate(), key: "other")
        let again = try harness.submit(ReplicaHarness.activate(), key: "k")

        #expect(harness.jobs(other)?.map(\.key) == [job.key])
        #expect(harness.jobs(again) == [])
        try harness.step([.scheduled(.returnJob(job.key, activation: job.activation + 1))])
        #expect(harness.jobs(try harness.submit(ReplicaHarness.activate(), key: "k"))?.map(\.activation) == [3])
    }

    @Test func `a repeated deployment waits for the first one's way, and is told of it`() throws {
        let harness = try ReplicaHarness(group: EngineGroups.cluster)
        let deployment = Command.deploy(
            resources: [DeploymentResource(name: "p.bpmn", content: Array(ReplicaHarness.oneTask.utf8))],
            tenantID: defaultTenantID
        )
        let id = try harness.submit(deployment, key: "k")
        try harness.submit(deployment, key: "k")
        #expect(harness.answers[id] == nil)
        #expect(try harness.state.outbox(targetGroup: 1, limit: 1).first?.awaitingRequest == id)

        try harness.step([.scheduled(.acknowledge(targetGroup: EngineGroups.instances, sequence: 1))])
        let first = harness.answers[id]
        try harness.submit(deployment, key: "k")

        guard case .answered(let answer) = first, answer.deployment != nil else {
            Issue.record("Expected a deployment, but got \(String(describing: first))")
            return
        }
        #expect(harness.answers[id] == first)
        #expect(try harness.state.outbox(targetGroup: EngineGroups.instances, limit: 9).isEmpty)
    }

    @Test func `an awaited creation says which instance it waits for once that is committed`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let command = Command.createInstance(
            .init(definition: .processID("p", version: nil), awaitedResult: AwaitedResult(fetchVariables: []))
        )
        harness.holdsPersisting = true
        let id = try harness.submit(command, key: "k")
        #expect(harness.awaited.isEmpty)
        try harness.finishPersisting()
        let instance = try #require(harness.awaited[id])
        #expect(harness.answers[id] == nil)

        try harness.replica.saveAtTheEnd()
        let restarted = try ReplicaHarness(storage: harness.storage, state: harness.state.inner)
        try restarted.submit(command, key: "k")
        #expect(restarted.awaited[id] == instance)
        let job = try #require(restarted.jobs(try restarted.submit(ReplicaHarness.activate()))?.first)
        try restarted.submit(.completeJob(job.key, variables: VariableDocument(), lease: nil))

        #expect(restarted.created(id) == instance)
    }

    @Test func `the same key with another body is refused`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        try harness.submit(ReplicaHarness.create, key: "k")
        let other = try harness.submit(ReplicaHarness.create("1"), key: "k")
        #expect(harness.rejection(other)?.code == .alreadyExists)
    }

    @Test func `answers are forgotten after a day of group time`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        try harness.submit(ReplicaHarness.create, key: "k")
        try harness.pass(milliseconds: 24 * 3_600_000 - 1)
        try harness.tick(40)
        #expect(try harness.state.answeredRequest(RequestID.client("k")) != nil)

        try harness.pass(milliseconds: 1)
        try harness.tick(40)

        #expect(try harness.state.answeredRequest(RequestID.client("k")) == nil)
    }

    @Test func `when there is no room for more keys, new ones are refused and none is forgotten`() throws {
        var limits = ReplicaLimits()
        limits.rememberedKeys = 3
        let harness = try ReplicaHarness(limits: limits)
        let message = Command.publishMessage(.init(name: "m"))
        for number in 0..<5 {
            let id = try harness.submit(message, key: "\(number)")
            #expect(harness.isRefused(id) == (number >= 3))
            try harness.pass(milliseconds: 1)
        }
        try harness.tick(40)

        let first = try harness.submit(message, key: "0")
        #expect(harness.repeats[first] != nil)
        let unnamed = try harness.submit(message)
        #expect(!harness.isRefused(unnamed))
        try harness.pass(milliseconds: 24 * 3_600_000)
        try harness.tick(40)
        #expect(!harness.isRefused(try harness.submit(message, key: "4")))
    }

    @Test func `receipts of requests that a gateway has ended go at once`() throws {
        let harness = try ReplicaHarness()
        let gateway = GatewayID(.commands, incarnation: 3)
        let message = Command.publishMessage(.init(name: "m"))
        for number in 1...200 as ClosedRange<UInt64> {
            let id = RequestID.gateway(gateway, sequence: number)
            try harness.step([harness.submission(id, message, lowestOpen: number)])
        }
        let known = try (1...200 as ClosedRange<UInt64>).filter {
            try harness.state.answeredRequest(.gateway(gateway, sequence: $0)) != nil
        }
        #expect(known.count <= 64)
        #expect(known.last == 200)

        let late = RequestID.gateway(gateway, sequence: 1)
        try harness.step([harness.submission(late, message)])
        #expect(harness.isUnknown(late), "it was executed, and must not be again")
        #expect(harness.replica.statistics.counts[.messagesPublished] == 200)

        try harness.tick(40)
        #expect(try harness.state.lowestOpenSubmission(gateway) == 200)
    }

    @Test func `upkeep is not kept out by load`() throws {
        let harness = try ReplicaHarness()
        try harness.submit(.publishMessage(.init(name: "m")), key: "k")
        try harness.pass(milliseconds: 25 * 3_600_000)
        harness.holdsPersisting = true
        // Whenever a tick comes, a batch is open.
        for _ in 0..<30 {
            try harness.submit(.publishMessage(.init(name: "m")))
            try harness.tick()
            try harness.persistOnce()
        }
        try harness.finishPersisting()
        #expect(try harness.state.answeredRequest(RequestID.client("k")) == nil)
    }
}
