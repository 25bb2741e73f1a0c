package import Basics
package import InstanceRecords
import Records
import SQLite

/// Instances that started and ended since the last save. Their rows go from memory straight to the history.
package struct EndedInstances: Sendable {
    package let keys: [Key]
    /// The applied index of the state that they come from.
    package let index: LogIndex
    /// The memory that their rows take.
    package let byteCount: Int
    /// The definitions of all of them.
    let definitions: [DefinitionRecord]
    let tables: [PackedRowsWriter]
    /// The highest feature level whose added fields their rows may have.
    let featureLevel: FeatureLevel

    /// The rows of all of them, table by table.
    static func tables(of ended: [EndedInstances]) -> [PackedRowsWriter] {
        var merged: [PackedRowsWriter] = []
        for rows in ended.lazy.flatMap(\.tables) {
            if let place = merged.firstIndex(where: { $0.layout.table === rows.layout.table }) {
                merged[place].append(rows)
            } else {
                merged.append(rows)
            }
        }
        return merged
    }
}

extension SQLiteState {
    /// Takes ended instances that were never saved, for the history. Their rows stay in memory until `forgetEnded`.
    /// Each is returned once; one that is saved meanwhile is archived like all others (`finishedInstances`).
    ///
    /// - Parameters:
    ///   - limit: number of instances.
    ///   - index: the state's applied index.
    package func takeEnded(limit: Int, at index: LogIndex) throws -> EndedInstances? {
        guard limit > 0, !ended.isEmpty else { return nil }
        let candidates = ended.prefix(limit)
        ended.removeFirst(candidates.count)
        var keys: [Key] = []
        var definitions: Set<Key> = []
        for key in candidates {
            // Callers of other instances, and instances whose result may still be requested, are archived after a save.
            guard let instance = try processInstance(key), instance.awaitingRequest == nil,
                try calledInstance(under: key) == nil
            else { continue }
            keys.append(key)
            definitions.insert(instance.definitionKey)
        }
        guard !keys.isEmpty else { return nil }
        // Sorted, so that the history only appends.
        keys.sort()
        let used = try definitions.sorted().compactMap { try rows(DefinitionRecord.self).get($0) }
        let tables = try instanceTables.compactMap { try $0.packedRows(ofInstances: keys) }
        return EndedInstances(
            keys: keys,
            index: index,
            byteCount: tables.reduce(0) { $0 + $1.byteCount },
            definitions: used,
            tables: tables,
            featureLevel: try currentLevel()
        )
    }

    private func calledInstance(under root: Key) throws -> ProcessInstanceRecord? {
        try rows(ProcessInstanceRecord.self).scan(ProcessInstanceRecord.root, [.integer(root.rawValue)], limit: 1).first
    }

    /// Drops the rows of archived instances from memory.
    ///
    /// - Returns: the instances that were saved meanwhile, or that an open batch has changed. They must leave with a
    ///   save (`removeArchived`).
    package func forgetEnded(_ keys: [Key]) throws -> [Key] {
        let instances = table(ProcessInstanceRecord.self)
        var left: Set<Key> = []
        for key in keys where !instances.isHereAlone(key) { left.insert(key) }
        if let open = changes.begins.first {
            for table in instanceTables { left.formUnion(try table.instances(among: keys, changedSince: open)) }
        }
        let gone = left.isEmpty ? keys : keys.filter { !left.contains($0) }
        let elementTables = elementTables.filter(\.hasRows)
        if !elementTables.isEmpty {
            // Drop the rows that belong to elements first, while their elements can still be found.
            let elements = try table(ElementInstanceRecord.self).ids(ofInstances: gone)
            for table in elementTables { departed = departed + (try table.forget(ownedBy: elements)) }
        }
        for table in instanceTables { departed = departed + (try table.forget(ownedBy: gone)) }
        return keys.filter { left.contains($0) }
    }

    /// Records the instances whose end is now committed.
    func noteEnded(before point: UInt64) {
        let instances = table(ProcessInstanceRecord.self)
        for former in instances.formers {
            guard former.point < point else { return }
            let place = former.place
            // A row that an open batch has changed again is handled when that batch commits.
            guard instances.layer.slots[place].notedAt < point, !instances.layer.slots[place].isStored else { continue }
            instances.layer.withRow(at: place) { instance in
                guard let key = instance?.key, instance?.state != .active, instance?.rootInstanceKey == key,
                    knownEnded.insert(key).inserted
                else { return }
                ended.append(key)
            }
        }
    }
}
