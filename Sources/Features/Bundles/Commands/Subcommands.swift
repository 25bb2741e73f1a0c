package import CommandLineClient

package var bundleCommands: Subcommands {
    [
        .jobs: [BundleCommand.self], .data: [FilesCommand.self],
    ]
}
