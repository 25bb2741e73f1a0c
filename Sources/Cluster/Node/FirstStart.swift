import BackupCore
import Glibc
import ProcessKit

/// Keeps a single server from founding a new installation where its data should be, as on a disk that is not mounted.
/// A cluster's node has `FolderOwner` for that, in the same file. All calls block.
package enum FirstStart {
    /// How long a location may take to tell. One that hangs is no evidence.
    package static let patienceSeconds = 5.0
    private static let heading = "single server"

    /// Writes the marker beside the folder. It names the backup location, since a setting is lost with the data.
    package static func note(_ folder: String, backups: BackupSettings?) {
        let (path, text) = (FolderOwner.path(of: folder), "\(heading)\n\(backups?.directory ?? "")")
        // Where the parent folder is not writable, backups and lake are the only evidence.
        if Files.text(path) != text { try? Files.write(text.utf8, to: path) }
    }

    /// Throws if the folder has no data, although something outside it shows that it had.
    ///
    /// - Parameter lake: the location of a lake that was written from this absolute path, if there is one.
    package static func check(_ folder: String, backups: BackupSettings?, lake: (String) -> String?) throws {
        // What else a folder without identity may hold is for `DataFolder` to judge.
        let parts = [IdentityFile.name, ClusterSettings.fileName, RestoreTarget.markerName, "state/0"]
        guard parts.allSatisfy({ access("\(folder)/\($0)", F_OK) != 0 }), FolderOwner.read(of: folder) == nil else {
            return
        }
        let (marker, path) = (FolderOwner.path(of: folder), try ClusterSettings.absolute(folder))
        let lines = (Files.text(marker) ?? "").split(separator: "\n").map(String.init)
        let isMarked = lines.first == heading
        var steps: [String] = []
        if let backups, hasBackup(of: path, in: backups.directory, keys: backups.keys) {
            steps.append("move its backups out of '\(backups.directory)' or give another --backup-dir")
        }
        if let location = lake(path) { steps.append("move its lake out of '\(location)' or give another --lake") }
        // Whoever deletes the folder itself wants to begin anew, unless backups say that the data mattered.
        let isMeant = {
            lines.count > 1 && lines[1] != backups?.directory && hasBackup(of: nil, in: lines[1], keys: [])
        }
        if isMarked, access(folder, F_OK) == 0 || isMeant() { steps.append("delete '\(marker)'") }
        guard !steps.isEmpty else { return }
        throw DataFolderError(
            "'\(folder)' has no data, but a server had its data there. If its file system is not mounted, mount it. If "
                + "the data is lost, run 'thalweg restore'. To begin anew, \(steps.joined(separator: ", and "))"
        )
    }

    /// - Parameter folder: the data folder that it was taken of; nil for any.
    private static func hasBackup(of folder: String?, in location: String, keys: [BackupKey]) -> Bool {
        Share.ask(location, seconds: patienceSeconds) {
            guard let (sound, faults) = try? BackupRepository(location, keys: keys).all() else { return false }
            guard let folder else { return !sound.isEmpty || !faults.isEmpty }
            return sound.contains { (try? $0.origin())?.dataFolder == folder }
        } ?? false
    }
}
