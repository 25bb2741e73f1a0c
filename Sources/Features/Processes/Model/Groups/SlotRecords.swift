import Basics
package import Records

/// A name that a running instance in another group holds. The group's own instances need no such row.
package struct SlotLockRecord: Hashable, Sendable {
    package enum Kind: UInt8, NumberedWord {
        /// The correlation key of the message that started it.
        case start = 0
        case businessID = 1
    }

    /// Issued by the group that stores the row; 0 in transit.
    package var key = Key(0)
    package var kind = Kind.start
    package var name = ""
    /// For a correlation key, the `Recipient` of one process.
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

/// The first group of instances watches messages whose name has this hash, because a schedule may wait for them. Rows
/// are permanent, but there are no more of them than slots.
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
