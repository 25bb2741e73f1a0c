import Basics
import Gateway
import Node
import StateStore

/// Notes in each backup which keys the node uses, and keeps that current while the backup's log is archived.
struct KeysBackup: BackupContent {
    let folderName = KeysInUse.fileName

    func copier(into backup: BackupFiles, pace: BackupThrottle, services: Services) -> (any BackupCopier)? {
        services[KeyKeeper.self].map { Copier(keeper: $0, backup: backup) }
    }

    /// `cluster setup` reads the note before it restores.
    func restore(
        for states: [GroupID: SQLiteState],
        from source: RestoreSource,
        into data: String,
        progress: Restore.Progress
    ) -> [MissingItem] { [] }

    private struct Copier: BackupCopier {
        let keeper: KeyKeeper
        let backup: BackupFiles
        var noted: ClusterKeys?

        var byteCount: Int64 { 0 }

        func hold(_ isHeld: Bool) {}
        func list() {}

        mutating func copy() async throws {
            let keys = await keeper.keys
            guard keys.ids != noted?.ids else { return }
            let bytes = Array(try KeysInUse(keys).json().utf8)
            try await offload { [backup] in
                guard (try? backup.read(KeysInUse.fileName, limit: KeysInUse.byteLimit)) != bytes else { return }
                try backup.write(bytes, to: KeysInUse.fileName)
            }
            noted = keys
        }
    }
}
