package import Basics
package import Gateway
import RaftCore
import ReplicaCore
import StateMachine
import Synchronization

/// The node's client port; 0 until it is bound.
final class KnownPort: Sendable {
    private let value = Atomic<Int>(0)

    var number: Int { value.load(ordering: .relaxed) }

    func set(_ number: Int) { value.store(number, ordering: .relaxed) }
}

/// Reports this node's status, readiness and metrics.
package struct NodeStatus: StatusGateway {
    /// After so many milliseconds without a message from its leader, a replica counts as cut off.
    private static let cutOffSilence: Int64 = 5_000

    let configuration: NodeConfiguration
    let folder: DataFolder
    let port: KnownPort
    let groups: NodeGroups
    let node: NodeID
    /// Nil for a single server.
    let link: ClusterLink?
    let damages: DamageMonitor
    let backups: BackupService?
    let scan: FileScan
    let timeWatch: TimeCheck
    let queries: PlacedQueries
    let services: [any NodeService]

    package func clusterStatus() async -> ClusterStatus {
        var status = ClusterStatus(
            clusterID: folder.identity.clusterID,
            nodeID: node.rawValue,
            host: configuration.host,
            port: port.number,
            version: configuration.version,
            groups: groups.all.map { self.status(of: $0) }
        )
        let cluster = groups.cluster.view.withLock { $0 }
        status.epoch = link?.epoch ?? 0
        status.featureLevel = cluster.featureLevel.rawValue
        status.supportedFeatureLevel = cluster.supportedLevel.rawValue
        status.isLevelKept = cluster.keepsLevel
        status.heldBackBy = cluster.levelHolders.map(\.rawValue)
        return status
    }

    private func status(of runner: GroupRunner) -> GroupStatus {
        let view = runner.view.withLock { $0 }
        // A learner forwards its queries, but a standby site's operator needs to see its lag and its state.
        let isLearner = [view.membership.configuration, runner.topology.members].allSatisfy {
            $0.learners.contains(node)
        }
        if runner.isElsewhere, !(runner.isHosted && isLearner) {
            let report = groups.placement.directory.withLock { $0[runner.group] }
            return Self.status(ofOthers: runner, report: report, node: node)
        }
        var status = GroupStatus(
            group: runner.group,
            isLeader: view.isLeader,
            isHealthy: Self.canServe(view) && view.trouble == nil && view.damage == nil && !view.isSplit,
            term: view.term,
            commitIndex: view.commitIndex,
            appliedIndex: view.appliedIndex
        )
        status.leader = view.leader?.rawValue
        status.role = roleName(view)
        (status.digest, status.digestIndex) = (view.digest.text, view.digestIndex)
        (status.state, status.stateReason) = Self.standing(view, group: runner.group)
        status.confirmedIndex = view.confirmedIndex
        let lag = runner.lag
        status.behind = lag.entries
        status.leaderSilenceMilliseconds = lag.silence
        return status
    }

    /// The status of a group on other nodes, from its leader's report.
    static func status(ofOthers runner: GroupRunner, report: GroupReport?, node: NodeID) -> GroupStatus {
        let topology = runner.topology
        // A removed replica makes no progress until it is released.
        let isMember = topology.members.allMembers.contains(node)
        let applied = runner.view.withLock { $0.appliedIndex }
        var status = GroupStatus(
            group: runner.group,
            isLeader: false,
            isHealthy: topology.leader != nil,
            term: report?.term ?? .zero,
            commitIndex: report?.index ?? .zero,
            appliedIndex: isMember ? applied : .zero
        )
        status.leader = topology.leader?.rawValue
        status.role =
            topology.members.learners.contains(node)
            ? "learner" : topology.members.allVoters.contains(node) ? "follower" : "none"
        return status
    }

    package func notReadyReason() async -> String? {
        if let conflict = link?.conflict.reason { return conflict }
        if let hold = queries.base.hold.standing, hold.refusesCommands { return hold.reason }
        let directory = groups.placement.directory.withLock { $0 }
        let down = groupsThatAreDown(directory)
        for (group, view) in groups.views {
            if let trouble = view.trouble ?? view.holdUp { return trouble }
            if view.damage != nil || view.isSplit { return Self.standing(view, group: group).reason }
            guard Self.canServe(view) || down.contains(group) else {
                guard view.leader == nil || Self.hasState(view) else {
                    return "this node has not received the state of group \(group) yet"
                }
                return "group \(group) has no leader that may execute commands"
            }
        }
        // A remote group stops affecting readiness once its leader has reported.
        let unheard = groups.all.filter { $0.isElsewhere && directory[$0.group] == nil }
        if let unknown = unheard.first(where: { !down.contains($0.group) }) {
            return "this node has not heard of a leader of group \(unknown.group) yet"
        }
        if groups.placement.counts == nil { return "this node has not received the placement of groups yet" }
        guard groups.instances.contains(where: hearsLeader) else { return "this node hears no leader of any group" }
        return damages.trouble ?? timeTrouble ?? services.lazy.compactMap(\.standstill).first
    }

    /// The groups that no node can serve, provided that another group of instances has a leader. They do not affect
    /// readiness, because turning clients away would stop the working groups too.
    private func groupsThatAreDown(_ directory: GroupDirectory) -> Set<GroupID> {
        guard let reach = link?.reach, groups.placement.visibleCount > 1,
            groups.instances.contains(where: { directory.leader(of: $0.group) != nil })
        else { return [] }
        return Set(
            groups.all.filter { directory.isDown($0.group, members: $0.topology.members, reach: reach) }.map(\.group)
        )
    }

    /// Why timers do not run. Only a leader reports it, since only its clock matters.
    private var timeTrouble: String? {
        guard groups.views.contains(where: { $0.view.isLeader }) else { return nil }
        return timeWatch.trouble
    }

    package func lagReason() async -> String? {
        guard link != nil else { return nil }
        for runner in groups.served {
            let (group, lag) = (runner.group, runner.lag)
            if lag.entries > ReplicaLag.entryLimit { return lag.reason(node: node.rawValue, group: group) }
            if let silence = lag.silence, silence > ReplicaLag.silenceLimit {
                return "node \(node) has not heard of a leader of group \(group) for \(silence) ms"
            }
        }
        return services.lazy.compactMap(\.lagReason).first
    }

    package func doubt() async -> String? {
        for (group, view) in groups.views where view.isSplit || view.block != nil {
            return Self.standing(view, group: group).reason
        }
        return nil
    }

    package static func standing(_ view: GroupView, group: GroupID) -> (standing: StateCondition, reason: String?) {
        if let damage = view.damage {
            return (.repairing, "the state of group \(group) on this node is wrong and is being replaced: \(damage)")
        }
        if view.isSplit {
            return (
                .disputed,
                "no state of group \(group) has a majority; see what differs with 'thalweg cluster compare' and say "
                    + "whose is right with 'thalweg cluster choose-state NODE'"
            )
        }
        if let block = view.block { return (.blocked, block) }
        return (.sound, nil)
    }

    /// Whether commands sent here get executed, by this node or by a known leader.
    private static func canServe(_ view: GroupView) -> Bool {
        view.isLeader ? view.isReady : view.leader != nil && hasState(view)
    }

    /// A new member hears its leader long before its first copy has arrived.
    private static func hasState(_ view: GroupView) -> Bool { !view.membership.configuration.allMembers.isEmpty }

    /// Whether the group's leader is this node, or is heard. A learner holds no elections, so it keeps the last leader
    /// that it knew however long it is cut off.
    private func hearsLeader(of runner: GroupRunner) -> Bool {
        guard let link else { return true }
        guard let leader = runner.topology.leader, link.reach.includes(leader) else { return false }
        return runner.isElsewhere || runner.lag.silence ?? 0 <= Self.cutOffSilence
    }

    private func roleName(_ view: GroupView) -> String {
        let members = view.membership.configuration
        if view.isLeader { return "leader" }
        if members.learners.contains(node) { return "learner" }
        guard members.allVoters.contains(node) else { return "none" }
        return view.role == .follower ? "follower" : "candidate"
    }

    package func quarantines() async -> (items: [QuarantinedItem], unknown: [GroupID]) {
        var items: [QuarantinedItem] = []
        var unknown: [GroupID] = []
        for runner in groups.all {
            var records = runner.view.withLock { Self.hasState($0) && $0.damage == nil ? $0.quarantines : nil }
            if runner.isElsewhere { records = (try? await queries.read(.quarantines, in: runner, .stale))?.quarantines }
            if records == nil { unknown.append(runner.group) }
            items += (records ?? []).map { QuarantinedItem(group: runner.group, record: $0) }
        }
        return (items, unknown)
    }

    private var recoveryMetrics: String {
        (backups?.metricsText ?? "") + (link?.sites.metricsText(groups.views) ?? "")
    }

    private var serviceMetrics: String { services.map(\.metricsText).joined() }

    private var placementMetrics: String {
        guard let link, let survey = groups.survey else { return "" }
        return NodeMetrics.text(placement: survey, leadersToMove: groups.leadersToMove(survey, reach: link.reach))
    }

    package func metricsText() async -> String {
        NodeMetrics.text(
            catalogue: configuration.catalogue,
            groups: groups.views.map { ($0.group, $0.view) },
            lags: groups.served.map { ($0.group, $0.lag) },
            space: folder.space()
        ) + damages.metricsText + scan.metricsText + recoveryMetrics + serviceMetrics + placementMetrics
            + queries.base.queryLanes.metricsText
    }
}
