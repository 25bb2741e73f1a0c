import Basics

/// What a node can judge from where it stands.
extension ClusterChecks {
    /// Whether the problem may last although this node finds no sign of it.
    ///
    /// - Parameter shared: the cluster's alarms.
    func isOutOfSight(_ finding: Finding, shared: AlarmRegistry) -> Bool {
        // A majority may still see what a minority does not.
        if picture.hasQuorum != true, shared[finding.id]?.isOpen == true { return true }
        switch finding.kind {
        case AlarmKind.quorumLost.name:
            return registry[finding.id]?.acknowledgedAt == nil && isReporterSilent(finding)
        case AlarmKind.siteLost.name:
            let nodes = picture.nodes.filter { $0.member.site.map { "site-\($0)" } == finding.source }
            return nodes.contains { $0.liveness == .unknown }
                && !nodes.contains { $0.liveness == .up || $0.liveness == .unreachable }
        case AlarmKind.noLeader.name:
            return picture.leaderlessGroups.contains { "group-\($0)" == finding.source }
        case AlarmKind.singleCopy.name:
            return picture.nodes.contains { $0.liveness == .unknown }
        case AlarmKind.backupOld.name where finding.source == "cluster":
            return picture.nodes.contains { $0.heartbeat == nil }
                && picture.nodes.allSatisfy { $0.heartbeat?.backupAgeSeconds == nil }
        default: return false
        }
    }

    /// Whether an alarm that has no finding now still explains others. One node's lost quorum explains nothing to a
    /// majority that does not hear that node.
    func isInhibiting(_ cause: AlarmRecord) -> Bool {
        cause.isOpen && !(cause.finding.isOf(.quorumLost) && isReporterSilent(cause.finding))
    }

    /// All nodes share a hold, so only the first of them notifies.
    func hold(explaining finding: Finding) -> String? {
        for entry in picture.nodes {
            guard let findings = entry.heartbeat?.findings else { continue }
            let id = AlarmKind.held.finding(.warning, entry.node.source, "").id
            if id == finding.id { return nil }
            if registry[id]?.isOpen == true || findings.contains(where: { $0.id == id }) { return id }
        }
        return nil
    }

    /// Whether the node that has lost its quorum may be cut off again. Only the summary names it, in every release.
    private func isReporterSilent(_ lostQuorum: Finding) -> Bool {
        picture.nodes.contains {
            ($0.liveness == .silent || $0.liveness == .unknown) && lostQuorum.summary.hasPrefix("Node \($0.node) ")
        }
    }
}
