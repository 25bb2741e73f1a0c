/// Computes a row's hash from its values, given in column order. It equals what `ContentTracker` adds when the row is
/// stored.
package struct RowContentHasher {
    private let hasRowID: Bool
    private let values: ValueHasher
    private var row: RowHasher
    private var sum = ContentHash()
    private var column: Int32 = 0

    /// - Parameter key: the row id; without meaning for a table whose rows have none (`RowLayout.hasRowID`).
    package init(_ layout: RowLayout, key: Int64) {
        self.hasRowID = layout.hasRowID
        self.values = ValueHasher(table: layout.number, key: key)
        self.row = RowHasher(table: layout.number, originalColumns: layout.originalColumns)
    }

    package mutating func addNull() {
        if !self.hasRowID { self.row.addNull() }
        self.column += 1
    }

    package mutating func add(_ value: Int64) {
        if self.hasRowID { self.sum = self.sum + self.values.hash(self.column, value) } else { self.row.add(value) }
        self.column += 1
    }

    package mutating func add(_ bytes: UnsafeRawBufferPointer, isText: Bool) {
        if self.hasRowID {
            self.sum = self.sum + self.values.hash(self.column, bytes, isText: isText)
        } else {
            self.row.add(bytes, isText: isText)
        }
        self.column += 1
    }

    package func finish() -> ContentHash { self.hasRowID ? self.sum : self.row.finish() }
}
