import JobKit

/// One walk over the rows of a table that may differ.
struct Pass {
    enum Feed {
        /// All rows of the side, or those that a watermark selects.
        case rows(where: SQL?)
        /// Rows that only one side has.
        case orphans
        /// The log's deletes if the pass may delete, and otherwise its other entries. With a filter, any may delete.
        case log(ChangeLog)
        case quarantine([Key])
    }

    enum Stage {
        /// Leaves a late reference empty if its row is missing.
        case first
        /// Fills these references.
        case completing
        /// Empties the late references of the rows that are about to be deleted.
        case unlinking
    }

    struct Page {
        var rows: [KeyedRow]
        /// Where the next page starts; nil after the last.
        var next: Key?
        var entries: [ChangeLog.Entry] = []
        /// How many rows of the table it has covered.
        var visited = 0
    }

    let table: TablePair
    /// Whose keys the feed gives.
    let side: Side
    let feed: Feed
    let mayDelete: Bool
    var stage = Stage.first
    /// Whether it follows the deletes, for rows that had to wait for them.
    var isRepeated = false

    /// Whether it only looks for rows that have left the filter.
    var isPruning: Bool { if case .rows = feed { mayDelete } else { false } }

    /// Parents are written before their children, and deleted after them.
    ///
    /// - Parameter starts: the watermark of each table that need not be read whole.
    static func comparing(_ tables: [TablePair], _ definition: Definition, starts: [String: Key] = [:]) -> [Pass] {
        let sides: [Side] = definition.isTwoWay ? Side.allCases : [.source]
        let writing = tables.flatMap { table in
            let feed = Feed.rows(where: table.changedRows(since: starts))
            return sides.map { Pass(table: table, side: $0, feed: feed, mayDelete: false) }
        }
        let deleting = (definition.deletes ? tables : []).reversed().flatMap { table in
            let pruning: [Feed] = table.isFiltered ? [.rows(where: table.changedRows(since: starts))] : []
            return (pruning + [.orphans]).map { Pass(table: table, side: .source, feed: $0, mayDelete: true) }
        }
        return staged(writing: writing, deleting: deleting)
    }

    /// Adds the stages that tables with late references need.
    static func staged(writing: [Pass], deleting: [Pass] = []) -> [Pass] {
        func again(_ passes: [Pass], as stage: Stage) -> [Pass] {
            passes.filter(\.table.hasLateReferences).map {
                Pass(table: $0.table, side: $0.side, feed: $0.feed, mayDelete: $0.mayDelete, stage: stage)
            }
        }
        return writing + again(writing, as: .completing) + again(deleting, as: .unlinking) + deleting
    }

    /// The side and the rows that it pages through; nil if it reads no table of the user.
    private var scope: (side: Side, filter: SQL?)? {
        switch feed {
        case .rows(let filter): (side, filter)
        case .orphans where !table.isLinked: (.target, hasKey)
        default: nil
        }
    }

    func page(after last: Key?, size: Int, for reconciler: Reconciler) throws -> Page {
        let (end, session) = (table.ends[side], reconciler.sessions[side])
        switch feed {
        case .rows:
            let (rows, next) = try end.scan(
                after: last,
                where: scope?.filter,
                limit: size,
                reconciler.reading,
                in: session
            )
            return Page(rows: rows, next: next, visited: rows.count)
        case .orphans: return try orphans(after: last, size: size, for: reconciler)
        case .log(let log):
            let (writes, deletes): (SQL, SQL) = ("'insert', 'update'", "'delete'")
            let kinds: SQL = !mayDelete ? writes : !table.isFiltered ? deletes : "\(writes), \(deletes)"
            let after = last?.values.first ?? .integer(0)
            let condition: SQL = "thalweg_operation in (\(kinds)) and thalweg_sequence > \(after)"
            let entries = try log.entries(where: condition, limit: size, key: end.key, in: session)
            var seen = Set<Key>()
            let rows = entries.filter { seen.insert($0.key).inserted }.map { KeyedRow(key: $0.key) }
            let next = entries.count < size ? nil : entries.last.map { Key([$0.sequence]) }
            return Page(rows: rows, next: next, entries: entries)
        case .quarantine(let keys):
            let start = Int(last?.values.first?.integer ?? 0)
            let next = start + size < keys.count ? Key([.integer(Int64(start + size))]) : nil
            return Page(rows: keys.dropFirst(start).prefix(size).map { KeyedRow(key: $0) }, next: next)
        }
    }

