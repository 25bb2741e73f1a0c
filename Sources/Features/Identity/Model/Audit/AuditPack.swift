import Basics
package import Records
package import StateMachine

/// Consecutive entries of one trail in one row, field by field (`docs/internals/security.md`).
package struct AuditPack: Hashable, Sendable {
    /// A search opens every pack, which costs as much as reading several entries.
    static let fewestEntries = 16
    private static let hashBytes = 32
    /// The fields of the view that follow from nothing else, in the order of `columns`.
    private static let storedFields = """
        timestamp actorId actorType source operation operationType entityType category entityKey relatedEntityKey
        tenantId result status count entityDescription
        """.split(whereSeparator: \.isWhitespace).map { View.auditLog.position(String($0)) }

    /// The key of the last entry.
    package private(set) var id = Key(0)
    private(set) var trail = AuditTrail.access
    private(set) var lastSequence: Int64 = 0
    /// The `previousHash` of the first entry.
    private var hashBefore = ""
    /// Every entry keeps its own hash, so that a search for an anchor computes none.
    private var hashes: [UInt8] = []
    /// For each stored field, its runs as one string of bytes. A run is a value and the number of its entries.
    private var columns: [UInt8] = []

    var lastHash: String { rowCount > 0 ? hash(at: rowCount - 1) : hashBefore }

    private func hash(at row: Int) -> String {
        Digest.hexadecimal(Array(hashes[row * Self.hashBytes..<(row + 1) * Self.hashBytes]))
    }

    private func column(of field: Int) throws -> [ViewValue] {
        var all = ByteReader(columns)
        for _ in Self.storedFields.prefix(while: { $0 != field }) { try all.skip(all.count()) }
        var runs = ByteReader(try all.byteArray())
        var values: [ViewValue] = []
        while !runs.isAtEnd {
            let (value, count) = (try ViewValue(from: &runs), try runs.int())
            guard count > 0, count <= rowCount - values.count else { throw DecodingFailure("A run is too long") }
            // Most fields are the same in all entries.
            if count == rowCount, runs.isAtEnd { return [value] }
            values.append(contentsOf: repeatElement(value, count: count))
        }
        guard values.count == rowCount else { throw DecodingFailure("Values are missing") }
        return values
    }

    /// Collects the entries of a pack.
    struct Writer {
        private struct Column {
            var runs = ByteWriter()
            var value = ViewValue.null
            var count = 0

            mutating func add(_ next: ViewValue) {
                if next != value {
                    endRun()
                    value = next
                }
                count += 1
            }

            mutating func endRun() {
                guard count > 0 else { return }
                value.write(to: &runs)
                runs.write(count)
                count = 0
            }
        }

        private var pack = AuditPack()
        private var columns = AuditPack.storedFields.map { _ in Column() }

        /// - Parameters:
        ///   - entry: follows the one before in its trail, and has the next key.
        ///   - row: its values.
        mutating func add(_ entry: AuditRecord, _ row: ViewRow, hash: [UInt8]) {
            if pack.hashes.isEmpty { pack.hashBefore = entry.previousHash }
            pack.id = entry.key
            pack.trail = entry.trail
            pack.lastSequence = entry.sequence
            pack.hashes += hash
            for (place, field) in AuditPack.storedFields.enumerated() { columns[place].add(row.values[field]) }
        }

        mutating func finish() -> AuditPack {
            var all = ByteWriter()
            for place in columns.indices {
                columns[place].endRun()
                all.write(columns[place].runs.bytes)
            }
            pack.columns = all.bytes
            return pack
        }
    }
}

extension AuditPack: RowPack {
    static let byTrail = Index("audit_pack_trail", ["trail"])
    package static let table = Table(number: 650, name: "audit_pack", key: ["lastKey"], indexes: [byTrail], since: 4)
    package static let blank = AuditPack()
    package static var view: View { .auditLog }

    package var rowCount: Int { hashes.count / Self.hashBytes }

    package func values(of field: Int) throws -> (Int) -> ViewValue {
        switch Self.view.fields[field].name {
        case "trail": return { [value = ViewValue.text(trail.rawValue)] _ in value }
        case "sequence": return { [first = lastSequence &- Int64(rowCount - 1)] in .integer(first &+ Int64($0)) }
        case "previousHash": return { .text($0 == 0 ? hashBefore : hash(at: $0 - 1)) }
        case "hash": return { .text(hash(at: $0)) }
        default:
            guard let values = try? column(of: field) else {
                throw DecodingFailure(
                    "The \(trail.rawValue.lowercased()) trail of the audit log was changed: the entries up to "
                        + "\(lastSequence) cannot be read. Restore a backup"
                )
            }
            return { values[min($0, values.count - 1)] }
        }
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("lastKey", &id)
        try visitor.field("trail", &trail)
        try visitor.field("lastSequence", &lastSequence)
        try visitor.field("hashBefore", &hashBefore)
        try visitor.blob("hashes", &hashes)
        try visitor.blob("runs", &columns)
    }
}

package struct AuditPackAdded: InsertsRow {
    package static let number: UInt64 = 1_412
    package var row: AuditPack
    package init(_ row: AuditPack) { self.row = row }
}

/// The oldest entries of a trail were evicted.
package struct AuditPackDropped: RemovesRow {
    package typealias Row = AuditPack
    package static let number: UInt64 = 1_413
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
