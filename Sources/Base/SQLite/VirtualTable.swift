/// A table whose rows are not SQLite's: it asks for them when a statement reads the table (sqlite.org/vtab.html).
/// Read-only; used by the thread of its connection.
package protocol VirtualTable: AnyObject {
    /// The columns with their types, as in `CREATE TABLE`.
    var columnList: String { get }

    /// Chooses how a statement reads the table. Called while it is compiled.
    func plan(_ question: TableQuestion) -> TableAnswer
    func makeCursor() -> any TableCursor
}

/// What a statement wants of a virtual table.
package struct TableQuestion {
    package enum Comparison: Sendable {
        case equal, less, lessOrEqual, greater, greaterOrEqual
        /// None that is of use.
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

/// How a virtual table is going to be read.
package struct TableAnswer {
    /// Given back to the cursor.
    package var number: Int32
    /// The places of the conditions whose values the cursor wants, in this order. SQLite checks all of them itself.
    package var wanted: [Int]
    /// Rows come in the order that was asked for.
    package var isOrdered: Bool
    /// Estimates, by which SQLite chooses between ways to read several tables.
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

/// One reading of a virtual table, which may be begun again and again.
package protocol TableCursor: AnyObject {
    /// Goes to the first row.
    /// - Parameter number: the answer's.
    func begin(_ number: Int32, _ values: ConditionValues) throws
    func advance() throws
    var isAtEnd: Bool { get }
    /// Differs for all rows of the table.
    var rowID: Int64 { get }
    func give(_ column: Int, to result: ColumnResult) throws
}
