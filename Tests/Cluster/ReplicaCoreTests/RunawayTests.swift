import Basics
import ProcessEngine
import RaftCore
import StateMachine
import StateStore
import Testing
import Tiers

@testable import ReplicaCore

/// One instance can neither starve the others nor fill the disk.
@Suite struct RunawayTests {
    private static let start = ReplicaHarness.create("1")

    private static func limits(burst: Int64 = 2_000, perSecond: Int64 = 100, total: Int64 = 3_000) -> ReplicaLimits {
        var limits = ReplicaLimits()
        limits.instanceBurst = burst
        limits.instanceWorkPerSecond = perSecond
        limits.instanceWorkInAll = total
        return limits
    }

    private func runaway(_ limits: ReplicaLimits = limits()) throws -> (ReplicaHarness, Key) {
        let harness = try ReplicaHarness(limits: limits)
        try harness.define(ReplicaHarness.endless)
        return (harness, try #require(harness.created(try harness.submit(Self.start))))
    }

    /// What the instance has done, as its loop counts it.
    private func count(_ instance: Key, _ harness: ReplicaHarness) throws -> Int {
        let variable = try harness.state.variable("v", scope: instance, processInstance: instance)
        return Int(String(decoding: variable?.value ?? [], as: UTF8.self)) ?? 0
    }

    @Test func `a loop without an end takes its burst, then rests, then goes on slowly`() throws {
        let (harness, instance) = try runaway(Self.limits(total: 1_000_000))

        let first = try count(instance, harness)
        #expect(first > 600 && first < 1_100, "about 3000 steps, three for each turn, but \(first) turns")
        #expect(try #require(harness.replica.wakeTime) > harness.time)

        for _ in 0..<60 { try harness.pass(milliseconds: 1_000) }

        let second = try count(instance, harness) - first
        #expect(second > 1_500 && second < 2_400, "a minute at 100 steps a second, but \(second) turns")
        #expect(try harness.state.quarantines(limit: 1).isEmpty)
    }

    @Test func `a long job type that ended processes is put aside, and others like it are not`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let types = ["a", "b"].map { String(repeating: "x", count: 300) + $0 }
        let activations = types.map {
            Command.activateJobs(.init(type: $0, worker: "w", timeoutMilliseconds: 60_000, limit: 1))
        }
        // As the crash file gives it back.
        let mark = ExecutionMark(kind: .activation, id: 0, name: ExecutionMark.fitting(types[0]))
        try harness.step([.poisoned(mark, reason: "It crashed.")])

        #expect(harness.rejection(try harness.submit(activations[0]))?.reason.contains("It crashed.") == true)
        #expect(harness.jobs(try harness.submit(activations[1]))?.isEmpty == true)
        #expect(harness.settled == [mark])
    }

    @Test func `the end of a message that ended processes is left out, and others end`() throws {
        let harness = try ReplicaHarness()
        for name in ["m", "n"] {
            try harness.submit(.publishMessage(.init(name: name, timeToLiveMilliseconds: 5_000)))
        }
        let key = try #require(try harness.state.expiredMessages(now: .max, limit: 2).first)
        let mark = ExecutionMark(.scheduled(.expireMessage(key)))
        #expect(mark.kind == .messageExpiry)
        try harness.step([.poisoned(mark, reason: "It crashed.")])

        for _ in 0..<20 { try harness.pass(milliseconds: 1_000) }

        #expect(try harness.state.expiredMessages(now: .max, limit: 2) == [key])
        #expect(try harness.state.quarantines(limit: 2).map(\.subject) == ["message-expiry:\(key)"])
        #expect(harness.replica.wakeTime.map { $0 > harness.time } ?? true, "it does not spin")

        let lift = try harness.submit(.liftQuarantine(group: 1, subject: "message-expiry:\(key)"))
        #expect(harness.answers[lift] == .answered(.done))
        for _ in 0..<3 { try harness.pass(milliseconds: 1_000) }
        #expect(try harness.state.expiredMessages(now: .max, limit: 2).isEmpty)
    }

    @Test func `upkeep that ended processes is left out, and everything else goes on`() throws {
        let harness = try ReplicaHarness(group: 0)
        let marks = [
            ExecutionMark(.scheduled(.forgetRequests(.client, through: 5))),
            ExecutionMark(.scheduled(.acknowledge(targetGroup: 1, sequence: 3))),
            ExecutionMark.sending(from: 0),
        ]
        #expect(marks.allSatisfy { $0.kind == .upkeep } && Set(marks).count == 3)
        try harness.step(marks.map { .poisoned($0, reason: "It crashed.") })
        #expect(try harness.state.quarantines(limit: 9).count == 3)
        let faults = harness.replica.statistics.faults

        try harness.submit(.publishMessage(.init(name: "m")), key: "k")
        try harness.pass(milliseconds: ReplicaLimits().rememberedMilliseconds + 1_000)
        for _ in 0..<50 { try harness.tick() }
        try harness.save()

        #expect(try harness.state.oldestRequestTime(.client) != nil, "it is not forgotten")
        #expect(harness.replica.statistics.faults == faults)
    }

