package import Identifiers
import InstanceRecords
import Logging
import ReplicaCore
import StateMachine
import Synchronization

/// The groups of a node: their mailboxes, and what others may see of their replicas.
package struct NodeGroups: Sendable {
    /// Has the members, the definitions and whatever belongs to all.
    package let cluster: GroupRunner
    /// One for every group that there may ever be, by number, so that finding one takes no lock. One without a replica
    /// is a desk that passes requests on, and has no thread.
    package let possible: [GroupRunner]
    let placement: KnownPlacement
    /// Nil for a node that is alone.
    let sites: SiteDirectory?
    let threads: GroupThreads
    let coordinator: any GroupCoordinator

    /// - Parameter link: nil for a node that is alone.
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
        possible = (0...UInt32(placement.limit)).map { number in
            GroupRunner(group: GroupID(number), node: node, link: link, clock: clock, logger: logger)
        }
        cluster = possible[Int(EngineGroups.cluster.rawValue)]
        self.placement = placement
        self.coordinator = coordinator
        sites = link?.sites
    }

    /// The cluster's groups, on this node or not, in the order of their numbers, which begin with 0 and leave none out.
    var all: [GroupRunner] { Array(possible[...placement.visibleCount]) }
    /// Those of them that have the instances; at least one.
    package var instances: [GroupRunner] { Array(possible[1...placement.visibleCount]) }
    /// Those of them that this node serves from a replica of its own.
    package var served: [GroupRunner] { all.filter { $0.isHosted && !$0.isElsewhere } }
    /// All that a replica runs of, also one that is still coming or about to go.
    package var hosted: [GroupRunner] { possible[...threads.highestGroup].filter(\.isHosted) }
    /// With more groups than this, what each does by itself has to be rationed.
    private static let few = 32
    static func areMany(_ count: Int) -> Bool { count > few }
    package var areMany: Bool { placement.hasManyGroups }

    /// All that somebody may wait for.
    var inUse: [GroupRunner] {
        let visible = placement.visibleCount
        return possible[...max(visible, threads.highestGroup)].filter { $0.isHosted || $0.group.rawValue <= visible }
    }

    package subscript(group: GroupID) -> GroupRunner? {
        possible.indices.contains(Int(group.rawValue)) ? possible[Int(group.rawValue)] : nil
    }

    /// The cluster's feature level, as far as this node knows.
    var clusterLevel: FeatureLevel { cluster.view.withLock { $0.featureLevel } }

    /// Who leads a group, as far as this node knows.
    func leader(of group: GroupID) -> NodeID? { self[group]?.sight.leader }

    /// Gives a replica of this node an input.
    func post(_ group: GroupID, _ input: ReplicaInput) { self[group]?.post(input) }

    /// What is to be seen of each that is served here, in the order of their numbers.
    package var views: [(group: GroupID, view: GroupView)] { served.map { ($0.group, $0.view.withLock { $0 }) } }
}
