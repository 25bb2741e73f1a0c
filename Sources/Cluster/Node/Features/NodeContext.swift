package import Basics
package import Gateway
package import Networking
import RaftCore
package import RaftLog
import ReplicaCore
package import StateStore
import Synchronization
package import System

/// What a `NodeService` may use of its node.
package struct NodeContext: Sendable {
    package let commands: NodeCommands
    package let vitals: NodeVitals
    let base: NodeBase
    let files: GroupFiles
    let right: LeadershipGate
    let timeWatch: TimeCheck
    let clockMonitor: ClockMonitor

    package var configuration: NodeConfiguration { base.configuration }
    package var node: NodeID { base.node }
    package var folder: DataFolder { base.folder }
    package var clock: NodeClock { base.clock }
    package var hold: Hold { base.hold }
    package var logger: Logger { base.logger }
    package var groups: NodeGroups { base.groups }
    package var queries: NodeQueries { NodeQueries(placed: PlacedQueries(base: base)) }
    /// For reads that block.
    package var queryThreads: BlockingPool { base.queryThreads }
    /// Only for reading.
    package var log: any DurableLog { base.log }

    /// The saved states of the groups that this node has a replica of.
    package var savedStates: [(group: GroupID, file: StateFile)] {
        files.all.map { ($0.key, $0.value.folder.file(of: $0.value.generation)) }
    }

    // MARK: Health

    /// Describes the damage in this node's files; nil if there is none.
    package var fileDamage: String? { base.damages.trouble ?? vitals.damage }
    /// Why this node has withdrawn from a leader that lacks its data; nil if it has not.
    package var oldCopy: String? { link?.conflict.oldCopy }
    /// Why timers do not run; nil if they do.
    package var timeTrouble: String? { timeWatch.trouble }
    /// A step of the machine's clock that the others do not share.
    package var strayClock: String? { clockMonitor.strayTrouble }
    /// A leap of the clocks or a gap, which an operator may confirm.
    package var clockJump: (text: String, isLeap: Bool)? { clockMonitor.jumpTrouble }

    /// A node does not lead while its disk is stalled.
    package func setDiskStalled(_ isStalled: Bool) { right.set(.disk, isRaised: isStalled) }

    // MARK: Other nodes

    /// Nil for a single server.
    package var link: ClusterLink? { base.link }
    /// Including this node; empty for a single server.
    package var members: [NodeID] { link == nil ? [] : Array(groups.membership.configuration.allMembers) }
    package var isVoter: Bool { groups.membership.configuration.voters.contains(node) }
    /// Whether some member may belong to a standby site.
    package var hasStandby: Bool {
        !(groups.placement.table?.standby.isEmpty ?? groups.membership.configuration.learners.isEmpty)
    }
    /// The standby nodes that should follow a group; nil if all its learners are there to stay.
    package func standbyNodes(of group: GroupID) -> [NodeID]? {
        guard group != .cluster, let table = groups.placement.table else { return nil }
        return table[group]?.learners.filter(table.standby.contains) ?? []
    }
    /// The site of each node that has one.
    package var sites: [NodeID: String] { link?.sites.labels.compactMapValues(\.site) ?? [:] }

    /// Whether some node is at this site, even one that has only just connected.
    package func hasSite(_ name: String) async -> Bool {
        guard let link else { return false }
        return await link.sites.currentLabels(over: link).values.contains { $0.site == name }
    }

    /// The other nodes that are up and have a group, its leader first.
    package func peers(having runner: GroupRunner) -> [NodeID] {
        let (topology, directory) = (runner.topology, groups.placement.directory.withLock { $0 })
        let nodes = (topology.leader.map { [$0] } ?? []) + topology.members.voters.filter { $0 != topology.leader }
        return nodes.filter { $0 != node && directory.isPresent($0) }
    }

    /// `ClusterLink.ask`, for a node that must be a member.
    package func ask<Request: PeerRequest>(_ request: Request, of member: NodeID, timeout: Duration)
        async throws(InspectionFailure) -> Request.Answer
    {
        guard let link, members.contains(member) else { throw .noMember }
        do {
            return try await link.ask(request, of: member, timeout: timeout)
        } catch {
            throw .unreachable(reason: "\(error)")
        }
    }
}
