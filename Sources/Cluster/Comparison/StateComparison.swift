import StateMachine

/// Finds the rows in which members' states differ, by sending all of them the same queries in rounds: checksums of
/// tables, then of key ranges, then of single rows, then their values. A pure value: its driver sends `questions` to
/// the members, passes back the responses, and repeats until there is a `result`.
///
/// States are comparable only at the same log entry. All members capture theirs right after one check entry, which the
/// leader is asked to propose. If they captured different entries, the comparison starts over.
package struct StateComparison: Sendable {
    package struct Limits: Hashable, Sendable {
        /// Rows of a table that are shown.
        package var shownRows = 100
        /// The most rows of a table whose checksums each member lists.
        package var listedRows = 20_000
        /// Rounds without a check entry before it is asked for again, and before a member is left out.
        package var waitingRounds = 20
        package var patience = 100
        /// How often to try if the members captured different entries.
        package var attempts = 5

        package init() {}
    }

    /// A question to a member.
    package struct Request: Hashable, Sendable {
        package var node: UInt64
        package var question: ComparisonQuestion

        package init(node: UInt64, question: ComparisonQuestion) {
            self.node = node
            self.question = question
        }
    }

    enum Phase: Hashable {
        case preparing
        case checking
        case adding
        case ranging
        case listing([UInt16])
        case reading([RowKey])
        case finished
    }

    struct Member {
        var node: UInt64
        var absence: String?
        var sums: StateChecksums?
        /// Its response in the current phase.
        var said: ComparisonAnswer?
        var rowsRead: UInt64 = 0

        var isIn: Bool { absence == nil }
    }

    let limits: Limits
    let voters: Int
    var members: [Member]
    var phase = Phase.preparing
    var attempt = 1
    var waits = 0
    /// Differing tables that are still to be examined.
    var pending: [String] = []
    var tables: [DifferentTable] = []
    /// Nil while the comparison is running.
    package private(set) var result: ComparisonResult?

    /// - Parameters:
    ///   - nodes: whose states are compared.
    ///   - voters: the number of all voters, which determines the majority.
    package init(nodes: [UInt64], voters: Int, limits: Limits = Limits()) {
        self.limits = limits
        self.voters = voters
        members = nodes.sorted().map { Member(node: $0) }
        if nodes.count < 2 { end(.incomparable(reason: "there are fewer than two members with a vote")) }
    }

    /// Whether to pause before the next round, because no member had anything new.
    package private(set) var isWaiting = false

    /// How far it is, in words and rows.
    package var progress: (step: String, rows: UInt64) {
        let rows = members.map(\.rowsRead).max() ?? 0
        switch phase {
        case .preparing, .checking: return ("waiting for an entry at which all can be compared", 0)
        case .adding: return ("adding up rows", rows)
        case .ranging, .listing: return ("looking for rows that differ in \(pending.first ?? "")", rows)
        case .reading: return ("reading rows of \(pending.first ?? "")", rows)
        case .finished: return ("done", rows)
        }
    }

    // MARK: Rounds

    /// The next query for each node.
    package var questions: [Request] {
        guard result == nil else { return [] }
        let question = self.question
        return members.filter { $0.isIn && $0.said == nil }.map { Request(node: $0.node, question: question) }
    }

    private var question: ComparisonQuestion {
        let table = pending.first ?? ""
        switch phase {
        case .preparing: return .prepare
        case .checking: return .check
        case .adding: return .sums
        case .ranging: return .ranges(table: table)
        case .listing(let ranges): return .rows(table: table, ranges: ranges, limit: limits.listedRows)
        case .reading(let keys): return .values(table: table, keys: keys)
        case .finished: return .finish
        }
    }

    /// Accepts the responses to `questions`; `failed` stands for a member that did not respond.
    package mutating func answered(_ answers: [(node: UInt64, answer: ComparisonAnswer)]) {
        guard result == nil else { return }
        isWaiting = false
        var isAnyWaiting = false
        for (node, answer) in answers {
            guard let place = members.firstIndex(where: { $0.node == node }), members[place].isIn else { continue }
            switch answer {
            case .failed(let reason): members[place].absence = reason
            case .waiting: isAnyWaiting = true
            case .reading(let rows): members[place].rowsRead = rows
            default: members[place].said = answer
            }
        }
        if isAnyWaiting { wait() }
        let present = members.filter(\.isIn)
        guard present.count > 1 else {
            let reasons = members.compactMap { member in member.absence.map { "node \(member.node): \($0)" } }
            return end(.incomparable(reason: reasons.joined(separator: "; ")))
        }
        if present.allSatisfy({ $0.said != nil }) { proceed() }
    }

    /// Aborts the comparison.
    package mutating func giveUp(_ reason: String) {
        if result == nil { end(.incomparable(reason: reason)) }
    }

    private mutating func wait() {
        isWaiting = true
        waits += 1
        if waits >= limits.patience {
            for place in members.indices where members[place].isIn && members[place].said == nil {
                members[place].absence = "it has not got to the entry at which the others were compared"
            }
        } else if waits.isMultiple(of: limits.waitingRounds) {
            // The leader may have changed, so ask all members for a check entry again.
            enter(.checking)
        }
    }

    private mutating func enter(_ next: Phase) {
        for place in members.indices {
            if case .sums(let sums) = members[place].said { members[place].sums = sums }
            members[place].said = nil
        }
        phase = next
    }

    private mutating func proceed() {
        switch phase {
        case .preparing: enter(.checking)
        case .checking: enter(.adding)
        case .adding: compareSums()
        case .ranging: compareRanges()
        case .listing: compareRows()
        case .reading(let keys): show(keys)
        case .finished: break
        }
    }

    // MARK: Checksums

    private var present: [Member] { members.filter(\.isIn) }

    private mutating func compareSums() {
        enter(.finished)
        let sums = present.compactMap(\.sums)
        guard sums.count > 1, let first = sums.first else { return end(.incomparable(reason: "nobody has answered")) }
        guard sums.allSatisfy({ $0.index == first.index }) else { return beginAnew() }
        guard sums.allSatisfy({ $0.tables.map(\.name) == first.tables.map(\.name) }) else {
            return end(.incomparable(reason: "the members run versions whose tables differ"))
        }
        pending = first.tables.indices.filter { place in
            sums.contains { $0.tables[place].part != first.tables[place].part }
        }.map { first.tables[$0].name }
        beginTable()
    }

    private mutating func beginAnew() {
        guard attempt < limits.attempts else {
            return end(.incomparable(reason: "the members did not look at the same entry in \(attempt) attempts"))
        }
        attempt += 1
        for place in members.indices { members[place].sums = nil }
        enter(.preparing)
    }

    private mutating func beginTable() {
        guard pending.isEmpty else { return enter(.ranging) }
        enter(.finished)
        let sums = present.compactMap(\.sums)
        let isSame = sums.allSatisfy { $0.tables == sums.first?.tables && $0.ended == sums.first?.ended }
        end(isSame ? .same : .different)
    }

    // MARK: Rows

    private mutating func compareRanges() {
        let parts = present.compactMap { member -> [PartChecksum]? in
            if case .ranges(let parts) = member.said { parts } else { nil }
        }
        guard let first = parts.first, parts.allSatisfy({ $0.count == first.count }) else {
            return end(.incomparable(reason: "the members divide their tables differently"))
        }
        let different = first.indices.filter { place in parts.contains { $0[place] != first[place] } }
        var chosen: [UInt16] = []
        var rows: UInt64 = 0
        for place in different {
            let most = parts.map { $0[place].rows }.max() ?? 0
            guard chosen.isEmpty || rows + most <= UInt64(limits.listedRows) else { break }
            rows += most
            chosen.append(UInt16(clamping: place))
        }
        tables.append(DifferentTable(name: pending[0], openRanges: different.count - chosen.count))
        enter(.listing(chosen))
    }

    private mutating func compareRows() {
        var hashes: [RowKey: [StateDigest?]] = [:]
        let present = self.present
        var isComplete = true
        for (place, member) in present.enumerated() {
            guard case .rows(let rows, let isWhole) = member.said else { continue }
            isComplete = isComplete && isWhole
            for row in rows {
                hashes[row.key, default: Array(repeating: nil, count: present.count)][place] = row.sum
            }
        }
        let keys = hashes.filter { row in row.value.contains { $0 != row.value[0] } }.map(\.key).sorted()
        let last = tables.count - 1
        // Rows beyond the end of a truncated list only appear to be missing, so they are not counted.
        if !isComplete { tables[last].openRanges += 1 }
        tables[last].moreRows = isComplete ? max(0, keys.count - limits.shownRows) : 0
        enter(.reading(Array(keys.prefix(limits.shownRows))))
    }

    private mutating func show(_ keys: [RowKey]) {
        let said = present.compactMap { member -> (node: UInt64, values: RowValues)? in
            if case .values(let values) = member.said { (member.node, values) } else { nil }
        }
        let last = tables.count - 1
        for (place, key) in keys.enumerated() {
            let rows = said.map { ($0.node, $0.values.rows.indices.contains(place) ? $0.values.rows[place] : nil) }
            let columns = said.first?.values.columns ?? []
            let row = Self.row(key, columns, rows)
            // A row beyond the end of a truncated list only appeared to be missing.
            if !row.missing.isEmpty || !row.fields.isEmpty { tables[last].rows.append(row) }
        }
        pending.removeFirst()
        beginTable()
    }

    private static func row(
        _ key: RowKey,
        _ columns: [String],
        _ rows: [(node: UInt64, values: [FieldValue]?)]
    ) -> DifferentRow {
        let missing = rows.filter { $0.values == nil }.map(\.node)
        var fields: [DifferentField] = []
        for (place, name) in columns.enumerated() {
            let values = rows.compactMap { node, values -> (UInt64, FieldValue)? in
                guard let values, values.indices.contains(place) else { return nil }
                return (node, values[place])
            }
            guard !missing.isEmpty || values.contains(where: { $0.1 != values[0].1 }) else { continue }
            fields.append(
                DifferentField(name: name, values: values.map { DifferentField.Value(node: $0.0, text: $0.1.text) })
            )
        }
        let text = key.values.map { "\($0)" }.joined(separator: "/")
        return DifferentRow(key: text, missing: missing, fields: fields)
    }

    // MARK: Result

    private mutating func end(_ verdict: ComparisonResult.Verdict) {
        let compared = members.filter { $0.isIn && $0.sums != nil }
        var result = ComparisonResult(
            verdict: verdict,
            index: compared.first?.sums?.index,
            members: members.map { .init(node: $0.node, isKept: $0.sums?.isKept, absence: $0.absence) },
            majority: []
        )
        if verdict == .same || verdict == .different {
            result.tables = tables
            result.isEndedDifferent = compared.contains { $0.sums?.ended != compared[0].sums?.ended }
            result.majority = majority(of: compared)
        }
        self.result = result
    }

    private func majority(of compared: [Member]) -> [UInt64] {
        for member in compared {
            let same = compared.filter {
                $0.sums?.tables == member.sums?.tables && $0.sums?.ended == member.sums?.ended
            }
            if same.count * 2 > voters { return same.map(\.node) }
        }
        return []
    }
}
