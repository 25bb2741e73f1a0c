import CommandLineClient
import CommandParsing
import JSON
import ProcessesFeature

struct BundleRetryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "retry",
        abstract: "Retry failed runs with the latest version of their bundle.",
        discussion: """
            A run keeps the results of its earlier steps, and starts its failed steps afresh. New inputs get their \
            defaults, or the values of --variables. A run that cannot move stays as it was, and the exit code is 1.

            Examples:
              thalweg bundles retry 2251799813685252
              thalweg bundles retry --all nightly --variables '{"rate": 0.2}' --reason 'Corrected the tax'
            """
    )

    @Argument(help: ArgumentHelp("Keys of failed runs.", valueName: "key"), transform: KeyArgument.argument)
    var keys: [KeyArgument] = []

    @Option(name: .customLong("all"), help: ArgumentHelp("All failed runs of earlier versions.", valueName: "bundle"))
    var bundle: String?

    @Option(help: ArgumentHelp("Why; kept in the run's changes and in the audit log.", valueName: "text"))
    var reason: String?

    @OptionGroup var accepted: AcceptOption
    @OptionGroup var variables: VariablesOption
    @OptionGroup var common: CommonOptions

    func validate() throws {
        guard self.keys.isEmpty == (self.bundle == nil) else { return }
        throw ValidationError("Pass either the keys of runs, or --all with the name of a bundle.")
    }

    func run() async throws {
        try await self.common.perform { session in
            var body = RunRetryRequest()
            body.options.inputs = try self.variables.load().map { .init(given: $0) }
            body.options.reason = self.reason
            body.options.accepted = self.accepted.names.isEmpty ? nil : self.accepted.names
            if let bundle = self.bundle { return try await Self.retryAll(of: bundle, body.options, in: session) }
            try await session.forEach(self.keys) { key in
                let answer = try await session.connection.send(
                    APIRequest(
                        .post,
                        "process-instances",
                        key.text,
                        "retry",
                        root: APIRequest.ownRoot,
                        body: JSONFields(body),
                        about: "run \(key)"
                    )
                )
                try session.show(answer) { [Self.line(key.text, summary: answer.read(as: RetriedRun.self).summary)] }
            }
        }
    }

    private static func line(_ key: String, summary: String, error: String = "") -> String {
        TerminalText.sanitizedLines(error.isEmpty ? "run \(key) retries \(summary)" : error)
    }

    private static func retryAll(of bundle: String, _ options: RunRetryOptions, in session: Session) async throws {
        let key = try await BundleCommand.definition(of: bundle, in: session).text("processDefinitionKey")
        var (body, items) = (BundleRetryRequest(), [JSONValue]())
        body.options = options
        while true {
            var request = APIRequest(
                .post,
                "bundles",
                key,
                "retries",
                root: APIRequest.ownRoot,
                body: JSONFields(body),
                about: "bundle \(bundle)"
            )
            request.timeout = .seconds(120)
            let answer = try await session.connection.send(request)
            items += answer.member("items")?.arrayValue ?? []
            guard let next = answer.read(as: BundleRetryPage.self).next else { break }
            body.after = next
            if !session.isJSON { Console.note("\(items.count) runs so far") }
        }
        let outcomes = items.map { $0.read(as: BundleRetryOutcome.self) }
        try session.show(JSONValue(members: ["items": .array(items)])) {
            items.isEmpty
                ? ["no earlier version of \(bundle) has a failed run"]
                : outcomes.map { Self.line($0.instanceKey, summary: $0.summary ?? "", error: $0.error ?? "") }
        }
        let refused = outcomes.count { $0.error?.isEmpty == false }
        if refused > 0 { throw ClientFailure.refused("\(refused) of \(items.count) runs could not be retried") }
    }
}
