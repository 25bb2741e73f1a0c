import CommandLineClient
import JSON

/// A cluster's members and groups as one of its nodes sees them.
struct ClusterView: Sendable {
    struct Member: Sendable {
        let node: Int
        let address: String
        /// `voter`, `learner`, `joining` or `leaving`.
        let role: String
        /// Empty if it has none.
        let site: String
        /// The groups in which the placement table has given it a vote.
        let placedVotes: [Int]
        /// Whether the placement table has it at the main site, perhaps without any vote.
        let isAtMainSite: Bool
        let isConnected: Bool
        /// `healthy`, `unknown`, `behind` or `down`; empty if the server does not report it.
        let health: String
        let leads: [Int]
        /// Entries by group, where that is known.
        let lag: [(group: Int, entries: Int)]
        let clockOffsetMilliseconds: Int?
        /// Its role in each group; empty if the server does not report it.
        let roles: [(group: Int, role: String)]

        /// The furthest it is behind in any group; nil when that is not known.
        var largestLag: Int? { lag.map(\.entries).max() }
        var isHealthy: Bool { isConnected && (health.isEmpty || health == "healthy") }
        /// Whether it has a vote in any group, and so counts towards a quorum.
        var hasVote: Bool {
            (roles.map(\.role) + [role]).contains { $0 == "voter" || $0 == "leaving" }
        }

        init?(_ listed: ListedClusterMember) {
            guard let node = Int(exactly: listed.nodeID), node > 0 else { return nil }
            self.node = node
            // A server's response is untrusted, and goes to a terminal.
            address = TerminalText.sanitized(listed.address)
            role = TerminalText.sanitized(listed.role)
            site = TerminalText.sanitized(listed.site ?? "")
            placedVotes = (listed.votesIn ?? []).map { Int($0) }
            isAtMainSite = listed.isStandby == false
            isConnected = listed.isConnected
            health = listed.health ?? ""
            leads = listed.leads.map { Int($0) }
            lag = listed.lag.map { (Int($0.group), Int(clamping: $0.entries)) }
            clockOffsetMilliseconds = listed.clockOffsetMilliseconds.map { Int($0) }
            roles = listed.groups.map { (Int($0.group), TerminalText.sanitized($0.role)) }
        }
    }

    let address: String
    let status: ClusterStatusMessage
    let statusDocument: JSONValue
    let membersDocument: JSONValue
    let members: [Member]
    /// Nil until it is known, if the server's status has none.
    var verdict: ServerVerdict?
    /// The placement of groups; nil if it was not requested.
    var placement: JSONValue?

    init(address: String, status: JSONValue, members: JSONValue) {
        self.address = address
        self.status = status.read(as: ClusterStatusMessage.self)
        statusDocument = status
        verdict = ServerVerdict(self.status.judged)
        membersDocument = members
        self.members = Self.members(members)
    }

    static func members(_ document: JSONValue) -> [Member] {
        document.items(as: ListedClusterMember.self).compactMap { Member($0) }
    }

    /// Why removing a member would leave the cluster without a quorum; nil if it would not.
    func objection(toRemoving node: Int) -> String? {
        guard members.contains(where: { $0.node == node && $0.hasVote }) else { return nil }
        let rest = members.filter { $0.hasVote && $0.node != node }
        let connected = rest.count(where: \.isConnected)
        let majority = rest.count / 2 + 1
        if rest.isEmpty { return "node \(node) is the only voter" }
        guard connected < majority else { return nil }
        return "without node \(node) there are \(rest.count) voters, of which only \(connected) are connected and "
            + "\(majority) are needed: the cluster would stop"
    }

    /// Whether a single voter would be left of two that are both there.
    func leavesOneVoter(removing node: Int) -> Bool {
        let voters = members.filter(\.hasVote)
        return voters.count == 2 && voters.contains { $0.node == node && $0.isConnected }
    }

    /// Whether more than one group keeps instances, so that there is a placement to ask for.
    var hasSeveralGroups: Bool { status.groups.count > 2 }

    /// Moves are not a finding, because they do not reduce redundancy.
    private var placementLine: String? {
        guard let placement = placement.map({ Placement(document: $0) }), !placement.isSettled else { return nil }
        return "  placement: \(TerminalText.sanitized(placement.progress))"
    }

