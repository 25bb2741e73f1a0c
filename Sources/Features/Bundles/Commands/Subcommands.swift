package import CommandLineClient

package var bundleCommands: Subcommands {
    [
        .jobs: [BundleCommand.self, RunsCommand.self, SyncCommand.self], .data: [FilesCommand.self],
    ]
}
