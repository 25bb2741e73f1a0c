package import Basics
import InstanceRecords
import ReplicaCore
package import StateMachine
import Synchronization
import System

/// The groups of a node: their mailboxes, and what others may see of their replicas.
package struct NodeGroups: Sendable {
    /// Group 0, which holds the members, the definitions and other cluster-wide data.
    package let cluster: GroupRunner
    /// A runner for every possible group, by number, so that lookups take no lock. A runner without a replica only
    /// forwards requests, and has no thread.
    package let possible: [GroupRunner]
    let placement: KnownPlacement
    /// Nil for a single server.
    let sites: SiteDirectory?
    let threads: GroupThreads
    let coordinator: any GroupCoordinator

    /// - Parameter link: nil for a single server.
    init(
        _ placement: KnownPlacement,
        node: NodeID,
        link: ClusterLink?,
        coordinator: any GroupCoordinator,
        threadCount: Int = 1,
        clock: NodeClock,
        logger: Logger
    ) {
        threads = GroupThreads(count: threadCount, clock: clock)
        possible = (0...UInt32(GroupCounts.limit)).map { number in
            GroupRunner(group: GroupID(number), node: node, link: link, clock: clock, logger: logger)
        }
        cluster = possible[Int(EngineGroups.cluster.rawValue)]
        self.placement = placement
        self.coordinator = coordinator
        sites = link?.sites
    }

    /// All groups of the cluster, hosted here or not, indexed by number.
    var all: [GroupRunner] { Array(possible[...placement.visibleCount]) }
    /// The groups of instances; at least one.
    package var instances: [GroupRunner] { Array(possible[1...placement.visibleCount]) }
    /// The groups that this node serves from its own replica.
    package var served: [GroupRunner] { all.filter { $0.isHosted && !$0.isElsewhere } }
    /// The groups with a running replica, including replicas that are being added or removed.
    package var hosted: [GroupRunner] { possible[...threads.highestGroup].filter(\.isHosted) }
    /// With more groups than this, per-group background work is throttled.
    private static let few = 32
    static func areMany(_ count: Int) -> Bool { count > few }
    package var areMany: Bool { placement.hasManyGroups }

    /// The groups that may have waiting requests.
    var inUse: [GroupRunner] {
        let visible = placement.visibleCount
        return possible[...max(visible, threads.highestGroup)].filter { $0.isHosted || $0.group.rawValue <= visible }
    }

    package subscript(group: GroupID) -> GroupRunner? {
        possible.indices.contains(Int(group.rawValue)) ? possible[Int(group.rawValue)] : nil
    }

    /// The feature level by which commands are executed, as far as this node knows.
    package var clusterLevel: FeatureLevel { max(cluster.view.withLock { $0.featureLevel }, .floor) }

    /// A group's leader, as far as this node knows.
    func leader(of group: GroupID) -> NodeID? { self[group]?.topology.leader }

    /// Gives a replica of this node an input.
    func post(_ group: GroupID, _ input: ReplicaInput) { self[group]?.post(input) }

    /// The views of the groups served here, in group order.
    package var views: [(group: GroupID, view: GroupView)] { served.map { ($0.group, $0.view.withLock { $0 }) } }
}
