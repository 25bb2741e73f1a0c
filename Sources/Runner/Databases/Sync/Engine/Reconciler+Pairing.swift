import JobKit

/// Finds the counterpart of each row.
extension Reconciler {
    func paired(_ seeds: ArraySlice<KeyedRow>) throws -> [Item] {
        let far = pass.side.other
        var items = try located(seeds)
        try addFarKeys(&items)
        if table.isLinked, !table.hasOwnKeys { try refuseTakenKeys(&items) }
        let others = try read(items.compactMap { $0.keys[far] }, far)
        for index in items.indices where !others.isEmpty {
            items[index].rows[far] = items[index].keys[far].flatMap { others[$0] }
        }
        try pairOtherSpellings(&items, among: others)
        try translate(&items, from: pass.side)
        if !table.match.isEmpty { try match(&items) }
        if definition.isTwoWay { try translate(&items, from: far) }
        return items
    }

    /// With the rows of the pass's own side, if they are copied.
    func located(_ seeds: ArraySlice<KeyedRow>) throws -> [Item] {
        let near = pass.side
        let own = try read(seeds.filter { $0.values == nil }.map(\.key), near)
        var items = seeds.map { seed in
            var item = Item()
            (item.keys[near], item.rows[near]) = (seed.key, seed.values ?? own[seed.key])
            if item.rows[near] != nil, seed.key.values.contains(where: \.isNull) {
                item.decision = .refuse("Its key is empty")
            }
            return item
        }
        guard table.isFiltered else { return items }
        let present = items.indices.filter { items[$0].rows[near] != nil }
        let rows = present.map { KeyedRow(key: seeds[seeds.startIndex + $0].key, values: items[$0].rows[near]) }
        for (index, verdict) in zip(present, try table.verdicts(on: rows, definition, in: sessions.source)) {
            switch verdict {
            case .copied: break
            case .excluded:
                items[index].rows[near] = nil
                items[index].isExcluded = true
                items[index].decision = .inStep
            case .unknown(let reason): items[index].decision = .refuse(reason)
            }
        }
        return items
    }

    func read(_ keys: [Key], _ side: Side, _ reading: Endpoint.Reading? = nil) throws -> [Key: [SQLValue]] {
        // Without links, the source is also asked for keys that only the target has.
        let isLenient = side == .source && !table.isLinked
        return try table.ends[side].rows(keys, reading ?? self.reading, isLenient: isLenient, in: sessions[side])
    }

    private func addFarKeys(_ items: inout [Item]) throws {
        let (near, far) = (pass.side, pass.side.other)
        let known = try table.isLinked ? find(items.compactMap { $0.keys[near] }, near) : [:]
        let translation = table.translations[near].key
        var values = [[SQLValue]?](repeating: nil, count: items.count)
        func refuse(_ index: Int, _ reason: String) {
            if items[index].rows[near] != nil, items[index].decision == .inStep {
                items[index].decision = .refuse(reason)
            }
        }
        for index in items.indices {
            guard let key = items[index].keys[near] else { continue }
            items[index].link = known.isEmpty ? nil : known[key]
            items[index].keys[far] = items[index].link?.keys[far]
            guard items[index].link == nil, !table.hasOwnKeys else { continue }
            let translated = try translation.apply(to: key)
            if let problem = translated.problem { refuse(index, problem) } else { values[index] = translated.values }
        }
        try translation.respell(&values, in: sessions[far])
        for (index, translated) in values.enumerated() {
            guard let key = translated.map({ table.ends[far].key.key($0) }) else { continue }
            if key.values.contains(where: \.isNull) {
                refuse(index, "Its key would be empty in the \(far)")
            } else if !table.isLinked, key != items[index].keys[near] {
                // The row could not be recognised again.
                refuse(index, "The \(far) would change its key to \(quoted(key.text))")
            } else {
                items[index].keys[far] = key
            }
        }
    }

    func find(_ keys: [Key], _ side: Side) throws -> [Key: Link] {
        try links.find(keys, of: side, table: table.id, in: sessions.target)
    }

