import Basics
import DrillsModel
import Testing

@Suite struct RestartPlanTests {
    private static let old = RestartReport.Release("0.5.0", level: 5)
    private static let new = RestartReport.Release("0.6.0", level: 6)

    /// Three healthy voters, led by node 1.
    private static func plan(_ purpose: RestartPlan.Purpose, _ change: (inout RestartPlan) -> Void) -> RestartPlan {
        var plan = RestartPlan(purpose, key: "7")
        plan.level = 5
        for id: UInt64 in 1...3 {
            var report = RestartReport(running: old)
            report.isReplaced = purpose == .upgrade
            report.installed = purpose == .upgrade ? new : old
            var node = RestartPlan.Node(id)
            node.isLeader = id == 1
            node.report = report
            plan.nodes.append(node)
        }
        change(&plan)
        return plan
    }

    private static func upgradeNodes(_ plan: inout RestartPlan) {
        for place in plan.nodes.indices { plan.nodes[place].report = RestartReport(running: new) }
    }

    @Test func `each situation has its step`() {
        let cases: [(RestartPlan, RestartPlan.Step)] = [
            (Self.plan(.restart) { _ in }, .restartNode(2)),
            (Self.plan(.restart) { $0.nodes[2].isVoter = false }, .restartNode(3)),
            (Self.plan(.restart) { $0.nodes[1].report?.restartKey = "6" }, .restartNode(2)),
            (Self.plan(.restart) { $0.nodes[2].report = nil }, .wait("node 3 does not respond")),
            (Self.plan(.restart) { $0.nodes[2].trouble = "node 3 is behind" }, .wait("node 3 is behind")),
            (Self.plan(.upgrade, Self.upgradeNodes), .wait("the feature level has not risen to 6 yet")),
            (
                Self.plan(.upgrade) {
                    Self.upgradeNodes(&$0)
                    $0.nodes[1].report?.keepsLevel = true
                }, .done
            ),
            (
                Self.plan(.upgrade) {
                    Self.upgradeNodes(&$0)
                    $0.lacksMembers = true
                }, .done
            ),
            (
                Self.plan(.upgrade) { $0.nodes[1].report?.restartKey = "7" },
                .fail("Node 2 has restarted, but does not run the installed program. See its log")
            ),
        ]
        #expect(cases.map { $0.0.next } == cases.map { $0.1 })
    }

    @Test func `what cannot end well is refused before it begins`() {
        let cases: [(RestartPlan, String?)] = [
            (Self.plan(.restart) { _ in }, nil),
            (Self.plan(.restart) { $0.nodes[1].report?.installed = Self.new }, "Node 2 runs 0.5.0, but has 0.6.0"),
            (
                Self.plan(.upgrade) { $0.nodes[2].report?.installed = Self.old },
                "Node 1 has 0.6.0 installed, but node 3"
            ),
            (Self.plan(.upgrade) { $0.nodes[2].report?.objection = "no space" }, "Node 3: no space"),
            (Self.plan(.upgrade) { $0.level = 4 }, "Release 0.6.0 cannot follow feature level 4"),
        ]
        let found = cases.map { plan, start in plan.objection.map { String($0.prefix(start?.count ?? .max)) } }
        #expect(found == cases.map { $0.1 })
    }

    @Test func `every node restarts once and never beside another, however slowly they return`() {
        var faults: [String] = []
        for seed: UInt64 in 1...50 {
            var random = SplitMix64(seed: seed)
            var plan = Self.plan(.restart) { $0.runners = [.init("a", hasRestarted: false)] }
            var turns: [UInt64] = []
            for _ in 0..<1_000 where plan.next != .done {
                switch plan.next {
                case .restartNode(let id):
                    if plan.nodes.contains(where: { $0.report == nil }) { faults.append("\(seed): two are away") }
                    turns.append(id)
                    plan.nodes[Int(id) - 1].report = nil
                case .restartRunner:
                    turns.append(0)
                    plan.runners[0].hasRestarted = true
                default: break
                }
                let leader = Int.random(in: 0..<3, using: &random)
                for place in 0..<3 { plan.nodes[place].isLeader = place == leader }
                guard plan.nodes[leader].report == nil else { continue }
                plan.nodes[leader].report = RestartReport(running: Self.old)
                plan.nodes[leader].report?.restartKey = "7"
            }
            if turns.sorted() != [0, 1, 2, 3] || turns.last != 0 { faults.append("\(seed): \(turns)") }
        }
        #expect(faults == [])
    }
}
