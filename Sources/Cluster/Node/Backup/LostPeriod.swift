import BackupCore
import Identifiers
import JSON
import RaftCore
import ReplicaCore
import StateMachine

/// What the archived log says happened after a restore point, and stays done outside the cluster. Blocks.
struct LostPeriod {
    private static let fileName = "lost-period.txt"

    private let from: WallTime
    /// Nil if the log does not reach past the restore point.
    private(set) var knownUntil: WallTime?
    /// In the order of their first occurrence.
    private var effects: [String] = []
    private var counts: [String: Int] = [:]
    /// The last entry that was restored or read.
    private var ends: [GroupID: LogIndex] = [:]

    /// - Parameter backups: oldest first. Later ones continue the log of the one that was restored.
    init(after restored: RollForward, backups: [BackupFolder], _ installation: Installation) {
        from = restored.time
        for group in restored.groups { ends[group.group] = group.position.appliedIndex }
        let history = backups.filter { $0.manifest.epoch == restored.backup.manifest.epoch }
        for backup in history where (try? backup.reach()) ?? .max > knownUntil ?? from {
            // A hole or damage only shortens what is known, and must not fail the restore.
            try? read(backup, installation)
        }
    }

    private mutating func read(_ backup: BackupFolder, _ installation: Installation) throws {
        let replay = EntryReplay(catalogue: installation.catalogue)
        let last = try backup.lastChunkNumber()
        let chunks = backup.chunks(through: last)
        for _ in 1...last {
            let chunk = try chunks.next()
            guard chunk.runs.allSatisfy({ $0.group == .cluster || $0.after <= end(of: $0.group) }) else { return }
            for run in chunk.runs where run.group != .cluster {
                for entry in run.entries where entry.index > end(of: run.group) {
                    var events: [Event] = []
                    try replay.visitEvents(of: entry) { events.append($0) }
                    for effect in installation.features.flatMap({ $0.outsideEffects(of: events) }) {
                        if counts[effect] == nil { effects.append(effect) }
                        counts[effect, default: 0] += 1
                    }
                    ends[run.group] = entry.index
                }
            }
            if chunk.time > knownUntil ?? from { knownUntil = chunk.time }
        }
    }

    private func end(of group: GroupID) -> LogIndex { ends[group] ?? Founding.index }

    /// Also writes the list into the restored folder. That is usable without it, so a failure only leaves `file` null.
    func report(savingIn data: String) -> JSONValue {
        let text = effects.map { "\(counts[$0] ?? 0)\t\($0)\n" }.joined()
        let isSaved = !effects.isEmpty && (try? DataFolder.writeDurably(text, to: Self.fileName, in: data)) != nil
        let items = effects.map { JSONValue(members: ["effect": .string($0), "count": .whole(counts[$0] ?? 0)]) }
        return JSONValue(members: [
            "from": .time(from), "knownUntil": .time(knownUntil ?? 0), "effects": .array(items),
            "file": isSaved ? .string("\(data)/\(Self.fileName)") : .null,
        ])
    }
}
