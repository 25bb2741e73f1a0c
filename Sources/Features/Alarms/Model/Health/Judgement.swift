import Basics
package import Gateway

/// How the cluster is, as one node sees it. Nothing else judges that: routes, metrics, commands and pages only show it.
package struct Judgement: Sendable {
    /// From best to worst.
    package enum Verdict: Comparable, CaseIterable, Sendable {
        case healthy
        /// It serves, but something needs attention.
        case degraded
        /// Commands fail, at least in one group or on this node.
        case unhealthy
    }

    /// What a finding is about.
    package enum Subject: String, CaseIterable, Sendable {
        case commands, hold, peers, replication, storage, clock, members, voters
    }

    package struct Finding: Hashable, Sendable {
        package let verdict: Verdict
        package let subject: Subject
        package let node: UInt64?
        package let text: String
    }

    /// What the node knows.
    package struct Facts: Sendable {
        package var status: ClusterStatus
        package var members: [MemberStatus]
        /// Nil on a server that does not monitor its nodes.
        package var health: HealthVerdict?
        package var notReadyReason: String?
        package var lagReason: String?
        /// Why this node is held, which it knows before any heartbeat says so.
        package var hold: String?

        package init(status: ClusterStatus, members: [MemberStatus]) { (self.status, self.members) = (status, members) }
    }

    /// A node whose clock is further off may not lead.
    private static let clockLimitMilliseconds = 500

    package let facts: Facts
    /// Worst first.
    package private(set) var findings: [Finding] = []

    package init(_ facts: Facts) {
        self.facts = facts
        judgeCommands()
        if let hold = facts.hold ?? facts.health?.hold, hold != facts.notReadyReason { note(.hold, hold) }
        judgeMembers()
        judgeClocks()
        judgeVoters()
        judgeGroups()
    }

    package var verdict: Verdict { findings.first?.verdict ?? .healthy }

    /// Whether a replica of a connected member does its work. A leader does unless requests fail.
    package func isHealthy(_ group: GroupStatus, on node: UInt64, isLeader: Bool) -> Bool {
        guard group.isHealthy || node != facts.status.nodeID else { return false }
        if isLeader { return facts.health?.standstills[group.group] == nil }
        return facts.health?[NodeID(node)]?.replicas[group.group] ?? .healthy == .healthy
    }

    private var voters: [MemberStatus] { facts.members.filter(\.hasVote) }

    private mutating func note(_ subject: Subject, of node: UInt64? = nil, _ text: String) {
        guard !findings.contains(where: { $0.text == text }) else { return }
        let verdict: Verdict = subject == .commands ? .unhealthy : .degraded
        findings.append(Finding(verdict: verdict, subject: subject, node: node, text: text))
    }

    private mutating func judgeCommands() {
        let own = facts.status.nodeID
        for group in facts.status.groups {
            if group.leader == nil, !group.isLeader {
                note(.commands, "group \(group.group) has no leader that node \(own) knows of")
            }
            if group.state == .disputed {
                let text = "the members' states of group \(group.group) differ, what is read is marked degraded: "
                note(.commands, text + (group.stateReason ?? ""))
            }
        }
        let standstills = facts.health?.standstillTexts ?? []
        for text in standstills { note(.commands, text) }
        if let reason = facts.notReadyReason, !standstills.contains(reason) {
            note(.commands, "node \(own) takes no commands: \(reason)")
        }
        let (connected, majority) = (voters.count(where: \.isConnected), voters.count / 2 + 1)
        guard !voters.isEmpty, connected < majority else { return }
        note(
            .commands,
            "no quorum: \(connected) of \(voters.count) voters are connected, \(majority) are needed; "
                + "start the others, searches with ?consistency=stale go on"
        )
    }

    private mutating func judgeMembers() {
        let own = facts.status.nodeID
        if let lag = facts.lagReason { note(.replication, of: own, lag) }
        let connected = voters.count(where: \.isConnected)
        // A silent connection is closed only after a while, so the count may be too high once commands fail.
        if verdict != .unhealthy, connected == voters.count / 2 + 1, connected < voters.count {
            note(.peers, "\(connected) of \(voters.count) voters are connected: the loss of one more stops the cluster")
        }
        let absent = facts.members.filter { !$0.isConnected }
        for member in absent {
            note(.peers, of: member.node, "node \(member.node) is not connected (\(member.address))")
        }
        for member in facts.health?.members ?? [] where !absent.contains(where: { $0.node == member.node.rawValue }) {
            let node = member.node.rawValue
            if let reason = member.reason { note(.replication, of: node, reason) }
            if member.hasOtherHistory {
                note(.storage, of: node, "node \(node) has found work that the cluster lacks; see: thalweg alarms")
            }
            guard member.hasStorageTrouble else { continue }
            note(.storage, of: node, "node \(node) has a critical alarm about its storage; see: thalweg alarms")
        }
        for group in facts.status.groups where group.state == .blocked || group.state == .repairing {
            let text = "the state of group \(group.group) on node \(own) is being repaired: \(group.stateReason ?? "")"
            note(.storage, of: own, text)
        }
    }

    /// Offsets are measured from this node, whose own clock may be the wrong one. So they are compared with the voters'
    /// median or, if there are too few for that, with the leader's clock.
    private mutating func judgeClocks() {
        let clocks = facts.members.compactMap { member in
            (member.node == facts.status.nodeID ? 0 : member.clockOffsetMilliseconds).map {
                (member: member, offset: $0)
            }
        }
        let ofVoters = clocks.filter(\.member.hasVote).map(\.offset).sorted()
        let ofLeader = clocks.first { !$0.member.leads.isEmpty }?.offset
        let reference = ofVoters.count >= 3 ? ofVoters[ofVoters.count / 2] : ofLeader ?? ofVoters.first ?? 0
        for (member, offset) in clocks where (offset &- reference).magnitude > Self.clockLimitMilliseconds {
            let remark = member.hasVote && member.leads.isEmpty ? "; it may not lead" : ""
            note(.clock, of: member.node, "the clock of node \(member.node) is \(offset &- reference) ms off\(remark)")
        }
    }

    private mutating func judgeVoters() {
        for member in facts.members {
            let node = member.node
            if member.role == "joining" || member.role == "leaving" {
                note(.members, of: node, "a change of the members is in progress: node \(node) is \(member.role)")
            }
            guard Set(member.roles.values).count > 1 else { continue }
            let roles = member.roles.sorted { $0.key < $1.key }.map { "\($0.value) in group \($0.key)" }
            let text = "node \(node) is not the same in every group (\(roles.joined(separator: ", ")))"
            note(.members, of: node, "\(text); repeat what you asked for, for example thalweg cluster promote \(node)")
        }
        // An even number of voters costs a machine and protects from nothing more.
        let count = voters.count
        guard count > 1, count.isMultiple(of: 2) else { return }
        let words = ["no failure", "one failure", "two failures", "three failures"]
        let tolerated = (count - 1) / 2
        let number = words.indices.contains(tolerated) ? words[tolerated] : "\(tolerated) failures"
        let (all, less) = count == 2 ? ("two", "one") : ("\(count)", "\(count - 1)")
        note(.voters, "\(all) voters tolerate \(number), just like \(less); add another")
    }

    /// Placed groups get their voters one by one, after the cluster has got its own.
    private mutating func judgeGroups() {
        guard voters.count >= 3 else { return }
        var counts: [GroupID: Int] = [:]
        for member in facts.members {
            for (group, role) in member.replicas ?? [:] where MemberStatus.votes(as: role) {
                counts[group, default: 0] += 1
            }
        }
        let weak = counts.filter { $0.value < 3 }.keys.sorted().map { "\($0)" }
        guard !weak.isEmpty else { return }
        let which = weak.count == 1 ? "group \(weak[0]) has" : "groups \(weak.joined(separator: ", ")) have"
        note(.members, "\(which) too few voters to survive the loss of a node; see: thalweg cluster plan")
    }
}

extension MemberStatus {
    /// Whether it has a vote in any group, and so counts towards a quorum.
    fileprivate var hasVote: Bool { (roles.values + [role]).contains(where: Self.votes) }

    fileprivate static func votes(as role: String) -> Bool { role == "voter" || role == "leaving" }
}
