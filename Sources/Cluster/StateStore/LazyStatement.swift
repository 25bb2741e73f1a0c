import SQLite

/// A statement that is compiled when it is first needed: a node may have a thousand states, which use few of their
/// tables. Used by one thread at a time, that of its database.
final class LazyStatement {
    private let database: Database
    private let text: () -> String
    @exclusivity(unchecked) private var statement: Statement?

    init(_ database: Database, _ text: @escaping () -> String) {
        self.database = database
        self.text = text
    }

    func prepared() throws -> Statement {
        if let statement { return statement }
        let made = try database.prepare(text())
        statement = made
        return made
    }

    /// Frees the statement until it is needed again.
    func unload() { statement = nil }
}
