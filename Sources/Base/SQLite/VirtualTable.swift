/// A read-only table whose rows are supplied on demand (sqlite.org/vtab.html). Used on its connection's thread.
package protocol VirtualTable: AnyObject {
    /// The columns with their types, as in `CREATE TABLE`.
    var columnList: String { get }

    /// Chooses how a statement reads the table. Called while it is compiled.
    func plan(_ question: TableConstraints) -> TableAnswer
    func makeCursor() -> any TableCursor
}

/// The constraints and ordering that a statement applies to a virtual table.
package struct TableConstraints {
    package enum Comparison: Sendable {
        case equal, less, lessOrEqual, greater, greaterOrEqual
        /// Any comparison that cannot be used.
        case other
    }

    /// A condition on one column whose other side is known before the table is read.
    package struct Condition {
        package var column: Int
        package var comparison: Comparison
        /// Whether the table is read once for each of some values (`IN`).
        package var isOneOfMany: Bool
    }

    package var conditions: [Condition?]
    /// The columns that rows are ordered by.
    package var order: [(column: Int, isDescending: Bool)]
}

/// The query plan for a virtual table.
package struct TableAnswer {
    /// Passed to the cursor.
    package var number: Int32
    /// The indexes of the conditions whose values the cursor receives, in this order. SQLite still checks all of them.
    package var wanted: [Int]
    /// Rows come in the order that was asked for.
    package var isOrdered: Bool
    /// Estimates that SQLite uses to choose a join order.
    package var cost: Double
    package var rowCount: Int64

    package init(number: Int32, wanted: [Int], isOrdered: Bool, cost: Double, rowCount: Int64) {
        self.number = number
        self.wanted = wanted
        self.isOrdered = isOrdered
        self.cost = cost
        self.rowCount = rowCount
    }
}

/// A scan of a virtual table. It may be restarted many times.
package protocol TableCursor: AnyObject {
    /// Moves to the first row.
    /// - Parameter number: `TableAnswer.number`.
    func begin(_ number: Int32, _ values: ConditionValues) throws
    func advance() throws
    var isAtEnd: Bool { get }
    /// Unique within the table.
    var rowID: Int64 { get }
    func give(_ column: Int, to result: ColumnResult) throws
}
