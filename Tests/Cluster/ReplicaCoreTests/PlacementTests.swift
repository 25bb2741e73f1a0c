import Basics
import RaftCore
import ReplicaCore
import StateMachine
import Testing

@Suite struct PlacementTests {
    private static func settled(nodes: UInt64 = 5) -> PlacedCluster {
        var cluster = PlacedCluster(nodes: nodes, founders: 3, groups: Int(nodes))
        cluster.run(50)
        return cluster
    }

    @Test(arguments: [(5, 3), (5, 5), (7, 3), (7, 7)])
    func `replicas and leaders end up evenly spread, by the moves that were planned`(nodes: Int, founders: Int) {
        var cluster = PlacedCluster(nodes: UInt64(nodes), founders: founders, groups: nodes)
        var foreseen = cluster.actual.map { Set($0.voters) }
        for move in cluster.survey.plannedMoves {
            foreseen[Int(move.group.rawValue) - 1].formSymmetricDifference(move.from + move.to)
        }

        cluster.run(70)

        #expect(cluster.loads.allSatisfy { $0 == 3 }, "\(cluster.loads)")
        #expect(cluster.actual.map { Set($0.voters) } == foreseen)
        #expect(Set(cluster.survey.table.leaders.values).count == nodes)
    }

    @Test func `the leaders of hundreds of groups are spread evenly over the nodes that stay`() {
        var table = PlacementTable(voters: Array(repeating: [NodeID(1), NodeID(2), NodeID(3)], count: 300))
        table.draining = [NodeID(2)]

        let leaders = Array(table.leaders.values)

        let shares = [NodeID(1), NodeID(2), NodeID(3)].map { node in leaders.count { $0 == node } }
        #expect(shares == [150, 0, 150])
    }

    @Test func `an absent node keeps its replicas until it counts as lost`() {
        var cluster = Self.settled()
        cluster.survey.table.replaceAfter = 20_000
        let before = cluster.actual

        cluster.down = [NodeID(2)]
        cluster.run(19)
        #expect(cluster.actual == before)
        cluster.run(25)

        #expect(cluster.loads[1] == 0 && cluster.actual.allSatisfy { $0.voters.count == 3 })
    }

    @Test func `a node that was cut off from most others takes nobody for lost`() {
        var cluster = Self.settled()
        cluster.survey.table.replaceAfter = 20_000

        cluster.down = [NodeID(2), NodeID(3), NodeID(4)]
        cluster.run(40)

        #expect(!cluster.survey.isLost(NodeID(2)))
    }

    @Test func `a move to a node that dies is given up`() {
        var cluster = PlacedCluster(nodes: 4, founders: 3, groups: 4)
        cluster.run(1)
        #expect(cluster.survey.movesInProgress.map(\.to) == [[NodeID(4)]])

        cluster.down = [NodeID(4)]
        cluster.run(40)

        #expect(cluster.loads == [4, 4, 4, 0] && cluster.survey.movesInProgress.isEmpty)
    }

    @Test(arguments: 0...4 as ClosedRange<Int>, [1, 2, 4] as [UInt64])
    func `a move ends though a node dies at any step of it`(step: Int, victim: UInt64) throws {
        var cluster = PlacedCluster(nodes: 4, founders: 3, groups: 1)
        try cluster.survey.move(1, from: NodeID(1), to: NodeID(4))
        cluster.run(step)

        cluster.down = [NodeID(victim)]
        cluster.run(6)
        #expect(cluster.actual[0].voters.count == 3)
        cluster.down = []
        cluster.run(6)

        #expect(cluster.actual[0].consists(of: [NodeID(2), NodeID(3), NodeID(4)]))
    }

    @Test func `of two operators' moves both are made, unless they are of the same group`() throws {
        var cluster = PlacedCluster(nodes: 5, founders: 3, groups: 2)
        try cluster.survey.move(1, from: NodeID(1), to: NodeID(4))

        #expect(throws: PlacementRefusal.self) { try cluster.survey.move(1, from: NodeID(2), to: NodeID(5)) }
        try cluster.survey.move(2, from: NodeID(2), to: NodeID(5))
        cluster.run(10)

        #expect(cluster.loads == [1, 1, 2, 1, 1])
    }