    @Test func `what an operator sets as budgets is within bounds`() throws {
        let budget = try #require(InstanceBudget(burst: 500, perSecond: 7, total: 900))
        var limits = ReplicaLimits()
        limits.set(budget)
        #expect((limits.instanceBurst, limits.instanceWorkPerSecond, limits.instanceWorkInAll) == (500, 7, 900))
        limits = ReplicaLimits()
        limits.set(.standard)
        #expect(limits == ReplicaLimits())
        for (burst, perSecond, total): (Int64, Int64, Int64) in [
            (99, 7, 900), (1_000_001, 7, 2_000_000), (500, 0, 900), (500, 100_001, 900), (500, 7, 499),
            (500, 7, 1_000_000_001),
        ] {
            #expect(InstanceBudget(burst: burst, perSecond: perSecond, total: total) == nil)
        }
    }

    @Test func `a budget that is used up is an incident, and nothing happens any more`() throws {
        let (harness, instance) = try runaway()
        for _ in 0..<15 { try harness.pass(milliseconds: 1_000) }

        let record = try #require(try harness.state.quarantines(limit: 2).first)
        #expect(record.subject == "tree:\(instance)")
        let incident = try #require(try record.incidentKey.flatMap { try harness.state.incident($0) })
        #expect(incident.elementInstanceKey == instance)
        #expect(incident.message.contains("a loop without an end"))
        #expect(harness.reports == [.quarantined(record)])

        let done = try count(instance, harness)
        for _ in 0..<100 { try harness.pass(milliseconds: 10_000) }
        #expect(try count(instance, harness) == done)
    }

    @Test func `an operator's word gives the instance a new budget`() throws {
        let (harness, instance) = try runaway()
        for _ in 0..<15 { try harness.pass(milliseconds: 1_000) }
        let done = try count(instance, harness)
        let incident = try #require(try harness.state.quarantines(limit: 1).first?.incidentKey)

        try harness.submit(.resolveIncident(incident))

        #expect(try count(instance, harness) > done + 600)
        #expect(try harness.state.quarantines(limit: 1).isEmpty)
    }

    @Test(arguments: [0, 3, 15]) func `a run-away can be canceled at any time`(seconds: Int) throws {
        let (harness, instance) = try runaway()
        for _ in 0..<seconds { try harness.pass(milliseconds: 1_000) }

        try harness.submit(.cancelInstance(instance))
        try harness.pass(milliseconds: 1_000)

        #expect(try harness.state.processInstance(instance)?.state == .terminated)
        #expect(try harness.state.continuations(after: Key(0), limit: 1).isEmpty)
        #expect(try harness.state.quarantines(limit: 1).isEmpty)
    }

    @Test func `clients are served between the steps of a run-away`() throws {
        let harness = try ReplicaHarness()
        try harness.define(ReplicaHarness.endless)
        let other = ReplicaHarness.oneTask.replacing("<process id=\"p\"", with: "<process id=\"q\"")
        try harness.define(other, processID: "q", sequence: 2)
        harness.holdsPersisting = true
        for _ in 0..<20 { try harness.step([harness.submission(harness.newRequest(), Self.start)]) }
        // Until all of them have begun.
        for _ in 0..<12 { try harness.persistOnce() }

        // A client that comes while all of them are at it waits for one batch, and that one is small.
        for _ in 0..<10 {
            let before = harness.storage.lastIndex
            let other = Command.createInstance(.init(definition: .processID("q", version: nil)))
            let id = harness.newRequest()
            try harness.step([harness.submission(id, other)])
            var batches = 0
            while harness.created(id) == nil, batches < 4 {
                try harness.persistOnce()
                batches += 1
            }
            #expect(batches <= 2, "\(before)")
        }
    }

