import Basics
import ClusterTransport
package import Gateway
import RaftCore
import ReplicaCore
package import StateMachine
import Synchronization
import System

/// Executes operators' requests to the cluster.
package struct NodeAdministration: ClusterAdministration {
    let node: NodeID
    let groups: NodeGroups
    /// Nil for a single server.
    let link: ClusterLink?
    /// Nil unless clients may move the clock.
    let clock: NodeClock?
    /// Nil if the node takes no backups.
    let backups: BackupService?
    let comparisons: ClusterComparison
    let services: [any NodeService]

    package func members() async -> [MemberStatus] {
        let links: [TransportPeerStatus] = await link?.status() ?? []
        let views = groups.views
        let reach = link?.reach ?? MemberReach(node: self.node)
        var nodes: Set<NodeID> = []
        for (_, view) in views { nodes.formUnion(view.membership.configuration.allMembers) }
        return nodes.sorted().map { node in
            var status = MemberStatus(
                node: node.rawValue,
                address: views.lazy.compactMap { $0.view.membership.address(of: node) }.first ?? "",
                role: "none",
                isConnected: reach.includes(node)
            )
            for (group, view) in views where !view.membership.configuration.allMembers.isEmpty {
                status.roles[group] = MemberRole.of(node, in: view.membership.configuration).rawValue
            }
            status.role = MemberRole.least(of: status.roles.values.compactMap { MemberRole(rawValue: $0) }).rawValue
            for (group, view) in views {
                if view.leader == node { status.leads.append(group) }
                if node == self.node, !view.isLeader {
                    status.lag[group] = groups[group]?.lag.entries
                } else if let peer = view.peers.first(where: { $0.id == node }) {
                    status.lag[group] = UInt64(view.commitIndex.distance(from: peer.match))
                }
            }
            if groups.placement.isInUse { place(node, &status) }
            status.isStandby = groups.placement.table?.standby.contains(node) ?? (status.role == "learner")
            let labels = link?.sites.labels[node]
            (status.site, status.electionPriority) = (labels?.site, labels?.priority)
            let offset = links.first { $0.node == node }?.clockOffsetMicroseconds
            status.clockOffsetMilliseconds = offset.map { $0 / 1_000 }
            return status
        }
    }

    /// With a placement table, a node's role is its role in group 0, and it hosts only some of the other groups.
    private func place(_ node: NodeID, _ status: inout MemberStatus) {
        status.roles = status.roles.filter { $0.key == .cluster }
        status.role = status.roles[.cluster] ?? MemberRole.none.rawValue
        status.leads = groups.all.filter { $0.topology.leader == node }.map(\.group)
        let roles = groups.instances.map { ($0.group, MemberRole.of(node, in: $0.topology.members)) }
        status.replicas = Dictionary(uniqueKeysWithValues: roles.filter { $1 != .none }).mapValues(\.rawValue)
    }

    package func moveClock(to time: Int64) async -> RequestOutcome {
        guard let clock, link == nil else {
            return .impossible(
                reason: link == nil
                    ? "the time of this server is not for tests; start it with 'thalweg serve --test-clock'"
                    : "this server belongs to a cluster, whose members have to agree on the time"
            )
        }
        guard clock.move(to: WallTime(time)) else {
            return .impossible(reason: "time never goes back, and it is \(clock.date.rawValue) already")
        }
        for runner in groups.all {
            runner.mailbox.wake()
            runner.history?.wake()
        }
        return .done
    }

    package func requestBackup(isAnew: Bool = false) async { await backups?.request(isAnew: isAnew) }

    package func backupStatus() async -> BackupStatus? { backups?.status }

    package func comparison() async -> ComparisonView? { comparisons.view }

    package func beginComparison(_ request: ComparisonRequest) async -> RequestOutcome { comparisons.begin(request) }

    package func change(_ change: ClusterChange, timeout: Duration) async -> RequestOutcome {
        let voters = groups.membership.configuration.voters
        if case .promote(let node) = change, !voters.contains(NodeID(node)),
            let refusal = refusal(ofVoters: voters.count + 1)
        {
            return refusal
        }
        return await apply(change, timeout: timeout)
    }

    /// The same, whatever the setting `survive-failures` says.
    func apply(_ change: ClusterChange, timeout: Duration) async -> RequestOutcome {
        guard link != nil else {
            return .impossible(reason: "this server runs alone; let other nodes in with 'thalweg cluster open' first")
        }
        let memberChange: MemberChange =
            switch change {
            case .addLearner(let node, let address): .addLearner(NodeID(node), address: address)
            case .promote(let node): .promote(NodeID(node))
            case .remove(let node): .remove(NodeID(node))
            }
        let isPlaced = groups.placement.isInUse
        if case .remove(let node) = memberChange {
            let outcome = isPlaced ? await vacate(node, timeout: timeout / 2) : .done
            guard outcome == .done else { return outcome }
            for service in services {
                guard let reason = await service.obstacle(toRemoving: node, timeout: timeout / 2) else { continue }
                return .tooEarly(reason: reason)
            }
            let passing = await passOnVote(of: node, timeout: timeout / 2)
            guard passing == .done else { return passing }
        }
        // With a placement table, the other groups follow it.
        let runners = isPlaced ? [groups.cluster] : groups.all
        let outcome = await ask(runners, .changeMembers(memberChange), timeout: timeout)
        guard outcome == .done else { return outcome }
        await waitToSee(change, in: runners)
        guard isPlaced, case .promote(let node) = memberChange, groups.placement.table?.standby.contains(node) == true
        else { return outcome }
        return await edit(until: .now + timeout) { survey throws(PlacementRefusal) in
            try survey.setStandby(node, isOn: false)
            return true
        }
    }

    /// A leader confirms a change before its followers learn of it, and the next request to this node should see it.
    private func waitToSee(_ change: ClusterChange, in runners: [GroupRunner]) async {
        // A node may never learn of its own removal.
        if case .remove(let removed) = change, NodeID(removed) == node { return }
        func isSeen(in runner: GroupRunner) -> Bool {
            let members = runner.view.withLock { $0.membership.configuration }
            return switch change {
            case .addLearner(let node, _): members.allMembers.contains(NodeID(node))
            case .promote(let node): members.voters.contains(NodeID(node))
            case .remove(let node): !members.allMembers.contains(NodeID(node))
            }
        }
        await waitUntil(pause: Self.pause, deadline: .now + .seconds(2)) { runners.allSatisfy(isSeen) }
    }

    package func chooseState(of node: UInt64, timeout: Duration) async -> RequestOutcome {
        guard link != nil else {
            return .impossible(reason: "this server runs alone: there is no other state to choose")
        }
        let disputed = groups.all.filter { $0.view.withLock { $0.isSplit } }
        guard !disputed.isEmpty else {
            return .impossible(reason: "the members' states are not in dispute, as far as node \(self.node) knows")
        }
        return await ask(disputed, .chooseState(NodeID(node)), timeout: timeout)
    }

    package func transferLeadership(to node: UInt64?, timeout: Duration) async -> RequestOutcome {
        let target = node.map { NodeID($0) }
        let own = groups.all.filter { target.map($0.topology.members.voters.contains) ?? true }
        let runners = groups.placement.isInUse && !own.isEmpty ? own : groups.all
        return await ask(runners, .transferLeadership(to: target), timeout: timeout)
    }

    /// Sends an operator's request to the leaders of these groups, one after the other.
    private func ask(_ runners: [GroupRunner], _ operation: LeaderRequest, timeout: Duration) async -> RequestOutcome {
        let deadline = ContinuousClock.now + timeout
        for runner in runners {
            let rest = max(.zero, ContinuousClock.now.duration(to: deadline))
            let outcome = await runner.requests.ask(operation, timeout: rest)
            // Report it as retryable, since retrying is all that the operator can do.
            if case .failed(let reason) = outcome { return .refused(reason: reason) }
            if outcome != .done { return outcome }
        }
        return .done
    }
}
