import CommandLineClient
import CommandParsing
import JSON

struct CancelCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cancel",
        abstract: "Cancel process instances.",
        discussion: """
            Everything active in the instance is terminated; this cannot be undone. With --process or --state all \
            matching instances that have not ended are cancelled, after you confirm their number.

            With --compensate, the completed work is undone first, newest first, by its compensation handlers or the \
            undo steps of a bundle. The instance ends when they have. Cancel it again without the flag to skip the rest.

            Examples:
              thalweg cancel 2251799813685252 2251799813685260
              thalweg cancel 2251799813685252 --compensate --reason 'The customer withdrew'
              thalweg cancel --process order --dry-run
              thalweg cancel --process order --state suspended

            With --json each cancelled instance is one line of JSON.
            """
    )

    @Argument(help: "Keys of the process instances.", transform: KeyArgument.argument)
    var keys: [KeyArgument] = []

    @OptionGroup var many: ManyInstancesOptions

    @Flag(name: .customLong("dry-run"), help: "With --process or --state: only count the matches.")
    var isDryRun = false

    @Flag(help: "Undo the completed work first.")
    var compensate = false

    @OptionGroup var change: ReasonOption

    @OptionGroup var common: CommonOptions

    func validate() throws {
        try self.many.check(self.keys)
        if self.compensate, self.many.isUsed { throw ValidationError("--compensate can only be used with keys.") }
        if self.change.reason != nil, self.many.isUsed { throw ValidationError("--reason can only be used with keys.") }
        if self.isDryRun, !self.many.isUsed { throw ValidationError("--dry-run requires --process or --state.") }
    }

    func run() async throws {
        try await self.common.perform { session in
            if self.many.isUsed {
                let change = ManyInstancesChange(path: "cancellation", result: "cancelled")
                return try await session.change(self.many, change, isDryRun: self.isDryRun)
            }
            try await session.forEach(self.keys) { key in
                let body = TerminationRequest(compensates: self.compensate ? true : nil, reason: self.change.reason)
                let isPlain = self.change.reason == nil && !self.compensate
                try await session.connection.send(
                    isPlain ? .cancel(key.text) : .stateChange("termination", of: key, body)
                )
                let text = "process instance \(key) cancelled" + (self.compensate ? "; it ends once it is undone" : "")
                try session.confirm("processInstanceKey", key, "cancelled", text)
            }
        }
    }
}

struct ResolveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resolve",
        abstract: "Resolve incidents, so that their instances continue.",
        discussion: """
            Fix the cause first: deploy what was missing, or set a variable with "thalweg variables set". If the \
            incident's job has no retries left, set new ones with --retries. With --process or --state, all open \
            incidents of the matching active instances are resolved after you confirm their number; jobs without \
            retries then get one. Incidents in called processes are only reported.

            If a step's outcome is unknown, check whether it has had its effect. Then choose --repeat or --continue. \
            With --continue its result is null, unless --variables gives a "result".

            Examples:
              thalweg resolve 2251799813685290
              thalweg resolve 2251799813685290 --retries 3
              thalweg resolve 2251799813685290 --continue --variables '{"result": {"status": 201}}'
              thalweg resolve --process order

            With --json each resolved incident is one line of JSON.
            """
    )

    @Argument(help: "Keys of the incidents.", transform: KeyArgument.argument)
    var keys: [KeyArgument] = []

    @OptionGroup var many: ManyInstancesOptions

    @Flag(name: .customLong("dry-run"), help: "With --process or --state: only count the matches.")
    var isDryRun = false

    @Option(help: "Set the retries of the incident's job first.")
    var retries: Int?

    @Flag(name: .customLong("repeat"), help: "Repeat a step whose outcome is unknown.")
    var repeats = false

    @Flag(name: .customLong("continue"), help: "Continue without repeating a step whose outcome is unknown.")
    var continues = false

    @OptionGroup var variables: VariablesOption

    @OptionGroup var common: CommonOptions

    func validate() throws {
        try self.many.check(self.keys, needsActive: true)
        if self.isDryRun, !self.many.isUsed { throw ValidationError("--dry-run requires --process or --state.") }
        if [self.repeats, self.continues, self.retries != nil].count(where: \.self) > 1 {
            throw ValidationError("Use only one of --repeat, --continue and --retries.")
        }
        if self.many.isUsed, self.repeats || self.continues {
            throw ValidationError("--repeat and --continue can only be used with incident keys.")
        }
        if self.variables.source != nil, !self.continues { throw ValidationError("--variables requires --continue.") }
        guard let retries else { return }
        try Self.require("--retries", retries, in: 1...1_000_000)
        if self.many.isUsed {
            throw ValidationError("--retries can only be used with incident keys, not with --process or --state")
        }
    }

    func run() async throws {
        try await self.common.perform { session in
            if self.many.isUsed {
                let change = ManyInstancesChange(path: "incident-resolution", noun: "incidents", result: "resolved")
                if let processID = self.many.processID {
                    for line in try await CalledIncidents(session: session).notes(below: processID) {
                        Console.note(line)
                    }
                }
                return try await session.change(self.many, change, isDryRun: self.isDryRun)
            }
            let variables = try self.variables.load()
            try await session.forEach(self.keys) { key in
                try await self.giveRetries(key, session)
                do {
                    try await session.connection.send(self.request(for: key, variables: variables))
                } catch let failure as ClientFailure where failure.message.contains("update its retries") {
                    let text = "the job of incident \(key) has no retries left; run: thalweg resolve \(key) --retries 3"
                    throw ClientFailure(code: failure.code, message: text, status: failure.status)
                }
                try session.confirm("incidentKey", key, "resolved", "incident \(key) resolved")
            }
        }
    }

    private func request(for key: KeyArgument, variables: JSONValue?) -> APIRequest {
        guard self.repeats || self.continues else { return .resolve(key.text) }
        let action = self.repeats ? "REPEAT" : "CONTINUE"
        let body = JSONFields(IncidentOutcomeRequest(action: action, variables: variables.map { .init(given: $0) }))
        let root = APIRequest.ownRoot
        return APIRequest(.post, "incidents", key.text, "outcome", root: root, body: body, about: "incident \(key)")
    }

    private func giveRetries(_ key: KeyArgument, _ session: Session) async throws {
        guard let retries else { return }
        let incident = try await session.connection.send(.incident(key.text))
        let jobKey = incident.text("jobKey")
        guard !jobKey.isEmpty else {
            throw ClientFailure.refused(
                "incident \(key) (\(incident.text("errorType"))) belongs to no job, so there are no retries to update; "
                    + "resolve it without --retries"
            )
        }
        try await session.connection.send(.updateJobRetries(jobKey, retries: retries))
    }
}

