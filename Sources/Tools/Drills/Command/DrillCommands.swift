package import CommandParsing

/// The drill's commands, to be mounted in an executable.
package enum DrillCommands {
    /// `drill` is for users; `drill-worker` and `drill-probe` are the drill's child processes.
    package static var subcommands: [any ParsableCommand.Type] {
        [DrillCommand.self, DrillWorkerCommand.self, DrillProbeCommand.self]
    }
}

struct DrillCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drill",
        abstract: "Run fault drills: inject faults under load, and check the results.",
        discussion: """
            Exit codes: 0 all expectations were met; 1 an expectation was not met; 2 the drill could not be run.

            Examples:
              thalweg drill chaos/kill-leader.yaml --short
              thalweg drill kill-leader --context production
              thalweg drill list --context production
            """,
        subcommands: [DrillRunCommand.self, DrillListCommand.self, DrillShowCommand.self, DrillCheckCommand.self],
        defaultSubcommand: DrillRunCommand.self,
        aliases: ["drills"]
    )
}
