import CommandLineClient
import CommandParsing
import JSON

struct MigrateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "migrate",
        abstract: "Migrate running process instances to another process definition.",
        discussion: """
            An instance that would lose a compensation, an exclusion or a message, skip an approval or lack a variable \
            is left alone, unless you --accept that.

            With --to, elements correspond by their ids, and --map names both ids of one that has a new one. Events \
            keep their subscriptions and timers, but a changed one starts afresh unless you map it. Each instance is \
            migrated completely or not at all. With --process or --state, all matching active instances are migrated \
            after you confirm their number. --dry-run previews the result and changes nothing.

            With --rule, each instance of --process moves to the target of the first rule whose FEEL condition holds \
            for it at that moment. Elements are mapped by their ids. An instance that is inconsistent with its target, \
            such as one that is already past a new step, is left alone and reported. "thalweg migrations" pauses, \
            resumes and cancels the operation.

            Examples:
              thalweg migrate 2251799813685252 --to 2251799813685270
              thalweg migrate 2251799813685252 --to 2251799813685270 --map charge-card:pay --map too-late:overdue
              thalweg migrate --process order --to 2251799813685270 --dry-run
              thalweg migrate --process party --rule 'IF (guests > 100) THEN MIGRATE TO "big_party"' --canary 5
            """
    )

    @Argument(help: "Keys of the process instances.", transform: KeyArgument.argument)
    var keys: [KeyArgument] = []

    @OptionGroup var many: ManyInstancesOptions

    @Flag(name: .customLong("dry-run"), help: "Preview the result without changing anything.")
    var isDryRun = false

    @Option(
        name: .customLong("to"),
        help: ArgumentHelp("Key of the target process definition.", valueName: "key"),
        transform: KeyArgument.argument
    )
    var definition: KeyArgument?

    @Option(
        name: .customLong("map"),
        help: ArgumentHelp("Map an element or sequence flow to its target; repeatable.", valueName: "from[:to]"),
        transform: ElementMapping.argument
    )
    var mappings: [ElementMapping] = []

    @OptionGroup var accepted: AcceptOption

    @OptionGroup(title: "Migration by rule") var byRule: MigrationRuleOptions

    @OptionGroup var common: CommonOptions

    func validate() throws {
        guard self.byRule.rules.isEmpty else {
            guard self.many.processID != nil, self.many.state == nil, self.keys.isEmpty, self.definition == nil else {
                throw ValidationError("--rule needs --process, and cannot be combined with keys, --state or --to.")
            }
            return
        }
        guard !self.byRule.isUsed else { throw ValidationError("The options of a migration by rule need --rule.") }
        guard self.definition != nil else { throw ValidationError("Pass --to, or else --process and --rule.") }
        try self.many.check(self.keys, needsActive: true)
    }

    func run() async throws {
        guard let definition else {
            return try await self.common.perform { session in
                var body = self.byRule.body(process: self.many.processID ?? "", self.mappings, session)
                body.accepted = self.accepted.names.isEmpty ? nil : self.accepted.names
                try await session.migrate(body, isDryRun: self.isDryRun, asks: !self.many.isConfirmed)
            }
        }
        try await self.common.perform { session in
            let content = try await self.plan(to: definition, in: session)
            if self.many.isUsed {
                var change = ManyInstancesChange(path: "migration", result: "migrated")
                change.fields["migrationPlan"] = content
                return try await session.change(self.many, change, isDryRun: self.isDryRun)
            }
            try await session.forEach(self.keys) { key in
                func request(_ query: String) -> APIRequest {
                    APIRequest(
                        method: .post,
                        path: "/process-instances/\(key)/migration\(query)",
                        body: .json(content),
                        subject: "process instance \(key)"
                    )
                }
                // The migration's own response has no body, and so no warnings.
                let forecast = try await session.connection.send(request("?dryRun=true"))
                if self.isDryRun { return try session.show(forecast) { ChangeForecast.lines(forecast, of: key) } }
                _ = try await session.connection.send(request(""))
                for warning in ChangeForecast.warnings(forecast) { Console.note(warning) }
                try session.confirm("processInstanceKey", key, "migrated", "process instance \(key) migrated")
            }
        }
    }

    /// The server checks a plan that has `accept`, which an earlier release would refuse.
    private func plan(to definition: KeyArgument, in session: Session) async throws -> JSONValue {
        var body = JSONFields()
        body["targetProcessDefinitionKey"] = .string(definition.text)
        body["mappingInstructions"] = .array(self.mappings.map { JSONValue($0) })
        let about = try await session.connection.send(
            APIRequest(.get, "about", root: APIRequest.ownRoot, about: "the server")
        )
        if about.member("featureLevel")?.integerValue ?? 0 >= 6 {
            body["accept"] = self.accepted.value ?? .array([])
        } else {
            Console.note("the cluster's upgrade is not finished, so it follows the map without checking for losses")
        }
        return body.value
    }
}

extension ElementMapping {
    static func argument(_ text: String) throws -> ElementMapping {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, !parts.contains(where: \.isEmpty) else {
            throw ValidationError("Give the id of an element, or two with a colon, as in charge-card:pay")
        }
        return ElementMapping(source: String(parts[0]), target: String(parts[parts.count - 1]))
    }
}
