package import Identifiers
package import Records
package import StateMachine

/// Appends a node's entries to the audit log. The group gives each entry its sequence and its hash.
package struct AppendAudit: CommandKind, FieldCoded {
    package static let number: UInt16 = 171
    package static let name = "APPEND_AUDIT_LOG"
    package static let blank = Self([])
    /// Entries of one command.
    package static let entryLimit = 500

    private var entries: [AuditRecord]
    /// How many of the newest entries each trail keeps.
    private var kept: Int64

    package init(_ entries: [AuditRecord], kept: Int64 = 500_000) {
        self.entries = entries
        self.kept = kept
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("entries", &entries)
        try visitor.field("kept", &kept)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "entries of the audit log") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let rows = transaction.state.rows(AuditRecord.self)
        for trail in AuditTrail.allCases {
            let new = entries.filter { $0.trail == trail }
            guard !new.isEmpty else { continue }
            let prefix = [IndexValue.text(trail.rawValue)]
            var last = try rows.scan(AuditRecord.byTrail, prefix, isReversed: true, limit: 1).first ?? .blank
            for var entry in new {
                (entry.key, entry.sequence) = (transaction.newKey(), last.sequence + 1)
                entry.previousHash = last.chainHash
                entry.chainHash = AuditRecord.hash(of: entry.hashedValues)
                try transaction.emit(AuditEntryAdded(entry))
                last = entry
            }
            let dropped = last.sequence - max(1, kept)
            guard dropped > 0 else { continue }
            for old in try rows.scan(AuditRecord.byTrail, prefix, limit: new.count) where old.sequence <= dropped {
                try transaction.emit(AuditEntryDropped(old.key))
            }
        }
        return .done
    }
}

package struct AuditEntryAdded: InsertsRow {
    package static let number: UInt64 = 1_410
    package var row: AuditRecord
    package init(_ row: AuditRecord) { self.row = row }
}

/// The oldest entry of a trail was evicted.
package struct AuditEntryDropped: RemovesRow {
    package typealias Row = AuditRecord
    package static let number: UInt64 = 1_411
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// Checks the chain of one trail, entry by entry from the oldest.
package struct AuditVerification: Sendable {
    private static let sequenceField = View.auditLog.position("sequence")
    private static let previousField = View.auditLog.position("previousHash")
    private static let hashField = View.auditLog.position("hash")

    /// Of the oldest and the newest entry; 0 while there is none.
    package private(set) var first: Int64 = 0
    package private(set) var last: Int64 = 0
    /// The hash of the newest entry.
    package private(set) var head = ""
    /// The first thing that is wrong.
    package private(set) var fault: String?

    package init() {}

    package mutating func add(_ row: ViewRow) {
        guard fault == nil, case .integer(let sequence) = row.values[Self.sequenceField] else { return }
        let added = row.values.dropFirst(Self.hashField + 1).filter { $0 != .null }
        let hash = AuditRecord.hash(of: row.values[..<Self.hashField] + added)
        if row.values[Self.hashField] != .text(hash) {
            fault = "entry \(sequence) was changed"
        } else if last > 0, sequence != last &+ 1 || row.values[Self.previousField] != .text(head) {
            fault = "entry \(sequence) does not follow entry \(last)"
        }
        if first == 0 { first = sequence }
        (last, head) = (sequence, hash)
    }
}
