package import Basics
import InstanceRecords
import Records
import SQLite

/// What a backup needs to know about a saved state that is in use.
extension StateFile {
    /// The position, the members and the digest of the last save.
    package func summary() throws -> SnapshotMaker.Summary {
        let reader = try openReader(cacheBytes: 64 << 10)
        try reader.begin(.deferred)
        defer { try? reader.rollback() }
        return try SnapshotMaker.summary(of: reader)
    }

    /// All groups of the cluster in ascending order, wherever they are hosted. For the state of group 0.
    package func clusterGroups() throws -> [GroupID] {
        let reader = try openReader(cacheBytes: 64 << 10)
        let select = try reader.prepare("SELECT groupId FROM \(GroupPlacementRecord.table.name)")
        var groups: Set = [EngineGroups.cluster, EngineGroups.instances]
        while try select.step() { groups.insert(GroupID(UInt32(clamping: select.int64(0)))) }
        return groups.sorted()
    }
}

extension SnapshotFile {
    /// Reads the file of this name in a folder, a piece at a time.
    package func read(in folder: String, _ body: (UnsafeRawBufferPointer) throws -> Void) throws {
        try Folder.read("\(folder)/\(name)", body)
    }
}
