package import Identifiers
package import Records

/// What a group knows of where slots are: one row, and none in a cluster that never had more than one group of
/// instances.
package struct SlotTableRecord: Hashable, Sendable {
    package var id = SlotTableRecord.only
    package var slots: SlotTable
    /// Whether this group takes no instances any more.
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

/// How far a group is with giving slots away: one row while it does.
package struct SlotMoveRecord: Hashable, Sendable {
    /// The tables that are gone through, one after the other. The slots change hands between copying and clearing.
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
    /// The last row of the phase's table that was looked at.
    package var cursor = Key(0)
    /// The next step follows when the target has acknowledged the transfer with this sequence.
    package var sequence: Int64 = 0

    package init(_ move: SlotMove) { self.move = move }

    /// Whether the slots are still served here.
    var isCopying: Bool { phase.rawValue <= Phase.copyingDeliveries.rawValue }

    /// Whether the copying has got past a row.
    func hasPassed(_ key: Key, in wanted: Phase) -> Bool {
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

/// A name that a running instance in another group holds. The group's own instances need no such row.
package struct SlotLockRecord: Hashable, Sendable {
    package enum Kind: UInt8, NumberedWord {
        /// The correlation key of the message that started it.
        case start = 0
        case businessID = 1
    }

    /// Given out by the group that has the row; 0 on the way there.
    package var key = Key(0)
    package var kind = Kind.start
    package var name = ""
    package var processID = ""
    package var tenantID = ""
    /// The instance.
    package var holder = Key(0)

    var slot: Slot { Slot(of: name, tenantID: tenantID) }

    /// Whether both are about the same lock of the same instance.
    func isSameLock(as other: SlotLockRecord) -> Bool {
        holder == other.holder && kind == other.kind && processID.hasSameBytes(as: other.processID)
    }
}

extension SlotLockRecord: Record {
    package static let named = Index("slot_lock_name", ["name", "processDefinitionId", "tenantId", "kind"])
    package static let held = Index("slot_lock_holder", ["holderKey"])
    package static let table = Table(number: 59, name: "slot_lock", key: ["lockKey"], indexes: [named, held])
    package static let blank = SlotLockRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("lockKey", &key)
        try visitor.field("kind", &kind)
        try visitor.field("name", &name)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("holderKey", &holder)
    }
}

/// The first group of instances wants to hear of messages whose name has this hash: a schedule may wait for them. Rows
/// stay for ever, but there are no more of them than slots.
package struct WatchedNameRecord: Hashable, Sendable {
    package var id = Key(0)
}

extension WatchedNameRecord: Record {
    package static let table = Table(number: 60, name: "watched_name", key: ["id"])
    package static let blank = WatchedNameRecord()

    package init(_ hash: Slot) { id = Key(Int64(hash.number) + 1) }

    var slot: Slot? { Slot(number: Int(id.rawValue) - 1) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
    }
}

extension RecordStore {
    /// Nil where there is one group of instances. A group that has heard of no move goes by the founding.
    package func slotTable() throws -> SlotTableRecord? {
        if let stored = try rows(SlotTableRecord.self).get(SlotTableRecord.only) { return stored }
        return try clusterLayout().map { SlotTableRecord(SlotTable(founded: $0.counts.founded)) }
    }

    package func slotMove() throws -> SlotMoveRecord? { try rows(SlotMoveRecord.self).get(SlotMoveRecord.only) }
}

extension RecordStore {
    /// Writes the slots of the groups from 1 to `count` into the new state of one of them, or of the cluster's group,
    /// and the groups themselves where they have to be known. One group alone is not written down.
    package func foundInstanceGroups(_ count: Int, in group: GroupID) throws {
        guard count > 1, Int(group.rawValue) <= count else { return }
        try rows(SlotTableRecord.self).insert(SlotTableRecord(SlotTable(founded: count)))
        guard [EngineGroups.cluster, EngineGroups.instances].contains(group) else { return }
        for number in 1...count {
            try rows(GroupPlacementRecord.self).insert(GroupPlacementRecord(group: GroupID(UInt32(number))))
        }
    }
}
