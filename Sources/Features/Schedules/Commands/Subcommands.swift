package import CommandLineClient

package var scheduleCommands: Subcommands {
    [
        .jobs: [SchedulesCommand.self, CalendarsCommand.self]
    ]
}