struct PublishCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "publish",
        abstract: "Publish a message to waiting or future process instances.",
        discussion: """
            Without --ttl, the message is discarded if no subscription matches it now.

            Examples:
              thalweg publish payment-received --correlation-key order-31
              thalweg publish payment-received --correlation-key order-31 --ttl 1h --variables '{"amount": 120}'

            With --json the server's response is printed as one JSON document.
            """
    )

    @Argument(help: "Name of the message.")
    var name: String

    @Option(
        name: .customLong("correlation-key"),
        help: ArgumentHelp("The correlation key of the message.", valueName: "key")
    )
    var correlationKey: String = ""

    @OptionGroup var variables: VariablesOption

    @Option(
        name: .customLong("ttl"),
        help: ArgumentHelp("How long the message is buffered.", valueName: "duration"),
        transform: DurationArgument.argument
    )
    var timeToLive = DurationArgument(milliseconds: 0)

    @Option(
        name: .customLong("message-id"),
        help: ArgumentHelp("Reject duplicates with this id while the message is buffered.", valueName: "id")
    )
    var messageID: String?

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { session in
            let answer = try await session.connection.send(
                .publish(
                    name: self.name,
                    correlationKey: self.correlationKey,
                    variables: try self.variables.load(),
                    timeToLive: self.timeToLive.duration,
                    messageID: self.messageID
                )
            )
            try session.show(answer) { [answer.text("messageKey")] }
        }
    }
}

struct VariablesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "variables",
        abstract: "Change the variables of a running instance, or reveal a sensitive one.",
        discussion: """
            Example:
              thalweg variables set 2251799813685252 '{"amount": 95}'
            """,
        subcommands: [VariablesSetCommand.self, VariablesRevealCommand.self]
    )
}

struct VariablesSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Set variables in a scope.",
        discussion: """
            Takes the key of an element instance or a process instance. Each variable is updated in the nearest \
            enclosing scope that has it. With --local, it is set in the given scope. --reason needs the key of a \
            process instance.

            Examples:
              thalweg variables set 2251799813685252 '{"amount": 95}'
              thalweg variables set 2251799813685259 @fixed.json --local
            """
    )

    @Argument(help: "Key of the element instance or process instance.", transform: KeyArgument.argument)
    var key: KeyArgument

    @Argument(help: ArgumentHelp("A JSON object, @FILE, or - for standard input.", valueName: "json"))
    var source: VariablesSource

    @Flag(name: .customLong("local"), help: "Set them in exactly this scope.")
    var isLocal = false

    @OptionGroup var change: ReasonOption

    @OptionGroup var common: CommonOptions

    func validate() throws {
        if self.change.reason != nil, self.isLocal { throw ValidationError("--reason cannot be used with --local.") }
    }

    func run() async throws {
        try await self.common.perform { session in
            let variables = try self.source.load()
            let body = VariableChangeRequest(variables: .init(given: variables), reason: self.change.reason)
            try await session.connection.send(
                self.change.reason == nil
                    ? .setVariables(elementInstanceKey: self.key.text, variables: variables, isLocal: self.isLocal)
                    : .stateChange("variables", of: self.key, body)
            )
            let count = variables.objectValue?.count ?? 0
            let text = "\(count) \(count == 1 ? "variable" : "variables") set in \(self.key)"
            try session.confirm("elementInstanceKey", self.key, "set", text)
        }
    }
}
