package import Basics
package import StateMachine

/// A query to a member whose state is being compared. Each is a bounded piece of work. A member that gets no more
/// queries drops the comparison.
package enum ComparisonQuestion: Hashable, Sendable {
    /// Capture the state right after the next check entry.
    case prepare
    /// Propose a check entry, if this member leads.
    case check
    /// Continue hashing the rows, and return the checksums when done.
    case sums
    /// Return the checksums of a table's key ranges.
    case ranges(table: String)
    /// Return the checksums of up to `limit` rows in these ranges.
    case rows(table: String, ranges: [UInt16], limit: Int)
    /// Return the values of these rows.
    case values(table: String, keys: [RowKey])
    /// End the comparison.
    case finish
}

/// The key of a row: the values of the columns that make it up.
package struct RowKey: Hashable, Comparable, Sendable {
    package var values: [StoredValue]

    package init(_ values: [StoredValue]) { self.values = values }

    package static func < (left: RowKey, right: RowKey) -> Bool {
        left.values.lexicographicallyPrecedes(right.values)
    }
}

/// The row count and checksum of a part of a table.
package struct PartChecksum: Hashable, Sendable {
    package var rows: UInt64
    package var sum: StateDigest

    package init(rows: UInt64 = 0, sum: StateDigest = StateDigest()) {
        self.rows = rows
        self.sum = sum
    }
}

/// The checksums of a member's state at an entry.
package struct StateChecksums: Hashable, Sendable {
    /// The entry right after which the state was captured.
    package var index: LogIndex
    /// Whether the rows match the member's stored digest. If not, they were changed from outside.
    package var isKept: Bool
    /// The checksum of ended instances, including archived ones. Each member archives at its own pace, so they are
    /// compared as a whole.
    package var ended: StateDigest
    /// The other rows, table by table, in one order on all members.
    package var tables: [Table]

    package struct Table: Hashable, Sendable {
        package var name: String
        package var part: PartChecksum

        package init(name: String, part: PartChecksum) {
            self.name = name
            self.part = part
        }
    }

    package init(index: LogIndex, isKept: Bool, ended: StateDigest, tables: [Table]) {
        self.index = index
        self.isKept = isKept
        self.ended = ended
        self.tables = tables
    }
}

/// A row's key and hash.
package struct RowChecksum: Hashable, Sendable {
    package var key: RowKey
    package var sum: StateDigest

    package init(key: RowKey, sum: StateDigest) {
        self.key = key
        self.sum = sum
    }
}

/// A value for display. Long ones are truncated, so the checksum tells whether two are equal.
package struct FieldValue: Hashable, Sendable {
    package var text: String
    package var sum: StateDigest

    package init(text: String, sum: StateDigest) {
        self.text = text
        self.sum = sum
    }

    /// Bytes of a value that are shown.
    package static let shownBytes = 240
}

/// The columns of a table and the values of some rows; nil for a missing row.
package struct RowValues: Hashable, Sendable {
    package var columns: [String]
    package var rows: [[FieldValue]?]

    package init(columns: [String], rows: [[FieldValue]?]) {
        self.columns = columns
        self.rows = rows
    }
}

/// A member's response to a `ComparisonQuestion`.
package enum ComparisonAnswer: Hashable, Sendable {
    case taken
    /// No check entry has come yet.
    case waiting
    /// It is still reading, and has read this many rows.
    case reading(rows: UInt64)
    case sums(StateChecksums)
    case ranges([PartChecksum])
    case rows([RowChecksum], isComplete: Bool)
    case values(RowValues)
    /// It cannot be compared.
    case failed(String)
}
