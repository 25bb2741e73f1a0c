import Basics
import JSON
import JobKit

/// The outcome for some rows.
struct Outcome {
    var tally = Tally()
    var problems: [Quarantine.Entry] = []
    /// Rows that were in quarantine, and are in step now.
    var released = Set<Quarantine.Place>()
    /// The links of the rows that were written to the source.
    var journal: [Link] = []
    /// The keys of rows that a later pass must see again, and how many of these have been written in part.
    var postponed = Set<Key>()
    var partlyWritten = 0
    /// Whether some of them wait for the deletes.
    var hasDeferred = false
    /// The former keys of rows that have a new spelling.
    var respelled = Set<Key>()
    /// Only in a dry run. The list has the first of them.
    var differenceCount = 0
    var differences: [JSONValue] = []

    mutating func add(_ other: Outcome) {
        tally.add(other.tally)
        problems += other.problems
        released.formUnion(other.released)
        journal += other.journal
        postponed.formUnion(other.postponed)
        partlyWritten += other.partlyWritten
        hasDeferred = hasDeferred || other.hasDeferred
        respelled.formUnion(other.respelled)
        differenceCount += other.differenceCount
        differences += other.differences.prefix(Quarantine.listLimit - differences.count)
    }

    /// Takes updates out of the tally that complete rows which it has counted when they were partly written.
    mutating func discount(upTo limit: Int) {
        for side in Side.allCases {
            let count = min(limit + partlyWritten, tally.writes[side].updated)
            tally.writes[side].updated -= count
            partlyWritten -= count
        }
    }
}

/// Brings some rows of one table in step, by comparing what both sides have now.
struct Reconciler {
    /// A row, as far as it exists on each side.
    struct Item {
        var keys = Sides<Key?>(source: nil, target: nil)
        var rows = Sides<[SQLValue]?>(source: nil, target: nil)
        /// The same rows as the other side would store them.
        var translated = Sides<[SQLValue]?>(source: nil, target: nil)
        /// Why the other side cannot take them.
        var problems = Sides<String?>(source: nil, target: nil)
        /// The places of their references to rows that the other side lacks.
        var unresolved = Sides<[Int]>(source: [], target: [])
        /// The source has the row, but it does not meet `where`.
        var isExcluded = false
        /// The far side's key, if that side takes it for the same as the one in `keys`.
        var formerKey: Key?
        /// The side on which its late references stay as they are for now.
        var incomplete: Side?
        var link: Link?
        var decision = Decision.inStep
    }

    enum Decision: Equatable {
        case inStep
        /// Another pass is responsible.
        case skip
        /// Makes this side like the other.
        case write(Side)
        case conflict
        case refuse(String)
    }

    let definition: Definition
    let pass: Pass
    let sessions: Sessions
    let links: Links
    /// A dry run is in no transaction.
    let isDry: Bool
    var held: [Quarantine.Place: Quarantine.Entry] = [:]
    /// How many more rows the quarantine takes.
    var room = Int.max
    /// In a dry run: keys of the target that would have been respelled.
    var spared = Set<Key>()

    var table: TablePair { pass.table }
    var reading: Endpoint.Reading { definition.isTwoWay && !isDry ? .lockedRows : .rows }

    /// Rows that a database refuses are found by halving.
    func reconcile(_ rows: [KeyedRow]) throws -> Outcome {
        var (outcome, added) = (Outcome(), 0)
        var rest = rows.isEmpty ? [] : [rows[...]]
        // A constraint that is checked only by the commit could not be traced to its row.
        for side in definition.writtenSides where !isDry && sessions[side].dialect == .postgres {
            try sessions[side].execute("set constraints all immediate")
        }
        while let part = rest.popLast() {
            var result = Outcome()
            if let error = try refusal(of: { result = try apply(decided(paired(part))) }) {
                guard part.count == 1, let row = part.first else {
                    let middle = part.startIndex + part.count / 2
                    rest += [part[middle...], part[..<middle]]
                    continue
                }
                result = try self.outcome(of: row, refusedWith: error)
            }
            if !isDry, added + result.problems.count > room - definition.maxQuarantined / 2 { deferEarlyRows(&result) }
            added += result.problems.count { held[$0.place] == nil }
            if added > max(room, 0), let last = result.problems.last {
                throw JobFailure(
                    "QUARANTINE_FULL",
                    "More than \(definition.maxQuarantined) rows cannot be written. Correct the cause, or raise "
                        + "'maxQuarantined'. The last is \(quoted(last.place.key.text)) of \(quoted(table.id)): "
                        + last.error,
                    isFinal: true
                )
            }
            outcome.add(result)
        }
        return outcome
    }

