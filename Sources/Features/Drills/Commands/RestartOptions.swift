package import CommandLineClient
import CommandParsing

/// The options of every command that restarts the cluster.
package struct RestartOptions: ParsableArguments {
    @Flag(
        name: [.customLong("accept-pause"), .customLong("yes")],
        help: "With fewer than three voters, restart without asking, although work pauses meanwhile."
    )
    var acceptsPause = false

    @Option(
        help: ArgumentHelp("Stop if a node or runner is not back in this time.", valueName: "duration"),
        transform: DurationArgument.argument
    )
    package var timeout = DurationArgument(milliseconds: 600_000)

    package init() {}
}
