package import Basics

/// The current and planned placement of the groups of instances, as known to one node.
package struct PlacementView: Hashable, Sendable {
    package enum GroupState: String, Hashable, Sendable {
        /// It was just added, and takes no instances yet.
        case creating
        case serving
        /// It gives up its slots and takes no new instances.
        case draining
        /// Its last instance has ended.
        case retired
    }

    package struct Group: Hashable, Sendable {
        package var group: GroupID
        package var state = GroupState.serving
        /// How many slots it serves.
        package var slots = 0
        package var leader: NodeID?
        package var voters: [NodeID] = []
        package var learners: [NodeID] = []
        /// Whether an operator has put it there.
        package var isPinned = false

        package init(_ group: GroupID) { self.group = group }
    }

    package struct Node: Hashable, Sendable {
        package var node: NodeID
        /// `active`, `absent`, `lost`, `full`, `draining`, `leaving` or `standby`.
        package var state: String

        package init(_ node: NodeID, state: String) {
            self.node = node
            self.state = state
        }
    }

    package struct Move: Hashable, Sendable {
        package var group: GroupID
        package var from: [NodeID]
        package var to: [NodeID]
        package var isInProgress: Bool
        /// How many entries the new replica lacks; nil before it is a member.
        package var behind: Int?
        /// How much of its snapshot is made, or has arrived; nil while nothing is being copied.
        package var copiedBytes: Int64?
        /// Of the snapshot; nil until it is made.
        package var totalBytes: Int64?

        package init(_ group: GroupID, from: [NodeID], to: [NodeID], isInProgress: Bool) {
            self.group = group
            self.from = from
            self.to = to
            self.isInProgress = isInProgress
        }
    }

    package struct SlotMove: Hashable, Sendable {
        package var slots: Range<Int>
        package var from: GroupID
        package var to: GroupID
        package var isInProgress: Bool

        package init(_ slots: Range<Int>, from: GroupID, to: GroupID, isInProgress: Bool) {
            self.slots = slots
            self.from = from
            self.to = to
            self.isInProgress = isInProgress
        }
    }

    /// Of the placement table; 0 where there is none.
    package var version: Int64 = 0
    package var replicationFactor = 1
    /// Nil if lost nodes are not replaced automatically.
    package var replaceAfterMilliseconds: Int64?
    package var isPaused = false
    package var groups: [Group] = []
    package var nodes: [Node] = []
    /// The moves in progress, then the planned ones.
    package var moves: [Move] = []
    /// The move in progress, then the first planned ones.
    package var slotMoves: [SlotMove] = []
    /// 0 when the groups have even shares.
    package var slotsToMove = 0
    /// The number of groups that are not led by their preferred leader yet.
    package var leadersToMove = 0
    /// Problems that need an operator.
    package var obstacles: [String] = []

    package init() {}

    /// Whether all replicas and slots are where they should be. Leaders follow later.
    package var isSettled: Bool {
        moves.isEmpty && slotsToMove == 0 && obstacles.isEmpty && groups.allSatisfy { $0.state != .creating }
    }
}

/// An operator's change of the placement. Each is idempotent.
package enum PlacementChange: Hashable, Sendable {
    /// Adds groups until there are this many.
    case grow(total: Int)
    case move(GroupID, from: NodeID, to: NodeID)
    case drain(NodeID, isOn: Bool)
    /// The group gives up its slots, and retires when its last instance has ended.
    case drainGroup(GroupID)
    /// Unpins all groups; nil leaves a setting as it is.
    case balance(replicationFactor: Int?, replaceAfterMilliseconds: Int64?)
    case pause(isOn: Bool)
    /// Makes a learner a node of the standby site.
    case addStandby(NodeID)
    /// Moves all votes to the nodes of these sites. `done` means that they serve.
    case switchOver(sites: [String])
}
