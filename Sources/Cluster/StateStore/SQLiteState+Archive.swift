import Records
import SQLite
package import StateMachine

/// Moving ended instances out of the state.
struct ArchiveStatements {
    /// Whether any of `groupSize` instances has leftovers.
    let hasLeftovers: Statement
    /// Delete the rows of elements that should have been deleted when those ended.
    let leftovers: [Statement]
    /// Run in order for each batch of instances; each has `groupSize` keys as parameters.
    let removals: [Statement]

    /// The number of instances that share a statement's setup cost.
    static let groupSize = 32

    init(_ database: Database, _ schema: Schema) throws {
        let keys = (1...Self.groupSize).map { "?\($0)" }.joined(separator: ",")
        // Rows of elements have no index by instance, so they must be found while their elements still exist.
        let byElement = schema.records.compactMap { record -> (String, String)? in
            guard case .elementInstance(let column) = record.table.owner else { return nil }
            return (record.table.name, column)
        }
        let exists = byElement.map { "EXISTS(SELECT 1 FROM \($0) WHERE \($1) = element.elementInstanceKey)" }
        hasLeftovers = try database.prepare(
            """
            SELECT 1 FROM element_instance AS element
            WHERE processInstanceKey IN (\(keys)) AND (\(exists.joined(separator: " OR "))) LIMIT 1
            """
        )
        let elements = "SELECT elementInstanceKey FROM element_instance WHERE processInstanceKey IN (\(keys))"
        leftovers = try byElement.map { try database.prepare("DELETE FROM \($0) WHERE \($1) IN (\(elements))") }
        let byInstance = schema.records.compactMap { record -> (String, String)? in
            guard case .processInstance(let column) = record.table.owner else { return nil }
            return (record.table.name, column)
        }
        removals = try (byInstance + [("finished_instance", "processInstanceKey")]).map { name, column in
            try database.prepare("DELETE FROM \(name) WHERE \(column) IN (\(keys))")
        }
    }
}

extension SQLiteState {
    static let finishedQuery = "SELECT processInstanceKey FROM finished_instance ORDER BY processInstanceKey LIMIT ?"

    /// Up to `limit` saved instances that have ended together with their root, by key. They may be moved to the
    /// history.
    package func finishedInstances(limit: Int) throws -> [Key] {
        var parameters = ParameterWriter(finished)
        try parameters.write(Int64(max(0, limit)))
        return try parameters.rows { $0.key() }
    }

    /// Makes the next commit delete all rows of instances that are safe in the history. Continuations stay: they are
    /// the engine's work queue, and it removes them itself. A rollback or a failed commit cancels this.
    package func removeArchived(instances keys: [Key]) throws { leaving = (leaving ?? []) + keys }
}
