import BackupCore
import Basics
import RaftCore
import ReplicaCore
import StateMachine
import StateStore
import Synchronization

/// Counts the outside effects of archived entries. That takes about as long as replaying them, so it starts on another
/// thread while a restore still copies its files.
final class LostEffects: Sendable {
    /// Equal texts are counted.
    struct Tally {
        /// In the order of their first occurrence.
        private(set) var effects: [String] = []
        private(set) var counts: [String: Int] = [:]

        mutating func add(_ effect: String, times: Int = 1) {
            if counts[effect] == nil { effects.append(effect) }
            counts[effect, default: 0] += times
        }
    }

    /// Entries of one group. All backups of a history have the same ones.
    private struct Span: Hashable {
        var group: GroupID
        var indexes: [LogIndex?]

        init(_ entries: ArraySlice<LogEntry>, of group: GroupID) {
            self.group = group
            indexes = [entries.first?.index, entries.last?.index]
        }
    }

    private static let entriesPerPart = 32

    /// Oldest first.
    let backups: [BackupFolder]
    private let installation: Installation
    private let counted = Mutex<[Span: Tally]>([:])
    private let isStopped = Atomic(false)

    /// - Parameter backups: those of the restored history, oldest first.
    init(backups: [BackupFolder], _ installation: Installation) {
        self.backups = backups
        self.installation = installation
    }

    /// The parts in which a run is counted.
    static func parts(of run: LogRun) -> [ArraySlice<LogEntry>] {
        stride(from: 0, to: run.entries.count, by: entriesPerPart).map { run.entries[$0...].prefix(entriesPerPart) }
    }

    /// Counts what happened after a time in the background, until `stop`. Whatever that misses, `tally` counts itself.
    /// It goes from the end of the log backwards, so that it shares the work with a caller who reads forwards.
    func countAhead(after time: WallTime) {
        startThread("lost-period") { [self] in
            for backup in backups.reversed() where isRunning && (try? backup.reach()) ?? .max > time {
                try? countAhead(backup, after: time)
            }
        }
    }

    func stop() { isStopped.store(true, ordering: .relaxed) }

    private var isRunning: Bool { !isStopped.load(ordering: .relaxed) }

    private func countAhead(_ backup: BackupFolder, after time: WallTime) throws {
        for number in try (1...backup.lastChunkNumber()).reversed() where isRunning {
            let chunk = try backup.chunk(number)
            guard chunk.time > time else { return }
            for run in chunk.runs.reversed() where run.group != .cluster {
                for part in Self.parts(of: run).reversed() where isRunning {
                    guard let first = part.first, try WallTime(reaching: HistoryEntry(first).time) > time else {
                        continue
                    }
                    let tally = try tally(part, of: run.group)
                    counted.withLock { $0[Span(part, of: run.group)] = tally }
                }
            }
        }
    }

    /// - Parameter entries: consecutive ones.
    func tally(_ entries: ArraySlice<LogEntry>, of group: GroupID) throws -> Tally {
        if let known = counted.withLock({ $0[Span(entries, of: group)] }) { return known }
        let replay = EntryReplay(catalogue: installation.catalogue)
        var tally = Tally()
        for entry in entries {
            var events: [Event] = []
            try replay.visitEvents(of: entry) { events.append($0) }
            for effect in installation.features.flatMap({ $0.outsideEffects(of: events) }) { tally.add(effect) }
        }
        return tally
    }
}
