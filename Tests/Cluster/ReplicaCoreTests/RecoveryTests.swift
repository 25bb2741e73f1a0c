import Basics
import RaftCore
import ReplicaCore
import StateMachine
import StateStore
import TestCatalogue
import Testing

@testable import ProcessEngine

@Suite struct RecoveryTests {
    @Test func `a replica that is far behind applies its log in short steps`() throws {
        let first = try ReplicaHarness()
        try first.define()
        for _ in 0..<50 { try first.submit(ReplicaHarness.create("{}")) }

        var limits = ReplicaLimits()
        limits.appliedBytesPerStep = 300
        let second = try ReplicaHarness(storage: first.storage, limits: limits)

        #expect(second.replica.appliedIndex > first.replica.appliedIndex)
        #expect(second.mostAppliedInStep <= 10)
    }

    @Test func `after a crash between the log and the state, the state catches up`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let reference = try ReplicaHarness()
        try reference.define()
        try reference.submit(ReplicaHarness.create)
        harness.holdsPersisting = true
        let id = try harness.submit(ReplicaHarness.create)
        // The entry reaches the disk, then the power goes: what is in memory is lost, nobody was answered.
        harness.persistWithoutTelling()
        #expect(harness.answers[id] == nil)

        let restarted = try ReplicaHarness(storage: harness.storage, state: harness.stateAfterCrash())

