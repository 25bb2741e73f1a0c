package import Basics

/// The result of comparing members' states.
package struct ComparisonResult: Hashable, Sendable {
    package enum Verdict: Hashable, Sendable {
        case same
        case different
        /// Fewer than two states could be captured at the same entry.
        case incomparable(reason: String)
    }

    package struct Member: Hashable, Sendable {
        package var node: UInt64
        /// Whether its rows match its stored digest; nil if unknown.
        package var isKept: Bool?
        /// Why it was not compared; nil if it was.
        package var absence: String?
    }

    package var verdict: Verdict
    /// The entry right after which the states were compared.
    package var index: LogIndex?
    /// In the order of their nodes.
    package var members: [Member]
    /// Those with the same state, if they are more than half of all voters; else empty.
    package var majority: [UInt64]
    /// Tables with rows that differ.
    package var tables: [DifferentTable] = []
    /// Whether rows of ended instances differ. They move to the history, so they are not compared one by one.
    package var isEndedDifferent = false
}

/// A table in which states differ.
package struct DifferentTable: Hashable, Sendable {
    package var name: String
    /// At most as many as were asked for, by key.
    package var rows: [DifferentRow] = []
    /// Further differing rows, which are not shown.
    package var moreRows = 0
    /// Further differing ranges, which were not compared row by row.
    package var openRanges = 0
}

/// A row that is not the same everywhere.
package struct DifferentRow: Hashable, Sendable {
    package var key: String
    /// Members that do not have it.
    package var missing: [UInt64]
    /// The columns that differ; all of them where the row is missing somewhere.
    package var fields: [DifferentField]
}

/// The members' values in one column of a row.
package struct DifferentField: Hashable, Sendable {
    package struct Value: Hashable, Sendable {
        package var node: UInt64
        package var text: String
    }

    package var name: String
    /// In the order of the nodes.
    package var values: [Value]
}
