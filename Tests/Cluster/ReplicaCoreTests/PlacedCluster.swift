import Basics
import RaftCore
import ReplicaCore
import StateMachine
import Testing

/// Nodes that report, leaders that reconcile and a table that is planned, in rounds of a second. Changes of members
/// take effect at once; the simulator has them with Raft beneath.
struct PlacedCluster {
    var survey: PlacementSurvey
    var actual: [ClusterConfiguration]
    var down: Set<NodeID> = []
    var full: Set<NodeID> = []
    var leaders: [NodeID]
    private var round: UInt64 = 0

    init(nodes: UInt64, founders: Int, groups: Int) {
        let members = (1...nodes).map { NodeID($0) }
        let voters = Array(repeating: Array(members.prefix(founders)), count: groups)
        survey = PlacementSurvey(PlacementTable(voters: voters), members: members, directory: GroupDirectory())
        actual = voters.map { ClusterConfiguration(voters: $0) }
        leaders = voters.map { $0[0] }
        report()
    }

    var loads: [Int] { survey.members.map { node in actual.count { $0.allMembers.contains(node) } } }
    private func alive(_ place: Int) -> [NodeID] { actual[place].voters.filter { !down.contains($0) } }
    private var led: [Int] { actual.indices.filter { alive($0).count * 2 > actual[$0].voters.count } }

    mutating func run(_ rounds: Int) {
        for _ in 0..<rounds {
            report()
            if let next = survey.afterNextMove() { survey.table = next }
            for place in led { reconcile(place) }
        }
    }

    private mutating func report() {
        round += 1
        let now = WallTime(Int64(round) * 1_000)
        for place in led where !alive(place).contains(leaders[place]) { leaders[place] = alive(place)[0] }
        for node in survey.members where !down.contains(node) {
            let own = led.filter { leaders[$0] == node }.map { place in
                GroupReport(GroupID(UInt32(place + 1)), term: 1, index: LogIndex(round), members: actual[place])
            }
            var report = NodeReport(version: 0, visibleGroups: survey.table.counts.visible, led: own)
            report.isFull = full.contains(node)
            survey.directory.note(report, from: node, now: now)
        }
        survey.directory.tick(members: survey.members, now: now)
    }

    private mutating func reconcile(_ place: Int) {
        let (leader, wanted) = (leaders[place], survey.table.rows[place].voters)
        let reach = MemberReach(node: leader, connected: Set(survey.members).subtracting(down))
        var (voters, learners) = (Set(actual[place].voters), Set(actual[place].learners))
        switch MemberReconciler.step(from: actual[place], to: wanted, reach: reach, address: { "node-\($0):1" }) {
        case .transferLeadership?: leaders[place] = alive(place).first { $0 != leader } ?? leader
        case .changeMembers(.addLearner(let node, _))?: learners.insert(node)
        case .changeMembers(.promote(let node))? where !down.contains(node): voters.insert(node)
        case .changeMembers(.replaceVoter(let old, let new))? where !down.contains(new):
            voters.formSymmetricDifference([old, new])
        case .changeMembers(.remove(let node))?:
            (voters, learners) = (voters.subtracting([node]), learners.subtracting([node]))
        default: break
        }
        #expect(voters.contains(leader), "a leader hands over before it goes")
        actual[place] = ClusterConfiguration(voters: voters.sorted(), learners: learners.subtracting(voters).sorted())
    }
}