    private func translate(_ items: inout [Item], from side: Side) throws {
        let (translation, translatedLater) = (table.translations[side].row, table.references.map(\.place))
        var rows = [[SQLValue]?](repeating: nil, count: items.count)
        for index in items.indices {
            guard let key = items[index].keys[side], let row = items[index].rows[side] else { continue }
            let translated = try translation.apply(to: key, row, except: translatedLater)
            (rows[index], items[index].problems[side]) = (translated.values, translated.problem)
        }
        try translation.respell(&rows, except: translatedLater, in: sessions[side.other])
        for index in items.indices { items[index].translated[side] = rows[index] }
        for reference in table.references {
            let keys = items.map { item in
                item.rows[side].map { $0[reference.place] }.flatMap {
                    $0.isNull ? nil : reference.parentKey[side].key([$0])
                }
            }
            let wanted = Array(Set(keys.compactMap { $0 }))
            let parents = try links.find(wanted, of: side, table: reference.parentID, in: sessions.target)
            for (index, key) in keys.enumerated() {
                guard let key else { continue }
                if let value = parents[key]?.keys[side.other].values.first {
                    items[index].translated[side]?[reference.place] = value
                } else {
                    items[index].unresolved[side].append(reference.place)
                }
            }
        }
    }

    /// The rows that these rows of the far side are linked to. A row whose partner is gone is free again.
    func partners(of keys: [Key]) throws -> [Key: Key] {
        let linked = try find(keys, pass.side.other).mapValues { $0.keys[pass.side] }
        let present = try table.ends[pass.side].rows(Array(linked.values), .keys, in: sessions[pass.side])
        return linked.filter { present[$0.value] != nil }
    }

    func taken(_ what: String, by partner: Key) -> Decision {
        .refuse("The row in the \(pass.side.other) with the same \(what) belongs to the row \(quoted(partner.text))")
    }

    /// Different keys, like the texts `007` and `7`, can be the same to the other side.
    private func refuseTakenKeys(_ items: inout [Item]) throws {
        let far = pass.side.other
        let partners = try partners(of: items.compactMap { $0.link == nil ? $0.keys[far] : nil })
        for index in items.indices where items[index].link == nil {
            guard let partner = items[index].keys[far].flatMap({ partners[$0] }) else { continue }
            items[index].keys[far] = nil
            if items[index].rows[pass.side] != nil { items[index].decision = taken("key", by: partner) }
        }
    }

    /// Pairs rows that have no link by the columns in `match`.
    private func match(_ items: inout [Item]) throws {
        let (near, far) = (pass.side, pass.side.other)
        let columns = table.match.map { table.ends[far].columns[$0] }
        func naturalKey(_ row: [SQLValue]?) -> Key? {
            guard let row, table.match.allSatisfy({ !row[$0].isNull }) else { return nil }
            return columns.key(table.match.map { row[$0] })
        }
        let wanted = items.map { item -> Key? in
            guard item.link == nil, !item.unresolved[near].contains(where: table.match.contains),
                let key = naturalKey(item.translated[near])
            else { return nil }
            // A value that does not fit its column would fail the lookup, and with it PostgreSQL's transaction.
            return item.problems[near] == nil || zip(columns, key.values).allSatisfy { $0.fits($1) } ? key : nil
        }
        let distinct = Array(Set(wanted.compactMap { $0 }))
        let found = try table.ends[far].rows(where: columns, isOneOf: distinct, reading, in: sessions[far])
        let candidates = Dictionary(grouping: found) { naturalKey($0.values) }
        let partners = try partners(of: found.map(\.key))
        let names = columns.names.joined(separator: ", ")
        for (index, key) in wanted.enumerated() {
            guard key != nil, let rows = candidates[key], let row = rows.first else { continue }
            if rows.count > 1 {
                items[index].decision = .refuse("\(rows.count) rows in the \(far) have the same \(names)")
            } else if let partner = partners[row.key] {
                items[index].decision = taken(names, by: partner)
            } else {
                (items[index].keys[far], items[index].rows[far]) = (row.key, row.values)
            }
        }
    }
}
