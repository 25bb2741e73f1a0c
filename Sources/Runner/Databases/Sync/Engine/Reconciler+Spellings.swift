import JobKit

/// Keys that differ, but that a database takes for the same, like `abc` and `ABC`. Such a row is updated in place: a
/// delete and an insert would take its children and the values of its other columns with it.
extension Reconciler {
    private func comparesLoosely(_ side: Side) -> Bool {
        !table.hasOwnKeys && table.ends[side].key.contains(where: \.description.comparesLoosely)
    }

    /// - Parameter found: what the far side has answered when it was asked for the items' keys.
    func pairOtherSpellings(_ items: inout [Item], among found: [Key: [SQLValue]]) throws {
        let (near, far) = (pass.side, pass.side.other)
        guard !found.isEmpty, comparesLoosely(far) else { return }
        var free = Set(found.keys).subtracting(items.compactMap { $0.rows[near] == nil ? nil : $0.keys[far] })
        let lonely = items.indices.filter {
            items[$0].rows[near] != nil && items[$0].rows[far] == nil && items[$0].keys[far] != nil
                && items[$0].link == nil && items[$0].decision == .inStep
        }
        // Only the database knows which key has found which row.
        var rest = [lonely]
        while !free.isEmpty, let part = rest.popLast() {
            let answer = try read(part.compactMap { items[$0].keys[far] }, far, .keys)
            guard let former = answer.keys.first(where: free.contains) else { continue }
            guard part.count == 1, let index = part.first else {
                rest += part.chunks(of: (part.count + 1) / 2).reversed()
                continue
            }
            if let owner = try owner(of: former) {
                items[index].decision = taken("key", by: owner)
                continue
            }
            free.remove(former)
            for other in items.indices where items[other].keys[far] == former { items[other].rows[far] = nil }
            (items[index].formerKey, items[index].rows[far]) = (former, found[former])
            if table.isLinked { items[index].link = try find([former], far)[former] }
        }
    }

    /// The row of the pass's side that this row of the far side belongs to.
    private func owner(of key: Key) throws -> Key? {
        if table.isLinked, let partner = try partners(of: [key])[key] { return partner }
        let own = table.ends[pass.side].key
        guard own.map(\.kind) == table.ends[pass.side.other].key.map(\.kind) else { return nil }
        let twin = own.key(key.values)
        return try located([KeyedRow(key: twin)]).contains { $0.rows[pass.side] != nil } ? twin : nil
    }

    /// Keeps a row from being deleted whose new spelling has not been written yet.
    func spareRespelled(_ items: inout [Item]) throws {
        guard pass.mayDelete, comparesLoosely(.target) else { return }
        let doomed = items.indices.filter { items[$0].decision == .write(.target) && items[$0].rows.source == nil }
        for index in doomed where items[index].keys.target.map(spared.contains) == true {
            items[index].decision = .skip
        }
        guard !doomed.isEmpty, !held.isEmpty else { return }
        let end = table.ends.target
        // Keys of other types could fail the lookup, and with it PostgreSQL's transaction.
        guard end.dialect != .postgres || !table.isLinked else { return }
        let waiting = held.keys.filter { $0.side == .source }.map(\.key)
        let present = try located(waiting.map { KeyedRow(key: $0) }[...]).filter { $0.rows.source != nil }
        let keys = try present.compactMap(\.keys.source).map { try table.translations.source.key.apply(to: $0) }
            .filter { $0.problem == nil }.map { end.key.key($0.values) }
        let wanted = try end.rows(keys, .keys, isLenient: true, in: sessions.target)
        for index in doomed where items[index].keys.target.flatMap({ wanted[$0] }) != nil {
            items[index].decision = .refuse(
                "It is kept for a row in quarantine whose key the target takes for the same"
            )
        }
    }
}
