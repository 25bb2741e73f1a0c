import BackupCore
import Basics
import Foundation
import JSON

/// Telling apart the histories that reverts and takeovers leave at one location (`docs/internals/backups.md`).
extension BackupRepository {
    /// The backups up to a time that belong to the history which counts then.
    ///
    /// - Throws: if an operator has to choose.
    func prevailing(among backups: [BackupFolder], until: WallTime?) throws -> [BackupFolder] {
        let limit = until ?? .max
        guard backups.count > 1 else { return backups }
        let spans = try backups.map { try $0.span() }
        // A site that was cut off goes on taking backups after a takeover, of a history that no longer counts.
        let epochs = Set(spans.map(\.manifest.epoch)).filter { $0 <= limit.rawValue }.sorted(by: >)
        let cluster = spans[0].manifest.clusterID
        let epoch = epochs.first { !BackupSpan.isOutlived(epoch: $0, among: spans) || runs(cluster, epoch: $0) } ?? 0
        let histories = BackupSpan.histories(
            of: spans.filter { $0.manifest.epoch == epoch && $0.manifest.time <= limit }
        )
        guard let furthest = histories.first else {
            throw NodeFailure(
                "A standby site took over at \(WallTime(epoch).text), and took its first backup after \(limit.text). "
                    + "Give an earlier or later time, or \(advice)"
            )
        }
        let possible = histories.filter { $0[0].reach >= until ?? .min }
        let open = possible.filter { !$0[0].isAbandoned }
        guard open.count <= 1 else {
            let lines = open.map { "'\(storage.root)\($0[0].name)' reaches \($0[0].reach.text)" }
            throw NodeFailure(
                "There are backups of \(open.count) histories, as after a machine was reverted, and each lacks work "
                    + "of the others: \(lines.joined(separator: "; ")). Name the folder of the one that you want"
            )
        }
        let names = (open.first ?? furthest).map(\.name)
        return backups.filter { names.contains($0.name) }
    }

    /// Whether the heartbeat of a site that has taken over still changes. An idle site archives nothing.
    private func runs(_ clusterID: String, epoch: Int64) -> Bool {
        func beats() -> [String: OriginalWatch.Beat] {
            let all = try? HeartbeatFolder(storage.root.isEmpty ? "." : storage.root).beats(of: clusterID)
            return (all ?? [:]).filter { $0.key.contains("/\(clusterID)-\(epoch)-") }
        }
        let first = beats()
        guard let interval = first.values.map(\.interval).max() else { return false }
        let deadline = ContinuousClock.now + .milliseconds(2 * min(interval, 5_000) + 1_000)
        while .now < deadline {
            Thread.sleep(forTimeInterval: 0.25)
            if beats().contains(where: { $0.value.mark != first[$0.key]?.mark }) { return true }
        }
        return false
    }

    /// All readable backups at the location, or in the folder around the one backup that it names.
    func surroundings() -> [(backup: BackupFolder, span: BackupSpan)] {
        ((try? storage.names()) ?? []).filter(BackupFolder.isName).sorted().compactMap { name in
            guard let backup = try? open(name), let span = try? backup.span() else { return nil }
            return (backup, span)
        }
    }

    /// For a report: the backup that reaches furthest in each history.
    ///
    /// - Parameter restored: the backup that was restored, if any.
    func report(on spans: [BackupSpan], restored: BackupSpan? = nil) -> JSONValue {
        let histories = BackupSpan.histories(of: spans)
        let own = histories.firstIndex { $0.contains { $0.manifest.id == restored?.manifest.id } }
        return .array(
            histories.enumerated().map { place, history in
                JSONValue(members: [
                    "backup": .string(storage.root + history[0].name), "until": .time(history[0].reach),
                    "clusterId": .string(history[0].manifest.clusterID), "epoch": .int(history[0].manifest.epoch),
                    "isAbandoned": .bool(history[0].isAbandoned), "isRestored": .bool(place == own),
                ])
            }
        )
    }
}
