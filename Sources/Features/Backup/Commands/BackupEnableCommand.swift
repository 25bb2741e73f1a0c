import BackupCore
import ClusterAdminFeature
import CommandLineClient
import CommandParsing
import DrillsFeature
import FileStores
import JSON
import SettingsFeature

struct BackupEnableCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "enable",
        abstract: "Turn backups on for the whole cluster, or move them to another location.",
        discussion: """
            Has every node try the location, restarts the nodes in turn, and takes a backup. For a bucket, the cluster \
            keeps this command's THALWEG_BACKUP_* variables, encrypted. Repeat the command to change them.

            Examples:
              thalweg backup enable
              THALWEG_BACKUP_ACCESS_KEY_ID=… THALWEG_BACKUP_SECRET_ACCESS_KEY=… \\
                thalweg backup enable s3://backups/thalweg

            With --json one JSON document is printed, with the fields of 'backup create', and warnings.
            """
    )

    /// The package creates it, and the unit may write there.
    private static let standardFolder = "/var/backups/thalweg"
    private static let credentials = "backup-credentials-file"

    @Argument(help: "A folder on each node's machine, or s3://BUCKET/PREFIX.")
    var location = Self.standardFolder

    @OptionGroup var restartOptions: RestartOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let settings = try await session.settings(.get, nil).read(as: SettingsOverview.self).items
            try checkOverrides(of: settings.first { $0.name == "backup-dir" })
            let hasCredentials = settings.contains { $0.name == Self.credentials && !($0.value ?? "").isEmpty }
            let change = try change(hasCredentials: hasCredentials)
            let warnings = try await tryOut(change, session)
            let turns = await RestartInTurn(session, restartOptions, isNodesOnly: true)
            let (_, lines) = try await session.setSettings(change, names: ["backup-dir"], restarting: turns)
            let backup = try await firstBackup(session)
            var result = JSONFields(backup)
            result["warnings"] = .array(warnings.map { .string($0) })
            try session.show(result.value) {
                let path = TerminalText.sanitized(backup.path)
                let size = TerminalText.mebibytes(backup.bytes)
                return lines.dropFirst() + ["backups are on: backed up \(size) MiB to \(path)"]
            }
        }
    }

    private func change(hasCredentials: Bool) throws -> SettingsEdit {
        var values = [("backup-dir", location)]
        do {
            if location.hasPrefix("s3://"), let credentials = try StoreCredentials(ofEnvironmentFor: .backup) {
                values.append((Self.credentials, credentials.text))
            }
        } catch {
            throw ClientFailure.usage("\(error)")
        }
        var edit = SettingsEdit()
        edit.set = values.map { SettingAssignment($0, to: $1) }
        edit.unset = hasCredentials && !location.hasPrefix("s3://") ? [Self.credentials] : []
        return edit
    }

    private func checkOverrides(of item: ListedSetting?) throws {
        let others = (item?.nodes ?? []).filter { ($0.value ?? "") != location }
        guard let node = others.first(where: { ["commandLine", "site"].contains($0.source) }) else { return }
        let remedy =
            node.source == "site"
            ? "Remove its site's setting with 'thalweg settings unset backup-dir --site NAME'"
            : "Remove --backup-dir from its command line, or from THALWEG_OPTIONS, and restart it"
        throw ClientFailure.refused(
            "node \(node.nodeID) would keep its backups in \(node.value ?? ""), so nothing was changed. \(remedy)"
        )
    }

    /// - Returns: the nodes' warnings.
    private func tryOut(_ change: SettingsEdit, _ session: Session) async throws -> [String] {
        do {
            let answer = try await session.settings(.post, path: "/settings/check", change)
            let warnings = answer.read(as: SettingsNotes.self).warnings
            guard let text = warnings.first(where: { $0.contains("the bucket cannot be reached") }) else {
                return warnings
            }
            throw ClientFailure.refused("\(text). Nothing was changed; check THALWEG_BACKUP_ENDPOINT_URL")
        } catch let failure as ClientFailure where failure.message.contains("Cannot write to '\(location)'") {
            let steps = Self.steps(for: location, isReadOnly: failure.message.contains("ReadWritePaths"))
            throw ClientFailure(code: failure.code, message: ([failure.message] + steps).joined(separator: "\n"))
        }
    }

    private func firstBackup(_ session: Session) async throws -> TakenBackup {
        do {
            return try await session.takeBackup(on: session.connection)
        } catch let failure as ClientFailure {
            throw ClientFailure(code: failure.code, message: "backups are turned on, but \(failure.message)")
        }
    }

    /// What lets a machine's unit write to a folder.
    private static func steps(for folder: String, isReadOnly: Bool) -> [String] {
        let create = "  install --directory --owner thalweg --group thalweg \(RestoredOptions.quoted(folder))"
        guard isReadOnly || folder != standardFolder else {
            return ["Run this as root on each machine, and repeat the command:", create]
        }
        let path = folder.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"").replacing("%", with: "%%")
        // No folder can be allowed below one that the unit hides.
        let isHome = ["/home/", "/root/"].contains { (folder + "/").hasPrefix($0) }
        let lines = ["[Service]", "ReadWritePaths=\"-\(path)\""] + (isHome ? ["ProtectHome=read-only"] : [])
        let units = "/etc/systemd/system/thalweg.service.d"
        return [
            "Under systemd, run this as root on each machine, one at a time, and repeat the command:", create,
            "  mkdir -p \(units)",
            "  printf '%s\\n' \(lines.map(RestoredOptions.quoted).joined(separator: " ")) >> \(units)/backup.conf",
            "  systemctl daemon-reload && systemctl restart thalweg",
        ]
    }
}