        #expect(restarted.replica.isReady)
        #expect(try Self.withoutPosition(restarted) == Self.withoutPosition(reference))
        #expect(restarted.jobs(try restarted.submit(ReplicaHarness.activate()))?.count == 1)
    }

    @Test func `a state that lost its last commits is brought up to the log`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        for _ in 0..<5 { try harness.submit(ReplicaHarness.create) }
        let poll = try harness.submit(ReplicaHarness.activate(limit: 3))
        for job in harness.jobs(poll) ?? [] {
            try harness.submit(.completeJob(job.key, variables: .init(), lease: nil))
        }

        let restarted = try ReplicaHarness(storage: harness.storage.copy(), state: SQLiteState.inMemory())

        #expect(try Self.withoutPosition(restarted) == Self.withoutPosition(harness))
        #expect(restarted.state.position.keyCounter == harness.state.position.keyCounter)
        #expect(restarted.state.position.time == harness.state.position.time)
    }

    /// The rows but the position: each leader's first entry moves that on.
    private static func withoutPosition(_ harness: ReplicaHarness) throws -> [String] {
        try rows(harness).filter { !$0.hasPrefix("engine_position") }
    }

    @Test func `without space during execution clients are refused and nothing else is lost`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        try harness.save()
        let before = try Self.withoutPosition(harness)
        for writes in 0..<4 {
            harness.state.writesLeft = writes
            let id = try harness.submit(ReplicaHarness.create)
            #expect(harness.isRefused(id))
            #expect(try Self.withoutPosition(harness) == before)
            try harness.pass(milliseconds: 1_000)
        }
        harness.state.writesLeft = 0
        let (first, second) = (harness.newRequest(), harness.newRequest())
        try harness.step([first, second].map { harness.submission($0, ReplicaHarness.create) })
        harness.state.writesLeft = nil
        try harness.pass(milliseconds: 1_000)
        #expect(harness.isRefused(first))
        #expect(harness.created(second) != nil, "what was not tried yet waits")
        #expect(harness.reports.contains { if case .outOfSpace = $0 { true } else { false } })

        let id = try harness.submit(ReplicaHarness.create)
        let fresh = try ReplicaHarness(storage: harness.storage.copy(), state: SQLiteState.inMemory())

        #expect(harness.created(id) != nil)
        #expect(try Self.withoutPosition(fresh) == Self.withoutPosition(harness))
    }

    @Test func `what another group sent is not lost when there is no space`() throws {
        let harness = try ReplicaHarness()
        harness.state.writesLeft = 0
        try harness.define()
        #expect(harness.acknowledgements.isEmpty)

        harness.state.writesLeft = nil
        try harness.pass(milliseconds: 1_000)

        #expect(harness.acknowledgements == [1])
        #expect(harness.created(try harness.submit(ReplicaHarness.create)) != nil)
    }

    @Test func `without space at the save nothing new is taken, and what was answered comes into the state`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        try harness.save()
        let last = harness.state.position.appliedIndex
        harness.state.failsCommits = true

        let id = try harness.submit(ReplicaHarness.create)
        #expect(harness.created(id) != nil, "the log has it")
        try harness.save()
        #expect(harness.state.position.appliedIndex == last)
        let second = try harness.submit(ReplicaHarness.create)
        #expect(harness.isRefused(second))
        #expect(!harness.replica.isReady, "whoever asks before sending commands must not be sent into a refusal")
        try harness.pass(milliseconds: 1_000)
        #expect(try #require(harness.replica.wakeTime) > harness.time)
        harness.state.failsCommits = false
        try harness.pass(milliseconds: 1_000)
        #expect(harness.state.position.appliedIndex == harness.storage.lastIndex)
        #expect(harness.replica.isReady)

        #expect(harness.created(try harness.submit(ReplicaHarness.create)) != nil)
        let fresh = try ReplicaHarness(storage: harness.storage.copy(), state: SQLiteState.inMemory())
        #expect(try Self.withoutPosition(fresh) == Self.withoutPosition(harness))
    }

    @Test func `callers are told that changes wait for the disk`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        try harness.save()
        harness.state.isMemoryFull = true

        let id = try harness.submit(ReplicaHarness.create)

        #expect(harness.answers[id] == .refused(reason: "changes wait to be written"))
    }

    @Test func `while a save hangs for a minute commands wait, then are refused, and nothing is lost`() throws {
        // given: one layer that is being saved, and another that is full
        var limits = ReplicaLimits()
        limits.queuedCommands = 4
        let state = try SQLiteState.inMemory(options: StateOptions(unsavedBytes: 40_000))
        let harness = try ReplicaHarness(state: state, limits: limits)
        try harness.define()
        harness.holdsSaving = true
        var taken: [RequestID] = []
        while harness.replica.queuedCommands < 4, taken.count < 1_000 {
            taken.append(try harness.submit(ReplicaHarness.create))
        }
        let waiting = Array(taken.suffix(4))
        let crowded = try harness.submit(ReplicaHarness.create)
        let cause = "until the disk has taken the changes that fill the memory; try again a little later"
        #expect(harness.answers[crowded] == .refused(reason: "4 commands are waiting already \(cause)"))
        try harness.pass(milliseconds: 999)
        #expect(taken.filter { harness.answers[$0] == nil } == waiting && harness.replica.isReady)

        // when
        try harness.pass(milliseconds: 1)

        // then: those that waited are told, and so is a single one that comes later
        let refusal = RequestOutcome.refused(reason: "group 1 waits \(cause)")
        #expect(waiting.allSatisfy { harness.answers[$0] == refusal } && !harness.replica.isReady)
        try harness.pass(milliseconds: 60_000)
        let late = try harness.submit(ReplicaHarness.create)
        #expect(harness.answers[late] == refusal)
        harness.holdsSaving = false
        try harness.step([.saved])
        #expect(harness.replica.isReady && taken.dropLast(4).allSatisfy { harness.created($0) != nil })
        #expect(harness.created(try harness.submit(ReplicaHarness.create)) != nil)
        let fresh = try ReplicaHarness(storage: harness.storage.copy(), state: SQLiteState.inMemory())
        #expect(try Self.withoutPosition(fresh) == Self.withoutPosition(harness))
    }

    @Test func `commands that a save holds up for a moment are executed`() throws {
        let harness = try ReplicaHarness(state: SQLiteState.inMemory(options: StateOptions(unsavedBytes: 40_000)))
        try harness.define()
        harness.holdsSaving = true
        var taken: [RequestID] = []

        for _ in 0..<2 {
            while harness.replica.queuedCommands == 0, taken.count < 1_000 {
                taken.append(try harness.submit(ReplicaHarness.create))
            }
            try harness.pass(milliseconds: 900)
            try harness.step([.saved])
        }

        #expect(taken.count < 1_000 && taken.allSatisfy { harness.created($0) != nil })
    }

    @Test func `a follower whose save hangs applies no more, goes on with its log, and lets others lead`() throws {
        // given
        let trio = try Trio()
        let state = try SQLiteState.inMemory(options: StateOptions(unsavedBytes: 40_000))
        let follower = try ReplicaHarness(id: 3, voters: [1, 2, 3], state: state)
        trio.members[2] = follower
        let leader = try trio.elect(among: [1, 2])
        try leader.define()
        try trio.settle()
        follower.holdsSaving = true
        func create() throws {
            try leader.submit(ReplicaHarness.create)
            try trio.settle()
        }
        for _ in 0..<500 where follower.replica.appliedIndex == leader.replica.appliedIndex { try create() }
        let applied = follower.replica.appliedIndex

        // when
        try follower.pass(milliseconds: 60_000)
        for _ in 0..<10 { try create() }

        // then
        #expect(follower.replica.appliedIndex == applied && follower.replica.holdUpReason != nil)
        #expect(follower.storage.lastIndex == leader.storage.lastIndex)
        trio.isolated = [leader.id.rawValue]
        let successor = try trio.elect(among: [3, 3 - leader.id.rawValue])
        let id = try successor.submit(ReplicaHarness.create)
        try trio.settle()
        #expect(successor !== follower && successor.created(id) != nil, "it counts towards the quorum")
        follower.holdsSaving = false
        try follower.step([.saved])
        #expect(follower.replica.holdUpReason == nil)
        #expect(try rows(follower) == rows(successor))
    }

    @Test func `readers whose index does not come are bounded, read nothing old, and keep no command waiting`() throws {
        var limits = ReplicaLimits()
        limits.waitingReads = 2
        let harness = try ReplicaHarness(limits: limits)
        try harness.define()
        harness.holdsSaving = true
        let reads = [ReadRequestID(1), ReadRequestID(2), ReadRequestID(3)]

        for read in reads { try harness.step([.read(read)]) }
        try harness.pass(milliseconds: 60_000)

        #expect(harness.readyReads.isEmpty && harness.failedReads == [reads[2]])
        #expect(harness.created(try harness.submit(ReplicaHarness.create)) != nil)
        harness.holdsSaving = false
        try harness.step([.saved])
        #expect(harness.readyReads == [reads[0], reads[1]])
    }

    @Test func `without space for archiving the finished instances are removed later`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        try harness.save()
        var removed: [Key] = []
        harness.replica.saver.removeArchived = { keys in
            if harness.state.writesLeft == 0 { throw FailingState.NoSpace() }
            removed += keys
        }
        harness.state.writesLeft = 0
        try harness.step([.archived([Key(1), Key(2)])])
        try harness.save()
        #expect(removed == [])
        #expect(harness.replica.archivedPending == 2)

        harness.state.writesLeft = nil
        try harness.pass(milliseconds: 1_000)

        #expect(removed == [Key(1), Key(2)])
        #expect(harness.replica.archivedPending == 0)
    }

    @Test func `what ended the process twice is quarantined before anything else is executed`() throws {
        let harness = try ReplicaHarness()
        try harness.define(ReplicaHarness.timer)
        let instance = try #require(harness.created(try harness.submit(ReplicaHarness.create)))
        let timer = try #require(try harness.state.dueTimers(now: .max, limit: 1).first)
        // The state has lost everything, so that the timer is known only once the log was read.
        let restarted = try ReplicaHarness(
            storage: harness.storage.copy(),
            state: SQLiteState.inMemory(),
            time: harness.time + 10_000,
            poisons: [ExecutionMark(.scheduled(.triggerTimer(timer)))]
        )

        #expect(try restarted.state.processInstance(instance)?.state == .active)
        let records = try restarted.state.quarantines(limit: 9)
        #expect(records.map(\.subject) == ["instance:\(instance)"])
        #expect(restarted.reports == records.map { .quarantined($0) })
    }

    @Test func `transfers are sent until they are acknowledged, and the answer waits for that`() throws {
        let harness = try ReplicaHarness(group: 0)
        let resource = DeploymentResource(name: "p.bpmn", content: Array(ReplicaHarness.oneTask.utf8))
        let id = try harness.submit(.deploy(resources: [resource], tenantID: defaultTenantID))
        #expect(harness.answers[id] == nil)
        #expect(harness.transfers.map(\.sequence) == [1])

        try harness.tick(25)
        #expect(harness.transfers.map(\.sequence) == [1, 1])
        try harness.step([.scheduled(.acknowledge(targetGroup: 1, sequence: 1))])

        guard case .answered(let answer) = harness.answers[id], answer.deployment != nil else {
            Issue.record("Expected an answer, but got \(String(describing: harness.answers[id]))")
            return
        }
        try harness.tick(25)
        #expect(harness.transfers.count == 2)
    }
}
