import Basics
import Foundation
import ProcessEngine
import Records
import SQLite
import StateStore

/// Writes all ended instances into a new history.
///
/// They pass through a scratch state and the ordinary archiver, so the importer knows nothing of the history's files.
struct HistoryImport {
    /// The tables of format 1 whose rows move to the history with their instance.
    static let instanceTables: [any Record.Type] = [
        ProcessInstanceRecord.self, ElementInstanceRecord.self, VariableRecord.self, JobRecord.self,
        UserTaskRecord.self, IncidentRecord.self,
    ]
    private static let batchSize = 2_000

    let group: GroupImport
    let history: HistoryFolder
    let live: ImportedState

    func run() throws {
        let now = live.position.time > 0 ? live.position.time : GroupTime(Int64(Date.now.timeIntervalSince1970 * 1000))
        try copyPartitions(now: now)
        try group.folder.removeIncoming()
        try drain(live, into: try archiver(for: live), at: now)
    }

    private func copyPartitions(now: GroupTime) throws {
        let state = try SQLiteState(folder: try group.folder.makeIncoming(), schema: group.folder.schema)
        let scratch = try ImportedState(state, at: live.position, progress: group.progress)
        for definition in try live.state.rows(DefinitionRecord.self).scan(limit: .max) { try state.insert(definition) }
        try scratch.save()
        let archiver = try archiver(for: scratch)
        // An instance goes to the partition for the end of its old one, so that it expires no earlier than before.
        let times = group.old.partitions.map { min($0.end + -1, now) }
        try archiver.begin(after: live.position.appliedIndex, now: times.first ?? now)
        for (partition, time) in zip(group.old.partitions, times) {
            let source = try LegacyDatabase(partition.path)
            group.progress.note("verifying \(partition.path)")
            try source.checkIntegrity()
            var last: Int64 = 0
            while let condition = try nextBatch(of: source, after: &last) {
                for type in Self.instanceTables { try scratch.copy(type, from: source, where: condition) }
                try scratch.save()
                try drain(scratch, into: archiver, at: time)
            }
        }
    }

    /// The SQL condition for the next instances of a partition; nil after the last.
    private func nextBatch(of source: LegacyDatabase, after last: inout Int64) throws -> String? {
        var keys: [Int64] = []
        try source.forEach(
            "SELECT processInstanceKey FROM process_instance WHERE processInstanceKey > \(last) "
                + "ORDER BY processInstanceKey LIMIT \(Self.batchSize)"
        ) { keys.append($0.int64(0)) }
        guard let newest = keys.last else { return nil }
        last = newest
        // An instance is in the history before it leaves the state, so it may be in both.
        let archived = try keys.filter { try live.state.processInstance(Key($0)) == nil }
        return "processInstanceKey IN (\(archived.map { String($0) }.joined(separator: ",")))"
    }

    private func archiver(for source: ImportedState) throws -> HistoryArchiver {
        guard let file = source.state.file else { preconditionFailure("An imported state is in a file") }
        return try HistoryArchiver(live: file, folder: history, retention: group.retention)
    }

    /// Moves every finished instance of a saved state to the history.
    private func drain(_ source: ImportedState, into archiver: HistoryArchiver, at time: GroupTime) throws {
        while case let keys = try archiver.archive(limit: Self.batchSize, now: time), !keys.isEmpty {
            try source.state.removeArchived(instances: keys)
            source.state.historyStep = archiver.step
            try source.save()
            archiver.forgetHandedOut(through: archiver.step)
        }
        source.state.historyStep = archiver.step
    }
}
