import Basics
import Erasure
import EventStream
import Node
import Records
import StateMachine

/// The erasures beside the backups, one file each. Their names begin with the id that the cluster had before all
/// restores, since the keys of another cluster mean other things.
enum ErasureList {
    private static let folder = "erasures"
    /// A restore cuts the groups at slightly different times. In milliseconds.
    private static let slack: Int64 = 3_600_000

    /// Blocks.
    static func keep(_ erasure: ErasureRecord, origin: String, in notes: BackupNotes) throws {
        var writer = ByteWriter()
        writer.writeVersioned { erasure.unproven.write(to: &$0) }
        try notes.keep(writer.bytes, as: "\(folder)/\(origin)-\(erasure.createdAt)-\(erasure.id)")
    }

    /// Applies and reopens the erasures that the restored states may lack in whole or in part.
    static func commands(after restore: RestorePoint, in clusterState: any GroupState) throws -> [Command] {
        let first = try clusterState.rows(RestoreRecord.self).scan(limit: 1).first
        let origin = first?.previousClusterID ?? restore.previousClusterID
        let listed = try restore.notes?.read(in: folder, prefix: origin + "-") { bytes in
            var reader = ByteReader(bytes)
            return try reader.readVersioned { try ErasureRecord(from: &$0) }
        }
        let known = try clusterState.rows(ErasureRecord.self).scan(limit: .max)
        let (keys, cut) = (Set(known.map(\.id)), restore.ends[.cluster]?.time ?? 0)
        // An earlier one that the state lacks is of a history that a revert has lost, whose keys were issued again.
        let lost = (listed ?? []).filter { $0.createdAt >= cut && !keys.contains($0.id) }
        let recent = known.filter { $0.completedAt.map { $0.rawValue + slack > restore.lostFrom.rawValue } ?? true }
        return (recent + lost).flatMap { erasure in
            [Command(RecordErasure(erasure))] + erasure.deletions.map { Command($0) }
        }
    }
}

extension ErasureRecord {
    var deletions: [DeleteItems] { DeleteItems.all(instances: instances, others: others) }
}
