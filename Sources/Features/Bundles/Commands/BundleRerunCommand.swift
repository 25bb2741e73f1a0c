import CommandLineClient
import CommandParsing
import JSON
import ProcessesFeature

struct BundleRerunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rerun",
        abstract: "Run a run again from its beginning, with the latest version of its bundle.",
        discussion: """
            The new run keeps the inputs, the requester, the event with its file, and the place in the schedule. A run \
            that waits at an incident is cancelled. If you change inputs, you are excluded from approvals like the \
            requester. Prints the key of the new run.

            Examples:
              thalweg bundles rerun 2251799813685252
              thalweg bundles rerun 2251799813685252 --variables '{"rate": 0.2}' --reason 'Corrected the tax'
            """,
        aliases: ["again"]
    )

    @Argument(help: ArgumentHelp("The key of the run.", valueName: "key"), transform: KeyArgument.argument)
    var key: KeyArgument

    @Flag(name: .customLong("cancel"), help: "Cancel the earlier run even if it has not failed.")
    var cancels = false

    @Flag(name: .customLong("keep"), help: "Let the earlier run go on. Not for the run of a schedule or trigger.")
    var keeps = false

    @Option(help: ArgumentHelp("Why; kept in the run's changes and in the audit log.", valueName: "text"))
    var reason: String?

    @OptionGroup var variables: VariablesOption
    @OptionGroup var common: CommonOptions

    func validate() throws {
        if self.cancels, self.keeps { throw ValidationError("Pass either --cancel or --keep.") }
    }

    func run() async throws {
        try await self.common.perform { session in
            let body = RunAgainRequest(
                inputs: try self.variables.load().map { .init(given: $0) },
                cancels: self.cancels || self.keeps ? self.cancels : nil,
                reason: self.reason
            )
            let answer = try await session.connection.send(
                APIRequest(
                    .post,
                    "process-instances",
                    self.key.text,
                    "rerun",
                    root: APIRequest.ownRoot,
                    body: JSONFields(body),
                    about: "run \(self.key)"
                )
            )
            try session.show(answer) { [answer.read(as: RestartedRun.self).key] }
        }
    }
}
