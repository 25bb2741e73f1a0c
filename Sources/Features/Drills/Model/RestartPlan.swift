/// Decides what a restart in turn does next. It keeps no state: nodes and runners say whether they have had their turn,
/// so any node can make the next decision (`docs/internals/node.md`).
package struct RestartPlan: Sendable {
    /// Its raw value is the scenario of the drill that records it.
    package enum Purpose: String, CaseIterable, Sendable {
        case restart = "cluster-restart"
        case upgrade = "cluster-upgrade"
    }

    package struct Node: Sendable {
        package var id: UInt64
        package var isVoter = true
        package var isLeader = false
        /// Nil if it has not responded.
        package var report: RestartReport?
        /// Why it is down or behind.
        package var trouble: String?

        package init(_ id: UInt64) { self.id = id }
    }

    /// One that the cluster can restart.
    package struct Runner: Sendable {
        package var name: String
        package var hasRestarted: Bool

        package init(_ name: String, hasRestarted: Bool) {
            self.name = name
            self.hasRestarted = hasRestarted
        }
    }

    package enum Step: Hashable, Sendable {
        case wait(String)
        /// Once the node can stop.
        case restartNode(UInt64)
        case restartRunner(String)
        case fail(String)
        case done
    }

    package let purpose: Purpose
    /// Nil before the restart has begun.
    package let key: String?
    /// By id.
    package var nodes: [Node] = []
    /// Whether members are left out because they are away. They hold the feature level back.
    package var lacksMembers = false
    package var runners: [Runner] = []
    /// The cluster's feature level.
    package var level: UInt32 = 0

    package init(_ purpose: Purpose, key: String?) {
        self.purpose = purpose
        self.key = key
    }

    package var total: Int { nodes.count + runners.count }
    package var completed: Int { nodes.count(where: isDone) + runners.count(where: \.hasRestarted) }
    package var hasPendingNodes: Bool { !nodes.allSatisfy(isDone) }
    package var isLevelKept: Bool { nodes.contains { $0.report?.keepsLevel == true } }
    /// The highest feature level that all nodes support now.
    package var commonLevel: UInt32 { nodes.map { $0.report?.running.level ?? level }.min() ?? level }

    private func isDone(_ node: Node) -> Bool {
        guard let report = node.report else { return false }
        return purpose == .upgrade ? !report.isReplaced : key != nil && report.restartKey == key
    }

    /// Why no node may be stopped now; nil if all are up and have the data.
    package var delay: String? {
        for node in nodes {
            if node.report == nil { return "node \(node.id) does not respond" }
            if let trouble = node.report?.trouble { return "node \(node.id) is not ready: \(trouble)" }
            if let trouble = node.trouble { return trouble }
        }
        return nodes.isEmpty ? "the members are not known yet" : nil
    }

    /// Why it must not begin, given reports with a check; nil if it may.
    package var objection: String? {
        var first: (id: UInt64, release: RestartReport.Release)?
        for node in nodes {
            if let objection = node.report?.objection { return "Node \(node.id): \(objection)" }
            guard let report = node.report, let installed = report.installed else { continue }
            if purpose == .restart {
                guard installed != report.running else { continue }
                return "Node \(node.id) runs \(report.running.version), but has \(installed.version) installed. Run "
                    + "'thalweg cluster upgrade', which takes a backup first"
            }
            if let first, first.release != installed {
                return "Node \(first.id) has \(first.release.version) installed, but node \(node.id) has "
                    + "\(installed.version). Install the same package everywhere"
            }
            if installed.level > level + 1 {
                return "Release \(installed.version) cannot follow feature level \(level) directly. Finish the last "
                    + "upgrade with --finish, or upgrade to the release between them first"
            }
            first = first ?? (node.id, installed)
        }
        return nil
    }

    package var next: Step {
        for node in nodes {
            if let objection = node.report?.objection { return .fail("Node \(node.id): \(objection)") }
            if let report = node.report, key != nil, report.restartKey == key, report.isReplaced {
                return .fail("Node \(node.id) has restarted, but does not run the installed program. See its log")
            }
        }
        if let delay { return .wait(delay) }
        // The leader goes last, so that its leadership is transferred only once.
        let pending = nodes.filter { !isDone($0) }
        if let node = pending.first(where: { !$0.isVoter }) ?? pending.first(where: { !$0.isLeader }) ?? pending.first {
            return .restartNode(node.id)
        }
        if purpose == .upgrade, !isLevelKept, !lacksMembers, level < commonLevel {
            return .wait("the feature level has not risen to \(commonLevel) yet")
        }
        return runners.filter { !$0.hasRestarted }.map(\.name).min().map { .restartRunner($0) } ?? .done
    }
}
