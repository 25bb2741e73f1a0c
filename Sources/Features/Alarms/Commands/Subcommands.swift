package import CommandLineClient

package var alarmCommands: Subcommands {
    [
        .cluster: [TopCommand.self, AlarmsCommand.self]
    ]
}
