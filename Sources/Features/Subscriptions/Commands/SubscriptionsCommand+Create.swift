import CommandLineClient
import CommandParsing
import FEELChecking
import JSON

extension SubscriptionsCommand {
    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a subscription, or change the settings that you name.",
            discussion: """
                An existing subscription keeps its position. In patterns, * stands for any text.

                Example:
                  thalweg subscriptions create audit --type 'thalweg.instance.*' --from earliest
                  thalweg subscriptions create erp --type order.shipped --webhook https://erp.example.com/events
                """
        )

        @Option(help: ArgumentHelp("Only events of this type. May be repeated.", valueName: "pattern"))
        var type: [String] = []

        @Option(help: ArgumentHelp("Only events from this source.", valueName: "pattern"))
        var source: String?

        @Option(help: ArgumentHelp("Only events with this subject.", valueName: "pattern"))
        var subject: String?

        @Option(help: ArgumentHelp("Only events for which this is true, like 'data.total > 100'.", valueName: "feel"))
        var filter: String?

        @Option(help: StartPosition.help("Where to start (default: latest)"))
        var from: StartPosition?

        @Option(help: ArgumentHelp("Raise an alarm if an event waits longer. Default: 15m.", valueName: "duration"))
        var lagAlarm: String?

        @Option(help: ArgumentHelp("Who may pull, and whose permissions apply. Default: you.", valueName: "user"))
        var owner: String?

        @Option(help: ArgumentHelp("Post each event to this address.", valueName: "url"))
        var webhook: String?

        @Option(
            help: ArgumentHelp("A file with the webhook's secret (whsec_…). Default: a new one.", valueName: "file"),
            completion: .file()
        )
        var secretFile: String?

        @Option(help: ArgumentHelp("Requests to the webhook at a time. Default: 8.", valueName: "count"))
        var concurrency: Int?

        @Option(help: ArgumentHelp("Attempts before an event is a dead letter. Default: 20.", valueName: "count"))
        var maxAttempts: Int?

        @Option(help: ArgumentHelp("The first back-off, which doubles up to 1h. Default: 1s.", valueName: "duration"))
        var retryDelay: String?

        @Option(help: ArgumentHelp("How long the webhook may take. Default: 15s.", valueName: "duration"))
        var timeout: String?

        @Option(
            help: ArgumentHelp(
                "A header for the webhook, like 'Authorization: Bearer {{secrets.TOKEN}}'. May be repeated.",
                valueName: "name: value"
            )
        )
        var header: [String] = []

        @Flag(help: "Make an event a dead letter at once after a 4xx response other than 408, 410 and 429.")
        var deadLetterClientErrors = false

        @Option(help: ArgumentHelp("Reset a setting, like filter or webhook. May be repeated.", valueName: "option"))
        var unset: [String] = []

        @OptionGroup var named: Named

        private static let settings = [
            ("type", "types"), ("source", "source"), ("subject", "subject"), ("filter", "filter"),
            ("lag-alarm", "lagAlarm"),
        ]
        private static let delivery = [
            ("webhook", "url"), ("concurrency", "concurrency"), ("max-attempts", "maxAttempts"),
            ("retry-delay", "retryDelay"), ("timeout", "timeout"), ("header", "headers"),
            ("dead-letter-client-errors", "onClientError"),
        ]

        func run() async throws {
            try await named.common.perform { session in
                let given = SubscriptionDefinition(
                    source: source,
                    subject: subject,
                    filter: filter,
                    from: from?.text,
                    lagAlarm: lagAlarm,
                    owner: owner,
                    types: type.isEmpty ? nil : type
                )
                var body = JSONFields(given)
                try JSONFields.check(unset: unset, among: (Self.settings + Self.delivery).map(\.0))
                let stored = try await session.stored(named.request(session, .get))
                try body.keep(Self.settings, of: stored, unset: unset)
                body["webhook"] = try webhookSettings(
                    keeping: unset.contains("webhook") ? nil : stored?.member("webhook")
                )
                let answer = try await session.connection.send(named.request(session, .put, "", body))
                for finding in filter.map(FEELChecker.findings(inEventFilter:)) ?? [] {
                    Console.note(TerminalText.sanitized(PlacedFinding(finding, elementID: nil).warning(in: "--filter")))
                }
                try session.show(answer) {
                    let saved = answer.read(as: SavedSubscription.self)
                    let result = saved.result.lowercased()
                    let note = result != "created" && from != nil ? "; it keeps its position, which 'seek' moves" : ""
                    let secret = saved.secret.map { ["secret (shown only now): \($0)"] } ?? []
                    return (["subscription \(named.name) \(result)\(note)"] + secret).map(TerminalText.sanitized)
                }
            }
        }

        private func webhookSettings(keeping stored: JSONValue?) throws -> JSONValue? {
            let secret = try secretFile.map { path in
                String(decoding: try FileContents.read(path, limit: 4_096), as: UTF8.self).filter { !$0.isWhitespace }
            }
            var fields = JSONFields(texts: [
                "url": webhook, "secret": secret, "retryDelay": retryDelay, "timeout": timeout,
            ])
            fields["concurrency"] = concurrency.map { .integer($0) }
            fields["maxAttempts"] = maxAttempts.map { .integer($0) }
            if deadLetterClientErrors { fields["onClientError"] = .string("DEAD_LETTER") }
            if !header.isEmpty { fields["headers"] = try headers() }
            try fields.keep(Self.delivery, of: stored, unset: unset)
            if fields.isEmpty { return nil }
            guard fields["url"] != nil else {
                throw ClientFailure.usage(
                    "--secret-file, --header, --dead-letter-client-errors, --concurrency, --max-attempts, "
                        + "--retry-delay and --timeout need --webhook"
                )
            }
            return fields.value
        }

        private func headers() throws -> JSONValue {
            var fields = JSONFields(texts: [:])
            for line in header {
                let parts = line.split(separator: ":", maxSplits: 1)
                guard parts.count == 2, fields[String(parts[0])] == nil else {
                    throw ClientFailure.usage(
                        "a --header is malformed or repeated; write 'NAME: VALUE', once for each name"
                    )
                }
                fields[String(parts[0])] = .string(String(parts[1].drop { $0 == " " }))
            }
            return fields.value
        }
    }
}
