import Basics
import InstanceRecords
import StateMachine

/// The number of groups of instances on a node. It is set when the folder is created: by `cluster init` in a cluster,
/// and by the first start on a single server. A count of one is not stored. The count rises when groups are added; a
/// single server then keeps the first one in a second file.
enum GroupCount {
    static let fileName = "groups"
    static let foundedName = "groups-founded"

    /// - Parameters:
    ///   - settings: nil for a single server.
    ///   - wanted: the operator's option; nil to use the stored count.
    /// - Throws: `DataFolderError` if the option differs from the stored count.
    static func settle(_ folder: DataFolder, _ settings: ClusterSettings?, wanted: Int?) throws -> Int {
        if let wanted { try check(wanted) }
        let settled = try settings?.groups ?? founded(in: folder.path) ?? read(folder)
        if let settled {
            guard let wanted, wanted != settled else { return settled }
            throw DataFolderError(
                "The data folder '\(folder.path)' was created with a number of groups of \(settled), not \(wanted). "
                    + "Leave --groups out, and add groups with 'thalweg cluster groups add'"
            )
        }
        let count = wanted ?? 1
        if count > 1 { try keep(count, in: folder) }
        return count
    }

    /// A single server relies on the file alone, and would silently omit the groups that it does not count.
    ///
    /// - Parameter logged: the groups in its log.
    static func check(_ count: Int, against logged: [GroupID], in folder: DataFolder) throws {
        guard folder.hasLog, let highest = logged.max(), highest.rawValue > count else { return }
        // Added groups are counted by the placement table.
        guard founded(in: folder.path) == nil else { return }
        throw DataFolderError(
            "The log has \(highest) groups of instances, but the file '\(folder.path)/\(fileName)' is missing or has "
                + "another number. Write \(highest) into it, or restore a backup"
        )
    }

    static func keep(_ count: Int, in folder: DataFolder) throws {
        try DataFolder.writeDurably("\(count)\n", to: fileName, in: folder.path)
    }

    static func keepFounded(_ count: Int, in folder: DataFolder) throws {
        try DataFolder.writeDurably("\(count)\n", to: foundedName, in: folder.path)
    }

    /// Nil unless a single server has added groups.
    static func founded(in folder: String) -> Int? {
        DataFolder.readText("\(folder)/\(foundedName)").flatMap { Int($0) }.flatMap { $0 > 0 ? $0 : nil }
    }

    static func check(_ count: Int) throws {
        guard (1...EngineGroups.countLimit).contains(count) else {
            throw DataFolderError("There must be 1 to \(EngineGroups.countLimit) groups of instances, not \(count)")
        }
    }

    /// Nil for a folder that was never used.
    static func read(_ folder: DataFolder) throws -> Int? {
        let path = "\(folder.path)/\(fileName)"
        guard let bytes = try DataFolder.readFile(path, limit: 64) else { return folder.hasLog ? 1 : nil }
        let text = String(decoding: bytes, as: UTF8.self)
        guard text.hasSuffix("\n"), let count = Int(text.dropLast()), (2...EngineGroups.countLimit).contains(count)
        else {
            throw DataFolderError("'\(path)' has '\(text)' instead of a number of groups. Restore the file")
        }
        return count
    }
}
