import BackupCore
import Basics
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
    private var tally = LostEffects.Tally()
    /// The last entry that was restored or read.
    private var ends: [GroupID: LogIndex] = [:]

    init(after restored: RollForward, _ effects: LostEffects) {
        defer { effects.stop() }
        from = restored.time
        for group in restored.groups { ends[group.group] = group.position.appliedIndex }
        for backup in effects.backups where (try? backup.reach()) ?? .max > knownUntil ?? from {
            // A hole or damage only shortens what is known, and must not fail the restore.
            try? read(backup, effects)
        }
    }

    private mutating func read(_ backup: BackupFolder, _ effects: LostEffects) throws {
        let last = try backup.lastChunkNumber()
        let chunks = backup.chunks(through: last)
        for _ in 1...last {
            let chunk = try chunks.next()
            guard chunk.runs.allSatisfy({ $0.group == .cluster || $0.after <= end(of: $0.group) }) else { return }
            for run in chunk.runs where run.group != .cluster {
                for part in LostEffects.parts(of: run) {
                    let entries = part.drop { $0.index <= end(of: run.group) }
                    guard let last = entries.last else { continue }
                    let found = try effects.tally(entries, of: run.group)
                    for effect in found.effects { tally.add(effect, times: found.counts[effect] ?? 0) }
                    ends[run.group] = last.index
                }
            }
            if chunk.time > knownUntil ?? from { knownUntil = chunk.time }
        }
    }

    private func end(of group: GroupID) -> LogIndex { ends[group] ?? Founding.index }

    /// Also writes the list into the restored folder. That is usable without it, so a failure only leaves `file` null.
    func report(savingIn data: String) -> JSONValue {
        let (effects, counts) = (tally.effects, tally.counts)
        let text = effects.map { "\(counts[$0] ?? 0)\t\($0)\n" }.joined()
        let isSaved = !effects.isEmpty && (try? DataFolder.writeDurably(text, to: Self.fileName, in: data)) != nil
        let items = effects.map { JSONValue(members: ["effect": .string($0), "count": .whole(counts[$0] ?? 0)]) }
        return JSONValue(members: [
            "from": .time(from), "knownUntil": .time(knownUntil ?? 0), "effects": .array(items),
            "file": isSaved ? .string("\(data)/\(Self.fileName)") : .null,
        ])
    }
}
