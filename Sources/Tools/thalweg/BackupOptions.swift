import ArgumentParser
import CommandLineClient
import FeatureKit
import Foundation
import Node

/// The options of `serve` for backups.
struct BackupOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("An existing folder on another disk. Turns backups on.", valueName: "folder"),
        completion: .directory
    )
    var backupDir: String?

    @Option(help: ArgumentHelp("Time between backups, or 'never'. Default: 1d.", valueName: "duration"))
    var backupEvery: String?

    @Option(
        help: ArgumentHelp("How often the log is archived: 1s to 60s, or 'never'. Default: 10s.", valueName: "duration")
    )
    var backupLogEvery: String?

    @Option(help: ArgumentHelp("How far back a restore must be able to go. Default: 7d.", valueName: "duration"))
    var backupRetention: String?

    @Option(help: ArgumentHelp("The backup's copy rate limit, in MiB per second. Default: 32.", valueName: "number"))
    var backupRate: Int?

    /// Nil for a server that takes no backups.
    func settings(data: String) throws -> BackupSettings? {
        guard let backupDir else {
            guard backupEvery ?? backupLogEvery ?? backupRetention == nil, backupRate == nil else {
                throw ValidationError("The other backup options require --backup-dir.")
            }
            return nil
        }
        let paths = [backupDir, data].map { URL(fileURLWithPath: $0).resolvingSymlinksInPath().pathComponents }
        guard !paths[0].starts(with: paths[1]) else {
            throw ValidationError(
                "'\(backupDir)' is inside the data folder. Choose a --backup-dir outside it, on another disk."
            )
        }
        let rate = backupRate ?? 32
        try Self.require("--backup-rate", rate, in: 1...100_000)
        var settings = BackupSettings(
            directory: try ClusterSettings.absolute(backupDir),
            retention: try Self.duration(backupRetention ?? "7d", "--backup-retention"),
            bytesPerSecond: rate << 20
        )
        settings.serveArguments = Array(CommandLine.arguments.dropFirst(2))
        settings.pathOptions = { ServeCommand.pathOptions }
        if backupEvery != "never" { settings.interval = try Self.duration(backupEvery ?? "1d", "--backup-every") }
        if backupLogEvery != "never" {
            settings.logInterval = try Self.duration(backupLogEvery ?? "10s", "--backup-log-every")
        }
        guard settings.logInterval ?? .zero <= .seconds(60) else {
            throw ValidationError("--backup-log-every must be at most 60s.")
        }
        return settings
    }

    private static func duration(_ text: String, _ option: String) throws -> Duration {
        if let duration = Duration(option: text) { return duration }
        throw ValidationError("\(option) takes a duration like 30s, 12h or 7d, not '\(text)'.")
    }
}
