package import CommandLineClient

package var objectCommands: Subcommands {
    [
        .data: [ObjectsCommand.self]
    ]
}
