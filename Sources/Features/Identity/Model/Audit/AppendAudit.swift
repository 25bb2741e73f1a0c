package import Basics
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
        // A member of an earlier level could not read the name of that trail.
        var hasJobs: Bool? = entries.contains { $0.trail == .jobs } ? true : nil
        try visitor.field("hasJobs", &hasJobs, since: 6)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "entries of the audit log") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        for trail in AuditTrail.allCases {
            let places = entries.indices.filter { entries[$0].trail == trail }
            guard !places.isEmpty else { continue }
            let last = try append(places, to: trail, in: transaction)
            try drop(through: last - max(1, kept), from: trail, in: transaction)
        }
        return .done
    }

    /// - Returns: the sequence of the last one.
    private func append(_ places: [Int], to trail: AuditTrail, in transaction: Transaction) throws -> Int64 {
        var (sequence, previousHash) = try newest(of: trail, in: transaction.state)
        let isPacked = places.count >= AuditPack.fewestEntries
        var pack = isPacked ? AuditPack.Writer() : nil
        for place in places {
            var entry = entries[place]
            sequence += 1
            entry.key = transaction.newKey()
            entry.sequence = sequence
            entry.previousHash = previousHash
            let row = entry.row
            let hash = AuditRecord.hash(of: row)
            entry.chainHash = Digest.hexadecimal(hash)
            previousHash = entry.chainHash
            if isPacked { pack?.add(entry, row, hash: hash) } else { try transaction.emit(AuditEntryAdded(entry)) }
        }
        if let finished = pack?.finish() { try transaction.emit(AuditPackAdded(finished)) }
        return sequence
    }

    private func newest(of trail: AuditTrail, in state: any GroupState) throws -> (sequence: Int64, hash: String) {
        let prefix = [IndexValue.text(trail.rawValue)]
        let entry = try state.rows(AuditRecord.self).scan(AuditRecord.byTrail, prefix, isReversed: true, limit: 1).first
        let pack = try state.rows(AuditPack.self).scan(AuditPack.byTrail, prefix, isReversed: true, limit: 1).first
        if let pack, pack.lastSequence > entry?.sequence ?? 0 { return (pack.lastSequence, pack.lastHash) }
        return (entry?.sequence ?? 0, entry?.chainHash ?? "")
    }

    /// A pack stays until all its entries can go.
    private func drop(through sequence: Int64, from trail: AuditTrail, in transaction: Transaction) throws {
        guard sequence > 0 else { return }
        let prefix = [IndexValue.text(trail.rawValue)]
        let (rows, packs) = (transaction.state.rows(AuditRecord.self), transaction.state.rows(AuditPack.self))
        let first = try rows.scan(AuditRecord.byTrail, prefix, limit: 1).first?.sequence ?? .max
        for old in try rows.scan(AuditRecord.byTrail, prefix, limit: Int(sequence &- first &+ 1)) {
            if old.sequence <= sequence { try transaction.emit(AuditEntryDropped(old.key)) }
        }
        while let oldest = try packs.scan(AuditPack.byTrail, prefix, limit: 1).first, oldest.lastSequence <= sequence {
            try transaction.emit(AuditPackDropped(oldest.id))
        }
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

    /// Of the oldest and the newest entry; 0 while there is none.
    package private(set) var first: Int64 = 0
    package private(set) var last: Int64 = 0
    /// The hash of the newest entry.
    package private(set) var head = ""
    /// The first thing that is wrong.
    package private(set) var fault: String?

    package init() {}

    /// Whether entries are missing between the last one and this one.
    package func hasGap(before row: ViewRow) -> Bool {
        guard fault == nil, last > 0, case .integer(let sequence) = row.values[Self.sequenceField] else { return false }
        return sequence > last && sequence != last + 1
    }

    package mutating func add(_ row: ViewRow) {
        guard fault == nil, case .integer(let sequence) = row.values[Self.sequenceField] else { return }
        let hash = Digest.hexadecimal(AuditRecord.hash(of: row))
        if row.values[AuditRecord.hashField] != .text(hash) {
            fault = "entry \(sequence) was changed"
        } else if last > 0, sequence != last &+ 1 || row.values[Self.previousField] != .text(head) {
            fault = "entry \(sequence) does not follow entry \(last)"
        }
        if first == 0 { first = sequence }
        (last, head) = (sequence, hash)
    }
}
