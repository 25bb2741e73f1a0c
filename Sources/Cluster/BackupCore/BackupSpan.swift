package import Basics
package import RaftCore
import Records

/// The file in which a backup says which history it belongs to. Releases up to 0.5.0 wrote none.
package struct BackupOrigin: Hashable, Sendable {
    package static let fileName = "timeline"

    /// Of each group, when the backup began.
    package var timelines: [GroupID: Timeline] = [:]
    /// The backups that the node had found to be of another history. A machine that is reverted together with its
    /// memory begins no new term, so the timelines would not tell.
    package var rivals: Set<UInt64> = []
    /// The absolute path of the node's data folder.
    package var dataFolder = ""

    package init() {}

    /// The content of the file.
    package func encoded() -> [UInt8] {
        BackupEnvelope.encode { writer in
            writer.write(UInt64(timelines.count))
            for (group, timeline) in timelines.sorted(by: { $0.key < $1.key }) {
                writer.write(group)
                timeline.write(to: &writer)
            }
            writer.write(UInt64(rivals.count))
            for id in rivals.sorted() { writer.write(id) }
            writer.write(dataFolder)
        }
    }

    /// - Throws: `DecodingFailure`.
    package init(decoding bytes: [UInt8]) throws {
        self = try BackupEnvelope.decode(bytes) { reader in
            var origin = BackupOrigin()
            origin.timelines = Dictionary(try reader.list { (try $0.group(), try Timeline(from: &$0)) }) { $1 }
            origin.rivals = Set(try reader.list { try $0.unsigned() })
            origin.dataFolder = try reader.string()
            return origin
        }
    }
}

/// Which history a backup has, and how far (`docs/internals/backups.md`).
package struct BackupSpan: Sendable {
    /// How long an old site may go on archiving before it learns of a takeover, in milliseconds.
    private static let takeoverDelay: Int64 = 10_000

    package let name: String
    package let manifest: BackupManifest
    /// The latest time that can be restored.
    package var reach: WallTime
    package var origin = BackupOrigin()
    /// The last entry of each group.
    package var ends: [GroupID: EntryID] = [:]
    /// The hash values of those that are in the archived log.
    package var endHashes: [GroupID: Int] = [:]
    /// Whether an operator has chosen another history.
    package var isAbandoned = false

    package init(name: String, manifest: BackupManifest) {
        (self.name, self.manifest, reach) = (name, manifest, manifest.time)
    }

    /// Whether no one history has both backups.
    package func contradicts(_ other: BackupSpan) -> Bool {
        manifest.clusterID != other.manifest.clusterID || manifest.epoch != other.manifest.epoch || disowns(other)
            || other.disowns(self)
    }

    private func disowns(_ other: BackupSpan) -> Bool {
        origin.rivals.contains(other.manifest.id)
            || ends.contains { group, end in
                let timeline = Timeline((origin.timelines[group]?.entries ?? []) + [end])
                return other.ends[group].map(timeline.contradicts) ?? false
            }
    }

    /// The backups by history. Histories and their backups are ordered by reach, the furthest first. A backup from
    /// before two histories parted counts for the first.
    package static func histories(of spans: [BackupSpan]) -> [[BackupSpan]] {
        var histories: [[BackupSpan]] = []
        for span in spans.sorted(by: { ($0.reach, $0.name) > ($1.reach, $1.name) }) {
            if let place = histories.firstIndex(where: { !$0.contains(where: span.contradicts) }) {
                histories[place].append(span)
            } else {
                histories.append([span])
            }
        }
        return histories
    }

    /// Whether a site from before this takeover went on after the last that is known of it, as after a drill.
    package static func isOutlived(epoch: Int64, among spans: [BackupSpan]) -> Bool {
        guard let end = spans.filter({ $0.manifest.epoch == epoch }).map(\.reach).max() else { return false }
        return spans.contains {
            $0.manifest.epoch < epoch && ($0.manifest.time > end || $0.reach - end > takeoverDelay)
        }
    }
}

extension Timeline {
    func write(to writer: inout ByteWriter) {
        writer.write(UInt64(entries.count))
        for entry in entries {
            writer.write(entry.term)
            writer.write(entry.index)
        }
    }

    init(from reader: inout ByteReader) throws {
        self.init(try reader.list { EntryID(term: try $0.term(), index: try $0.logIndex()) })
    }
}
