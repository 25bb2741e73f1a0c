package import Basics
package import Records

/// The receipt of an activation with numbered attempts. Workers make one with every poll, so unlike those of other
/// idempotency keys it is kept only while it matters, and counts against no limit (`docs/internals/runners.md`).
package struct PollReceiptRecord: Hashable, Sendable {
    package var key = Key(0)
    package var tenantID = ""
    package var idempotencyKey = ""
    package var commandHash: Int64 = 0
    package var receipt: Receipt = .done
    /// From then on it may be removed, unless one of its jobs is still held.
    package var dueAt: GroupTime = 0
}

extension PollReceiptRecord: Record {
    static let poll = Index("poll_receipt_key", ["idempotencyKey", "tenantId"], isUnique: true)
    static let due = Index("poll_receipt_due", ["dueAt"])
    package static let table = Table(
        number: 540,
        name: "poll_receipt",
        key: ["receiptKey"],
        indexes: [poll, due],
        since: 4
    )
    package static let blank = PollReceiptRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("receiptKey", &key)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("idempotencyKey", &idempotencyKey)
        try visitor.field("commandHash", &commandHash)
        try visitor.field("receipt", &receipt)
        try visitor.field("dueAt", &dueAt)
    }
}

package struct PollReceiptStored: InsertsRow {
    package static let number: UInt64 = 120
    package var row: PollReceiptRecord
    package init(_ row: PollReceiptRecord) { self.row = row }
}

package struct PollReceiptChanged: ReplacesRow {
    package static let number: UInt64 = 121
    package var row: PollReceiptRecord
    package init(_ row: PollReceiptRecord) { self.row = row }
}

package struct PollReceiptRemoved: RemovesRow {
    package typealias Row = PollReceiptRecord
    package static let number: UInt64 = 122
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

extension EngineEvents {
    static let polls: [any EventKind.Type] = [PollReceiptStored.self, PollReceiptChanged.self, PollReceiptRemoved.self]
}
