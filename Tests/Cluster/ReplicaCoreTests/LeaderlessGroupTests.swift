import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import StateMachine
import Testing

/// One group has no leader, and the others go on.
@Suite struct LeaderlessGroupTests {
    private static func backlog(oldest: Int64, newest: Int64, passedOver: Int64) -> ClusterBacklog {
        var backlog = ClusterBacklog()
        backlog.links[2] = ClusterBacklog.Link(oldest: oldest, newest: newest, passedOver: passedOver)
        return backlog
    }

    @Test func `a transfer is passed over once its group has had no leader for the whole patience`() {
        var groups = LeaderlessGroups()
        func overdue(newest: Int64, at time: Int64, hasLeader: Bool = false) -> [Int64] {
            let backlog = Self.backlog(oldest: 4, newest: newest, passedOver: 0)
            return groups.overdue(in: backlog, now: WallTime(time)) { _ in hasLeader }.map { $0.sequence }
        }

        #expect(overdue(newest: 4, at: 0) == [])
        #expect(overdue(newest: 4, at: 1_000, hasLeader: true) == [])
        #expect(overdue(newest: 4, at: 2_000) == [], "the wait has begun anew")
        #expect(overdue(newest: 5, at: 3_999) == [])
        #expect(overdue(newest: 5, at: 4_000) == [4], "the later one has not waited as long")
        #expect(overdue(newest: 5, at: 6_000) == [5])
    }

    @Test func `a new leader waits a while for what is on its way, and for good for what was passed over`() {
        let sent = Self.backlog(oldest: 4, newest: 5, passedOver: 3)
        let passed = Self.backlog(oldest: 4, newest: 5, passedOver: 4)

        #expect(!sent.isUpToDate(2, through: 4, waited: 0) && !sent.isBehind(2))
        #expect(sent.isUpToDate(2, through: 3, waited: 0))
        #expect(sent.isUpToDate(2, through: 4, waited: ClusterBacklog.leaderPatience))
        #expect(!passed.isUpToDate(2, through: 0, waited: .max) && passed.isBehind(2))
        #expect(passed.isUpToDate(1, through: 5, waited: 0))
    }

    @Test func `a new leader takes definitions and nothing else until it is briefed`() throws {
        let harness = try ReplicaHarness(needsBriefing: true)
        let id = try harness.submit(ReplicaHarness.create)
        try harness.define()
        try harness.step([.briefed(.zero, isUpToDate: true)])
        #expect(harness.acknowledgements == [1])
        #expect(harness.answers[id] == nil, "the briefing was for another term")

        try harness.step([.briefed(harness.replica.term, isUpToDate: true)])

        #expect(harness.created(id) != nil)
    }

    @Test func `a leader that is found to be behind lets nothing become due, and does not spin`() throws {
        let harness = try ReplicaHarness()
        try harness.define()
        try harness.submit(ReplicaHarness.create)
        try harness.submit(ReplicaHarness.activate())
        try harness.step([.briefed(harness.replica.term, isUpToDate: false)])
        let events = harness.replica.statistics.events

        try harness.pass(milliseconds: 600_000)
        #expect(harness.replica.statistics.events == events)
        #expect(harness.replica.wakeTime.map { $0 > harness.time } ?? true)
        try harness.step([.briefed(harness.replica.term, isUpToDate: true)])

        #expect(harness.replica.statistics.events > events, "the activation has timed out")
    }

    @Test func `a group is down without a quorum or after it has lost its leader, but not while it elects its first`() {
        let members = ClusterConfiguration(voters: [NodeID(1), NodeID(2), NodeID(3)])
        let (alone, joined) = (MemberReach(node: NodeID(1)), MemberReach(node: NodeID(1), connected: [NodeID(2)]))
        var directory = GroupDirectory()
        #expect(directory.isDown(1, members: members, reach: alone))
        #expect(!directory.isDown(1, members: members, reach: joined))

        let led = GroupReport(1, term: 1, index: 9, members: members)
        directory.note(NodeReport(version: 1, visibleGroups: 2, led: [led]), from: NodeID(2), now: 0)
        #expect(!directory.isDown(1, members: members, reach: alone))
        directory.died(NodeID(2))

        #expect(directory.isDown(1, members: members, reach: joined))
    }
}
