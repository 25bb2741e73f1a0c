import BackupCore
import Basics
import Glibc
import JSON
import ProcessKit
import RaftCore

/// The file in the data folder that says where the node's backups are, so that an empty mount point is not taken for a
/// new location. All calls block.
struct BackupMarker: Equatable {
    private static let fileName = "backup-location"

    let location: String
    /// A takeover gives the folder a new id, and its backups begin anew.
    let directoryID: String
    let keyFile: String?

    init(_ settings: BackupSettings, _ folder: DataFolder) {
        (location, directoryID) = (settings.directory, String(folder.identity.directoryID, radix: 16))
        keyFile = settings.keyFile.path.flatMap { try? ClusterSettings.absolute($0) }
    }

    /// Nil if the node has had no backup.
    init?(in folder: String) {
        guard let bytes = try? DataFolder.readFile("\(folder)/\(Self.fileName)", limit: 64 << 10),
            let json = try? JSONParser.parse(bytes), let location = json["location"].stringValue
        else { return nil }
        self.location = location
        (directoryID, keyFile) = (json["directoryId"].stringValue ?? "", json["keyFile"].stringValue)
    }

    func isSet(in folder: String) -> Bool {
        BackupMarker(in: folder).map { $0.location == location && $0.directoryID == directoryID } ?? false
    }

    func set(in folder: String) throws {
        guard BackupMarker(in: folder) != self else { return }
        let json = JSONValue(members: [
            "location": .string(location), "directoryId": .string(directoryID),
            "keyFile": keyFile.map { .string($0) } ?? .null,
        ])
        try DataFolder.writeDurably(json.serialized(), to: Self.fileName, in: folder)
    }

    static func clear(in folder: String) { unlink("\(folder)/\(fileName)") }

    /// For a recovery: the histories in the backups, and whether each has entries beyond the recovered ones.
    func histories(beside groups: [GroupID: EntryID], of clusterID: String) -> JSONValue? {
        let keys = keyFile.flatMap { try? BackupKey.all(in: $0) } ?? []
        guard let repository = try? BackupRepository(location, keys: keys) else { return nil }
        let spans = repository.surroundings().map(\.span).filter { $0.manifest.clusterID == clusterID }
        let rows = zip(BackupSpan.histories(of: spans), repository.report(on: spans).arrayValue ?? [])
        return .array(
            rows.map { history, row in
                var row = row.objectValue ?? JSONObject()
                let isFurther = history[0].ends.contains { group, end in
                    groups[group].map { end.index > $0.index || end.term > $0.term } ?? true
                }
                _ = row.remove("isRestored")
                row.set("reachesFurther", .bool(isFurther))
                return .object(row)
            }
        )
    }
}
