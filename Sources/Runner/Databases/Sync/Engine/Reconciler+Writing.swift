/// Carries out the decisions.
extension Reconciler {
    func apply(_ items: [Item]) throws -> Outcome {
        guard isDry || pass.stage != .unlinking else { return try unlink(items) }
        var outcome = Outcome()
        for item in items { account(for: item, in: &outcome) }
        guard !isDry else { return outcome }
        var (new, gone) = ([Link](), [Link]())
        for item in items where table.isLinked && item.decision == .inStep {
            if let link = link(item), link != item.link { new.append(link) }
            if let link = item.link, item.rows.source == nil, item.rows.target == nil { gone.append(link) }
        }
        for item in items {
            guard case .write = item.decision, let old = item.formerKey, let key = item.keys[pass.side.other] else {
                continue
            }
            try table.ends[pass.side.other].respell(old, as: key, in: sessions[pass.side.other])
            if let link = item.link { gone.append(link) }
        }
        for side in Side.allCases {
            let changed = items.filter { $0.decision == .write(side) }
            guard !changed.isEmpty else { continue }
            let deleted = changed.filter { $0.rows[side.other] == nil }
            try table.ends[side].delete(deleted.compactMap { $0.keys[side] }, in: sessions[side])
            gone += deleted.compactMap(\.link)
            let written = try copy(changed.filter { $0.rows[side.other] != nil }, to: side)
            new += written
            if side == .source { outcome.journal = written }
        }
        try links.drop(gone, in: sessions.target)
        try links.put(new, in: sessions.target)
        return outcome
    }

    /// - Returns: the links that have changed.
    private func copy(_ items: [Item], to side: Side) throws -> [Link] {
        let (end, session) = (table.ends[side], sessions[side])
        var items = items
        func rows(areNew: Bool) -> [[SQLValue]] {
            items.compactMap { item in
                guard (item.rows[side] == nil) == areNew, let key = item.keys[side] else { return nil }
                return key.values + (item.translated[side.other] ?? [])
            }
        }
        // Updates go first, since they may free a unique value.
        try end.write(rows(areNew: false), areNew: false, in: session)
        if table.hasOwnKeys {
            for index in items.indices where items[index].rows[side] == nil {
                items[index].keys[side] = try end.insertNumbered(items[index].translated[side.other] ?? [], in: session)
            }
        } else {
            try end.write(rows(areNew: true), areNew: true, in: session)
        }
        let keys = items.compactMap { $0.keys[side] }
        try end.checkAreSingle(keys, in: session)
        guard table.isLinked else { return [] }
        // The database may have rounded or completed the rows, which must not look like a change later.
        // And a row whose key it has spelled in an unexpected way could never be updated or deleted.
        let isRead = definition.isTwoWay || !table.hasOwnKeys
        let stored = try isRead ? read(keys, side, definition.isTwoWay ? nil : .keys) : nil
        return try items.compactMap { item in
            var item = item
            item.rows[side] = stored == nil ? [] : item.keys[side].flatMap { stored?[$0] }
            guard let link = link(item) else {
                throw DatabaseError(.data, "The \(side) does not keep its key as it is")
            }
            return link == item.link ? nil : link
        }
    }

    /// Nil unless both rows exist.
    private func link(_ item: Item) -> Link? {
        guard let sourceKey = item.keys.source, let targetKey = item.keys.target, let source = item.rows.source,
            let target = item.rows.target
        else { return nil }
        var hashes = Sides(source: hash(source, .source), target: hash(target, .target))
        // The rest of the change is still to be copied.
        if let side = item.incomplete { hashes[side.other] = "" }
        return Link(table: table.id, keys: Sides(source: sourceKey, target: targetKey), hashes: hashes)
    }

    private func account(for item: Item, in outcome: inout Outcome) {
        func place(_ side: Side) -> Quarantine.Place? { item.keys[side].map { Quarantine.Place(side: side, key: $0) } }
        // Both directions must file a conflict under the same key.
        let isInSource = item.link != nil || item.rows.source != nil
        guard let main = place(isInSource ? .source : pass.side) else { return }
        var remains = false
        if item.incomplete != nil || item.isExcluded && item.decision == .skip, let key = item.keys[pass.side] {
            outcome.postponed.insert(key)
        }
        switch item.decision {
        case .skip: return
        case .inStep:
            let isCounted = item.incomplete == nil && pass.stage == .first && !pass.isRepeated
            if isCounted, item.rows.source != nil, item.rows.target != nil { outcome.tally.unchanged += 1 }
        case .refuse(let reason):
            report(reason, at: main, dependsOnOthers: !item.unresolved[pass.side].isEmpty, in: &outcome)
            remains = true
        case .conflict:
            report("Changed on both sides: \(difference(item))", at: main, isConflict: true, in: &outcome)
            remains = true
        case .write(let side):
            var change = "update"
            switch (item.rows[side], item.rows[side.other]) {
            case (nil, _):
                change = "insert"
                outcome.tally.writes[side].inserted += 1
            case (_, nil):
                change = "delete"
                outcome.tally.writes[side].deleted += 1
            default: outcome.tally.writes[side].updated += 1
            }
            if item.incomplete != nil { outcome.partlyWritten += 1 }
            if let former = item.formerKey { outcome.respelled.insert(former) }
            if isDry { note("\(change) in \(side)", at: main, detail: difference(item), in: &outcome) }
            if isDry { preview(item, on: side) }
        }
        guard !held.isEmpty, item.incomplete == nil else { return }
        for place in Side.allCases.compactMap(place) where held[place] != nil && !(remains && place == main) {
            outcome.released.insert(place)
        }
    }
}