    @Test func `a node of five with a full disk gets no replicas until it has room`() {
        var cluster = PlacedCluster(nodes: 5, founders: 3, groups: 5)
        cluster.full = [NodeID(5)]
        cluster.run(40)
        #expect(cluster.loads[3] >= 3 && cluster.loads[4] == 0, "\(cluster.loads)")

        cluster.full = []
        cluster.run(40)

        #expect(cluster.loads.allSatisfy { $0 == 3 }, "\(cluster.loads)")
    }

    @Test func `only the copy for a move of a group that has all its replicas is throttled`() throws {
        var cluster = PlacedCluster(nodes: 4, founders: 3, groups: 1)
        #expect(!cluster.survey.mayThrottle(1))
        try cluster.survey.move(1, from: NodeID(3), to: NodeID(4))
        #expect(cluster.survey.mayThrottle(1) && cluster.survey.mayThrottle(1, to: NodeID(4)))
        #expect(!cluster.survey.mayThrottle(1, to: NodeID(2)), "a voter that catches up")

        var lagging = cluster.survey
        let led = GroupReport(1, term: 2, index: 9_000, members: cluster.actual[0], lags: [NodeID(2): 8_000])
        lagging.directory.note(NodeReport(version: 0, visibleGroups: 1, led: [led]), from: NodeID(1), now: 1_000)
        cluster.survey.directory.died(NodeID(3))

        #expect(!lagging.mayThrottle(1) && !cluster.survey.mayThrottle(1))
    }

    @Test func `copies share one rate, and a pause earns no burst`() {
        var throttle = CopyThrottle(bytesPerSecond: 1_000)

        let rests = ([0, 0, 900, 60_000] as [Int64]).map { throttle.rest(after: 500, now: WallTime($0)) }

        #expect(rests == [500, 1_000, 600, 500])
    }

    @Test func `the progress of a move is the leader's until the new node fetches`() throws {
        var cluster = PlacedCluster(nodes: 4, founders: 3, groups: 1)
        try cluster.survey.move(1, from: NodeID(3), to: NodeID(4))
        let move = try #require(cluster.survey.movesInProgress.first)
        #expect(cluster.survey.progress(of: move) == nil)

        for (node, total) in [(1, nil), (4, 9)] as [(UInt64, Int64?)] {
            var report = try #require(cluster.survey.directory.report(of: NodeID(node)))
            report.copies = [CopyProgress(1, bytes: 5, total: total)]
            cluster.survey.directory.note(report, from: NodeID(node), now: 1_000)
            #expect(cluster.survey.progress(of: move) == report.copies.first)
        }
    }

    @Test func `a group stays where an operator has put it, and nothing moves during a pause`() throws {
        var cluster = PlacedCluster(nodes: 5, founders: 3, groups: 2)
        cluster.survey.table.isPaused = true
        for group in cluster.survey.table.groups { try cluster.survey.move(group, from: NodeID(1), to: NodeID(4)) }
        cluster.run(10)
        #expect(cluster.loads == [0, 2, 2, 2, 0] && cluster.survey.plannedMoves.isEmpty)

        try cluster.survey.balance(replicationFactor: nil, replaceAfter: nil)
        cluster.run(10)

        #expect(cluster.loads == [0, 2, 2, 2, 0] && cluster.survey.plannedMoves.count == 2)
    }

    @Test func `one of three nodes cannot be drained, and is removed only while a majority remains`() throws {
        var cluster = Self.settled(nodes: 3)
        cluster.down = [NodeID(3)]
        cluster.run(5)

        #expect(throws: PlacementRefusal.self) { try cluster.survey.drain(NodeID(3), isOn: true) }
        #expect(throws: PlacementRefusal.self) { try cluster.survey.dismiss(NodeID(2)) }
        try cluster.survey.dismiss(NodeID(3))
        cluster.run(10)

        #expect(cluster.loads == [3, 3, 0])
        #expect(cluster.survey.obstacles.contains { $0.contains("fewer than 3 replicas") })
    }

    @Test func `a removal waits for the node that has to take over`() throws {
        var cluster = Self.settled(nodes: 4)
        try cluster.survey.dismiss(NodeID(1))

        cluster.down = [NodeID(4)]
        cluster.run(60)

        #expect(cluster.actual.allSatisfy { $0.voters.count == 3 } && cluster.loads[0] > 0)
        #expect(throws: PlacementRefusal.self) { try cluster.survey.dismiss(NodeID(1)) }
    }

