import CommandLineClient
import CommandParsing
import JSON

struct SubscriptionsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "subscriptions",
        abstract: "Receive events by pulling or through a webhook.",
        discussion: """
            Example:
              thalweg subscriptions create audit --type 'thalweg.instance.*' --from earliest
              thalweg subscriptions pull audit --json
            """,
        subcommands: [
            List.self, Create.self, Show.self, Pull.self, Seek.self, Pause.self, Resume.self, DeadLetters.self,
            Skip.self, Replay.self, Discard.self, Delete.self,
        ],
        defaultSubcommand: List.self
    )

    /// The arguments of every command about one subscription.
    struct Named: ParsableArguments {
        @Argument(help: "The subscription's name.")
        var name: String

        @OptionGroup var common: CommonOptions

        func request(_ session: Session, _ method: APIRequest.Method, _ action: String = "", _ body: JSONFields? = nil)
            -> APIRequest
        {
            let path = APIRequest(method, "subscriptions", name, about: "").path + action
            return session.request(method, path: path, body?.value, about: "subscription \(name)")
        }

        func change(_ method: APIRequest.Method, _ action: String, _ body: JSONFields? = nil, to state: String)
            async throws
        {
            try await common.perform {
                try await $0.change(request($0, method, action, body), saying: "subscription \(name) is \(state)")
            }
        }

        func changeLetters(_ action: String, _ key: String?, saying result: String) async throws {
            try await common.perform { session in
                let request = request(session, .post, action, JSONFields(DeadLetterChoice(key: key)))
                let answer = try await session.connection.send(request)
                try session.show(answer) { ["dead letters \(result): \(answer.read(as: DeadLetterCount.self).count)"] }
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List your subscriptions, with their lag.",
            discussion: "Example:\n  thalweg subscriptions list"
        )

        @OptionGroup var watch: WatchOption
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await common.perform(watch) { session in
                let request = session.request(.get, path: "/subscriptions", nil, about: "subscriptions")
                try await session.showItems(of: request, none: "no subscriptions", format: .subscriptions)
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show a subscription's settings, lag and last failure.",
            discussion: "Example:\n  thalweg subscriptions show audit"
        )

        @OptionGroup var named: Named

        func run() async throws {
            try await named.common.perform { session in
                let item = try await session.connection.send(named.request(session, .get))
                try session.show(item) {
                    [TerminalText.sanitizedLines(String(decoding: item.serializedPretty(), as: UTF8.self))]
                }
            }
        }
    }

    struct Seek: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "seek",
            abstract: "Move a subscription back to replay events, or forward to skip them.",
            discussion: """
                After an expiry, --to retained skips only the events that are gone.

                Example:
                  thalweg subscriptions seek audit --to 2h
                """
        )

        @OptionGroup var named: Named

        @Option(help: StartPosition.help("Where to continue"))
        var to: StartPosition

        func run() async throws {
            try await named.change(.post, "/seek", JSONFields(SubscriptionSeekRequest(to: to.text)), to: "moved")
        }
    }

    struct Pause: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pause",
            abstract: "Stop deliveries. Events wait.",
            discussion: "Example:\n  thalweg subscriptions pause erp"
        )

        @OptionGroup var named: Named

        func run() async throws { try await named.change(.post, "/pause", to: "paused") }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resume",
            abstract: "Continue deliveries, or retry a failing one now.",
            discussion: "Example:\n  thalweg subscriptions resume erp"
        )

        @OptionGroup var named: Named

        func run() async throws { try await named.change(.post, "/resumption", to: "active") }
    }

    struct DeadLetters: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "dead-letters",
            abstract: "List the events that a webhook has not accepted, or on which the filter has failed.",
            discussion: "Example:\n  thalweg subscriptions dead-letters erp"
        )

        @OptionGroup var watch: WatchOption
        @OptionGroup var named: Named

        func run() async throws {
            try await named.common.perform(watch) { session in
                let request = named.request(session, .get, "/dead-letters")
                try await session.showItems(of: request, none: "no dead letters", format: .deadLetters)
            }
        }
    }

    struct Skip: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "skip",
            abstract: "Make an event that a webhook does not accept a dead letter now.",
            discussion: "Example:\n  thalweg subscriptions skip erp"
        )

        @OptionGroup var named: Named

        @Option(help: ArgumentHelp("The event. Default: the oldest that is in back-off.", valueName: "id"))
        var event: String?

        func run() async throws {
            try await named.common.perform { session in
                let request = named.request(session, .post, "/skip", JSONFields(EventSkipRequest(eventID: event)))
                let answer = try await session.connection.send(request)
                try session.show(answer) {
                    [TerminalText.sanitized("event \(answer.read(as: EventSkipResult.self).eventID) is a dead letter")]
                }
            }
        }
    }

    struct Replay: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "replay",
            abstract: "Send dead letters once more.",
            discussion:
                "To replay all events since some time, use seek.\n\nExample:\n  thalweg subscriptions replay erp"
        )

        @OptionGroup var named: Named

        @Option(help: ArgumentHelp("Only this dead letter.", valueName: "key"))
        var letter: String?

        func run() async throws { try await named.changeLetters("/dead-letters/replay", letter, saying: "queued") }
    }

    struct Discard: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "discard",
            abstract: "Delete dead letters.",
            discussion: "Example:\n  thalweg subscriptions discard erp"
        )

        @OptionGroup var named: Named

        @Option(help: ArgumentHelp("Only this dead letter.", valueName: "key"))
        var letter: String?

        func run() async throws { try await named.changeLetters("/dead-letters/deletion", letter, saying: "discarded") }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a subscription that has no unread events and no dead letters.",
            discussion: "Example:\n  thalweg subscriptions delete audit"
        )

        @OptionGroup var named: Named

        @Flag(help: "Delete it with its unread events and dead letters.")
        var discardUnread = false

        func run() async throws {
            try await named.change(.delete, discardUnread ? "?discardUnread=true" : "", to: "deleted")
        }
    }
}

