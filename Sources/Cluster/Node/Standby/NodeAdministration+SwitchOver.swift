import Basics
import Gateway
import RaftCore
import ReplicaCore
import StateMachine
import Synchronization
import System

/// The planned switch-over to the standby site (`docs/internals/backups.md`).
extension NodeAdministration {
    func refusal(ofStandbyChange change: PlacementChange) -> RequestOutcome? {
        guard case .addStandby(let node) = change, groups.membership.configuration.allVoters.contains(node) else {
            return nil
        }
        return .impossible(reason: "node \(node) is a voter; a standby node joins with a new node id")
    }

    /// A node that has just joined is ready before it has applied the cluster's members and placement.
    func catchUpWithCluster(until deadline: ContinuousClock.Instant) async {
        let cluster = groups.cluster
        var isConfirmed = false
        while ContinuousClock.now < deadline, !Task.isCancelled {
            if !isConfirmed { isConfirmed = await cluster.requests.passReadBarrier(.current, timeout: .seconds(1)) }
            // The view is published after the barrier opens.
            let wanted = cluster.vitals.lastReadIndex.withLock { $0 }
            if isConfirmed, cluster.view.withLock({ $0.appliedIndex }) >= wanted { return }
            try? await Task.sleep(for: Self.pause)
        }
    }

    /// Moves the votes of all groups. The placement table's groups follow it by themselves; this call moves the others.
    func switchOver(to sites: [String], until deadline: ContinuousClock.Instant) async -> RequestOutcome {
        guard let link else { return .impossible(reason: "this server runs alone, so it has no standby site") }
        let labels = await link.sites.currentLabels(over: link)
        let members = groups.membership.configuration
        func nodes(at site: String) -> [NodeID] { StandbySite.nodes(at: site, of: members) { labels[$0]?.site } }
        if let unknown = sites.first(where: { nodes(at: $0).isEmpty }) {
            return .impossible(reason: "no member runs with '--site \(unknown)'; see 'thalweg cluster members'")
        }
        let target = Set(sites.flatMap(nodes))
        if let absent = target.sorted().first(where: { !link.reach.includes($0) }) {
            return .impossible(reason: "node \(absent) is not connected; start it, or remove it")
        }
        // An interrupted switch-over leaves the old leader as the only voter of its site. It can go on, or go back.
        let present = members.voters.filter(target.contains)
        let outside = members.voters.filter { !target.contains($0) }
        let isOneOfTwo = Set(outside.map { labels[$0]?.site }).count == 1
        let isGoingBack = present.count == 1 && (isOneOfTwo || members.learners.contains(where: target.contains))
        guard outside.count <= 1 || present.isEmpty || isGoingBack else {
            return .impossible(reason: "that site has voters already; name the standby site")
        }
        if let backlog = await awaitBacklog(of: target, hasVotes: !present.isEmpty, until: deadline) {
            return .tooEarly(reason: "the standby has not caught up: \(backlog); \(standing(of: target))")
        }
        if groups.placement.isInUse {
            let outcome = await edit(until: deadline) { survey throws(PlacementRefusal) in
                try survey.switchOver(to: target)
                return true
            }
            guard outcome == .done else { return outcome }
        }
        // An interrupted switch-over may have promoted only some.
        let chosen = groups.voters(among: present + target.subtracting(present).sorted())
        let voters = Set(present + chosen).sorted()
        while ContinuousClock.now < deadline, !Task.isCancelled {
            let unplaced = groups.placement.isInUse ? [groups.cluster] : groups.all.reversed()
            var isDone = groups.survey?.movesInProgress.isEmpty ?? true
            for runner in unplaced where await !moveVotes(of: runner, to: voters, link) { isDone = false }
            if isDone, groups.all.allSatisfy({ $0.topology.leader.map(target.contains) ?? false }) {
                return await awaitCopies(until: deadline)
            }
            try? await Task.sleep(for: Self.pause)
        }
        return .tooEarly(reason: "the switch-over has not finished: \(standing(of: target))")
    }

