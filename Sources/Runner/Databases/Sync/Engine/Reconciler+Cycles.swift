/// Rows that refer to each other can only be written, and deleted, in two steps.
extension Reconciler {
    /// Leaves references to rows that are still missing as they are, which for a new row is null.
    func postponeLateReferences(_ items: inout [Item]) throws {
        for side in Side.allCases where !table.late[side].isEmpty {
            let written = items.indices.filter {
                items[$0].decision == .write(side) && items[$0].rows[side.other] != nil
            }
            var waiting: [Int: [Int]] = [:]
            for late in table.late[side] {
                let early =
                    try written.filter { items[$0].unresolved[side.other].contains(where: late.nullable.contains) }
                    + lackingParents(written, of: items, late, on: side)
                for index in early { waiting[index, default: []] += late.nullable }
            }
            for (index, places) in waiting {
                let old = items[index].rows[side]
                for place in places { items[index].translated[side.other]?[place] = old?[place] ?? .null }
                items[index].unresolved[side.other].removeAll(where: places.contains)
                items[index].incomplete = side
                guard let old, let new = items[index].translated[side.other], items[index].formerKey == nil,
                    items[index].problems[side.other] == nil, items[index].unresolved[side.other].isEmpty
                else { continue }
                if new.indices.allSatisfy({ isEqual(new[$0], old[$0], at: $0) }) { items[index].decision = .inStep }
            }
        }
    }

    private func lackingParents(_ indices: [Int], of items: [Item], _ late: LateReference, on side: Side) throws
        -> [Int]
    {
        guard let (places, parent) = late.foreign else { return [] }
        let end = table.ends[side]
        let wanted = indices.map { index -> Key? in
            let item = items[index]
            let key = item.keys[side]?.values ?? end.key.map { _ in .null }
            // A row with a problem is refused anyway, and may have values that would fail the lookup.
            guard let row = item.translated[side.other], item.unresolved[side.other].isEmpty,
                item.problems[side.other] == nil
            else { return nil }
            let values = places.map { $0 < key.count ? key[$0] : row[$0 - key.count] }
            return values.contains(where: \.isNull) ? nil : parent.key.key(values)
        }
        var present = Set(try parent.rows(Array(Set(wanted.compactMap { $0 })), .keys, in: sessions[side]).keys)
        // New rows are inserted in their order, after all updates.
        let isOwnKey = parent.table.name == end.table.name && parent.key.names == end.key.names
        let stored = present
        return zip(indices, wanted).compactMap { index, key in
            let isNew = items[index].rows[side] == nil
            if isOwnKey, isNew, let own = items[index].keys[side] { present.insert(own) }
            return key.map((isNew ? present : stored).contains) == false ? index : nil
        }
    }

    /// Empties the late references of the rows that the next pass deletes.
    func unlink(_ items: [Item]) throws -> Outcome {
        var outcome = Outcome(postponed: Set(items.compactMap { $0.keys[pass.side] }))
        for side in Side.allCases {
            let places = table.late[side].flatMap(\.nullable)
            let doomed = items.filter { item in
                item.decision == .write(side) && item.rows[side.other] == nil
                    && places.contains { item.rows[side]?[$0].isNull == false }
            }
            let (end, keys) = (table.ends[side], doomed.compactMap { $0.keys[side] })
            let columns = Set(places).sorted().map { end.columns[$0] }
            try end.clear(columns, of: keys, in: sessions[side])
            guard definition.isTwoWay else { continue }
            // This must not look like a change by a user.
            let stored = try read(keys, side)
            let renewed = doomed.compactMap { item -> Link? in
                var link = item.link
                link?.hashes[side] = hash(item.keys[side].flatMap { stored[$0] } ?? [], side)
                return link
            }
            try links.put(renewed, in: sessions.target)
            if side == .source { outcome.journal = renewed }
        }
        return outcome
    }
}
