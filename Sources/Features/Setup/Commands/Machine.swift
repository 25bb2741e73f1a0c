import ClusterAdminFeature
import CommandLineClient
import Foundation
import Node
import ProcessKit

/// Where a node keeps its data and keys, and who runs it.
struct Machine {
    /// Absolute.
    let data: String
    let keys: KeyFolder
    /// Nil with `--data`.
    let units: SystemUnits?

    init(data: String?, keys: String?, isAdopting: Bool) throws {
        func absolute(_ path: String) -> String { URL(filePath: path).absoluteURL.standardizedFileURL.path }
        let units = data == nil ? try SystemUnits() : nil
        guard let folder = data ?? units?.data, !folder.isEmpty else {
            throw ClientFailure.usage("there is no data folder; give --data, or set THALWEG_DATA in thalweg.env")
        }
        self.units = units
        self.data = absolute(folder)
        var present = (try? ClusterSettings.load(folder: self.data)).map { KeyFolder($0.certificates) }
        // The folder of hand-made certificates may be read-only for the server.
        if isAdopting, try present?.keyring() == nil { present = nil }
        self.keys = present ?? KeyFolder(absolute(keys ?? self.data + ".keys"))
        guard !(self.keys.path + "/").hasPrefix(self.data + "/") else {
            throw ClientFailure.usage("--keys must lie outside the data folder, whose copies must expose no key")
        }
        if units == nil { try ClusterOpening.checkOwner(of: self.data) }
    }

    /// Exists from the first change of a set-up until the node has its options.
    var attemptFile: String { "\(keys.path)/setup-attempt" }
    /// Exists until a node that has joined has its role.
    var promotionFile: String { "\(data)/promote" }
    var kitFile: String { "\(data).recovery-kit" }
    var isInUse: Bool { DataFolder.isLocked(data) }

    /// Whether a cluster that is founded here may store what the previous release does not know.
    var hasNewestLevel: Bool {
        let newest = ServerProduct.current.folderLevel.level
        return !Files.exists("\(data)/identity") || (try? FolderLevel(of: data, supported: newest))?.level == newest
    }

    /// Acts as the user that runs the server, so that it owns the new files and cannot redirect what root writes.
    func asOwner<Result>(_ body: () async throws -> Result) async throws -> Result {
        guard let owner = units?.owner else { return try await body() }
        let group = getegid()
        guard setegid(owner.group) == 0, seteuid(owner.user) == 0 else {
            throw SetupFailure("Cannot act as the user thalweg: \(DataFolder.lastError())")
        }
        defer {
            _ = seteuid(0)
            _ = setegid(group)
        }
        return try await body()
    }
}
