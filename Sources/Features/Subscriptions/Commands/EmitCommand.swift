package import CommandLineClient
import CommandParsing
import JSON

package var subscriptionCommands: Subcommands { [.data: [SubscriptionsCommand.self, EmitCommand.self]] }

struct EmitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "emit",
        abstract: "Publish an event to subscriptions and triggers.",
        discussion: """
            Example:
              thalweg emit order.shipped --subject 4711 --data '{"carrier": "DHL"}' --dataschema shipment
            """
    )

    @Argument(help: "The event's type, such as order.shipped.")
    var type: String

    @Option(help: ArgumentHelp("The event's data: JSON, @FILE, or - for standard input.", valueName: "json"))
    var data: VariablesSource?

    @Option(help: "What the event is about.")
    var subject: String?

    @Option(help: "Where the event comes from. Default: /clients.")
    var source: String?

    @Option(help: "The event's id. Repeating it within a day publishes nothing.")
    var id: String?

    @Option(help: ArgumentHelp("The data type that the data must fit: NAME or NAME@VERSION.", valueName: "type"))
    var dataschema: String?

    @Option(
        name: .customLong("extension"),
        help: ArgumentHelp("An extension attribute, such as traceparent. May be repeated.", valueName: "name=value")
    )
    var extensions: [String] = []

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            var event = JSONFields(texts: [
                "type": type, "subject": subject, "source": source, "id": id, "dataschema": dataschema,
            ])
            for pair in extensions {
                let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
                guard parts.count == 2, event[parts[0]] == nil, parts[0] != "data" else {
                    throw ClientFailure.usage(
                        "--extension '\(pair)' is no new attribute; write NAME=VALUE, once for each name"
                    )
                }
                event[parts[0]] = .string(parts[1])
            }
            event["data"] = try data.map(Self.load)
            let request = session.request(.post, path: "/events", event.value, about: "the event")
            let answer = try await session.connection.send(request)
            let id = answer.read(as: PublicationReceipt.self).id
            try session.show(answer) { [TerminalText.sanitized("published event \(id)")] }
        }
    }

    private static func load(_ source: VariablesSource) throws -> JSONValue {
        let limit = 1 << 20
        let bytes =
            switch source {
            case .inline(let text): Array(text.utf8)
            case .file(let path): try FileContents.read(path, limit: limit)
            case .standardInput: try FileContents.readStandardInput(limit: limit)
            }
        do {
            return try JSONParser.parse(bytes)
        } catch {
            throw ClientFailure.usage("--data is not JSON: \(error)")
        }
    }
}
