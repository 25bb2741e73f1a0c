import Basics
import EventStream
import EventsFeature
import HTTPAPI
import JSON
import LakeTables

/// Reads every row of the lake, compares those that the history still has events for, and can repair the difference.
///
/// Like the writer, it is used by one task at a time, and blocks on the writer's queue.
final class LakeComparison: @unchecked Sendable {
    enum Purpose {
        case verify, repair
        /// A repair that nobody has ordered. It skips days with damaged files, of which there may be copies.
        case settleRestore
    }

    private let writer: LakeWriter
    private let scope: RetainedHistory.Scope
    private let purpose: Purpose
    /// For the rows that the tables may have, and for those that they must have.
    private let builders: (allowed: RowBuilder, required: RowBuilder)
    private var findings: [String: TableFindings] = [:]
    private var tables: [String: TableDay] = [:]
    /// Whether a missing row was taken for erased.
    private var hasDoubts = false
    /// The paths of the damaged files that stay in their tables.
    private var unrepaired: [String] = []

    private var repairs: Bool { purpose != .verify }

    private init(_ writer: LakeWriter, _ scope: RetainedHistory.Scope, to purpose: Purpose) {
        (self.writer, self.scope, self.purpose) = (writer, scope, purpose)
        builders = (RowBuilder(VariableRules()), RowBuilder(writer.entry.rules))
        builders.required.erased = writer.rows.erased
    }

    /// No rows may be waiting for their commit.
    ///
    /// - Parameter progress: gets each day as it is begun.
    static func run(
        _ writer: LakeWriter,
        _ reader: EventReader,
        on queue: BlockingQueue,
        to purpose: Purpose,
        progress: (String) -> Void
    ) async throws -> LakeVerificationReport {
        var history = try await RetainedHistory(upTo: writer.cursor, reader)
        let comparison = LakeComparison(writer, history.scope, to: purpose)
        var days = Set(writer.tables.values.flatMap { $0.files.values.map(\.day) }).sorted()[...]
        while let day = [days.first, history.nextDay].compactMap({ $0 }).min() {
            days = days.drop { $0 == day }
            progress(day)
            let isKept = day >= writer.settings.firstDay ?? day
            if isKept { try await queue.run { try comparison.begin(day) } }
            while case let events = try await history.take(of: day), !events.isEmpty {
                if isKept { try await queue.run { try comparison.compare(events) } }
            }
            if isKept { try await queue.run { try comparison.finishDay() } }
        }
        return try await queue.run { try comparison.finish() }
    }

    private func begin(_ day: String) throws {
        // Those of lost periods first.
        for log in writer.sortedTables.reversed() {
            let lost = tables[LakeWriter.lostPrefix + log.folder]
            tables[log.folder] = try TableDay(day, of: log, lost: lost, in: writer, scope, repairs: repairs)
        }
        let damaged = tables.flatMap { folder, table in table.damaged.map { "\(folder)/\($0.path)" } }
        if purpose != .repair { unrepaired += damaged }
        if purpose == .settleRestore, !damaged.isEmpty { tables = [:] }
    }

    private func compare(_ events: [CloudEvent]) throws {
        for event in events {
            builders.allowed.add(event)
            builders.required.add(event)
        }
        for (table, _, rows) in builders.allowed.takeFiles() {
            try tables[table.rawValue]?.allow(ParquetFile(rows.finish()))
        }
        for (table, _, rows) in builders.required.takeFiles() {
            try tables[table.rawValue]?.require(ParquetFile(rows.finish()), mayBeErased: mayBeErased)
        }
    }

    /// Of what release 0.2.0 has written, an instance without any row counts as erased.
    private func mayBeErased(_ row: RowIdentity.Row) -> Bool {
        guard let instance = row.instance, row.sequence ?? 0 <= writer.entry.unrecordedEnd[row.group].sequence else {
            return false
        }
        if tables.values.contains(where: { $0.instances.contains(instance) }) { return false }
        hasDoubts = true
        return true
    }

    private func finishDay() throws {
        var actions: [String: [JSONValue]] = [:]
        for folder in writer.sortedTables.map(\.folder) {
            try tables.removeValue(forKey: folder)?.finish(&findings[folder, default: TableFindings()], &actions)
        }
        if !actions.isEmpty { try writer.commit("REPAIR", actions) }
    }

    private func finish() throws -> LakeVerificationReport {
        let rebuilt = writer.entry.rebuilding
        let gaps = repairs ? writer.sortedTables.compactMap(gap) : []
        if repairs { try writer.commitRepair(gaps: gaps, purges: findings.values.contains(where: \.needsPurge)) }
        for path in unrepaired {
            writer.damaged[path] = DamagedFile(path: path, reason: "it is missing or damaged").description
        }
        var problems = rebuilt.sorted().map { "The log of '\($0)' was rebuilt from its files" }
        let items = writer.sortedTables.map { log in
            let found = findings[log.folder] ?? TableFindings()
            problems += found.damagedFiles.map { "'\(log.folder)/\($0.path)' is missing or damaged" }
            return VerifiedLakeTable(
                name: log.folder,
                rows: found.rows,
                missingRows: found.missing,
                extraRows: found.extra,
                damagedFiles: found.damagedFiles.count
            )
        }
        let isSound = rebuilt.isEmpty && findings.values.allSatisfy(\.isSound)
        if !repairs { writer.differs = !isSound }
        return LakeVerificationReport(
            isSound: isSound,
            isRepaired: repairs && !isSound,
            comparedFrom: historyStart,
            tables: items,
            problems: problems,
            gaps: gaps
        )
    }

    /// Nil if the history is complete.
    private var historyStart: String? {
        scope.expiredUntil.map { DateTime.text($0 == .max ? writer.settings.now : $0.rawValue) }
    }

    /// The rows that a table has had, and that neither its files nor the history have any more.
    private func gap(in log: DeltaTable) -> JSONValue? {
        let found = findings[log.folder] ?? TableFindings()
        guard scope.expiredUntil != nil || hasDoubts || log.folder.hasPrefix(LakeWriter.lostPrefix) else { return nil }
        var rows: Int64? = found.damagedFiles.reduce(0) { $0 + $1.rowCount } - found.missing
        if writer.entry.rebuilding.contains(log.folder) {
            rows = writer.entry.marks[log.folder]?.rows.map { $0 - log.rowCount() }
        }
        guard rows ?? 1 > 0 else { return nil }
        let first = found.damagedFiles.map(\.day).min().flatMap { DateTime.milliseconds("\($0)T00:00:00Z") }
        return JSONValue(members: [
            "table": .string(log.folder), "rows": rows.map { .int($0) } ?? .null,
            "from": first.map { .string(DateTime.text($0)) } ?? .null,
            "until": historyStart.map { .string($0) } ?? .null,
        ])
    }
}
