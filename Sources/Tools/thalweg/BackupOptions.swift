import CommandLineClient
import CommandParsing
import FeatureKit
import FileStores
import Foundation
import Node
import StateMachine

/// The options of `serve` for backups.
struct BackupOptions: ParsableArguments {
    @Option(
        help: .setting(
            "An existing folder on another disk, or s3://BUCKET/PREFIX. Turns backups on.",
            valueName: "folder",
            .existingFolder,
            traits: [
                .leadsFamily, .store(variables: "THALWEG_BACKUP_"), .compared(.presenceInSite), .droppedInTrial,
                .namesService,
            ]
        ),
        completion: .directory
    )
    var backupDir: String?

    @Option(
        help: .setting(
            "The bucket's credentials and address, in place of the THALWEG_BACKUP_* variables.",
            valueName: "file",
            .secretFile(of: "backup-").since(6),
            traits: [.namesService]
        ),
        completion: .file()
    )
    var backupCredentialsFile: String?

    @Option(help: .setting("Time between backups, or 'never'. Default: 1d.", valueName: "duration"))
    var backupEvery: String?

    @Option(
        help: .setting("How often the log is archived: 1s to 60s, or 'never'. Default: 10s.", valueName: "duration")
    )
    var backupLogEvery: String?

    @Option(
        help: .setting(
            "How far back a restore must be able to go. Default: 7d.",
            valueName: "duration",
            .retention(with: "backup-dir").deleting("backups"),
            traits: [.notInherited]
        )
    )
    var backupRetention: String?

    @Option(help: .setting("The backup's copy rate limit, in MiB per second. Default: 32.", valueName: "number"))
    var backupRate: Int?

    @Option(
        help: .local(
            "Encrypt backups with the first key in this file; the others only decrypt.",
            valueName: "file",
            traits: [.notInherited, .keptInTrial]
        ),
        completion: .file()
    )
    var backupKeyFile: String?

    @Option(
        help: .setting(
            "Time between trial restores, or 'never'. Default: 1d, if backups are scheduled.",
            valueName: "duration"
        )
    )
    var backupVerifyEvery: String?

    @Option(
        help: .local(
            "Where trial restores go. Default: the data folder.",
            valueName: "folder",
            traits: [.notInherited]
        ),
        completion: .directory
    )
    var backupVerifyDir: String?

    /// Nil for a server that takes no backups.
    ///
    /// - Parameter jobFolders: those that jobs may read.
    func settings(data: String, jobFolders: [String]) throws -> BackupSettings? {
        let credentials = try credentials()
        guard let backupDir else {
            // A machine may have the key before its cluster or site has a folder.
            let others = [backupEvery, backupLogEvery, backupRetention, backupVerifyEvery, backupVerifyDir]
            guard others.allSatisfy({ $0 == nil }), backupRate == nil else {
                throw ValidationError("The other backup options require --backup-dir.")
            }
            return nil
        }
        let isFolder = !backupDir.contains("://")
        guard !isFolder || !OwnRunnerOptions.lies(backupDir, in: data) else {
            throw ValidationError(
                "'\(backupDir)' is inside the data folder. Choose a --backup-dir outside it, on another disk."
            )
        }
        let rate = backupRate ?? 32
        try Self.require("--backup-rate", rate, in: 1...100_000)
        var settings = BackupSettings(
            directory: isFolder ? try ClusterSettings.absolute(backupDir) : backupDir.replacing(/\/+$/, with: ""),
            retention: try Self.duration(backupRetention ?? "7d", "--backup-retention"),
            bytesPerSecond: rate << 20
        )
        settings.credentials = credentials
        settings.optionRoles = { ServeCommand.declared.roles }
        if backupEvery != "never" { settings.interval = try Self.duration(backupEvery ?? "1d", "--backup-every") }
        if backupLogEvery != "never" {
            settings.logInterval = try Self.duration(backupLogEvery ?? "10s", "--backup-log-every")
        }
        guard settings.logInterval ?? .zero <= .seconds(60) else {
            throw ValidationError("--backup-log-every must be at most 60s.")
        }
        try load(settings.keyFile, outside: [data] + (isFolder ? [backupDir] : []) + jobFolders)
        settings.verification = try verification()
        do { try settings.check() } catch { throw ValidationError("\(error).") }
        return settings
    }

    func credentials() throws -> StoreCredentials? {
        guard let backupCredentialsFile else { return nil }
        do {
            let text = String(decoding: try FileContents.read(backupCredentialsFile, limit: 1 << 20), as: UTF8.self)
            return try StoreCredentials(text, for: .backup)
        } catch {
            throw ValidationError("--backup-credentials-file: \((error as? ClientFailure)?.message ?? "\(error)").")
        }
    }

    private func load(_ file: BackupKeyFile, outside folders: [String]) throws {
        guard let backupKeyFile else { return }
        if let folder = folders.first(where: { OwnRunnerOptions.lies(backupKeyFile, in: $0) }) {
            throw ValidationError(
                "The backup key is inside '\(folder)'. Keep it apart from the data, the backups and the jobs' folders."
            )
        }
        do { try file.load(backupKeyFile) } catch { throw ValidationError("\(error)") }
        try OwnRunnerOptions.requirePrivate(backupKeyFile, "backup key")
    }

    private func verification() throws -> VerificationSettings? {
        let every = backupVerifyEvery ?? (backupEvery == "never" ? "never" : "1d")
        guard every != "never" else {
            guard backupVerifyDir == nil else {
                throw ValidationError("--backup-verify-dir needs --backup-verify-every.")
            }
            return nil
        }
        return VerificationSettings(
            interval: try Self.duration(every, "--backup-verify-every"),
            scratch: backupVerifyDir,
            // Also after an upgrade has replaced the program's file.
            command: ["/proc/self/exe", "backup", "verify", "--stop-at-end-of-input"]
        )
    }

    private static func duration(_ text: String, _ option: String) throws -> Duration {
        if let duration = Duration(option: text) { return duration }
        throw ValidationError("\(option) takes a duration like 30s, 12h or 7d, not '\(text)'.")
    }
}