/// A position in the stream. A duration is turned into a time here; the server checks the rest.
struct StartPosition: ExpressibleByArgument {
    let text: String

    init(argument: String) { text = (try? TimeArgument.argument(argument)) ?? argument }

    static func help(_ purpose: String) -> ArgumentHelp {
        ArgumentHelp(
            "\(purpose): earliest, latest, a time, a duration ago like 2h, or a cursor.",
            valueName: "position"
        )
    }
}

extension Session {
    fileprivate func showItems(of request: APIRequest, none: String, format: ListFormat) async throws {
        let items = try await connection.send(request).member("items")?.arrayValue ?? []
        if isJSON { return try Console.lines(items.map(\.compactText)) }
        var table = Table(format.columns)
        for item in items { table.append(format.cells(item)) }
        try Console.lines(items.isEmpty ? [none] : table.lines(fitting: terminal.width))
    }
}

extension ListFormat {
    fileprivate static let subscriptions = ListFormat(
        emptyText: "",
        columns: [
            .key("NAME"), .text("TYPES").dropped(2), .key("DELIVERY"), .key("STATE"), .number("LAG"),
            .number("DEAD LETTERS"), .text("OWNER").dropped(3), .message("FAILURE"),
        ],
        cells: { answer in
            let item = answer.read(as: ListedSubscription.self)
            let lag = item.lagSeconds.map { "\(DurationArgument(milliseconds: $0 * 1_000))" }
            return [
                item.name, item.types.isEmpty ? "*" : item.types.joined(separator: ","), item.delivery, item.state,
                lag ?? "", "\(item.deadLetters)", item.owner ?? "", item.failure ?? "",
            ]
        }
    )

    fileprivate static let deadLetters = ListFormat(
        emptyText: "",
        columns: [
            .key("KEY"), .text("EVENT").dropped(2), .text("TYPE"), .text("SUBJECT").dropped(3), .number("ATTEMPTS"),
            .time("FAILED").dropped(1), .message("FAILURE"),
        ],
        cells: { answer in
            let item = answer.read(as: ListedDeadLetter.self)
            return [
                item.key, item.eventID, item.type, item.subject ?? "", "\(item.attempts)",
                TerminalText.timestamp(item.failureDate), item.failure,
            ]
        }
    )
}