    /// A row under a new key is refused until its old one is deleted, and so are its children. The quarantine holds a
    /// few such rows for a cheap retry. Once it is half full, the others wait for a repeated pass.
    private func deferEarlyRows(_ outcome: inout Outcome) {
        if case .quarantine = pass.feed { return }
        guard definition.deletes, !pass.isRepeated else { return }
        func isEarly(_ entry: Quarantine.Entry) -> Bool {
            entry.dependsOnOthers && entry.place.side == pass.side && held[entry.place] == nil
        }
        let early = outcome.problems.filter(isEarly)
        outcome.problems.removeAll(where: isEarly)
        outcome.postponed.formUnion(early.map(\.place.key))
        if !early.isEmpty { outcome.hasDeferred = true }
    }

    private func outcome(of row: KeyedRow, refusedWith error: DatabaseError) throws -> Outcome {
        var (outcome, isGone) = (Outcome(), false)
        let place = Quarantine.Place(side: pass.side, key: row.key)
        // The pass that deletes or writes the row will report it.
        guard isDry || pass.stage != .unlinking else { return Outcome(postponed: [row.key]) }
        _ = try refusal { isGone = try located([row]).allSatisfy { $0.rows[pass.side] == nil } }
        // The far side cannot even look for this key, so it has no such row either.
        if isGone, try refusal(of: { _ = try paired([row]) }) != nil {
            if held[place] != nil { outcome.released.insert(place) }
        } else if isGone || !pass.isPruning {
            let isZeroDate = error.message.firstRange(of: "0000-00-00") != nil
            let text = error.description + (isZeroDate ? ". Set 'zeroDatesAsNull'" : "")
            report(text, at: place, dependsOnOthers: error.concernsKey, in: &outcome)
        }
        return outcome
    }

    private func refusal(of body: () throws -> Void) throws -> DatabaseError? {
        if isDry {
            do {
                try body()
                return nil
            } catch let error as DatabaseError where error.kind == .data {
                return error
            }
        }
        guard definition.isTwoWay, !definition.isOneDatabase else { return try sessions.target.refusal(of: body) }
        return try sessions.target.refusal { if let error = try sessions.source.refusal(of: body) { throw error } }
    }

    func report(
        _ error: String,
        at place: Quarantine.Place,
        isConflict: Bool = false,
        dependsOnOthers: Bool = false,
        in outcome: inout Outcome
    ) {
        let label = place.key.json(table.ends[place.side].key)
        guard !isDry else {
            return note(isConflict ? "conflict" : "error", at: place, detail: error, in: &outcome)
        }
        var entry = Quarantine.Entry(table: table.id, place: place, label: label, isConflict: isConflict, error: error)
        entry.dependsOnOthers = dependsOnOthers
        outcome.problems.append(entry)
    }

    func note(
        _ change: String,
        at place: Quarantine.Place,
        detail: @autoclosure () -> String,
        in outcome: inout Outcome
    ) {
        outcome.differenceCount += 1
        guard outcome.differences.count < Quarantine.listLimit else { return }
        outcome.differences.append(
            JSONValue(members: [
                "table": .string(table.id), "side": .string(place.side.rawValue),
                "key": place.key.json(table.ends[place.side].key), "change": .string(change),
                "detail": .string(detail()),
            ])
        )
    }

    // MARK: Deciding

    private func decided(_ items: [Item]) throws -> [Item] {
        var items = items
        for index in items.indices where items[index].decision == .inStep {
            items[index].decision = definition.isTwoWay ? try twoWay(items[index]) : oneWay(items[index])
        }
        if pass.isPruning { items.removeAll { !$0.isExcluded } }
        try spareRespelled(&items)
        if !isDry, pass.stage == .first { try postponeLateReferences(&items) }
        for (index, item) in items.enumerated() {
            guard case .write(let side) = item.decision, item.rows[side.other] != nil else { continue }
            if let problem = item.problems[side.other] {
                items[index].decision = .refuse(problem)
            } else if !isDry, !item.unresolved[side.other].isEmpty {
                // In a dry run, the parent has not been inserted.
                items[index].decision = .refuse("It refers to a row that is not in the \(side) yet")
            }
        }
        return items
    }

