import Basics

/// Finds cluster-wide problems from one node's view.
struct ClusterChecks {
    let picture: ClusterHealth
    let policy: AlarmPolicy
    let verdict: HealthVerdict
    let registry: AlarmRegistry
    let drilledNodes: Set<NodeID>
    let overdueNodes: Set<NodeID>
    let kinds: AlarmKinds

    var findings: [Finding] {
        let quorum = quorum
        let sites = lostSites
        let present = Set((quorum + sites).map(\.id))
        // A cause that is over still inhibits until it clears: the nodes of a site do not all return at once.
        func inhibited(_ finding: Finding, site: String? = nil) -> Finding {
            let causes = [Self.quorumLost(""), site.map { Self.siteLost($0, "") }].compactMap { $0?.id }
            var finding = finding
            finding.inhibitedBy = causes.first { present.contains($0) || registry[$0].map(isInhibiting) == true }
            return finding
        }
        let absences = picture.nodes.compactMap { entry in
            absence(of: entry).map { inhibited($0, site: entry.member.site) }
        }
        let consequences = (sites + leaderless + singleCopy).map { inhibited($0) }
        let backup = backup
        let reported = picture.nodes.flatMap { $0.heartbeat?.findings ?? [] }.map { finding in
            var finding = finding
            if finding.isOf(.backupOld) { finding.inhibitedBy = backup.first?.id }
            if finding.isOf(.held) { finding.inhibitedBy = hold(explaining: finding) }
            return kinds[finding.kind]?.needsQuorum == true ? inhibited(finding) : finding
        }
        return Array(
            [quorum, absences, consequences, brokenLinks, lags, differences, backup, incidents, reported].joined()
        )
    }

    /// Whether it is unknown if the problem is over, because the affected node is not responding.
    func isUndecided(_ finding: Finding) -> Bool {
        guard let entry = picture.nodes.first(where: { $0.node.source == finding.source }) else { return false }
        if finding.isOf(.replicaLag) { return verdict[entry.node]?.condition != .healthy }
        let isAbsence = finding.isOf(.nodeDown) || finding.isOf(.nodeAway)
        return isAbsence ? entry.liveness == .unknown || entry.liveness.isDown : entry.heartbeat == nil
    }

    private static func quorumLost(_ text: String) -> Finding {
        AlarmKind.quorumLost.finding(.critical, "cluster", text)
    }

    private static func siteLost(_ site: String, _ text: String) -> Finding {
        AlarmKind.siteLost.finding(.critical, "site-\(site)", text)
    }

    private static func list(_ entries: [ClusterHealth.Entry]) -> String {
        (entries.count == 1 ? "node " : "nodes ") + entries.map { "\($0.node)" }.joined(separator: ", ")
    }

    // MARK: Nodes

    /// A node in a minority cannot tell silent peers from being cut off itself.
    private func isDown(_ entry: ClusterHealth.Entry) -> Bool {
        entry.liveness == .crashed || entry.liveness == .silent && picture.hasQuorum == true
    }

    private func absence(of entry: ClusterHealth.Entry) -> Finding? {
        let node = entry.node
        if overdueNodes.contains(node) {
            return .nodeDown(
                entry.member,
                "Node \(node) was stopped to restart, and has not come back.",
                isDrill: false
            )
        }
        if entry.liveness == .stopped {
            return AlarmKind.nodeAway.finding(.warning, node.source, "Node \(node) was stopped and has not come back.")
        }
        guard isDown(entry) else { return nil }
        let why = entry.liveness == .crashed ? "its process is gone, but its host answers" : "its host is silent"
        let running = picture.voters.count { $0.liveness == .up || $0.liveness == .unreachable }
        let text = "Node \(node) is down: \(why). Voters up: \(running) of \(picture.voters.count)."
        return .nodeDown(entry.member, text, isDrill: drilledNodes.contains(node))
    }

    private var lostSites: [Finding] {
        Set(picture.nodes.compactMap { $0.member.site }).sorted().compactMap { site in
            let nodes = picture.nodes.filter { $0.member.site == site }
            // Of a site with one node, that node's alarm says more.
            guard nodes.count > 1, nodes.contains(where: isDown),
                nodes.allSatisfy({ isDown($0) || $0.liveness == .stopped })
            else { return nil }
            var lost = Self.siteLost(site, "Site \(site) is lost: \(Self.list(nodes)) are down.")
            // As for a single learner. If only the link is cut, that site pages by itself.
            if !nodes.contains(where: \.member.isVoter) { lost.severity = .warning }
            return lost
        }
    }

