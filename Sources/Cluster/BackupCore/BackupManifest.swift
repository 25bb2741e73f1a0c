package import Basics
import Records

/// Describes a backup: a snapshot of every group, and the log that brings all of them to one moment
/// (`docs/internals/backups.md`).
package struct BackupManifest: Hashable, Sendable {
    /// Larger files are not read.
    package static let byteLimit = 64 << 20

    /// Random. Every log chunk repeats it, so that files of two backups cannot be mixed.
    package var id: UInt64 = 0
    package var clusterID = ""
    /// The data folder of the node that took the backup. No other node extends or deletes it.
    package var directoryID: UInt64 = 0
    /// The version of Thalweg that took it.
    package var version = ""
    /// Everything acknowledged before this time is in the backup.
    package var time: WallTime = 0
    /// The backup needs the log chunks up to this number. Later ones extend it.
    package var chunkCount: Int64 = 0
    /// The size of the snapshots.
    package var byteCount: Int64 = 0
    /// The encoded manifest of each group's snapshot.
    package var snapshots: [[UInt8]] = []
    /// See `ClusterSettings.epoch`. It tells the two histories of a cluster apart after a takeover.
    package var epoch: Int64 = 0
    /// Whether the snapshots are cut into pieces, as they are in a bucket or with a key.
    package var isInPieces = false

    package init() {}

    /// The content of the file.
    package func encoded() -> [UInt8] {
        BackupEnvelope.encode { writer in
            writer.write(id)
            writer.write(clusterID)
            writer.write(directoryID)
            writer.write(version)
            writer.write(time.rawValue)
            writer.write(chunkCount)
            writer.write(byteCount)
            writer.write(UInt64(snapshots.count))
            for snapshot in snapshots { writer.write(snapshot) }
            // Left out where possible, so that release 0.2.0 can read the manifest.
            guard epoch != 0 || isInPieces else { return }
            writer.write(epoch)
            writer.write(isInPieces)
        }
    }

    /// - Throws: `DecodingFailure`.
    package init(decoding bytes: [UInt8]) throws {
        self = try BackupEnvelope.decode(bytes) { reader in
            var manifest = BackupManifest()
            manifest.id = try reader.unsigned()
            manifest.clusterID = try reader.string()
            manifest.directoryID = try reader.unsigned()
            manifest.version = try reader.string()
            manifest.time = WallTime(try reader.bounded())
            manifest.chunkCount = try reader.bounded()
            manifest.byteCount = try reader.bounded()
            manifest.snapshots = try reader.list { try $0.byteArray() }
            if !reader.isAtEnd { (manifest.epoch, manifest.isInPieces) = (try reader.bounded(), try reader.bool()) }
            return manifest
        }
    }
}
