package import Basics
import Foundation
import Glibc
package import StateMachine
package import StateStore

/// What this version would do to a data folder of the current layout. Changes nothing in it.
package struct FolderSurvey {
    package let format: Int
    package let level: FolderLevel
    /// By group.
    package private(set) var plans: [(group: GroupID, plan: UpgradePlan)] = []

    /// - Parameter read: gets the state of group 1 while it can be read safely.
    /// - Throws: what a start would throw for the folder's format, identity or schema.
    package init(_ path: String, schema: Schema, read: (StateFile, _ isInUse: Bool) -> Void = { _, _ in }) throws {
        try DataFolder.checkFormat(path)
        guard DataFolder.isFormatted(path) else {
            throw DataFolderError("'\(path)' is not a Thalweg data folder, or cannot be read. Check --data.")
        }
        try DataFolder.check(path)
        format = Int(DataFolder.readText("\(path)/format") ?? "") ?? DataFolder.formatVersion
        level = try FolderLevel(of: path, supported: schema.catalogue.featureLevel)
        // Keeps a server from starting while the files are read without SQLite's locks.
        let lock = open("\(path)/lock", O_RDONLY | O_CLOEXEC)
        defer { if lock >= 0 { close(lock) } }
        let isInUse = lock >= 0 ? flock(lock, LOCK_SH | LOCK_NB) != 0 : errno != ENOENT
        for group in try Self.numbers(in: "\(path)/state") {
            guard let generation = try Self.numbers(in: "\(path)/state/\(group)").last else { continue }
            let file = StateFile(path: "\(path)/state/\(group)/\(generation)/\(StateFile.name)", schema: schema)
            do {
                plans.append((GroupID(UInt32(clamping: group)), try UpgradePlan(file, isInUse: isInUse)))
            } catch let error as any StorageFailure where !(error is StateStoreError) {
                let problem = error.isDamage ? "is damaged" : "cannot be read"
                throw DataFolderError("The state of group \(group) \(problem): \(error). Repair it before you upgrade.")
            }
            if group == 1 { read(file, isInUse) }
        }
    }

    /// The folder's feature level. Restored or received states may have a higher level than the folder records.
    package var featureLevel: FeatureLevel { plans.map(\.plan.featureLevel).reduce(level.level, max) }

    /// Bytes that can still be written to the file system of a folder.
    package static func freeBytes(at path: String) -> UInt64? { DataFolder.space(at: path)?.available }

    private static func numbers(in folder: String) throws -> [UInt64] {
        guard access(folder, F_OK) == 0 else { return [] }
        return try FileManager.default.contentsOfDirectory(atPath: folder).compactMap { UInt64($0) }.sorted()
    }
}
