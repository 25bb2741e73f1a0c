import CommandLineClient
import CommandParsing
import JSON

struct SchedulesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schedules",
        abstract: "Manage schedules, which start processes at set times or on events.",
        discussion: """
            Examples:
              thalweg schedules apply schedules.yaml
              thalweg schedules runs report
            """,
        subcommands: [
            List.self, Apply.self, Show.self, Preview.self, Runs.self, Run.self, Backfill.self, Pause.self, Resume.self,
            DeadLetters.self, Replay.self, Discard.self, Seek.self, Secret.self, Delete.self,
        ],
        defaultSubcommand: List.self
    )

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List schedules by name.",
            discussion: "Example:\n  thalweg schedules list --state paused"
        )

        @Option(name: .customLong("process"), help: ArgumentHelp("Filter by BPMN process id.", valueName: "id"))
        var processID: String?

        @Option(help: "Only in this state: starting, active, paused, finished or broken.")
        var state: String?

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                var search = ScheduleCollection.schedule.search
                search.filter = JSONFields(texts: [
                    "processDefinitionId": self.processID, "state": self.state?.uppercased(),
                ])
                try await session.list(search, options: self.list, format: .schedules)
            }
        }
    }

    struct Apply: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "apply",
            abstract: "Create or update calendars and schedules from YAML files.",
            discussion: """
                Calendars are applied first, then schedules in file order. The command stops at the first one that is \
                rejected. Applying a file again changes nothing, and anything that the files do not name is left as it \
                is.

                Example:
                  thalweg schedules apply schedules.yaml

                with this in the file:
                  schedules:
                    report:
                      processDefinitionId: status-report
                      cron: "30 7 * * MON-FRI"
                      timeZone: Europe/Berlin
                """
        )

        @Argument(help: "The files; - for standard input.", completion: .file())
        var files: [String]

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let files = try self.files.map { try ScheduleFile(path: $0) }
                for one in files.flatMap(\.calendars.members) { try await session.save(.calendar, one.key, one.value) }
                for one in files.flatMap(\.schedules.members) { try await session.save(.schedule, one.key, one.value) }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show a schedule with its definition.",
            discussion: "Example:\n  thalweg schedules show report"
        )

        @Argument(help: "The schedule's name.")
        var name: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { try await $0.show(.schedule, self.name, format: .schedules) }
        }
    }

    struct Preview: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "preview",
            abstract: "Show when a schedule runs next, and why it is skipped or moved.",
            discussion: """
                Examples:
                  thalweg schedules preview report --from 2027-03-27 --count 20
                  thalweg schedules preview report --file schedules.yaml
                """
        )

        @Argument(help: "The schedule's name.")
        var name: String

        @Option(help: "Take its definition from this YAML file, before it is applied.", completion: .file())
        var file: String?

        @Option(
            help: ArgumentHelp("The start time. Without an offset, it is in the schedule's zone.", valueName: "time")
        )
        var from: String?

        @Option(help: "How many occurrences to show.")
        var count = 10

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                var body = SchedulePreviewRequest(name: self.name, from: self.from, count: Int64(self.count))
                if let file {
                    guard let definition = try ScheduleFile(path: file).schedules[self.name] else {
                        throw ClientFailure.usage("there is no schedule '\(self.name)' in \(file); check the name")
                    }
                    body.definition = definition.serialized()
                }
                let request = session.request(
                    .post,
                    path: "/schedule-preview",
                    JSONValue(body),
                    about: "schedule \(self.name)"
                )
                let answer = try await session.connection.send(request)
                try session.show(answer) {
                    var table = Table([.key("LOCAL TIME"), .key("STARTS"), .message("REASON")])
                    for item in answer.items(as: PreviewedScheduleRun.self) {
                        let start = item.startDate.map(TerminalText.timestamp) ?? "skipped"
                        table.append([TerminalText.timestamp(item.localDate), start, item.reason ?? ""])
                    }
                    return table.rows.isEmpty
                        ? ["the schedule has no future runs"] : table.lines(fitting: session.terminal.width)
                }
            }
        }
    }

    struct Runs: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "runs",
            abstract: "List runs, including skipped and missed ones, newest first.",
            discussion: """
                States: queued, running, completed, canceled, failed, skipped, missed.

                Examples:
                  thalweg schedules runs report
                  thalweg schedules runs --state missed,failed --since 1d
                """
        )

        @Argument(help: "Only of this schedule.")
        var name: String?

        @Option(help: "Filter by state; comma-separated.")
        var state: String?

        @Option(
            help: ArgumentHelp("Only runs due since this time: 2h (ago), or 2026-03-01T12:00:00Z.", valueName: "time"),
            transform: TimeArgument.argument
        )
        var since: String?

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                var search = SearchRequest(collection: "/schedule-runs", subject: "runs", sortField: "runKey")
                (search.isDescending, search.root, search.filtersByTenant) = (true, APIRequest.ownRoot, true)
                search.filter["scheduleName"] = self.name.map { .string($0) }
                let states = self.state?.split(separator: ",").map { JSONValue.string($0.uppercased()) }
                search.filter["state"] = states.map { JSONValue(members: ["$in": .array($0)]) }
                search.filter["lastScheduledDate"] = self.since.map { JSONValue(members: ["$gte": .string($0)]) }
                try await session.list(search, options: self.list, format: .scheduleRuns)
            }
        }
    }
}
