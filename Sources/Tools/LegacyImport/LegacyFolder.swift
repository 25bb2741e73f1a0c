import Basics
import Foundation
import Node
import RaftLog
import StateMachine
package import StateStore

/// A data folder of format 1, which release 5354b82 wrote.
///
/// The import writes the new log, state and history beside the old files, under names that the old release ignores.
/// Replacing the file `format` commits it. Until then the old release can still run, and a new attempt starts over.
package struct LegacyFolder {
    /// What an import would do.
    package struct Plan {
        /// Log entries that the saved states lack; nil while a server uses the folder.
        package let entriesToReplay: UInt64?
        /// The free space that the import needs, estimated from the size of the old files.
        package let neededBytes: Int64
    }

    private static let oldLogFiles = ["raft.db-shm", "raft.db-wal", "raft.db"]
    /// The segments of a new log, and the write-ahead files of the new databases.
    private static let overheadBytes: Int64 = 128 << 20

    private let path: String

    /// Nil for a folder of any other format.
    package init?(_ path: String) {
        guard DataFolder.readText("\(path)/format") == "1" else { return nil }
        self.path = path
    }

    /// Imports the folder if it has format 1, and completes an import that was interrupted after its commit.
    ///
    /// - Parameter report: receives a line for the log at the start, about once a second, and at the end.
    package static func importIfNeeded(
        _ path: String,
        schema: Schema,
        retention: Duration,
        report: @escaping (String) -> Void
    ) throws {
        guard LegacyFolder(path) != nil || exists("\(path)/log/raft.db") else { return }
        let lock = try DataFolder.lockFolder(path)
        defer { close(lock) }
        // Another process may have imported it before it was locked.
        if let folder = LegacyFolder(path) {
            report("importing the data folder of release 5354b82, which cannot open it afterwards")
            do {
                try folder.convert(schema: schema, retention: retention, progress: ImportProgress(report))
            } catch {
                throw ImportFailure("'\(path)' was not imported and is unchanged. \(folder.explain(error))")
            }
            try DataFolder.writeDurably("\(DataFolder.formatVersion)\n", to: "format", in: path)
            report("the import is complete")
        }
        if DataFolder.readText("\(path)/format") == "\(DataFolder.formatVersion)" { try finish(path) }
    }

    /// Verifies the log and says what an import would do. Changes nothing.
    package func plan() throws -> Plan {
        let lock = open("\(path)/lock", O_RDONLY | O_CLOEXEC)
        defer { if lock >= 0 { close(lock) } }
        // A running server keeps its log to itself.
        if lock >= 0, flock(lock, LOCK_SH | LOCK_NB) != 0 {
            return Plan(entriesToReplay: nil, neededBytes: neededBytes)
        }
        let entries = try openGroups().map { $0.committed.rawValue - $0.saved.appliedIndex.rawValue }
        return Plan(entriesToReplay: entries.reduce(0, +), neededBytes: neededBytes)
    }

    private func convert(schema: Schema, retention: Duration, progress: ImportProgress) throws {
        let imports = try openGroups().map {
            try GroupImport($0, data: path, schema: schema, retention: retention, progress: progress)
        }
        guard !imports.isEmpty else { return }
        try discard(imports)
        do {
            let log = try SegmentRaftLog(path: "\(path)/log", identity: try identity(), options: RaftLogOptions())
            defer { log.close() }
            for group in imports { try group.run(log: log) }
        } catch {
            // The first error is the one to report, and the next attempt discards again.
            try? discard(imports)
            throw error
        }
    }

    /// Empty for a folder that was formatted for a cluster and never started.
    private func openGroups() throws -> [LegacyGroup] {
        guard Self.exists("\(path)/log/raft.db") || Self.exists("\(path)/state/0") else { return [] }
        let groups = try LegacyGroup.all(in: path, node: try identity().node)
        for group in groups { _ = try group.undecidedEntries() }
        return groups
    }

    private func identity() throws -> LogIdentity {
        let words = DataFolder.readText("\(path)/identity")?.split(separator: " ") ?? []
        guard words.count >= 3, let node = UInt64(words[1]), let directory = UInt64(words[2], radix: 16) else {
            throw ImportFailure.damaged("\(path)/identity", "it does not name a cluster, a node and a folder")
        }
        return LogIdentity(node: NodeID(node), directory: directory)
    }

    private func discard(_ imports: [GroupImport]) throws {
        for group in imports { try group.discard() }
        for name in try FileManager.default.contentsOfDirectory(atPath: "\(path)/log")
        where !Self.oldLogFiles.contains(name) && name != "lost+found" {
            try FileManager.default.removeItem(atPath: "\(path)/log/\(name)")
        }
    }

    /// Notes that the folder has a log, and removes the old one. The node removes the old generations when it starts.
    private static func finish(_ path: String) throws {
        guard exists("\(path)/log/raft.db"), let identity = DataFolder.readText("\(path)/identity") else { return }
        if !identity.hasSuffix(" log") { try DataFolder.writeDurably("\(identity) log\n", to: "identity", in: path) }
        for name in ["crash"] + oldLogFiles.map({ "log/\($0)" }) { unlink("\(path)/\(name)") }
    }

    private var neededBytes: Int64 {
        let files = FileManager.default
        var bytes = Self.overheadBytes
        for folder in ["\(path)/state", "\(path)/history"] {
            for name in (try? files.subpathsOfDirectory(atPath: folder)) ?? [] {
                bytes += (try? files.attributesOfItem(atPath: "\(folder)/\(name)"))?[.size] as? Int64 ?? 0
            }
        }
        return bytes
    }

    private func explain(_ error: any Error) -> String {
        guard !(error is ImportFailure) else { return "\(error)" }
        let free = (try? FileManager.default.attributesOfFileSystem(forPath: path))?[.systemFreeSize] as? Int64
        guard let free, free < neededBytes else { return "\(error)" }
        return "The disk is too full: the import needs about \(neededBytes >> 20) MiB, and \(free >> 20) MiB are free. "
            + "Free some space and start again. (\(error))"
    }

    private static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }
}
