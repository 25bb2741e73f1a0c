import CommandLineClient
import CommandParsing
import JSON

struct SignalCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "signal",
        abstract: "Broadcast a signal.",
        discussion: """
            Every process instance that is waiting for the signal continues, and every process with a matching start \
            event is started. Signals are not buffered for later subscribers. A signal without subscribers is not an \
            error.

            Examples:
              thalweg signal harvest-begins
              thalweg signal harvest-begins --variables '{"field": "north"}'
              thalweg signal harvest-begins --waiting

            With --json the server's response is printed as one JSON document; with --waiting each subscription is one \
            line of JSON.
            """
    )

    @Argument(help: "Name of the signal.")
    var name: String

    @OptionGroup var variables: VariablesOption

    @Flag(name: .customLong("waiting"), help: "List the signal's subscriptions instead of broadcasting it.")
    var listsWaiting = false

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    func validate() throws {
        guard self.listsWaiting || !self.list.watch.isOn else {
            throw ValidationError("--watch requires --waiting.")
        }
    }

    func run() async throws {
        try await self.common.perform { session in
            if self.listsWaiting {
                return try await session.list(self.waiting, options: self.list, format: .signalSubscriptions)
            }
            var body = JSONFields()
            body["signalName"] = .string(self.name)
            body["variables"] = try self.variables.load()
            let request = APIRequest(
                method: .post,
                path: "/signals/broadcast",
                body: .json(body.value),
                subject: "signal \(self.name)"
            )
            let answer = try await session.connection.send(request)
            try session.show(answer) { [answer.text("signalKey")] }
        }
    }

    private var waiting: SearchRequest {
        var search = SearchRequest(
            collection: "/signal-subscriptions",
            subject: "signal subscriptions",
            sortField: "signalSubscriptionKey",
            isDescending: true
        )
        search.filter["signalName"] = .string(self.name)
        return search
    }
}

extension ListFormat {
    fileprivate static let signalSubscriptions = ListFormat(
        emptyText: "no subscriptions for this signal",
        columns: [.key("KEY").dropped(1), .text("PROCESS"), .text("ELEMENT"), .key("INSTANCE")],
        cells: { item in
            [
                item.text("signalSubscriptionKey"), item.text("processDefinitionId"), item.text("elementId"),
                item.text("processInstanceKey"),
            ]
        }
    )
}
