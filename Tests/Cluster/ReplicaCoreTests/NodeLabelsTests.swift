import Basics
import ReplicaCore
import Testing

@Suite struct NodeLabelsTests {
    private static func leaders(priorities: [Int], connected: [UInt64]) -> [UInt64?] {
        let voters = priorities.indices.map { NodeID(UInt64($0 + 1)) }
        let labels = priorities.compactMap { NodeLabels(site: nil, priority: $0) }
        let known = Dictionary(uniqueKeysWithValues: zip(voters, labels))
        let reach = MemberReach(node: NodeID(1), connected: Set(connected.map { NodeID($0) }))
        return (0...3).map {
            NodeLabels.preferredLeader(of: GroupID($0), voters: voters, labels: known, reach: reach)?.rawValue
        }
    }

    @Test func `the reachable voters of the highest priority share the groups`() {
        #expect(Self.leaders(priorities: [0, 50, 90, 90], connected: [2, 3, 4]) == [3, 3, 4, 3])
        #expect(Self.leaders(priorities: [0, 50, 90, 90], connected: [2]) == [2, 2, 2, 2])
        #expect(Self.leaders(priorities: [7, 7, 7], connected: [2, 3]) == [nil, nil, nil, nil])
    }

    @Test(arguments: ["", "101", "-1 north", "50 North", "50 a b", "50 a\"}", "north"])
    func `labels that would not fit a metric or the file are refused`(text: String) {
        #expect(NodeLabels(text: text) == nil)
    }
}