    /// Waits for the nodes to catch up, while nothing is changed. Returns soon, so that the client can show progress,
    /// and so that a command that was interrupted does not begin the switch-over later.
    ///
    /// - Parameter hasVotes: whether they vote already, so that waiting would only delay the end or the way back.
    /// - Returns: what they still lack; nil if nothing.
    private func awaitBacklog(of nodes: Set<NodeID>, hasVotes: Bool, until deadline: ContinuousClock.Instant) async
        -> String?
    {
        var backlog: String?
        await waitUntil(pause: Self.pause, deadline: min(deadline, .now + .seconds(2))) {
            backlog = hasVotes ? nil : services.lazy.compactMap { $0.backlog(of: nodes) }.first
            if backlog == nil, let group = groups.survey?.groupWithoutCopies(on: nodes) {
                backlog = "it has no current copy of group \(group)"
            }
            return backlog == nil
        }
        return backlog
    }

    /// How far a switch-over to these nodes has come.
    private func standing(of target: Set<NodeID>) -> String {
        let survey = groups.survey
        let voters = groups.all.map { (survey?.directory[$0.group]?.members ?? $0.topology.members).allVoters }
        let moved = voters.count { !$0.isEmpty && $0.allSatisfy(target.contains) }
        let begun = voters.count { $0.contains(where: target.contains) } - moved
        let leaderless = groups.all.count { $0.topology.leader == nil }
        var text = "\(moved) of \(voters.count) groups have moved"
        if begun > 0 { text += ", \(begun) are moving" }
        return text + (leaderless == 0 ? ", and all have a leader" : ", and \(leaderless) have no leader")
    }

    /// Only once the votes have moved does nothing more get acknowledged that the new site lacks.
    private func awaitCopies(until deadline: ContinuousClock.Instant) async -> RequestOutcome {
        for service in services {
            guard let lacking = await service.awaitCopies(until: deadline) else { continue }
            return .tooEarly(reason: "the switch-over has not finished, so keep the old site running: \(lacking)")
        }
        return .done
    }

    /// Takes one step.
    ///
    /// - Returns: whether the group had these voters already.
    private func moveVotes(of runner: GroupRunner, to voters: [NodeID], _ link: ClusterLink) async -> Bool {
        let (members, leader) = runner.view.withLock { ($0.membership.configuration, $0.leader) }
        guard members.isJoint || members.voters != voters else { return true }
        guard let leader else { return false }
        let reach = MemberReach(node: leader, connected: link.reach.connected.union([node]))
        guard var step = MemberReconciler.switchOverStep(from: members, to: voters, reach: reach) else { return false }
        // If the leader has changed meanwhile, it must not hand back to the old one.
        if case .transferLeadership = step { step = .transferLeadership(to: voters.first(where: reach.includes)) }
        _ = await runner.requests.ask(step, timeout: .seconds(2))
        return false
    }
}

enum StandbySite {
    /// A cluster is usually founded without a site name. Once other nodes have one, its nodes are the site `main`.
    static func nodes(at name: String, of members: ClusterConfiguration, site: (NodeID) -> String?) -> [NodeID] {
        let all = Array(members.allMembers)
        let (named, unnamed) = (all.filter { site($0) == name }, all.filter { site($0) == nil })
        return named.isEmpty && name == "main" && unnamed.count < all.count ? unnamed : named
    }
}

extension NodeGroups {
    /// The nodes of a new main site that get the votes of the groups that every member holds: three, or five if there
    /// are as many and the cluster is not set to survive only one failure.
    func voters(among nodes: [NodeID]) -> [NodeID] {
        Array(nodes.prefix(nodes.count >= 5 && placement.policy.withLock({ $0.failures }) != 1 ? 5 : 3))
    }
}
