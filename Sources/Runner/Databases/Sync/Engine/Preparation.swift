import JobKit

/// The start of a run: creates what is missing, and finds out whether all rows must be compared.
struct Preparation {
    private let definition: Definition
    private let ledger: Ledger
    private(set) var tables: [TablePair]
    private var watched: [(capture: Capture, log: ChangeLog, end: Endpoint)] = []

    var logs: [Capture: ChangeLog] { Dictionary(watched.map { ($0.capture, $0.log) }) { first, _ in first } }

    init(_ definition: Definition, _ ledger: Ledger) throws {
        let sessions = try ledger.sessions
        (self.definition, self.ledger, tables) = (definition, ledger, try TablePair.all(of: definition, in: sessions))
        if definition.drift == .add, tables.contains(where: { !$0.unmapped.isEmpty }) {
            for table in tables { try SchemaDrift.addColumns(of: table, in: sessions.target) }
            tables = try TablePair.all(of: definition, in: sessions)
        }
        for side in definition.writtenSides {
            for table in tables { try sessions[side].requireTransactions(for: table.ends[side].table.name) }
        }
        try Quarantine.create(in: sessions.target)
        try SyncState.create(definition.name, sessions.target)
        if tables.contains(where: \.isLinked) { try Links.create(in: sessions.target) }
        for side in definition.capturedSides {
            for table in tables {
                let capture = Capture(side: side, table: table.definition.names[side])
                watched.append((capture, try capture.log(of: definition, in: sessions), table.ends[side]))
            }
        }
        if definition.mode == .changes { try SourceState.create(definition.owner, sessions.source) }
    }

    /// Stores the definition, and brings the triggers in line with it.
    func commit() throws -> Ledger.Batch {
        let broken = try watched.filter { capture, log, end in
            let session = try ledger.sessions[capture.side]
            return try !log.isInstalled(on: end.table, key: end.key, in: session) || log.hasGaps(in: session)
        }
        // The need to compare is stored before the triggers exist, so that a crash cannot lose it.
        var start = try ledger.commit(acceptsRestore: definition.action == .repair) { sessions, batch in
            try adopt(into: &batch.state, sessions)
            let isRepair = definition.action == .repair && !batch.progress.isPrepared
            if !broken.isEmpty || isRepair || isComparisonDue(batch.state) { batch.state.generation += 1 }
            batch.progress.isPrepared = true
        }
        for (capture, log, end) in watched {
            let session = try ledger.sessions[capture.side]
            if broken.contains(where: { $0.capture == capture }) {
                try log.install(on: end.table, key: end.key, notifies: false, in: session)
                try log.forgetGaps(in: session)
            }
            try log.upgrade(on: end.table, key: end.key, notifies: false, in: session)
        }
        start = try checkLayouts(since: start)
        let obsolete = start.state.captures.filter { logs[$0] == nil }
        guard !obsolete.isEmpty else { return start }
        for capture in obsolete {
            try capture.log(of: definition, in: ledger.sessions).remove(in: ledger.sessions[capture.side])
        }
        return try ledger.commit { _, batch in batch.state.captures.removeAll(where: obsolete.contains) }
    }

    /// It is due if the next run, at the same distance as this one, would be too late. Otherwise a daily run that
    /// starts a second early would leave it to the day after.
    private func isComparisonDue(_ state: SyncState) -> Bool {
        guard definition.mode != .full, state.compared == state.generation else { return false }
        let now = Clock.now
        let next = now + max(0, now - (state.lastRun ?? now))
        return .milliseconds(next - (state.comparedAt ?? 0)) >= definition.compareEvery
    }

    /// Rows can come and go without a trigger, such as with a partition.
    private func checkLayouts(since start: Ledger.Batch) throws -> Ledger.Batch {
        var (layouts, isWatched) = ([String: String](), true)
        for (capture, log, end) in watched {
            let layout = try log.layout(of: end.table, in: ledger.sessions[capture.side])
            layouts["\(capture.side) \(capture.table)"] = layout.text
            isWatched = isWatched && layout.isWatched
        }
        guard layouts != start.state.layouts ?? [:] || !isWatched else { return start }
        let isNoticeable = start.state.layouts != nil || !isWatched
        if isNoticeable, start.state.compared == start.state.generation {
            let cause =
                isWatched ? "A table's partitions, storage or triggers have changed" : "A child table has no triggers"
            definition.attempt.note("\(cause), so all rows are compared.")
        }
        return try ledger.commit { _, batch in
            if isNoticeable { batch.state.generation += 1 }
            batch.state.layouts = layouts
        }
    }

    /// Checks the tables and the arguments against those of the last run, and stores them.
    private func adopt(into state: inout SyncState, _ sessions: Sessions) throws {
        try SchemaDrift.check(tables, stored: definition.action == .repair ? nil : state.schemas, definition)
        let schemas = Dictionary(uniqueKeysWithValues: tables.map { ($0.id, SchemaDrift.Schema($0)) })
        for table in tables where table.isLinked {
            guard let old = state.schemas[table.id], old.keys != schemas[table.id]?.keys else { continue }
            throw JobFailure.invalid(
                "The key of \(quoted(table.id)) has changed, so the stored pairs of rows are void. "
                    + "Change it back, or start again after 'thalweg syncs remove'"
            )
        }
        let words = tables.map { "\($0.id) \($0.watermark?.name ?? "") \($0.references.map(\.place))" }.sorted()
        let basics = "\(definition.mode) \(definition.deletes) \(definition.isTwoWay)"
        let settings = ([basics] + words + valueSettings(sessions)).joined(separator: " ")
        if settings != state.settings || schemas != state.schemas {
            // The comparison finds the problems that remain.
            if state.schemas.contains(where: { schemas[$0.key]?.keys != $0.value.keys }) {
                try Quarantine(definition).clear(in: sessions.target)
            }
            (state.settings, state.schemas) = (settings, schemas)
            state.generation += 1
        }
        state.captures += Capture.all(of: definition).filter { [known = state.captures] in !known.contains($0) }
    }

    /// The settings that change values or leave rows out. Without any, the stored text is that of earlier releases.
    private func valueSettings(_ sessions: Sessions) -> [String] {
        let zones = Side.allCases.map { sessions[$0].zone }
        let expressions = definition.tables.flatMap { table in
            (table.filter.map { ["\(table.id) where \($0)"] } ?? [])
                + table.map.map { "\(table.id) \($0.name) = \($0.value)" }
        }
        let parents = tables.flatMap { table in
            table.parents.map { "\(table.id) follows \($0.table.id) \($0.columns.names)" }
        }
        return (zones.allSatisfy(\.isUTC) ? [] : zones.map(\.name)) + (definition.zeroDatesAsNull ? ["zero dates"] : [])
            + (expressions + parents).sorted()
    }
}
