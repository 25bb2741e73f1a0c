import CSQLite

/// Tracks which columns a connection's statements set. The authorizer reports them during compilation, the statement
/// stores them, and the pre-update hook reads them while it runs. Column n is bit n.
struct ColumnMarks {
    /// Any column may be set.
    static let all = UInt64.max

    /// The columns of the running statement.
    var running = ColumnMarks.all
    /// The columns of the statement being compiled.
    private var compiling: UInt64 = 0
    private var compilingTable: UnsafePointer<RowCounter.Table>?
    /// Whether the authorizer is installed.
    var isActive = false

    mutating func beginCompiling() {
        self.compiling = 0
        self.compilingTable = nil
    }

    /// The columns of the statement that was compiled.
    var compiled: UInt64 { self.isActive && self.compiling != 0 ? self.compiling : ColumnMarks.all }

    /// Called for each column that the statement sets.
    mutating func note(_ table: UnsafePointer<RowCounter.Table>, _ column: UnsafePointer<CChar>) {
        let position = table.pointee.columns.firstIndex { sqlite3_stricmp($0, column) == 0 }
        guard let position, position < 63, self.compilingTable == nil || self.compilingTable == table else {
            self.compiling = ColumnMarks.all
            return
        }
        self.compilingTable = table
        self.compiling |= 1 << UInt64(position)
    }
}
