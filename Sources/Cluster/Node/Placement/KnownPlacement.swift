import Basics
import InstanceRecords
import ReplicaCore
import StateMachine
import Synchronization

/// What this node knows of where groups should be and where they are.
final class KnownPlacement: Sendable {
    let directory = Mutex(GroupDirectory())
    /// From this node's replica of group 0; empty in a cluster with one group of instances.
    let backlog = Mutex(ClusterBacklog())
    /// The snapshots that this node is making or fetching.
    let copies = Mutex<[GroupID: CopyProgress]>([:])
    /// The group count stored in the data folder, which this node searches at least after a restart.
    let keptCount: Atomic<Int>
    /// From this node's copy of the settings.
    let policy = Mutex(GrowthPolicy())
    /// Whether this node waits for the leader of group 0 to give it its role.
    let isJoining = Atomic<Bool>(false)
    private let visible: Atomic<Int>
    private let stored = Mutex<PlacementTable?>(nil)
    private let storedSlots = Mutex<SlotTable?>(nil)
    private let planned = Mutex<(version: Int64?, leaders: [GroupID: NodeID])>((nil, [:]))
    private let founded: Int?

    /// - Parameters:
    ///   - founded: how many groups the cluster began with; nil for a node that learns that from the table.
    ///   - visible: how many the data folder says there are.
    init(founded: Int?, visible: Int) {
        self.founded = founded
        self.visible = Atomic(visible)
        keptCount = Atomic(visible)
    }

    /// From this node's replica of group 0.
    var table: PlacementTable? { stored.withLock { $0 } }
    /// From this node's replica of group 0; nil before it has been read, and with one group of instances.
    var slots: SlotTable? { storedSlots.withLock { $0 } }
    var drainedGroups: Set<GroupID> { stored.withLock { $0?.drainedGroups ?? [] } }
    /// The source group of the current slot move.
    var slotMoveSource: GroupID? { stored.withLock { $0?.slotMove?.run.group } }
    /// How many groups may have instances.
    var visibleCount: Int { visible.load(ordering: .relaxed) }
    /// False while one group of instances is on every member.
    var isInUse: Bool { visibleCount > 1 || table != nil }

    /// Whether per-group background work has to be throttled.
    var hasManyGroups: Bool { NodeGroups.areMany(visibleCount) }

    /// Whether idle groups of instances sleep.
    var letsGroupsSleep: Bool { visibleCount > 1 }

    /// Nil while a node that has joined does not have the table.
    var counts: GroupCounts? {
        guard var counts = stored.withLock({ $0?.counts }) ?? founded.map(GroupCounts.init(founded:)) else {
            return nil
        }
        counts.visible = visibleCount
        counts.total = max(counts.total, counts.visible)
        return counts
    }

    /// Cached for each version of the table, because it is slow with many groups.
    func plannedLeaders(of table: PlacementTable) -> [GroupID: NodeID] {
        planned.withLock { planned in
            if planned.version != table.version { planned = (table.version, table.leaders) }
            return planned.leaders
        }
    }

    func update(groups count: Int) { visible.max(min(count, GroupCounts.limit), ordering: .relaxed) }

    func isBehind(_ group: GroupID) -> Bool { backlog.withLock { $0.isBehind(group) } }

    /// Updates the backlog from group 0's committed transfers.
    func adopt(_ open: [(link: GroupLinkRecord, oldest: Int64)], at index: LogIndex) {
        var next = ClusterBacklog()
        next.index = index
        for (link, oldest) in open {
            next.links[link.group] = .init(oldest: oldest, newest: link.lastSent, passedOver: link.lastPassedOver)
        }
        backlog.withLock { $0 = next }
    }

    func adopt(slots: SlotTable) { storedSlots.withLock { $0 = slots } }

    /// Updates the table from group 0's committed layout.
    func adopt(_ layout: ClusterLayoutRecord) throws {
        guard layout.version != table?.version else { return }
        let table = try PlacementTable(version: layout.version, counts: layout.counts, content: layout.content)
        update(groups: table.counts.visible)
        stored.withLock { $0 = table }
    }
}