    private func orphans(after last: Key?, size: Int, for reconciler: Reconciler) throws -> Page {
        let sessions = reconciler.sessions
        let (pairs, next): ([Sides<Key>], Key?)
        if table.isLinked {
            pairs = try reconciler.links.scan(after: last, limit: size, table: table.id, in: sessions.target).map(
                \.keys
            )
            next = pairs.count < size ? nil : pairs.last?.source
        } else {
            let page = try table.ends.target.scan(after: last, where: hasKey, limit: size, .keys, in: sessions.target)
            pairs = page.rows.map { Sides(source: table.ends.source.key.key($0.key.values), target: $0.key) }
            next = page.next
        }
        var missing = Set<Int>()
        for side in reconciler.definition.isTwoWay ? Side.allCases : [.source] {
            let present = try reconciler.read(pairs.map { $0[side] }, side, .keys)
            missing.formUnion(pairs.indices.filter { present[pairs[$0][side]] == nil })
        }
        return Page(rows: missing.sorted().map { KeyedRow(key: pairs[$0].source) }, next: next, visited: pairs.count)
    }

    /// Target rows without a key do not come from the source.
    private var hasKey: SQL {
        SQL(joining: table.ends.target.key.map { "\(name: $0.name) is not null" }, with: " and ")
    }

    /// Calls `body` for each page, with a size that starts small, and shrinks if the rows are large.
    ///
    /// - Parameter body: returns where the next page starts.
    func walk(from start: Key?, limit: Int, _ body: (_ after: Key?, _ size: Int) throws -> Key?) throws {
        var (last, size, limit) = (start, min(limit, 200), limit)
        while true {
            do {
                guard let next = try body(last, size) else { return }
                guard next != last else { throw incomplete("reading it in the order of its key does not advance") }
                (last, size) = (next, min(limit, size * 4))
            } catch is BatchTooLarge {
                guard size > 1 else {
                    throw JobFailure.tooLarge(
                        "Too many rows of \(quoted(table.id)) have the same key or 'match' columns"
                    )
                }
                size /= 2
                limit = size
            }
        }
    }

    /// What the pass would do.
    ///
    /// - Parameter spared: keys of the target that an earlier pass would have respelled.
    func survey(_ definition: Definition, _ sessions: Sessions, links: Links, sparing spared: Set<Key> = []) throws
        -> Outcome
    {
        var reconciler = Reconciler(definition: definition, pass: self, sessions: sessions, links: links, isDry: true)
        reconciler.spared = spared
        var (outcome, visited) = (Outcome(), 0)
        try walk(from: nil, limit: definition.batchSize) { last, size in
            let page = try page(after: last, size: size, for: reconciler)
            outcome.add(try reconciler.reconcile(page.rows))
            visited += page.visited
            return page.next
        }
        try check(visited: visited, definition, sessions)
        return outcome
    }

    /// Compares the number of rows that the pages have covered with a plain count.
    ///
    /// Concurrent writes make the two differ as well. So a difference is a failure only if it shows again, three times
    /// alike, in a snapshot of the table.
    func check(visited: Int, _ definition: Definition, _ sessions: Sessions) throws {
        guard let (side, filter) = scope else { return }
        let (end, session) = (table.ends[side], sessions[side])
        guard try end.count(where: filter, in: session) != visited else { return }
        var found: [Int] = []
        for _ in 1...3 {
            let counts = try session.transaction(.snapshot) {
                var (before, keys) = (try end.count(where: filter, in: session), 0)
                try walk(from: nil, limit: definition.batchSize) { last, size in
                    let page = try end.scan(after: last, where: filter, limit: size, .keys, in: session)
                    keys += page.rows.count
                    return page.next
                }
                return try end.count(where: filter, in: session) == before ? [before, keys] : []
            }
            guard counts.first != counts.last, found.isEmpty || counts[0] - counts[1] == found[0] - found[1] else {
                return
            }
            found = counts
        }
        throw incomplete(
            "the \(side) has \(found[0]) rows, but reading them in the order of their key gives \(found[1])"
        )
    }

    private func incomplete(_ problem: String) -> JobFailure {
        let advice = "Check the table and its index, or choose another 'key'"
        return JobFailure(
            "INCOMPLETE",
            "The table \(quoted(table.id)) cannot be compared: \(problem). \(advice)",
            isFinal: true
        )
    }
}
