package import Basics

/// The verdict on the members: one is healthy if it has the data, as the leaders of its groups see it. Every node
/// derives it from the same reports (`docs/internals/raft.md`).
package struct HealthVerdict: Sendable {
    /// From best to worst.
    package enum Condition: Comparable, Sendable {
        case healthy
        /// No leader reports on it.
        case unknown
        case behind
        /// It does not run, or a leader does not hear it.
        case down
    }

    /// One member, with its worst condition in any group.
    package struct Member: Sendable {
        package let node: NodeID
        package private(set) var condition = Condition.healthy
        /// Nil if it is healthy.
        package private(set) var reason: String?
        /// Its condition in each of its groups.
        package fileprivate(set) var replicas: [GroupID: Condition] = [:]
        /// How many committed entries it lacks, in the groups where a leader knows that.
        package fileprivate(set) var lag: [GroupID: UInt64] = [:]
        /// Why it is behind with a log although it runs; nil if it is not.
        package fileprivate(set) var logDelay: String?
        /// Whether a leader has seen it behind for more than a moment.
        package fileprivate(set) var isLate = false
        fileprivate(set) var hasStorageTrouble = false
        fileprivate(set) var hasOtherHistory = false

        fileprivate init(_ node: NodeID) { self.node = node }

        /// Its lag by group, with what the observer has measured itself. Empty if the lag in any group is unknown,
        /// since readers show the largest.
        package func lag(given measured: [GroupID: UInt64]) -> [GroupID: UInt64] {
            let credible = measured.filter { group, entries in
                switch replicas[group] ?? .healthy {
                case .healthy: true
                // A replica that receives nothing believes that it lacks nothing.
                case .behind: entries > 0
                // A new leader assumes that a silent member lacks the whole log.
                case .unknown, .down: false
                }
            }
            let known = credible.merging(lag) { max($0, $1) }
            return replicas.allSatisfy { $0.value == .healthy || known[$0.key] != nil } ? known : [:]
        }

        fileprivate mutating func note(_ found: Condition, in group: GroupID? = nil, _ text: String) {
            if let group { replicas[group] = max(found, replicas[group] ?? .healthy) }
            if found == .behind, group != nil { logDelay = logDelay ?? "node \(node) \(text)" }
            guard found > condition else { return }
            condition = found
            reason = "node \(node) \(text)"
        }
    }

    /// By id. Empty until the node knows the members.
    package private(set) var members: [Member]
    /// Why some node is held; nil if none is.
    package let hold: String?
    /// The latest report of each group's leader.
    let leads: [GroupID: (leader: NodeID, replica: ReplicaProgress)]

    /// Why a group that has a leader can commit nothing.
    let standstills: [GroupID: String]
    /// Why no group of instances can commit, if that is not only for want of leaders.
    package private(set) var standstill: String?

    /// - Parameter earlierCommits: the commit indexes of some seconds ago.
    init(_ picture: ClusterHealth, earlierCommits: [GroupID: LogIndex] = [:], standstills: [GroupID: String] = [:]) {
        (leads, self.standstills) = (picture.leads, standstills)
        let findings = picture.nodes.flatMap { $0.heartbeat?.findings ?? [] }
        hold = findings.first { $0.isOf(.held) }?.summary
        members = picture.nodes.map { Member($0.node) }
        let groups = picture.groups.keys.sorted()
        let hasQuorum = picture.hasQuorum == true
        for (place, entry) in picture.nodes.enumerated() {
            var member = members[place]
            Self.judgeLiveness(of: &member, entry.liveness, hasQuorum: hasQuorum)
            for group in groups { judge(&member, entry, in: group, picture) }
            if let heartbeat = entry.heartbeat { Self.judge(&member, byOwn: heartbeat, earlierCommits) }
            members[place] = member
        }
        if leads.keys.allSatisfy({ $0 == .cluster || standstills[$0] != nil }) { standstill = standstillTexts.last }
    }

    package subscript(node: NodeID) -> Member? { members.first { $0.node == node } }

    package var isHealthy: Bool { hold == nil && members.allSatisfy { $0.condition == .healthy } }

    /// One for each reason, since a cluster may have many groups.
    var standstillTexts: [String] {
        let groups = Dictionary(grouping: standstills.keys.sorted()) { standstills[$0] ?? "" }
        return groups.sorted { $0.value[0] < $1.value[0] }.map { reason, groups in
            let names =
                groups.count > 3 ? "\(groups.count) groups" : groups.map { "group \($0)" }.joined(separator: ", ")
            return "nothing can be committed in \(names): \(reason)"
        }
    }

    private static func judgeLiveness(of member: inout Member, _ liveness: Liveness, hasQuorum: Bool) {
        switch liveness {
        case .up, .unreachable: break
        case .unknown: member.note(.unknown, "has not been heard yet")
        case .stopped: member.note(.down, "was stopped")
        case .silent where !hasQuorum:
            member.note(.unknown, "is not heard, but this node may be the one that is cut off")
        case .crashed, .silent: member.note(.down, "does not respond")
        }
    }

    private func judge(
        _ member: inout Member,
        _ entry: ClusterHealth.Entry,
        in group: GroupID,
        _ picture: ClusterHealth
    ) {
        let lead = leads[group]
        let heartbeat = lead.flatMap { picture[$0.leader]?.heartbeat }
        guard let lead, let heartbeat, !lead.replica.followers.isEmpty else {
            guard picture.groups[group]?.contains(where: { $0.node == entry.node }) == true else { return }
            member.replicas[group] = .healthy
            // A single server replicates nothing.
            guard picture.nodes.count > 1 else { return }
            return member.note(.unknown, in: group, "may be behind: no leader of group \(group) reports on it")
        }
        guard let report = lead.replica.followers.first(where: { $0.node == entry.node }) else { return }
        member.replicas[group] = .healthy
        let missing = UInt64(lead.replica.commitIndex.distance(from: report.match))
        if report.match != .zero { member.lag[group] = missing }
        guard lead.leader != entry.node else { return }
        let leader = "node \(lead.leader), which leads group \(group)"
        // The observer may have noticed a failure before the leader.
        let isRunning = entry.liveness == .up || entry.liveness == .unreachable
        switch isRunning ? heartbeat.liveness(of: entry.node) ?? .unknown : entry.liveness {
        case .up, .unreachable: break
        case .unknown: return member.note(.unknown, in: group, "has not been heard yet by \(leader)")
        case .stopped, .crashed, .silent: return member.note(.down, in: group, "is not heard by \(leader)")
        }
        let entries = missing == 1 ? "1 entry" : "\(missing) entries"
        let text: String
        switch report.state {
        case .current: return
        case .catchingUp where report.match == .zero: text = "has acknowledged no entry to \(leader)"
        case .catchingUp: text = "is catching up with group \(group): it lacks \(entries)"
        case .late: text = "is more than 5 s behind in receiving the log of group \(group): it lacks \(entries)"
        case .copying: text = "is fetching a copy of group \(group)"
        }
        member.isLate = member.isLate || report.state != .catchingUp
        member.note(.behind, in: group, text)
    }

    /// Only the member knows what it has applied, and what it has of the data that travels beside the log.
    private static func judge(_ member: inout Member, byOwn heartbeat: Heartbeat, _ commits: [GroupID: LogIndex]) {
        for replica in heartbeat.replicas {
            guard let committed = commits[replica.group], replica.appliedIndex < committed else { continue }
            let step = replica.commitIndex < committed ? "receiving" : "applying"
            let text =
                "is more than 5 s behind in \(step) the log of group \(replica.group): "
                + "it is at entry \(replica.appliedIndex) of \(committed)"
            member.note(.behind, in: replica.group, text)
        }
        member.hasStorageTrouble = heartbeat.hasStorageTrouble
        member.hasOtherHistory = heartbeat.findings.contains { $0.isOf(.otherHistory) }
        if heartbeat.storesNoEntries { member.note(.behind, "stores no entries: its disk is nearly full") }
        if heartbeat.findings.contains(where: { $0.isOf(.replicaLag) }) {
            member.note(.behind, "lacks the content of some objects")
        }
    }
}