    private var brokenLinks: [Finding] {
        let running = picture.nodes.filter { $0.liveness == .up || $0.liveness == .unreachable }
        return running.flatMap { one in
            running.filter { one.heartbeat?.liveness(of: $0.node)?.isDown == true }.map { other in
                let (low, high) = (min(one.node, other.node), max(one.node, other.node))
                let text = "Node \(one.node) gets no heartbeats from node \(other.node), although both are running."
                return AlarmKind.linkDown.finding(.warning, "link-\(low)-\(high)", text)
            }
        }
    }

    // MARK: Groups

    private var quorum: [Finding] {
        guard picture.hasQuorum == false, picture.leaders[.cluster] ?? picture.observer == picture.observer else {
            return []
        }
        let missing = Self.list(picture.voters.filter { $0.liveness != .up })
        let isVoter = picture.voters.contains { $0.node == picture.observer }
        let remark = isVoter ? "" : " It has no vote, so the cluster may still be serving."
        return [Self.quorumLost("Node \(picture.observer) has no quorum: it cannot reach \(missing).\(remark)")]
    }

    private var leaderless: [Finding] {
        guard picture.hasQuorum == true, picture.isComplete else { return [] }
        return picture.leaderlessGroups.map {
            AlarmKind.noLeader.finding(.critical, "group-\($0)", "Group \($0) has no leader and accepts no commands.")
        }
    }

    private var singleCopy: [Finding] {
        let copies = picture.nodes.filter { !isDown($0) && $0.heartbeat?.hasStorageTrouble != true }
        for (group, members) in picture.groups.sorted(by: { $0.key < $1.key }) where members.count > 1 {
            let left = copies.filter { copy in members.contains { $0.node == copy.node } }
            guard left.count == 1 else { continue }
            let what = group == .cluster ? "the cluster's data" : "group \(group)"
            let text = "Only \(Self.list(left)) still has an intact copy of \(what)."
            return [AlarmKind.singleCopy.finding(.critical, "cluster", text)]
        }
        return []
    }

    private var lags: [Finding] {
        verdict.members.compactMap { member in
            member.logDelay.map { AlarmKind.replicaLag.finding(.warning, member.node.source, "N\($0.dropFirst()).") }
        }
    }

    // MARK: Maintenance

    private var differences: [Finding] {
        let heartbeats = picture.nodes.compactMap { $0.heartbeat }
        let level = heartbeats.map { $0.supportedLevel }.max() ?? 0
        let channels = Set(heartbeats.flatMap { $0.channels })
        var found: [Finding] = []
        for entry in picture.nodes {
            guard let heartbeat = entry.heartbeat else { continue }
            if heartbeat.supportedLevel < level {
                let text = "Node \(entry.node) supports feature level \(heartbeat.supportedLevel), others \(level)."
                found.append(AlarmKind.featureLevel.finding(.warning, entry.node.source, text))
            }
            if let missing = channels.subtracting(heartbeat.channels).min() {
                let text = "Node \(entry.node) lacks the channel '\(missing)', so it cannot send notifications to it."
                found.append(AlarmKind.channelsDiffer.finding(.warning, entry.node.source, text))
            }
        }
        return found
    }

    private var incidents: [Finding] {
        var open: Int64 = 0
        for heartbeat in picture.nodes.compactMap({ $0.heartbeat }) { open += Int64(heartbeat.openIncidents) }
        guard open > policy.openIncidents else { return [] }
        let text = "Open incidents: \(open), above the threshold of \(policy.openIncidents)."
        return [AlarmKind.incidents.finding(.warning, "engine", text)]
    }

    /// No location has a recent backup. That inhibits the alarms about each of them.
    private var backup: [Finding] {
        guard let age = picture.nodes.compactMap({ $0.heartbeat?.backupAgeSeconds }).min(),
            age > policy.backupAgeSeconds
        else { return [] }
        return [AlarmKind.backupOld.finding(.warning, "cluster", "No backup was made for \(spoken(seconds: age)).")]
    }
}
