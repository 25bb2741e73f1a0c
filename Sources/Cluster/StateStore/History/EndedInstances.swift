package import Identifiers
package import InstanceRecords
import Records
import SQLite

/// Instances that began and ended since the state was saved last: their rows go from memory straight to the history.
package struct EndedInstances: Sendable {
    package let keys: [Key]
    /// How far the state was that they come from.
    package let index: LogIndex
    /// Of memory that their rows take.
    package let byteCount: Int
    /// The definitions of all of them.
    let definitions: [DefinitionRecord]
    let tables: [PackedRowsWriter]
    /// Up to which feature level their rows may have added fields.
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
    /// Instances that have ended for good and that SQLite has nothing of, for the history. They stay here until
    /// `forgetEnded` says that it has them. Each is given once; what is saved in between moves as all others do
    /// (`finishedInstances`).
    ///
    /// - Parameters:
    ///   - limit: number of instances.
    ///   - index: how far the state is.
    package func takeEnded(limit: Int, at index: LogIndex) throws -> EndedInstances? {
        guard limit > 0, !ended.isEmpty else { return nil }
        let candidates = ended.prefix(limit)
        ended.removeFirst(candidates.count)
        var keys: [Key] = []
        var definitions: Set<Key> = []
        for key in candidates {
            // Those that called others, and those whose result somebody may still ask for, take the longer way.
            guard let instance = try processInstance(key), instance.awaitingRequest == nil,
                try calledInstance(under: key) == nil
            else { continue }
            keys.append(key)
            definitions.insert(instance.definitionKey)
        }
        guard !keys.isEmpty else { return nil }
        // Whoever writes them appends then.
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

    /// Lets rows go that the history has by now.
    ///
    /// - Returns: the instances that SQLite knows by now, or that an open batch looks at: they are to leave with a save
    ///   (`removeArchived`).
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
            // What hangs on elements is found as long as these are known.
            let elements = try table(ElementInstanceRecord.self).ids(ofInstances: gone)
            for table in elementTables { departed = departed + (try table.forget(ownedBy: elements)) }
        }
        for table in instanceTables { departed = departed + (try table.forget(ownedBy: gone)) }
        return keys.filter { left.contains($0) }
    }

    /// Notes instances whose end is certain now.
    func noteEnded(before point: UInt64) {
        let instances = table(ProcessInstanceRecord.self)
        for former in instances.formers {
            guard former.point < point else { return }
            let place = former.place
            // What is open once more is looked at when that is certain.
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
