import JobKit

/// Which rows of the source are copied: those that meet `where`, and whose parents in `follows` are copied.
extension TablePair {
    enum Verdict: Equatable {
        case copied, excluded
        /// An expression has failed, so the target's row stays as it is.
        case unknown(String)
    }

    var isFiltered: Bool { filter != nil || !parents.isEmpty }

    /// - Parameter rows: of the source, with their values.
    func verdicts(on rows: [KeyedRow], _ sync: Definition, in session: any DatabaseSession) throws -> [Verdict] {
        var verdicts = try rows.map { row -> Verdict in
            do {
                return try meetsFilter(row.key, row.values ?? [], sync) ? .copied : .excluded
            } catch let error as DatabaseError where error.kind == .data {
                return .unknown(error.description)
            }
        }
        for parent in parents {
            let keys = zip(rows, verdicts).map { $1 == .copied ? parent.key(of: $0) : nil }
            let found = try parent.verdicts(on: Array(Set(keys.compactMap { $0 })), sync, in: session)
            for case (let index, let key?) in keys.enumerated() {
                verdicts[index] = found[key] ?? .excluded
                guard case .unknown(let reason) = verdicts[index] else { continue }
                verdicts[index] = .unknown("In its parent \(quoted(key.text)) of \(quoted(parent.table.id)): \(reason)")
            }
        }
        return verdicts
    }

    private func meetsFilter(_ key: Key, _ row: [SQLValue], _ sync: Definition) throws -> Bool {
        guard let (expression, places) = filter else { return true }
        let end = ends.source
        let inputs = places.map { place in
            let rest = place - end.key.count
            let (column, value) = rest < 0 ? (end.key[place], key.values[place]) : (end.columns[rest], row[rest])
            return sync.zeroDatesAsNull && column.isZeroDate(value) ? .null : value
        }
        switch try expression.value(for: inputs) {
        case .boolean(true): return true
        case .boolean(false), .null:
            // The row would be deleted from the target.
            try expression.checkHiddenError()
            return false
        // Otherwise every row would leave the target.
        default: throw JobFailure.invalid("'where' must be true or false. Correct \(quoted(expression.source))")
        }
    }

    /// The source's rows that have changed since their table's watermark, or whose parent has changed or is gone.
    ///
    /// - Parameter depth: how many children lie between this table and the one that is read.
    /// - Returns: nil for all rows.
    func changedRows(since starts: [String: Key], depth: Int = 0) -> SQL? {
        guard let start = starts[id], let watermark else { return nil }
        let own: SQL = depth == 0 ? "\(ends.source.table.name)" : "\(name: "thalweg_parent_\(depth)")"
        let alias: SQL = "\(name: "thalweg_parent_\(depth + 1)")"
        var conditions = [Watermark.filter(from: start, watermark)]
        for parent in parents {
            guard let changed = parent.table.changedRows(since: starts, depth: depth + 1) else { return nil }
            let end = parent.table.ends.source
            let present = parent.columns.map { column -> SQL in "\(name: column.name) is not null" }
            let pairs = zip(end.key, parent.columns).map { key, column -> SQL in
                "\(alias).\(name: key.name) = \(own).\(name: column.name)"
            }
            let isUnchanged = SQL(joining: pairs + ["not (\(changed))"], with: " and ")
            let isMissing: SQL = "not exists (select 1 from \(end.table.name) \(alias) where \(isUnchanged))"
            conditions.append(SQL(joining: present + [isMissing], with: " and "))
        }
        return SQL(joining: conditions, with: " or ")
    }
}
