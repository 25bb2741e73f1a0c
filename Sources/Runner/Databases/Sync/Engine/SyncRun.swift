import JSON
import JobKit
import JobSchema

/// One attempt at a sync that writes.
final class SyncRun {
    /// So many rows may always be deleted, or a small table could never lose one.
    private static let harmlessDeletes = 10

    private let definition: Definition
    private let ledger: Ledger
    private let quarantine: Quarantine
    private let tables: [TablePair]
    private let logs: [Capture: ChangeLog]
    private let start: Ledger.Batch
    /// How many rows have entered and left the quarantine in this attempt.
    private var moves = (added: 0, released: 0)
    private var writtenBack = 0
    /// How many rows were recorded as changed, because their parents have.
    private var touched = 0
    /// As in `Ledger.Progress`.
    private var deferred: Set<String>
    /// Whether rows were written that those in quarantine may have waited for.
    private var isRetryDue = false
    /// By table: how many rows wait for a later pass, and how many of them have already been counted as written.
    private var waiting: [String: (rows: Int, counted: Int)] = [:]

    init(_ definition: Definition) throws {
        (self.definition, quarantine, ledger) = (definition, Quarantine(definition), try Ledger(definition))
        let preparation = try Preparation(definition, ledger)
        (tables, logs, start) = (preparation.tables, preparation.logs, try preparation.commit())
        deferred = start.progress.deferred ?? []
    }

    func run() throws -> JSONValue {
        if definition.only == nil {
            if definition.mode != .changes || start.state.compared < start.state.generation { try compare() }
            if definition.mode == .changes { try readLogs() }
        }
        try retryQuarantine()
        var entries: [Quarantine.Entry] = []
        let end = try ledger.commit { sessions, batch in
            (batch.state.lastRun, batch.state.lastTally) = (Clock.now, batch.progress.tally)
            entries = try quarantine.entries(in: sessions.target)
        }
        ledger.close()
        try checkWarnings(end.progress, hasMoreRows: false)
        var result = end.progress.tally.json
        result.set("name", .string(definition.name))
        result.set("quarantined", .count(entries.count))
        result.set("quarantine", Quarantine.list(entries))
        result.set("conflicts", Quarantine.list(entries.filter { $0.isConflict && $0.job == definition.job }))
        try Quarantine.check(unaccepted(entries), written: end.progress.tally.written, result: .object(result))
        return .object(result)
    }

    /// The rows that fail this step if they stay in quarantine.
    private func unaccepted(_ entries: [Quarantine.Entry]) -> [Quarantine.Entry] {
        entries.filter {
            definition.only.map($0.matches) != false
                && definition.attempt.stops(at: .quarantined, field: $0.isConflict ? "conflicts" : nil)
        }
    }

    /// - Parameter committed: without the batch that is still open.
    private func checkWarnings(_ committed: Ledger.Progress, hasMoreRows: Bool) throws {
        do {
            try definition.attempt.checkWarnings(hasMoreRows: hasMoreRows)
        } catch let failure as JobFailure {
            throw failure.stating(written: committed.tally.written)
        }
    }

    // MARK: Finding rows

    /// Reads the tables, whole or from their watermarks on.
    private func compare() throws {
        let state = start.state
        var plan = Ledger.Progress.Plan(generation: state.generation)
        let earlier = start.progress.comparison.flatMap { $0.generation == state.generation ? $0 : nil }
        if let earlier {
            plan = earlier
        } else {
            let source = try ledger.sessions.source
            for table in tables {
                try table.checkKeys(in: source)
                guard definition.mode == .watermark, let column = table.watermark else { continue }
                let stored = (state.compared < state.generation ? nil : state.watermarks[table.id]) ?? Watermark()
                let step = try stored.advanced(table.ends.source, column, lag: definition.lag, in: source)
                (plan.starts[table.id], plan.watermarks[table.id]) = (step.start, step.next)
            }
        }
        let passes = Pass.comparing(tables, definition, starts: plan.starts)
        for (index, pass) in passes.enumerated().dropFirst(plan.pass) {
            let isFollowUp = pass.stage == .completing || pass.isPruning
            guard !isFollowUp || earlier != nil || waiting[pass.table.id]?.rows ?? 0 > 0 else { continue }
            try run(pass, from: index == plan.pass ? plan.after : nil) { [plan] next, progress in
                progress.comparison = plan
                progress.comparison?.pass = next == nil ? index + 1 : index
                progress.comparison?.after = next
            }
        }
        try repeatDeferred(passes)
        try ledger.commit { _, batch in
            guard batch.state.generation == plan.generation else { return }
            if batch.state.compared < plan.generation { batch.state.comparedAt = Clock.now }
            (batch.state.compared, batch.state.watermarks) = (plan.generation, plan.watermarks)
        }
    }