    private func oneWay(_ item: Item) -> Decision {
        switch (item.rows.source, item.rows.target) {
        case (_?, _?): isEqual(item) && item.formerKey == nil ? .inStep : .write(.target)
        case (_?, nil): .write(.target)
        case (nil, _?): !definition.deletes ? .inStep : pass.mayDelete ? .write(.target) : .skip
        case (nil, nil): .inStep
        }
    }

    /// A side has changed if its row differs from the last one that was in step. So an echo changes nothing.
    private func twoWay(_ item: Item) throws -> Decision {
        let present = Side.allCases.filter { item.rows[$0] != nil }
        // The scan of the source has had this row.
        if case .rows = pass.feed, pass.side == .target, present.contains(.source) { return .skip }
        let changed = present.filter { hash(item.rows[$0] ?? [], $0) != item.link?.hashes[$0] }
        guard present.count == 1, let side = present.first else {
            if changed.isEmpty || isEqual(item) { return item.formerKey == nil ? .inStep : .write(pass.side.other) }
            return changed.count == 1 ? .write(changed[0].other) : try resolved(item)
        }
        guard item.link != nil else { return .write(side.other) }
        guard definition.deletes else { return side == pass.side ? .write(side.other) : .inStep }
        guard pass.mayDelete else { return .skip }
        return changed.isEmpty ? .write(side) : try resolved(item)
    }

    private func resolved(_ item: Item) throws -> Decision {
        switch definition.conflicts {
        case .manual: return .conflict
        case .source: return .write(.target)
        case .target: return .write(.source)
        case .newer:
            // A deleted row has no time, so the change wins.
            guard item.rows.source != nil else { return .write(.source) }
            guard item.rows.target != nil, let column = table.watermark else { return .write(.target) }
            let place = try table.place(of: column.name)
            let texts = Side.allCases.map { side in
                let (own, value) = (table.ends[side].columns[place], item.rows[side]?[place] ?? .null)
                let instant = value.text.flatMap(Timestamp.init).map(own.description.zone.instant)
                return instant?.inUTC ?? column.comparable(value).text ?? ""
            }
            let (left, right) = (texts[0], texts[1])
            let numbers = Double(left).flatMap { first in Double(right).map { (first, $0) } }
            return .write(numbers.map { $0.0 < $0.1 } ?? (left < right) ? .source : .target)
        }
    }

    private func isEqual(_ item: Item) -> Bool {
        guard let source = item.translated.source, let target = item.rows.target else { return false }
        // The problem of a value that both sides have does not matter, but an expression that fails gives no value.
        guard item.unresolved.source.isEmpty, item.problems.source == nil || table.definition.map.isEmpty else {
            return false
        }
        return source.indices.allSatisfy { isEqual(source[$0], target[$0], at: $0) }
    }

    func isEqual(_ source: SQLValue, _ target: SQLValue, at place: Int) -> Bool {
        func isSame(to side: Side) -> Bool {
            let column = table.ends[side].columns[place]
            return column.comparable(source) == column.comparable(target)
                && [source, target].allSatisfy { column.loss(of: $0, from: []) == nil }
        }
        return source == target || isSame(to: .target) || definition.isTwoWay && isSame(to: .source)
    }

    /// Leaves out nulls, so that a new, empty column changes no hash.
    func hash(_ row: [SQLValue], _ side: Side) -> String {
        guard definition.isTwoWay else { return "" }
        let parts = zip(table.ends[side].columns, row).compactMap { column, value in
            column.hashText(value).map { "\(column.name.utf8.count):\(column.name)\($0.utf8.count):\($0)" }
        }
        return String(Digest.hexadecimal(Digest.of(Array(parts.sorted().joined().utf8))).prefix(32))
    }

    /// How the two rows differ, for a person.
    func difference(_ item: Item) -> String {
        guard let source = item.translated.source else {
            guard item.isExcluded else { return "The source has no such row" }
            return "The source's row does not meet 'where'"
                + (table.parents.isEmpty ? "" : ", or its parent is not copied")
        }
        guard let target = item.rows.target else { return "The target has no such row" }
        func shown(_ value: SQLValue) -> String { value.text.map { quoted($0.prefix(60)) } ?? "null" }
        let places = source.indices.filter { !isEqual(source[$0], target[$0], at: $0) }
        if places.isEmpty, let former = item.formerKey { return "The \(pass.side.other) spells its key \(former.text)" }
        return places.prefix(8).map { place in
            let name = table.ends[table.definition.map.isEmpty ? .source : .target].columns[place].name
            return "\(name) is \(shown(source[place])) in the source and \(shown(target[place])) in the target"
        }.joined(separator: "; ")
    }
}
