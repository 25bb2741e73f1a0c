import Basics
import RaftCore
import ReplicaCore
import StateMachine
import Testing

@Suite struct LeaderSpreadTests {
    private let members = ClusterConfiguration(voters: [1, 2, 3].map { NodeID($0) })
    private let all = MemberReach(node: NodeID(1), connected: [NodeID(2), NodeID(3)])

    @Test func `a leader is still to move unless the one that is meant is absent or full`() {
        let reports = GroupCounts.groups(3).map { GroupReport($0, term: 1, index: 1, members: members) }
        var directory = GroupDirectory()
        directory.note(NodeReport(version: 0, visibleGroups: 3, led: reports), from: NodeID(1), now: 0)
        let table = PlacementTable(voters: [members.voters, members.voters, members.voters])
        var survey = PlacementSurvey(table, members: members.voters, directory: directory)
        var counts = [survey.leadersToMove { group, _ in table.leaders[group] }]

        for (node, isFull) in [(NodeID(2), false), (NodeID(3), true), (NodeID(3), false)] {
            survey.directory.note(NodeReport(version: 0, visibleGroups: 3, isFull: isFull), from: node, now: 0)
            counts.append(survey.leadersToMove { group, _ in table.leaders[group] })
        }

        #expect(counts == [0, 1, 1, 2])
    }

    private func led(_ groups: [UInt32], lag: UInt64 = 0) -> [LeaderSpread.LedGroup] {
        groups.map { number in
            LeaderSpread.LedGroup(
                GroupID(number),
                members: members,
                commitIndex: 1_000,
                matches: [NodeID(2): LogIndex(1_000 - lag), NodeID(3): LogIndex(1_000 - lag)]
            )
        }
    }

    @Test func `a node that leads everything hands over one group after the other`() {
        var spread = LeaderSpread(node: NodeID(1))
        var groups: [UInt32] = [1, 2, 3, 4, 5, 6]
        var steps: [WallTime] = []
        for tenth in 0..<200 {
            let now = WallTime(Int64(tenth) * 100)
            guard let step = spread.next(led(groups), reach: all, now: now) else { continue }
            #expect(step.to == NodeID(UInt64((step.group.rawValue - 1) % 3 + 1)))
            groups.removeAll { $0 == step.group.rawValue }
            steps.append(now)
        }
        #expect(groups == [1, 4])
        #expect(steps.first == WallTime(LeaderSpread.settling))
        #expect(zip(steps, steps.dropFirst()).allSatisfy { $1 - $0 == LeaderSpread.pause })
    }

    @Test func `nothing goes to a node that is away, behind, or no voter`() {
        var away = LeaderSpread(node: NodeID(1))
        var behind = LeaderSpread(node: NodeID(1))
        var joint = LeaderSpread(node: NodeID(1))
        var changing = led([2])
        changing[0].members.votersOutgoing = members.voters
        for second in 0..<60 {
            let now = WallTime(Int64(second) * 1_000)
            let steps = [
                away.next(led([2]), reach: MemberReach(node: NodeID(1)), now: now),
                behind.next(led([2], lag: 500), reach: all, now: now),
                joint.next(changing, reach: all, now: now),
            ]
            #expect(steps.allSatisfy { $0 == nil })
        }
    }

    @Test func `a node that does not take the lead is asked less and less often`() {
        var spread = LeaderSpread(node: NodeID(1))
        var times: [Int64] = []
        for second in 0..<8_000 where spread.next(led([2]), reach: all, now: WallTime(Int64(second) * 1_000)) != nil {
            times.append(Int64(second))
        }
        let pauses = zip(times, times.dropFirst()).map { $1 - $0 }
        #expect(pauses == [60, 120, 240, 480, 960, 1_920, 3_600])
    }

    @Test(arguments: UInt64(1)...20)
    func `whoever is elected, in the end each group is led by the one that is meant to`(seed: UInt64) {
        var generator = SplitMix64(seed: seed)
        var spreads = members.voters.map { LeaderSpread(node: $0) }
        var leaders = Dictionary(
            uniqueKeysWithValues: (1...UInt32(8)).map { ($0, Int.random(in: 0..<3, using: &generator)) }
        )
        for second in 0..<600 {
            // In the first minutes others are elected now and then.
            if second < 300, generator.chance(3) {
                leaders[UInt32.random(in: 1...8, using: &generator)] = Int.random(in: 0..<3, using: &generator)
            }
            for place in spreads.indices {
                let own = leaders.filter { $0.value == place }.keys.sorted()
                var mine = led(own)
                for index in mine.indices { mine[index].matches[NodeID(1)] = 1_000 }
                let reach = MemberReach(node: NodeID(UInt64(place + 1)), connected: Set(members.voters))
                guard let step = spreads[place].next(mine, reach: reach, now: WallTime(Int64(second) * 1_000)) else {
                    continue
                }
                leaders[step.group.rawValue] = Int(step.to.rawValue) - 1
            }
        }
        #expect(leaders.allSatisfy { $0.value == Int(($0.key - 1) % 3) })
    }
}