    private func readLogs() throws {
        func passes(_ tables: [TablePair], mayDelete: Bool) -> [Pass] {
            tables.flatMap { table in
                definition.capturedSides.compactMap { side in
                    logs[Capture(side: side, table: table.definition.names[side])].map {
                        Pass(table: table, side: side, feed: .log($0), mayDelete: mayDelete)
                    }
                }
            }
        }
        let deleting = passes(tables.reversed(), mayDelete: true)
        let round = Pass.staged(writing: passes(tables, mayDelete: false), deleting: deleting)
        // A further round fetches parents that were committed during the first, and clears the echo of writes. It also
        // takes the children of deleted parents, one generation at a time.
        for _ in 1...3 + tables.count(where: { !$0.parents.isEmpty }) {
            let before = (moves.added, writtenBack, touched)
            for pass in round {
                guard try !pass.page(after: nil, size: 1, for: reconciler(pass, ledger.sessions)).rows.isEmpty else {
                    continue
                }
                try run(pass)
            }
            try repeatDeferred(round)
            if before == (moves.added, writtenBack, touched) { return }
        }
    }

    /// Goes through the tables again whose rows had to wait for the deletes. What is refused now stays refused.
    private func repeatDeferred(_ passes: [Pass]) throws {
        guard !deferred.isEmpty else { return }
        // The parents of these rows may be in quarantine.
        isRetryDue = true
        try retryQuarantine()
        for var pass in passes where deferred.contains(pass.table.id) {
            pass.isRepeated = true
            try run(pass)
        }
        try ledger.commit { _, batch in batch.progress.deferred = nil }
        deferred = []
    }

    /// Records the children of changed rows as changed, since they may have to leave or return. The parents' entries
    /// are deleted only afterwards, so a crash loses nothing.
    private func touchChildren(of rows: [KeyedRow], in table: TablePair, _ source: any DatabaseSession) throws {
        for child in tables {
            guard let log = logs[Capture(side: .source, table: child.definition.names.source)] else { continue }
            for parent in child.parents where parent.table.id == table.id {
                for condition in Endpoint.conditions(for: rows.map(\.key), parent.columns) {
                    touched += try log.touch(child.ends.source, where: condition, in: source)
                }
            }
        }
    }

    /// A row may only have come too early: before its parent, or before the row that held its unique value was deleted.
    private func retryQuarantine() throws {
        var isDue = definition.action != .run || moves.released > 0 || isRetryDue
        while true {
            var entries = try quarantine.entries(in: ledger.sessions.target)
            if let only = definition.only { entries.removeAll { !$0.matches(only) } }
            // No run must fail for a row whose cause is gone.
            isDue = isDue || !unaccepted(entries).isEmpty
            guard isDue || entries.contains(where: { $0.retryAt <= Clock.now }) else { return }
            let before = moves.released
            let passes = tables.flatMap { table in
                Side.allCases.compactMap { side -> Pass? in
                    let keys = entries.filter { $0.table == table.id && $0.place.side == side }.map(\.place.key)
                    return keys.isEmpty ? nil : Pass(table: table, side: side, feed: .quarantine(keys), mayDelete: true)
                }
            }
            for pass in Pass.staged(writing: passes) { try run(pass) }
            guard moves.released > before else { return }
            isDue = true
        }
    }

    // MARK: Writing

    private func reconciler(_ pass: Pass, _ sessions: Sessions) -> Reconciler {
        Reconciler(definition: definition, pass: pass, sessions: sessions, links: Links(definition), isDry: false)
    }

