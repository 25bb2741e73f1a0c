public import Basics
import RaftCore
import ReplicaCore
import StateMachine
import Testing

extension NodeID: ExpressibleByIntegerLiteral {
    public init(integerLiteral value: UInt64) { self.init(value) }
}

/// A placed cluster of one group whose leader of group 0 keeps the voters and adds groups, in rounds of a second.
private struct GrowingCluster {
    var placed = PlacedCluster(nodes: 3, founders: 3, groups: 1)
    var voters: [NodeID] = [1, 2, 3]
    var policy = GrowthPolicy(failures: 1, addsGroups: true, busyPeriod: 60_000)
    var load = 0
    var isWaiting = false
    var growth = GroupGrowth()
    private var joining: Set<NodeID> = []
    private var last: UInt64 = 3
    private var second: Int64 = 0

    var members: [NodeID] { placed.survey.members }
    var groups: Int { placed.survey.table.rows.count }

    private var planner: VoterPlanner {
        let configuration = ClusterConfiguration(voters: voters, learners: members.filter { !voters.contains($0) })
        let leader = voters.first { !placed.down.contains($0) } ?? voters[0]
        var planner = VoterPlanner(configuration, leader: leader, policy: policy, survey: placed.survey)
        (planner.sites, planner.joining, planner.isSteady) = (placed.survey.sites, joining, second % 5 == 0)
        return planner
    }

    mutating func join(at site: String? = nil, isStandby: Bool = false) {
        last += 1
        placed.survey.members.append(NodeID(last))
        placed.survey.sites[NodeID(last)] = site
        if isStandby { placed.survey.table.standby.insert(NodeID(last)) } else { joining.insert(NodeID(last)) }
    }

    mutating func remove(_ node: NodeID) throws {
        try placed.survey.dismiss(node)
        for _ in 0..<200 where placed.survey.table.groups.contains(where: { placed.survey.needs($0, on: node) }) {
            try run(1)
        }
        voters = (voters.filter { $0 != node } + [planner.heir(of: node)].compactMap(\.self)).sorted()
        placed.survey.members.removeAll { $0 == node }
    }

    mutating func run(_ seconds: Int) throws {
        for _ in 0..<seconds {
            second += 1
            let table = placed.survey.table
            placed.run(1)
            if let next = placed.survey.afterOpening() { placed.survey.table = next }
            if let next = placed.survey.afterNextSlotMove() { placed.survey.table = next }
            if let move = placed.survey.slotMoveInProgress { placed.survey.slots.learn(move.result) }
            for (group, node) in placed.survey.table.leaders where !placed.down.contains(node) {
                let place = Int(group.rawValue) - 1
                if placed.actual[place].voters.contains(node) { placed.leaders[place] = node }
            }
            switch planner.nextStep {
            case .exchange(let promoted, let demoted)?:
                voters = Set(voters + promoted).subtracting(demoted).sorted()
            case .store(let next)?: placed.survey.table = next
            case nil: joining = []
            case let step?: Issue.record("\(step) is only for a cluster without a table")
            }
            if placed.survey.table != table { placed.survey.table.version += 1 }
            try grow()
        }
    }

    private mutating func grow() throws {
        let loads = Dictionary(uniqueKeysWithValues: placed.survey.table.groups.map { ($0, load) })
        let now = WallTime(second * 1_000)
        let total = growth.observe(placed.survey, loads: loads, isWaiting: isWaiting, policy: policy, now: now)
        while let total, groups < total {
            try placed.survey.addGroup(upTo: total)
            let founders = placed.survey.table.rows[groups - 1].voters
            placed.actual.append(ClusterConfiguration(voters: founders))
            placed.leaders.append(founders[0])
        }
    }
}

@Suite struct GroupGrowthTests {
    @Test func `under lasting load every node that joins gets a group to lead`() throws {
        var cluster = GrowingCluster()
        cluster.load = 90
        try cluster.run(200)
        #expect(cluster.groups == 1)

        for _ in 0..<3 { cluster.join() }
        cluster.join(isStandby: true)
        try cluster.run(55)
        #expect(cluster.groups == 1)
        try cluster.run(200)

        #expect(cluster.placed.leaders.sorted() == [1, 2, 3, 4, 5, 6])
        #expect(cluster.voters == [1, 2, 3])
    }

    enum Reason: CaseIterable {
        case lightLoad, peaks, turnedOff, waiting, pausedMoves, absentNode, drainedNode, fullNode, standbyNode
        case replacedNode, fiveReplicas, changingLeader
    }

    @Test(arguments: Reason.allCases) func `each reason alone keeps groups from being added`(reason: Reason) throws {
        var cluster = GrowingCluster()
        cluster.load = 100
        cluster.join(isStandby: reason == .standbyNode)
        switch reason {
        case .lightLoad: cluster.load = GroupGrowth.busyPercent - 1
        case .turnedOff: cluster.policy.addsGroups = false
        case .waiting: cluster.isWaiting = true
        case .pausedMoves: cluster.placed.survey.table.isPaused = true
        case .absentNode: cluster.placed.down = [2]
        case .drainedNode: cluster.placed.survey.table.draining = [2]
        case .fullNode: cluster.placed.full = [4]
        case .replacedNode:
            try cluster.run(50)
            try cluster.remove(2)
        case .fiveReplicas:
            cluster.policy.failures = 2
            cluster.join()
        case .peaks, .standbyNode, .changingLeader: break
        }

        for _ in 0..<6 {
            try cluster.run(50)
            if reason == .changingLeader { cluster.growth = GroupGrowth() }
            if reason == .peaks { cluster.load = 0 }
            try cluster.run(15)
            if reason == .peaks { cluster.load = 100 }
            if reason == .changingLeader { cluster.growth = GroupGrowth() }
        }

        #expect(cluster.groups == 1)
    }

