package import Identifiers
package import StateMachine

/// What is asked of a member whose state is compared with others'. Each question is a piece of work of bounded size;
/// a member that is not asked any more forgets the comparison by itself.
package enum ComparisonQuestion: Hashable, Sendable {
    /// Look at the state as it is right after the next check entry.
    case prepare
    /// Write a check entry: whoever leads does.
    case check
    /// Go on adding up the rows; in the end: what do they come to?
    case sums
    /// What do the key ranges of a table come to?
    case ranges(table: String)
    /// Which rows are in these ranges? At most `limit` are told.
    case rows(table: String, ranges: [UInt16], limit: Int)
    /// What is in these rows?
    case values(table: String, keys: [RowKey])
    /// Nothing more is asked.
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

/// How many rows some part of a table has, and what they come to.
package struct PartChecksum: Hashable, Sendable {
    package var rows: UInt64
    package var sum: StateDigest

    package init(rows: UInt64 = 0, sum: StateDigest = StateDigest()) {
        self.rows = rows
        self.sum = sum
    }
}

/// What the state of a member comes to at an entry.
package struct StateChecksums: Hashable, Sendable {
    /// The entry right after which the state was looked at.
    package var index: LogIndex
    /// Whether the rows come to what the member has kept of them all along: without, they were changed from outside.
    package var isKept: Bool
    /// Rows of ended instances, also of those that have left the tables for the history: each member moves them in its
    /// own time, so they are compared as a whole.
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

/// A row of a table, by its hash alone.
package struct RowChecksum: Hashable, Sendable {
    package var key: RowKey
    package var sum: StateDigest

    package init(key: RowKey, sum: StateDigest) {
        self.key = key
        self.sum = sum
    }
}

/// A value of a row as it is shown; long ones are cut, so a sum tells whether two are the same.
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

/// The columns of a table, and what is in some of its rows: nil for a row that is not there.
package struct RowValues: Hashable, Sendable {
    package var columns: [String]
    package var rows: [[FieldValue]?]

    package init(columns: [String], rows: [[FieldValue]?]) {
        self.columns = columns
        self.rows = rows
    }
}

/// What a member says to a `ComparisonQuestion`.
package enum ComparisonAnswer: Hashable, Sendable {
    case taken
    /// No check entry has come yet.
    case waiting
    /// It is reading, and has read so many rows.
    case reading(rows: UInt64)
    case sums(StateChecksums)
    case ranges([PartChecksum])
    case rows([RowChecksum], isComplete: Bool)
    case values(RowValues)
    /// It cannot be compared.
    case failed(String)
}
