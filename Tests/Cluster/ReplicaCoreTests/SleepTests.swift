import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import StateMachine
import Testing

/// The ways into sleep and out of it.
@Suite struct SleepTests {
    private static let publish = Command.publishMessage(.init(name: "m", timeToLiveMilliseconds: 600_000))

    private static func watch() throws -> Command {
        try #require(ReplicaHarness.activate().content.watch(for: Requester(), by: NodeID(1)))
    }

    // MARK: Falling asleep

    @Test func `an idle group does nothing but a round of heartbeats in ten seconds`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        let (term, messages, steps) = (leader.replica.term, group.messages, group.members.map(\.steps))

        try group.pass(9_000)
        #expect(group.members.map(\.steps) == steps)
        try group.pass(16_000)

        #expect(group.messages - messages == 8)
        #expect(group.sleepers == 3)
        #expect(group.pauses == 0)
        #expect(leader.replica.role == .leader && leader.replica.term == term)
    }

    @Test func `group 0 never sleeps, nor does a group whose host does not let it`() throws {
        for group in [try SleepingGroup(group: 0), try SleepingGroup(sleep: nil)] {
            try group.pass(6_000)

            #expect(group.leaders.count == 1)
            #expect(group.sleepers == 0)
        }
    }

    @Test func `the states are compared before the group sleeps`() throws {
        var timing = SleepTiming()
        timing.idleTicks = 2
        let group = try SleepingGroup(sleep: timing)
        let leader = try group.fallAsleep()

        group.submit(Self.publish, at: leader)
        try group.pass(10)
        try group.fallAsleep()

        #expect(group.members.map(\.replica.confirmedIndex) == group.members.map(\.replica.appliedIndex))
    }

    @Test func `a follower that lacks entries keeps the group awake while its node lives`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        let slow = group.followers[0]

        slow.isHung = true
        group.submit(Self.publish, at: leader)
        try group.pass(4_000)
        #expect(!leader.replica.isGroupAsleep)

        slow.isHung = false
        try group.fallAsleep()
        #expect(slow.replica.appliedIndex == leader.replica.appliedIndex)
    }

    @Test func `a follower with a wrong state wakes, and takes no offer to sleep`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        let damaged = group.followers[0]

        damaged.inbox.append(.damageFound("a row is wrong"))
        try group.pass(4_000)

        #expect(!damaged.replica.isAsleep && !leader.replica.isAsleep)
        #expect(damaged.replica.leader == leader.id)
    }

    @Test func `a server that is alone sleeps, too`() throws {
        let group = try SleepingGroup(voters: [1])
        let leader = try group.fallAsleep()
        let steps = leader.steps

        try group.pass(15_000)
        #expect(leader.steps == steps + 1)
        let id = group.submit(Self.publish, at: leader)
        try group.pass(10)

        #expect(leader.answers[id] != nil)
        #expect(group.sleepers == 0)
    }

    // MARK: Inputs

    @Test func `a command wakes all, and is answered at once`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        try group.pass(5_000)
        let applied = leader.replica.appliedIndex

        let id = group.submit(Self.publish, at: leader)
        try group.pass(10)

        #expect(leader.answers[id] != nil && leader.replica.appliedIndex > applied)
        #expect(group.sleepers == 0 && group.pauses == 0)
    }

    @Test(arguments: [true, false]) func `a read wakes all, and is confirmed at once`(isAtLeader: Bool) throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        let member = isAtLeader ? leader : group.followers[0]

        member.inbox.append(.read(ReadRequestID(7)))
        try group.pass(10)

        #expect(member.readyReads == [ReadRequestID(7)])
        #expect(group.sleepers == 0)
    }

    @Test func `a change of members wakes the group`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        let id = leader.harness.newRequest()

        leader.inbox.append(.changeMembers(id, .remove(group.followers[0].id)))
        try group.pass(100)

        #expect(leader.answers[id] == .done)
    }

    @Test(arguments: [true, false]) func `a leader hands over when it is asked to, or may not lead`(
        isAsked: Bool
    ) throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        // Not to this one, which the leader has not missed by itself.
        let (lost, successor) = (group.followers[0], group.followers[1])
        group.isolate(lost)
        try group.pass(1_000)

        leader.inbox.append(isAsked ? .transferLeadership(to: nil) : .mayLead(false))
        try group.pass(20)

        #expect(group.leaders.map(\.id) == [successor.id])
    }

    // MARK: What is due

    @Test func `a timer fires on time in a group that sleeps`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        try group.define(ReplicaHarness.timer, at: leader)
        group.submit(ReplicaHarness.create, at: leader)

        try group.pass(4_900)
        #expect(group.sleepers == 3)
        let applied = leader.replica.appliedIndex
        try group.pass(200)

        #expect(group.members.filter { $0.replica.appliedIndex > applied }.count == 3)
    }

    @Test func `a long poll ends on time, and wakes nobody`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        let id = group.submit(ReplicaHarness.activate(), at: leader, waitsFor: 6_000)

        try group.pass(5_900)
        #expect(leader.answers[id] == nil && group.sleepers == 3)
        try group.pass(200)

        #expect(leader.answers[id] != nil && group.sleepers == 3)
    }

    @Test func `a watch waits in a group that sleeps, and wakes nobody`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        let messages = group.messages

        let id = group.submit(try Self.watch(), at: leader, waitsFor: 1_000)
        try group.pass(900)
        #expect(leader.answers[id] == nil)
        try group.pass(200)

        #expect(leader.answers[id] != nil)
        #expect(group.sleepers == 3 && group.messages == messages)
    }

    // MARK: Other nodes

    @Test func `a leader whose process dies is replaced within 100 ms`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()

        group.isolate(leader)
        for follower in group.followers { follower.inbox.append(.peerDied(leader.id, random: 3)) }
        try group.pass(100)

        #expect(group.leaders.filter { $0 !== leader }.count == 1)
    }

    @Test func `a leader that is cut off steps down and is replaced, within the usual time`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()

        group.isolate(leader)
        try group.pass(1_200)

        #expect(leader.replica.role != .leader)
        #expect(group.leaders.count == 1)
    }

    @Test func `the loss of a follower wakes nobody else, but its return does`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        let (lost, term) = (group.followers[0], leader.replica.term)

        group.isolate(lost)
        try group.pass(1_500)
        #expect(group.sleepers == 2)
        group.cuts = []
        try group.pass(200)

        #expect(group.sleepers == 0)
        #expect(lost.replica.leader == leader.id && leader.replica.term == term)
        try group.fallAsleep()
    }

    @Test func `a follower that sleeps stands by its leader against one that cannot reach it`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        let (doubter, term) = (group.followers[0], leader.replica.term)
        try group.pass(3_000)

        group.cuts = [[leader.id, doubter.id]]
        try group.pass(6_000)

        #expect(doubter.replica.role == .preCandidate)
        #expect(leader.replica.role == .leader && leader.replica.term == term)
    }

    @Test func `a leader that hangs on a living node is replaced once somebody wants something`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()
        leader.isHung = true
        try group.pass(3_000)
        #expect(group.leaders.count == 1)

        group.followers[0].inbox.append(.wake)
        try group.pass(1_200)

        #expect(group.leaders.filter { $0 !== leader }.count == 1)
    }

    @Test func `a leader that hangs is replaced when its round is overdue, though nobody wants anything`() throws {
        let group = try SleepingGroup()
        let leader = try group.fallAsleep()

        leader.isHung = true
        try group.pass(14_000)

        #expect(group.leaders.filter { $0 !== leader }.count == 1)
    }

    // MARK: Callers

    @Test(arguments: [(1, [2, 3]), (2, [1])] as [(UInt64, [UInt64])])
    func `a caller wakes the followers of a group that sleeps, past its leader`(leader: UInt64, woken: [UInt64]) {
        var requests = Requests(node: NodeID(1), group: 1, isAlone: false, incarnation: 1, firstRead: 1)
        func ask(_ caller: UInt64, at time: WallTime) -> [UInt64] {
            let input = RequestsInput.asked(caller, .command(Self.publish), key: nil, waits: nil, timeout: 1_000)
            var nodes: [UInt64] = []
            for case .wake(let node) in requests.take(input, now: time) { nodes.append(node.rawValue) }
            return nodes
        }
        let members = ClusterConfiguration(voters: [NodeID(1), NodeID(2), NodeID(3)])
        _ = requests.take(.seen(leader: NodeID(leader), members), now: 0)

        let whileAwake = ask(1, at: 0)
        _ = requests.take(.asleep(true), now: 0)
        let whileAsleep = [ask(2, at: 0), ask(3, at: 50), ask(4, at: 100)]

        #expect(whileAwake.isEmpty)
        #expect(whileAsleep == [woken, [], woken])
    }

    @Test func `a watch at the desk wakes nobody, and needs no tick before its end`() throws {
        var requests = Requests(node: NodeID(1), group: 1, isAlone: false, incarnation: 1, firstRead: 1)
        let members = ClusterConfiguration(voters: [NodeID(1), NodeID(2), NodeID(3)])
        _ = requests.take(.seen(leader: NodeID(2), members), now: 0)
        _ = requests.take(.asleep(true), now: 0)
        _ = requests.take(.tick, now: 1_000)
        let watch = try Self.watch()

        let actions = requests.take(.asked(1, .command(watch), key: nil, waits: 5_000, timeout: 1_000), now: 1_000)

        for case .wake(let node) in actions { Issue.record("node \(node) was woken") }
        let needs = [requests.needsTick(now: 6_999), requests.needsTick(now: 7_000)]
        #expect(needs == [false, true])
    }

    @Test func `a read that has failed is asked again as soon as a leader is known`() throws {
        var requests = Requests(node: NodeID(1), group: 0, isAlone: false, incarnation: 1, firstRead: 1)
        func questions(after input: RequestsInput) -> [ReadRequestID] {
            var found: [ReadRequestID] = []
            for case .ask(let id) in requests.take(input, now: 0) { found.append(id) }
            return found
        }
        let members = ClusterConfiguration(voters: [NodeID(1), NodeID(2), NodeID(3)])
        let asked = questions(after: .read(1, .current, timeout: 1_000))
        let first = try #require(asked.first)
        let afterFailure = questions(after: .readAnswered(first, isReady: false))
        let needsTick = requests.needsTick(now: 0)

        let afterElection = questions(after: .seen(leader: NodeID(2), members))

        #expect(afterFailure.isEmpty && needsTick)
        #expect(afterElection.count == 1)
    }
}