    @Test func `a replica is spare only when its leader says so and all voters are there`() throws {
        var cluster = PlacedCluster(nodes: 4, founders: 3, groups: 1)
        try cluster.survey.move(1, from: NodeID(3), to: NodeID(4))
        #expect(!cluster.survey.canSpare(1, on: NodeID(3), applied: 1))

        cluster.run(5)

        #expect(cluster.survey.canSpare(1, on: NodeID(3), applied: 1))
        #expect(!cluster.survey.canSpare(1, on: NodeID(3), applied: 99), "the report is older than the replica")
        cluster.survey.directory.died(NodeID(2))
        #expect(!cluster.survey.canSpare(1, on: NodeID(3), applied: 1))
    }

    @Test func `a cluster grows to 1,024 groups and no more`() throws {
        var cluster = Self.settled(nodes: 3)

        try cluster.survey.addGroup(upTo: 1_024)

        #expect(throws: PlacementRefusal.self) { try cluster.survey.addGroup(upTo: 1_025) }
    }

    @Test func `an added group gets no instances before every node searches it`() throws {
        var cluster = Self.settled(nodes: 3)
        try cluster.survey.addGroup(upTo: 4)
        #expect(cluster.survey.afterOpening() == nil, "it has no leader")

        cluster.survey.table.counts.visible = 4
        cluster.down = [NodeID(3)]
        cluster.run(1)
        #expect(cluster.survey.afterOpening() == nil)
        cluster.down = []
        cluster.run(1)

        #expect(cluster.survey.afterOpening()?.counts.serving == 4)
    }

    @Test func `added groups become visible together, up to the first without a leader`() {
        var cluster = PlacedCluster(nodes: 3, founders: 3, groups: 8)
        var counts = GroupCounts(founded: 2)
        counts.total = 8
        cluster.survey.table.counts = counts
        #expect(cluster.survey.afterOpeningSeveral()?.counts.visible == 8)

        let led = ([3, 4, 5, 7] as [GroupID]).map { GroupReport($0, term: 1, index: 9, members: cluster.actual[0]) }
        cluster.survey.directory = GroupDirectory()
        cluster.survey.directory.note(NodeReport(version: 1, visibleGroups: 2, led: led), from: NodeID(1), now: 0)

        #expect(cluster.survey.afterOpeningSeveral()?.counts.visible == 5)
        #expect(cluster.survey.afterOpeningSeveral()?.counts.serving == 2)
        cluster.survey.table.counts.visible = 4
        #expect(cluster.survey.afterOpeningSeveral() == nil)
    }

    @Test func `a deposed leader's report does not replace its successor's`() {
        var directory = GroupDirectory()
        for (node, term) in [(2, 5), (1, 4)] as [(UInt64, Term)] {
            let led = GroupReport(1, term: term, index: 9, members: ClusterConfiguration())
            directory.note(NodeReport(version: 1, visibleGroups: 2, led: [led]), from: NodeID(node), now: 0)
        }

        #expect(directory.leader(of: 1) == NodeID(2))
    }

    @Test(arguments: 1...12 as ClosedRange<UInt64>)
    func `whatever fails and whatever operators do, no group shrinks and all come to rest`(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        var cluster = PlacedCluster(nodes: 6, founders: 3, groups: 4)
        cluster.survey.table.replaceAfter = 5_000
        for _ in 0..<30 {
            let (node, other) = (cluster.survey.members[random.next(below: 6)], NodeID(1 + random.next() % 6))
            switch random.next(below: 4) {
            case 0: cluster.down = [node, other]
            case 1: cluster.down.remove(node)
            case 2: try? cluster.survey.drain(node, isOn: random.next(below: 2) == 0)
            default: try? cluster.survey.move(cluster.survey.table.groups[random.next(below: 4)], from: node, to: other)
            }
            cluster.run(1 + random.next(below: 4))
            #expect(cluster.actual.allSatisfy { $0.voters.count >= 3 })
        }

        cluster.down = []
        cluster.survey.table.draining = []
        try cluster.survey.balance(replicationFactor: nil, replaceAfter: nil)
        cluster.run(40)

        #expect(cluster.loads.allSatisfy { $0 == 2 }, "\(cluster.loads)")
        #expect(cluster.survey.movesInProgress.isEmpty && cluster.survey.obstacles.isEmpty)
    }
}
