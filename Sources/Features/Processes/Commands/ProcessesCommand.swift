import CommandLineClient
import CommandParsing
import JSON

struct ProcessesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "processes",
        abstract: "List deployed processes, show one with its versions, or delete versions.",
        discussion: """
            Examples:
              thalweg processes
              thalweg processes show order
            """,
        subcommands: [ProcessesListCommand.self, ProcessesShowCommand.self, ProcessesDeleteCommand.self],
        defaultSubcommand: ProcessesListCommand.self
    )
}

struct ProcessesListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the latest version of each deployed process.",
        discussion: """
            Example:
              thalweg processes

            With --json each process is one line of JSON, as the server returns it.
            """
    )

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { session in
            var search = SearchRequest.definitions
            search.filter["isLatestVersion"] = .bool(true)
            try await session.list(search, options: self.list, format: .processes)
        }
    }
}

struct ProcessesShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show the versions of a process, newest first, with their active instances.",
        discussion: """
            Example:
              thalweg processes show order

            With --json each version is one line of JSON, as the server returns it, with activeInstances.
            """
    )

    @Argument(help: ArgumentHelp("BPMN process id.", valueName: "id"))
    var processID: String

    @Option(help: "Show at most this many versions. Without it: 20, or all with --json.")
    var limit: Int?

    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    func validate() throws {
        try Self.require("--limit", self.limit ?? 1, in: 1...1_000)
    }

    func run() async throws {
        try await self.common.perform(watch) { session in
            var search = SearchRequest.definitions
            search.filter["processDefinitionId"] = .string(self.processID)
            search.sortField = "version"
            search.isDescending = true
            let page = try await session.connection.items(of: search, limit: self.limit ?? (session.isJSON ? nil : 20))
            guard !page.items.isEmpty else {
                throw ClientFailure.refused(
                    "process \(self.processID) was not found; 'thalweg processes' lists those that are deployed"
                )
            }
            let retired = session.isJSON ? [] : try await self.retiredVersions(session)
            var table = Table([
                .number("VERSION"), .text("TAG"), .key("KEY"), .number("ACTIVE"), .text("STATE"),
                .text("NAME").dropped(2),
                .text("FILE").dropped(1),
            ])
            for item in page.items {
                let count = try await Self.activeInstances(of: item.text("processDefinitionKey"), session)
                if session.isJSON {
                    guard case .object(var object) = item else { continue }
                    object.set("activeInstances", .integer(count))
                    try Console.line(JSONValue.object(object).compactText)
                }
                table.append([
                    item.digits("version"), item.text("versionTag"), item.text("processDefinitionKey"),
                    TerminalText.grouped(count), Self.state(of: item, retired: retired), item.text("name"),
                    item.text("resourceName"),
                ])
            }
            guard !session.isJSON else { return }
            try Console.lines(table.lines(fitting: session.terminal.width))
        }
    }

    /// Their keys.
    private func retiredVersions(_ session: Session) async throws -> Set<String> {
        var search = SearchRequest(
            collection: "/retired-definitions",
            subject: "retired processes",
            root: APIRequest.ownRoot
        )
        search.filter["processDefinitionId"] = .string(self.processID)
        return Set(
            try await session.connection.items(of: search, limit: nil).items.map { $0.text("processDefinitionKey") }
        )
    }

    private static func state(of version: JSONValue, retired: Set<String>) -> String {
        if version.text("state") == "DELETED" { return "deleted" }
        if version.digits("version").hasPrefix("-") { return "private" }
        return retired.contains(version.text("processDefinitionKey")) ? "retired" : "deployed"
    }

    private static func activeInstances(of definition: String, _ session: Session) async throws -> Int {
        var search = SearchRequest.processInstances(processID: nil, state: "active")
        search.filter["processDefinitionKey"] = .string(definition)
        return try SearchPage(try await session.connection.send(search.page(limit: 1))).totalItems
    }
}

struct ProcessesDeleteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete",
        abstract: "Delete deployed versions of processes, as \"thalweg delete\" does.",
        discussion: """
            Example:
              thalweg processes delete 2251799813685249
            """
    )

    @Argument(help: "Keys of the versions (see \"thalweg processes show\").", transform: KeyArgument.argument)
    var keys: [KeyArgument]

    @OptionGroup var breakage: BreakageOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { try await $0.deleteDefinitions(self.keys, self.breakage) }
    }
}

extension SearchRequest {
    fileprivate static var definitions: SearchRequest {
        SearchRequest(collection: "/process-definitions", subject: "processes", sortField: "processDefinitionId")
    }
}

extension ListFormat {
    fileprivate static let processes = ListFormat(
        emptyText: "no processes",
        columns: [
            .text("PROCESS"), .text("NAME").dropped(3), .number("VERSION"), .text("TAG").dropped(2), .key("KEY"),
            .text("FILE").dropped(1),
        ],
        cells: { item in
            [
                item.text("processDefinitionId"), item.text("name"), item.digits("version"), item.text("versionTag"),
                item.text("processDefinitionKey"), item.text("resourceName"),
            ]
        }
    )
}
