import Records
package import StateMachine

extension Transaction {
    /// Removes the version with this key, if there is one. The latest takes the whole object with it.
    ///
    /// - Returns: the keys of the removed versions.
    package func eraseVersion(_ key: Key) throws -> [Key] {
        guard let row = try state.rows(ObjectRecord.self).get(key) else { return [] }
        let keys = row.isLatest ? try state.versions(of: row.name).map(\.key) : [key]
        if row.isLatest { try removeObject(row.name) } else { try remove(row) }
        return keys
    }
}
