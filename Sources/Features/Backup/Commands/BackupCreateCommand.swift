import ClusterAdminFeature
import CommandLineClient
import CommandParsing
import JSON

struct BackupCreateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create",
        abstract: "Take a backup of a running server or cluster now.",
        discussion: """
            The server writes the backup to its --backup-dir. It contains everything that was acknowledged before this \
            command started. Interrupting the command does not stop the backup.

            Example:
              thalweg backup --server http://10.0.0.1:8080

            With --json one JSON document is printed, with the fields path, time, bytes and missingObjects.
            """
    )

    @Flag(help: "Take it although the earlier backups are gone, and not just unmounted.")
    var anew = false

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let backup = try await session.takeBackup(on: session.connection, isAnew: anew)
            let notes = backup.missingObjects.map {
                "without the content of \(TerminalText.sanitized($0)), which only the old main site has"
            }
            try session.show(JSONValue(backup)) {
                ["backed up \(TerminalText.mebibytes(backup.bytes)) MiB to \(TerminalText.sanitized(backup.path))"]
                    + notes
            }
        }
    }
}