    @Test(.long)
    func `every run-away has its turn`() throws {
        let harness = try ReplicaHarness(limits: Self.limits(burst: 600, total: 1_000_000))
        try harness.define(ReplicaHarness.endless)
        let instances = try (0..<40).map { _ in try #require(harness.created(try harness.submit(Self.start))) }
        let before = try instances.map { try count($0, harness) }

        for _ in 0..<30 { try harness.pass(milliseconds: 1_000) }

        for (instance, first) in zip(instances, before) { #expect(try count(instance, harness) > first) }
    }

    /// Each round of the loop starts two more.
    private static let doubling = ReplicaHarness.model(
        """
        <exclusiveGateway id="g"/><scriptTask id="t"><extensionElements><zeebe:script expression="=1" \
        resultVariable="v"/></extensionElements></scriptTask><parallelGateway id="f"/>\
        <sequenceFlow id="a" sourceRef="s" targetRef="g"/><sequenceFlow id="b" sourceRef="g" targetRef="t"/>\
        <sequenceFlow id="x" sourceRef="t" targetRef="f"/>\
        <sequenceFlow id="c" sourceRef="f" targetRef="g"/><sequenceFlow id="d" sourceRef="f" targetRef="g"/>
        """
    )

    /// Each instance calls two of its kind.
    private static let callingItself = ReplicaHarness.model(
        """
        <parallelGateway id="f"/><endEvent id="e"/>\
        <callActivity id="t"><extensionElements><zeebe:calledElement processId="p"/></extensionElements></callActivity>\
        <callActivity id="u"><extensionElements><zeebe:calledElement processId="p"/></extensionElements></callActivity>\
        <sequenceFlow id="a" sourceRef="s" targetRef="f"/><sequenceFlow id="b" sourceRef="f" targetRef="t"/>\
        <sequenceFlow id="c" sourceRef="f" targetRef="u"/><sequenceFlow id="d" sourceRef="t" targetRef="e"/>\
        <sequenceFlow id="x" sourceRef="u" targetRef="e"/>
        """
    )

    /// Takes a timer each time round.
    private static let timed = ReplicaHarness.model(
        """
        <exclusiveGateway id="g"/><intermediateCatchEvent id="c"><timerEventDefinition><timeDuration>PT0S</timeDuration>\
        </timerEventDefinition></intermediateCatchEvent>\
        <sequenceFlow id="a" sourceRef="s" targetRef="g"/><sequenceFlow id="b" sourceRef="g" targetRef="c"/>\
        <sequenceFlow id="d" sourceRef="c" targetRef="g"/>
        """
    )

    @Test(arguments: [doubling, callingItself, timed])
    func `what doubles, calls itself or waits for no time is bounded as a whole`(model: String) throws {
        let harness = try ReplicaHarness(limits: Self.limits())
        try harness.define(model)
        let instance = try #require(harness.created(try harness.submit(ReplicaHarness.create)))
        for _ in 0..<60 { try harness.pass(milliseconds: 1_000) }

        #expect(try harness.state.quarantines(limit: 9).map(\.subject) == ["tree:\(instance)"])
        let index = harness.storage.lastIndex
        for _ in 0..<20 { try harness.pass(milliseconds: 1_000) }
        // Timers of what is quarantined are put off once a minute.
        #expect(harness.storage.lastIndex <= index.next)

        try harness.submit(.cancelInstance(instance))
        for _ in 0..<5 { try harness.pass(milliseconds: 1_000) }
        #expect(try harness.state.processInstance(instance)?.state == .terminated)
        #expect(try harness.state.continuations(after: Key(0), limit: 1).isEmpty)
    }

    @Test func `an instance that waits now and then has its whole burst each time`() throws {
        let work = WorkBudgetProbe()

        for round in 0..<10 {
            #expect(!work.charge(1_900, at: GroupTime(Int64(round) * 20_000)))
            #expect(work.restEnd(at: GroupTime(Int64(round) * 20_000)) == nil)
        }
    }

    @Test func `work that is known to end comes on top, but only so much of it`() throws {
        let work = WorkBudgetProbe()
        work.allow(5_000, at: 0)
        #expect(!work.charge(6_900, at: 0))
        #expect(work.restEnd(at: 0) == nil)
        // Whoever begins such work again and again is a run-away all the same.
        for _ in 0..<100 { work.allow(5_000, at: 1_000) }
        #expect(!work.charge(15_000, at: 1_000))
        #expect(work.charge(2_000, at: 1_000))
        #expect(work.restEnd(at: 1_000) != nil)

        // What was allowed ends with the account.
        #expect(!work.charge(2_900, at: 1_000_000))
        #expect(work.restEnd(at: 1_000_000) != nil)
    }

    @Test func `a follower settles nothing before it is committed`() throws {
        let harness = try ReplicaHarness(id: 1, voters: [1, 2, 3])
        try harness.step([.poisoned(ExecutionMark(kind: .start, id: 5, name: "p"), reason: "It crashed.")])
        #expect(harness.settled.isEmpty)
    }

    @Test func `what ended processes is settled once its quarantine is committed`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let mark = ExecutionMark(.client(RequestedCommand(id: .client("r"), command: Self.start)))
        harness.holdsPersisting = true
        try harness.step([.poisoned(mark, reason: "It crashed.")])
        #expect(harness.settled.isEmpty)

        try harness.finishPersisting()

        #expect(harness.settled == [mark])
        let rejection = try #require(harness.rejection(try harness.submit(Self.start)))
        #expect(rejection.code == .invalidState)
        #expect(rejection.reason.contains("thalweg quarantine lift command:"))
    }

    @Test func `what is gone is settled without a quarantine`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        let mark = ExecutionMark(kind: .job, id: 99)
        try harness.step([.poisoned(mark, reason: "It crashed.")])
        #expect(harness.settled == [mark])
    }
}

/// A budget without a replica.
private final class WorkBudgetProbe {
    private var budget = WorkBudget(WorkBudget.Limits(burst: 2_000, perSecond: 100, total: 3_000, allowance: 20_000))
    private let payer = Payer.tree(Key(1))

    func charge(_ cost: Int64, at time: GroupTime) -> Bool { budget.charge(payer, cost, now: time) }
    func allow(_ units: Int64, at time: GroupTime) { budget.allow(payer, units, now: time) }
    func restEnd(at time: GroupTime) -> GroupTime? { budget.restEnd(payer, now: time) }
}
