import CommandLineClient
import CommandParsing
import JSON

struct CalendarsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "calendars",
        abstract: "List, import and delete the calendars that schedules use.",
        discussion: """
            To create one from a YAML file, use "thalweg schedules apply".

            Example:
              thalweg calendars import plant closures.ics
            """,
        subcommands: [List.self, Show.self, Import.self, Delete.self],
        defaultSubcommand: List.self
    )

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List calendars by name.",
            discussion: "Example:\n  thalweg calendars list"
        )

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform {
                try await $0.list(ScheduleCollection.calendar.search, options: self.list, format: .calendars)
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show a calendar with its definition.",
            discussion: "Example:\n  thalweg calendars show de-by"
        )

        @Argument(help: "The calendar's name.")
        var name: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { try await $0.show(.calendar, self.name, format: .calendars) }
        }
    }

    struct Import: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "import",
            abstract: "Create a calendar, or replace its holidays, with the events of an iCalendar file.",
            discussion: "Example:\n  thalweg calendars import plant closures.ics --workdays MON,TUE,WED,THU,FRI,SAT"
        )

        @Argument(help: "The calendar's name.")
        var name: String

        @Argument(help: "The .ics file.", completion: .file())
        var file: String

        @Option(
            help: ArgumentHelp("The working days of a week, comma-separated. At first MON to FRI.", valueName: "days")
        )
        var workdays: String?

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform { session in
                let text = String(decoding: try FileContents.read(self.file, limit: 1 << 20), as: UTF8.self)
                let stored = try await session.stored(session.request(.get, .calendar, self.name))
                var definition = stored?.member("definition")?.objectValue ?? JSONObject()
                _ = definition.remove("holidays")
                definition.set("ics", .string(text))
                if let days = self.workdays ?? (stored == nil ? "MON,TUE,WED,THU,FRI" : nil) {
                    definition.set("workdays", .array(days.split(separator: ",").map { .string(String($0)) }))
                }
                try await session.save(.calendar, self.name, .object(definition))
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a calendar that no schedule uses.",
            discussion: "Example:\n  thalweg calendars delete plant"
        )

        @Argument(help: "The calendar's name.")
        var name: String

        @OptionGroup var common: CommonOptions

        func run() async throws {
            try await self.common.perform {
                try await $0.change(
                    $0.request(.delete, .calendar, self.name),
                    saying: "calendar \(self.name) is deleted"
                )
            }
        }
    }
}