    /// The cluster's feature level, and the members that keep it from rising; nil if the server does not report it.
    /// This is not a finding, since it is normal during an upgrade.
    private var levelLine: String? {
        let (level, supported) = (status.featureLevel, status.supportedFeatureLevel)
        guard level > 0 else { return nil }
        if status.isLevelKept == true {
            return "  feature level \(level), kept until: thalweg cluster upgrade --finish"
        }
        let holders = status.heldBackBy.map { "node \($0)" }
        guard supported > level, !holders.isEmpty else { return "  feature level \(level)" }
        return "  feature level \(level); \(supported) once these run a version that supports it: "
            + holders.joined(separator: ", ")
    }

    // MARK: Texts

    /// The whole answer as one JSON document.
    var document: JSONValue {
        var fields = JSONFields()
        fields["url"] = .string(address)
        verdict?.write(to: &fields)
        fields["survivableLosses"] = survivableLosses.map { .integer($0) } ?? .null
        fields["status"] = statusDocument
        fields["members"] = membersDocument.member("items") ?? .array([])
        if let placement { fields["placement"] = placement }
        return fields.value
    }

    func lines(width: Int?, style: TextStyle) -> [String] {
        let word = verdict?.heading(style) ?? "UNKNOWN"
        let cluster = TerminalText.sanitized(status.clusterID)
        let version = TerminalText.sanitized(status.version)
        var lines = ["\(word)  cluster \(cluster), seen by node \(status.nodeID) (\(version))"]
        if let level = levelLine { lines.append(level) }
        lines += siteLines
        if let placementLine { lines.append(placementLine) }
        lines += lossLines
        lines += (verdict?.findings ?? []).map { "  - " + $0 }
        lines.append("")
        lines += memberLines(width: width, style: style)
        lines.append("")
        var table = Table([
            .number("GROUP"), .number("LEADER"), .text("THIS NODE"), .number("TERM").dropped(2),
            .number("COMMITTED").dropped(1),
            .number("APPLIED"), .number("BEHIND"), .number("HEARD"), .text("DIGEST"), .number("AS OF"),
        ])
        for group in status.groups {
            let digest = group.digest ?? ""
            let hasReplica = group.role != "none" || group.appliedIndex != 0
            // A replica that is cut off cannot know what it lacks.
            let hearsLeader = group.leader != nil && group.leaderSilenceMilliseconds ?? 0 <= 5_000
            let leader: String = group.leader.map { String($0) } ?? "none"
            let silence: String = group.leaderSilenceMilliseconds.map { "\($0) ms" } ?? "-"
            table.append([
                String(group.group), leader, group.role, String(group.term), String(group.commitIndex),
                hasReplica ? String(group.appliedIndex) : "-",
                hasReplica && hearsLeader ? TerminalText.grouped(Int(clamping: group.behind)) : "-", silence,
                // Enough to see that two differ.
                digest.isEmpty ? "-" : width == nil ? digest : String(digest.prefix(6)),
                digest.isEmpty ? "-" : String(group.digestIndex),
            ])
        }
        return lines + Self.styled(table, width: width, style: style)
    }

    func memberLines(width: Int?, style: TextStyle) -> [String] {
        var table = Table([
            .key("NODE"), .text("ADDRESS"), .text("ROLE"), .text("CONNECTED"), .text("LEADS"), .number("BEHIND"),
            .number("CLOCK"),
        ])
        for member in members {
            table.append([
                String(member.node), member.address.isEmpty ? "-" : member.address, member.role,
                member.isConnected ? "yes" : "no",
                member.leads.isEmpty ? "-" : member.leads.map { String($0) }.joined(separator: ","),
                member.largestLag.map { TerminalText.grouped($0) } ?? "-",
                member.clockOffsetMilliseconds.map { "\($0 > 0 ? "+" : "")\($0) ms" } ?? "-",
            ])
        }
        return Self.styled(table, width: width, style: style)
    }

    static func styled(_ table: Table, width: Int?, style: TextStyle) -> [String] {
        let lines = table.lines(fitting: width)
        guard let heading = lines.first else { return [] }
        return [style.strong(heading)] + lines.dropFirst()
    }
}