    @Test func `in any history groups are added only for a lasting need, and in the end for every one`() throws {
        var additions = 0
        for seed in UInt64(1)...40 {
            var random = SplitMix64(seed: seed)
            var cluster = GrowingCluster()
            cluster.policy.busyPeriod = 20_000
            // The seconds of load since the last thing that must be waited for.
            var busySeconds = 0
            for _ in 0..<400 {
                let (before, members) = (cluster.groups, cluster.members)
                let node = members[random.next(below: members.count)]
                switch random.next(below: 150) {
                case 0..<2 where members.count < 8: cluster.join()
                case 2 where members.count > 3 && cluster.placed.down.isEmpty:
                    cluster.isWaiting = true
                    try? cluster.remove(node)
                case 3: cluster.placed.down = [node]
                case 4: cluster.isWaiting = true
                case 5..<15: (cluster.placed.down, cluster.isWaiting) = ([], false)
                case 15..<20: cluster.load = [0, 30, 60, 100][random.next(below: 4)]
                case 20: cluster.growth = GroupGrowth()
                default: break
                }
                if cluster.isWaiting || cluster.members != members { busySeconds = 0 }
                if cluster.load >= 50 { busySeconds += 1 }
                try cluster.run(1)
                guard cluster.groups > before else { continue }
                additions += 1
                #expect(busySeconds >= 20 && cluster.load >= 50 && !cluster.isWaiting, "seed \(seed)")
                #expect(members.count > 3 && cluster.groups == members.count, "seed \(seed)")
            }

            (cluster.placed.down, cluster.isWaiting, cluster.load) = ([], false, 100)
            try cluster.run(250)

            #expect(cluster.voters.count == 3, "seed \(seed)")
            #expect(cluster.members.count == 3 || Set(cluster.placed.leaders) == Set(cluster.members), "seed \(seed)")
        }
        #expect(additions > 10)
    }
}

@Suite struct VoterPlannerTests {
    private static func step(voters: [NodeID], learners: [NodeID], joining: Set<NodeID> = [], failures: Int?)
        -> VoterPlanner.Step?
    {
        let members = ClusterConfiguration(voters: voters, learners: learners)
        var planner = VoterPlanner(members, leader: 1, policy: GrowthPolicy(failures: failures), survey: nil)
        (planner.joining, planner.isSteady, planner.sites) = (joining, true, [9: "south"])
        return planner.nextStep
    }

    @Test(arguments: [nil, 1, 2]) func `the third node votes, and the fourth is no standby`(failures: Int?) {
        #expect(Self.step(voters: [1, 2], learners: [3, 4], joining: [3, 4], failures: failures) == .promote(3))
        let fourth = Self.step(voters: [1, 2, 3], learners: [4, 9], joining: [4], failures: failures)
        #expect(fourth == .beginPlacing(standby: [9]))
        #expect(Self.step(voters: [1, 2], learners: [9], failures: failures) == nil)
    }

    @Test func `without the setting a cluster keeps its voters`() {
        #expect(Self.step(voters: [1, 2, 3, 4], learners: [], failures: nil) == nil)
        #expect(Self.step(voters: [1, 2, 3, 4, 5], learners: [9], failures: nil) == nil)
        #expect(Self.step(voters: [1, 2, 3, 4], learners: [6], joining: [6], failures: nil) == .promote(6))
        #expect(Self.step(voters: [1, 2, 3, 4, 5], learners: [9], failures: 1) == .beginPlacing(standby: [9]))
        // A switch-over: node 1 is the last voter of its site.
        #expect(Self.step(voters: [1, 4, 5, 6], learners: [2, 3], failures: 1) == nil)
    }

    @Test func `voters and replicas follow the setting, and are never four for long`() throws {
        var cluster = GrowingCluster()
        func counts() throws -> [Int] {
            try cluster.run(40)
            return [cluster.voters.count, cluster.placed.actual[0].voters.count]
        }
        cluster.policy.failures = 2
        cluster.join()
        cluster.join(isStandby: true)
        #expect(try counts() == [3, 3])
        cluster.join()
        #expect(try counts() == [5, 5])
        cluster.policy.failures = nil
        cluster.join()
        #expect(try counts() == [5, 5])
        cluster.policy.failures = 1
        #expect(try counts() == [3, 3])
        #expect(!cluster.voters.contains(5))
    }

    @Test(arguments: [nil, 1]) func `a removed voter's vote goes to a further node`(failures: Int?) throws {
        var cluster = GrowingCluster()
        cluster.policy.failures = failures
        cluster.join()
        try cluster.run(10)

        try cluster.remove(2)

        #expect(cluster.voters == [1, 3, 4] && cluster.placed.actual[0].voters == [1, 3, 4])
    }

    @Test func `a lost voter is replaced, and the votes spread over the sites`() throws {
        var cluster = GrowingCluster()
        cluster.placed.survey.sites = [1: "a", 2: "a", 3: "b"]
        cluster.placed.survey.table.replaceAfter = 20_000
        cluster.join(at: "c")
        try cluster.run(20)
        #expect(cluster.voters == [1, 3, 4])

        cluster.placed.down = [3]
        try cluster.run(15)
        #expect(cluster.voters == [1, 3, 4])
        try cluster.run(20)
        #expect(cluster.voters == [1, 2, 4])

        cluster.placed.down = []
        try cluster.run(20)
        #expect(cluster.voters == [1, 3, 4])
    }
}
