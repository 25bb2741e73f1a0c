import ClusterAdminFeature
import CommandLineClient
import CommandParsing
import Foundation
import Node
import SetupFeature

struct BackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Turn on, take, list and verify backups.",
        discussion: """
            Examples:
              thalweg backup enable
              thalweg backup
              thalweg backup verify /backup/thalweg
            """,
        subcommands: [
            BackupEnableCommand.self, BackupCreateCommand.self, BackupListCommand.self, BackupVerifyCommand.self,
            KeepHistoryCommand.self,
        ],
        defaultSubcommand: BackupCreateCommand.self
    )
}

/// The option of the commands that work on backup files.
struct ReportOptions: ParsableArguments {
    @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
    var isJSON = false

    var output: RecoveryOutput { RecoveryOutput(isJSON: isJSON) }
}

/// The options of the commands that read backups.
struct KeyOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The keys of encrypted backups, one a line.", valueName: "file"), completion: .file())
    var backupKeyFile: String?

    @Option(help: ArgumentHelp("The recovery kit, which has those keys.", valueName: "file"), completion: .file())
    var kit: String?

    func keys() throws -> [BackupKey] {
        try (backupKeyFile.map(BackupKey.all(in:)) ?? []) + BackupKey.all(lines: readKit()?.backupKeys ?? [])
    }

    func plain() throws -> PlainBackups {
        try readKit()?.plainBackups ?? .refused
    }

    private func readKit() throws -> ClusterKeys? {
        try kit.map { try ClusterKeys(kit: FileContents.read($0, limit: 1 << 20), from: "'\($0)'") }
    }
}

struct BackupListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the backups in a folder or bucket, with the latest time each can restore.",
        discussion: """
            A backup can restore any moment from the time in its name to the end of its archived log.

            Example:
              thalweg backup list /backup/thalweg
            """
    )

    @Argument(help: "The folder of backups, or s3://BUCKET/PREFIX.")
    var folder: String

    @OptionGroup var key: KeyOptions
    @OptionGroup var report: ReportOptions

    func run() async throws { try await report.output.perform { try $0.list(Restore.list(folder, keys: key.keys())) } }
}

struct BackupVerifyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Restore a backup into a scratch folder and compare its digests.",
        discussion: """
            Needs no server, and leaves the backup as it is. The exit code is 1 if it cannot be restored.

            Example:
              thalweg backup verify /backup/thalweg
            """
    )

    @Argument(help: "One backup, or a folder or s3://BUCKET/PREFIX to take the newest from.")
    var folder: String

    @Option(
        help: ArgumentHelp("A folder with enough free space for the restored data.", valueName: "folder"),
        completion: .directory
    )
    var scratch = ProcessInfo.processInfo.environment["TMPDIR"] ?? "/var/tmp"

    /// For a server, whose scheduled verification must not outlive it.
    @Flag(help: .private)
    var stopAtEndOfInput = false

    @OptionGroup var key: KeyOptions
    @OptionGroup var report: ReportOptions

    func run() async throws {
        if stopAtEndOfInput {
            startThread("input") {
                while readLine() != nil {}
                _exit(1)
            }
        }
        try await report.output.perform {
            try $0.verified(
                Restore.verify(
                    folder,
                    keys: key.keys(),
                    plain: key.plain(),
                    scratch: scratch,
                    with: ServerProduct.current.installation(),
                    progress: $0.progress
                )
            )
        }
    }
}
