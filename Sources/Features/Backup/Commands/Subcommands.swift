package import CommandLineClient

package var backupCommands: Subcommands {
    [.data: [BackupCommand.self, RestoreCommand.self, RecoverCommand.self, TakeOverCommand.self]]
}
