package import Basics
package import Records

/// A group's view of which group owns each slot. It is a single row, absent in a cluster that never had more than one
/// instance group.
package struct SlotTableRecord: Hashable, Sendable {
    package var id = SlotTableRecord.only
    package var slots: SlotTable
    /// Whether this group has stopped accepting new instances.
    package var isRetired = false

    package init(_ slots: SlotTable) { self.slots = slots }
}

extension SlotTableRecord: Record {
    package static let only = Key(1)
    package static let table = Table(number: 57, name: "slot_table", key: ["id"])
    package static let blank = SlotTableRecord(SlotTable(founded: 1))

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
        try visitor.field("slots", &slots)
        try visitor.field("isRetired", &isRetired)
    }
}

/// The progress of moving slots to another group. A single row, present only during a move.
package struct SlotMoveRecord: Hashable, Sendable {
    /// The tables that are processed, in order. Ownership of the slots changes between copying and clearing.
    package enum Phase: UInt8, NumberedWord {
        case copyingMessages = 0
        case copyingSubscriptions = 1
        case copyingRemoteSubscriptions = 2
        case copyingInstanceLocks = 3
        case copyingRemoteLocks = 4
        case copyingReceipts = 5
        case copyingDeliveries = 6
        case clearingMessages = 7
        case clearingRemoteSubscriptions = 8
        case clearingRemoteLocks = 9
        case clearingDeliveries = 10
    }

    package var id = SlotMoveRecord.only
    package var move: SlotMove
    package var phase = Phase.copyingMessages
    /// The last row processed in the current phase's table.
    package var cursor = Key(0)
    /// The next step follows when the target has acknowledged the transfer with this sequence.
    package var sequence: Int64 = 0

    package init(_ move: SlotMove) { self.move = move }

    /// Whether the slots are still served here.
    package var isCopying: Bool { phase.rawValue <= Phase.copyingDeliveries.rawValue }

    /// Whether the copy has already passed a row.
    package func hasPassed(_ key: Key, in wanted: Phase) -> Bool {
        phase == wanted ? key <= cursor : phase.rawValue > wanted.rawValue
    }
}

extension SlotMoveRecord: Record {
    package static let only = Key(1)
    package static let table = Table(number: 58, name: "slot_move", key: ["id"])
    package static let blank = SlotMoveRecord(SlotMove(SlotRun(0..<1, group: 1, epoch: 0), to: 2))

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
        try visitor.field("move", &move)
        try visitor.field("phase", &phase)
        try visitor.field("lastKey", &cursor)
        try visitor.field("sequence", &sequence)
    }
}

extension RecordStore {
    /// Nil if there is only one instance group. A group that knows of no move uses the initial assignment.
    package func slotTable() throws -> SlotTableRecord? {
        if let stored = try rows(SlotTableRecord.self).get(SlotTableRecord.only) { return stored }
        return try clusterLayout().map { SlotTableRecord(SlotTable(founded: $0.counts.founded)) }
    }

    package func slotMove() throws -> SlotMoveRecord? { try rows(SlotMoveRecord.self).get(SlotMoveRecord.only) }

    /// Writes the initial slot table for groups 1 to `count` into the new state of one of them or of the cluster group,
    /// and the groups' placements where they are needed. Nothing is written for a single group.
    package func foundInstanceGroups(_ count: Int, in group: GroupID) throws {
        guard count > 1, Int(group.rawValue) <= count else { return }
        try rows(SlotTableRecord.self).insert(SlotTableRecord(SlotTable(founded: count)))
        guard [EngineGroups.cluster, EngineGroups.instances].contains(group) else { return }
        for number in 1...count {
            try rows(GroupPlacementRecord.self).insert(GroupPlacementRecord(group: GroupID(UInt32(number))))
        }
    }
}
