import Basics
import ReplicaCore
import Testing

/// A cluster that does what the planner says, while nodes come and go.
private struct PlannedCluster {
    let planner: PlacementPlanner
    let factor: Int
    var nodes: [PlacementPlanner.Node] = []
    var groups: [PlacementPlanner.Group] = []
    var moves = 0

    init(factor: Int, nodes count: Int, groups groupCount: Int, sites: Int) {
        self.factor = factor
        planner = PlacementPlanner(replicationFactor: factor)
        for number in 1...count { add(UInt64(number), sites: sites) }
        groups = (1...UInt32(groupCount)).map {
            .init(GroupID($0), voters: (1...UInt64(min(factor, count))).map { NodeID($0) })
        }
    }

    mutating func add(_ number: UInt64, sites: Int) {
        nodes.append(.init(NodeID(number), site: sites == 0 ? "" : "site-\(number % UInt64(sites))"))
    }

    var staying: [NodeID] { nodes.filter(\.isStaying).map(\.id) }

    /// Carries out a move, if there is one.
    ///
    /// - Returns: whether there was.
    mutating func step() -> Bool {
        guard let move = planner.nextMove(nodes: nodes, groups: groups) else { return false }
        moves += 1
        let factor = factor
        switch move {
        case .addLearner(let id, let node):
            #expect(groups.allSatisfy { $0.learners.isEmpty }, "one group at a time")
            change(id) { group in
                #expect(!(group.voters + group.learners).contains(node), "never two replicas on one node")
                group.learners.append(node)
            }
        case .promote(let id, let node):
            change(id) { group in
                #expect(group.ready.contains(node) && group.voters.count < factor)
                group.learners.removeAll { $0 == node }
                group.voters.append(node)
            }
        case .replace(let id, let old, let new):
            change(id) { group in
                #expect(group.ready.contains(new) && group.voters.contains(old))
                group.learners.removeAll { $0 == new }
                group.voters.removeAll { $0 == old }
                group.voters.append(new)
            }
        case .remove(let id, let node):
            change(id) { group in
                #expect(!group.voters.contains(node) || group.voters.count > factor, "no vote is lost without need")
                group.learners.removeAll { $0 == node }
                group.voters.removeAll { $0 == node }
            }
        }
        return true
    }

    private mutating func change(_ id: GroupID, _ body: (inout PlacementPlanner.Group) -> Void) {
        guard let index = groups.firstIndex(where: { $0.id == id }) else {
            Issue.record("a move of group \(id), which is not there")
            return
        }
        body(&groups[index])
        groups[index].ready.formIntersection(groups[index].learners)
    }

    mutating func catchUp() {
        for index in groups.indices { groups[index].ready = Set(groups[index].learners) }
    }

    /// Goes on until nothing is to be done.
    mutating func rest(within limit: Int) {
        for _ in 0..<limit {
            catchUp()
            if !step() { return }
        }
        Issue.record("no rest after \(limit) moves: \(groups)")
    }

    func checkAtRest() {
        let staying = staying
        var loads = Dictionary(uniqueKeysWithValues: staying.map { ($0, 0) })
        for group in groups {
            #expect(group.learners.isEmpty)
            #expect(Set(group.voters).count == group.voters.count)
            if staying.count >= factor {
                #expect(group.voters.count == factor && group.voters.allSatisfy(staying.contains), "\(group)")
            }
            for voter in group.voters { loads[voter, default: 0] += 1 }
            let sites = Set(nodes.filter { staying.contains($0.id) }.map(\.site))
            let used = Set(nodes.filter { group.voters.contains($0.id) }.map(\.site))
            if staying.count >= factor { #expect(used.count == min(sites.count, factor), "\(group) at \(used)") }
        }
        guard nodes.allSatisfy({ $0.site.isEmpty }), staying.count >= factor else { return }
        #expect((loads.values.max() ?? 0) - (loads.values.min() ?? 0) <= 1, "\(loads)")
    }
}

@Suite struct PlacementPlannerTests {
    @Test func `a cluster that grows from three to five nodes spreads its groups, one move at a time`() {
        var cluster = PlannedCluster(factor: 3, nodes: 3, groups: 5, sites: 0)
        var hasMoved = cluster.step()
        #expect(!hasMoved, "nothing is to be done with three nodes")

        for number in 4...5 as ClosedRange<UInt64> { cluster.add(number, sites: 0) }
        hasMoved = cluster.step()
        #expect(hasMoved)
        hasMoved = cluster.step()
        #expect(!hasMoved, "the learner has to catch up first")
        cluster.rest(within: 100)

        cluster.checkAtRest()
        #expect(cluster.moves <= 12, "no more than two moves for each of six replicas")
    }

    @Test func `a node that is to be removed ends without replicas, and keeps its votes until then`() {
        var cluster = PlannedCluster(factor: 3, nodes: 5, groups: 4, sites: 0)
        cluster.rest(within: 100)
        cluster.nodes[0].isStaying = false

        cluster.rest(within: 100)

        cluster.checkAtRest()
        #expect(cluster.groups.allSatisfy { !$0.voters.contains(NodeID(1)) })
    }

    @Test func `without another node a replica stays where it is`() {
        var cluster = PlannedCluster(factor: 3, nodes: 3, groups: 2, sites: 0)
        cluster.nodes[2].isStaying = false
        let hasMoved = cluster.step()
        #expect(!hasMoved)
        #expect(cluster.groups.allSatisfy { $0.voters.count == 3 })
    }

    @Test(arguments: UInt64(1)...200)
    func `whatever nodes do, the groups come to rest where they should be`(seed: UInt64) {
        var generator = SplitMix64(seed: seed)
        let sites = [0, 0, 2, 3, 4][generator.next(below: 5)]
        var cluster = PlannedCluster(
            factor: [1, 3, 3, 5][generator.next(below: 4)],
            nodes: 1 + generator.next(below: 7),
            groups: 1 + generator.next(below: 12),
            sites: sites
        )
        for _ in 0..<60 {
            switch generator.next(below: 12) {
            case 0 where cluster.nodes.count < 12: cluster.add(UInt64(cluster.nodes.count + 1), sites: sites)
            case 1:
                let place = generator.next(below: cluster.nodes.count)
                cluster.nodes[place].isStaying.toggle()
            case 2...5: cluster.catchUp()
            default: _ = cluster.step()
            }
        }
        cluster.rest(within: 2_000)
        cluster.checkAtRest()
    }
}