    /// - Parameter note: stores where the next page starts.
    private func run(_ pass: Pass, from start: Key? = nil, note: (Key?, inout Ledger.Progress) -> Void = { _, _ in })
        throws
    {
        var isRetry = false
        if case .quarantine = pass.feed { isRetry = true }
        var (deleted, allowed, visited) = (0, Int.max, 0)
        if pass.mayDelete, definition.deletes, !isRetry, definition.maxDeletePercent < 100 {
            let survey = try pass.survey(definition, ledger.sessions, links: Links(definition))
            if survey.differenceCount == 0, case .orphans = pass.feed { return }
            allowed = try deleteLimit(of: pass.table, for: survey.tally.deleted, areGone: false)
        }
        try pass.walk(from: start, limit: definition.batchSize) { last, size in
            var (page, outcome, added) = (Pass.Page(rows: []), Outcome(), 0)
            let batch = try ledger.commit { sessions, batch in
                var reconciler = reconciler(pass, sessions)
                let entries = try quarantine.entries(in: sessions.target)
                for entry in entries where entry.table == pass.table.id { reconciler.held[entry.place] = entry }
                reconciler.room = definition.maxQuarantined - entries.count
                page = try pass.page(after: last, size: size, for: reconciler)
                outcome = try reconciler.reconcile(page.rows)
                try checkWarnings(batch.progress, hasMoreRows: true)
                // More may have been deleted since they were counted.
                let total = deleted + outcome.tally.deleted
                if total > allowed { allowed = try deleteLimit(of: pass.table, for: total, areGone: true) }
                added = outcome.problems.count { reconciler.held[$0.place] == nil }
                try quarantine.record(outcome, held: reconciler.held, isRetry: isRetry, in: sessions.target)
                if outcome.hasDeferred { batch.progress.deferred = deferred.union([pass.table.id]) }
                if case .log(let log) = pass.feed {
                    try touchChildren(of: page.rows, in: pass.table, sessions.source)
                    let handled = page.entries.filter { !outcome.postponed.contains($0.key) }
                    if pass.side == .target { try log.delete(handled, in: sessions.target) }
                    if pass.side == .source { batch.handled = (log, handled) }
                }
                if outcome.tally.written > 0 || !page.entries.isEmpty || !outcome.journal.isEmpty {
                    batch.hasEffect = true
                }
                batch.journal += outcome.journal
                if pass.stage == .completing { outcome.discount(upTo: waiting[pass.table.id]?.counted ?? 0) }
                batch.progress.tally.add(outcome.tally)
                note(page.next, &batch.progress)
            }
            (deleted, visited) = (deleted + outcome.tally.deleted, visited + page.visited)
            moves = (moves.added + added, moves.released + outcome.released.count)
            if outcome.hasDeferred { deferred.insert(pass.table.id) }
            writtenBack += outcome.tally.writes.source.total
            let (rows, counted) = waiting[pass.table.id] ?? (0, 0)
            waiting[pass.table.id] = (rows + outcome.postponed.count, counted + outcome.partlyWritten)
            let tally = batch.progress.tally
            definition.attempt.progress("\(pass.table.id): \(tally.written) rows written, \(tally.unchanged) unchanged")
            return page.next
        }
        guard pass.stage == .first, !pass.isPruning else { return }
        try pass.check(visited: visited - (pass.mayDelete ? deleted : 0), definition, ledger.sessions)
    }

    /// - Throws: `TOO_MANY_DELETES` if `count` exceeds it.
    private func deleteLimit(of table: TablePair, for count: Int, areGone: Bool) throws -> Int {
        // Counting a large table is slow.
        guard count > Self.harmlessDeletes else { return Self.harmlessDeletes }
        let sessions = try ledger.sessions
        let present = try definition.writtenSides.map { try table.ends[$0].count(in: sessions[$0]) }.max() ?? 0
        let rows = present + (areGone ? count : 0)
        let limit = max(Self.harmlessDeletes, rows * definition.maxDeletePercent / 100)
        guard count > limit else { return limit }
        throw JobFailure(
            "TOO_MANY_DELETES",
            "\(count) of the \(rows) rows of \(quoted(table.id)) would be deleted, which is more than "
                + "\(definition.maxDeletePercent)%. If that is intended, run "
                + "'thalweg syncs retry --allow-deletes', or raise 'maxDeletePercent'",
            isFinal: true
        )
    }
}
