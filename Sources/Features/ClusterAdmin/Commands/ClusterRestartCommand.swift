import CommandLineClient
import CommandParsing
import DrillsFeature
import JSON

struct ClusterRestartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart",
        abstract: "Restart the nodes and then the runners, one at a time.",
        discussion: """
            It waits until each node can stop safely, and stops at the first that does not come back. Processes \
            restart in place, so a changed unit or environment file still needs systemctl; the command says where. \
            Only an administrator may run it, and not during a drill.

            Example:
              thalweg cluster restart

            With --json one JSON document is printed, with the fields restarted, featureLevel, isLevelKept and notes.
            """
    )

    @OptionGroup var options: RestartOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            var restart = await RestartInTurn(session, options)
            try await restart.check()
            let result = try await restart.run()
            try session.show(JSONValue(result)) { RestartInTurn.summary(of: result) }
        }
    }
}
