import BackupCore
import Basics
import Gateway
package import Node
import Records
import SettingsModel
package import StateMachine
import StateStore

/// Gives a restored folder the retentions of the node that took the backup, and its copy of the cluster's settings,
/// so that its very first start has them.
struct SettingsBackup: BackupContent {
    private static let fileName = "retentions"

    let folderName = SettingsFolder.name

    func copier(into backup: BackupFiles, pace: BackupThrottle, services: Services) -> (any BackupCopier)? {
        services[SettingsService.self].map { Copier(service: $0, backup: backup) }
    }

    func restore(
        for states: [GroupID: SQLiteState],
        from source: RestoreSource,
        into data: String,
        progress: Restore.Progress
    ) throws -> [MissingItem] {
        switch source {
        case .backup(let files): try Self.retentions(in: files)?.save(in: data)
        case .survivors(let services): try services[SettingsService.self]?.retentions()?.save(in: data)
        }
        if let state = states[.cluster] { try StoredSettings(SettingsRecord.current(in: state)).save(in: data) }
        return []
    }

    /// Nil for a backup of an earlier release.
    private static func retentions(in files: BackupFiles) throws -> Retentions? {
        guard let bytes = try files.read(fileName, limit: SettingsFolder.byteLimit) else { return nil }
        let content = Array(bytes.dropLast(4))
        guard BackupEnvelope.sealed(content) == bytes, let retentions = try? Retentions(json: content) else {
            throw NodeFailure("The backup's file '\(fileName)' is damaged. Delete it to restore without the retentions")
        }
        return retentions
    }

    /// A restarted node also updates the backup whose log it goes on archiving.
    private struct Copier: BackupCopier {
        let service: SettingsService
        let backup: BackupFiles
        var isDone = false

        var byteCount: Int64 { 0 }

        func hold(_ isHeld: Bool) {}
        func list() {}

        mutating func copy() async throws {
            guard !isDone else { return }
            try await offload { [service, backup] in
                guard let own = try service.retentions(), (try? SettingsBackup.retentions(in: backup)) != own else {
                    return
                }
                try backup.write(BackupEnvelope.sealed(own.json()), to: SettingsBackup.fileName)
            }
            isDone = true
        }
    }
}

extension SettingsFeature {
    package func note(_ restore: RestorePoint, in clusterState: any GroupState) throws {
        var row = try SettingsRecord.current(in: clusterState)
        var settings = try StoredSettings(row)
        let unwanted = settings.entries.filter { restore.drops(option: $0.name) }
        guard !unwanted.isEmpty else { return }
        for entry in unwanted { settings.remove(entry.name, site: entry.site) }
        row.document = String(decoding: try settings.json(), as: UTF8.self)
        try clusterState.rows(SettingsRecord.self).put(row)
        try settings.save(in: restore.folder)
    }
}
