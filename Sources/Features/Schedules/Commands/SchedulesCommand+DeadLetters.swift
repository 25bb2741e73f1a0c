import CommandLineClient
import CommandParsing
import JSON

/// What operators do about events that could not start.
extension SchedulesCommand {
    struct DeadLetters: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "dead-letters",
            abstract: "List the events that a trigger could not start. --json shows their content.",
            discussion: "Example:\n  thalweg schedules dead-letters orders"
        )

        @Argument(help: "Only of this trigger.")
        var name: String?

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                var search = SearchRequest(
                    collection: "/schedule-dead-letters",
                    subject: "dead letters",
                    sortField: "deadLetterKey",
                    root: APIRequest.ownRoot,
                    filtersByTenant: true
                )
                if let name = self.name {
                    // An empty list must not hide a wrong name, and 'replay' must mean the same trigger.
                    let schedule = try await session.connection.send(session.request(.get, .schedule, name))
                    search.filter["scheduleName"] = .string(name)
                    if session.connection.tenant == nil { search.filter["tenantId"] = schedule.member("tenantId") }
                }
                try await session.list(search, options: self.list, format: .deadLetters)
            }
        }
    }

    /// The arguments of the commands that change dead letters.
    struct Letters: ParsableArguments {
        @Argument(help: "The trigger's name.")
        var name: String

        @Option(help: ArgumentHelp("Only this dead letter.", valueName: "key"))
        var letter: String?

        @OptionGroup var common: CommonOptions

        func change(_ action: String, saying result: String) async throws {
            try await self.common.perform { session in
                let body = JSONValue(TriggerLetterChoice(key: self.letter))
                let path = APIRequest(.post, "schedules", self.name, about: "").path + "/dead-letters/" + action
                let subject = (self.letter.map { "dead letter \($0) of " } ?? "") + "schedule \(self.name)"
                let request = session.request(.post, path: path, body, about: subject)
                let answer = try await session.connection.send(request)
                let count = answer.read(as: ChangedTriggerLetters.self).count
                try session.show(answer) { ["dead letters \(result): \(count)"] }
            }
        }
    }

    struct Replay: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "replay",
            abstract: "Queue the runs of dead letters again.",
            discussion: "Example:\n  thalweg schedules replay orders"
        )

        @OptionGroup var letters: Letters

        func run() async throws { try await self.letters.change("replay", saying: "queued") }
    }

    struct Discard: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "discard",
            abstract: "Delete dead letters.",
            discussion: "Example:\n  thalweg schedules discard orders"
        )

        @OptionGroup var letters: Letters

        func run() async throws { try await self.letters.change("deletion", saying: "discarded") }
    }
}

extension ListFormat {
    fileprivate static let deadLetters = ListFormat(
        emptyText: "no dead letters",
        columns: [
            .key("KEY"), .text("TENANT").dropped(3), .text("RUN"), .text("CAUSE").dropped(2),
            .time("FAILED").dropped(1), .message("FAILURE"),
        ],
        cells: { item in
            [
                item.text("deadLetterKey"), item.text("tenantId"), item.text("runId"), item.text("cause"),
                TerminalText.timestamp(item.text("failureDate")), item.text("failure"),
            ]
        }
    )
}
