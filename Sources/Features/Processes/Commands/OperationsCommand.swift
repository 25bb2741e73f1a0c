import CommandLineClient
import CommandParsing
import JSON

struct OperationsCommand: AsyncParsableCommand, Noun {
    static let configuration = CommandConfiguration(
        commandName: "operations",
        abstract: "List the operations on many instances, or show one.",
        discussion: """
            Examples:
              thalweg operations
              thalweg operations show 2251799813685260
            """,
        subcommands: [OperationsListCommand.self, ShowCommand<Self>.self],
        defaultSubcommand: OperationsListCommand.self
    )

    static let search = SearchRequest(
        collection: "/batch-operations",
        subject: "operations",
        sortField: "startDate",
        isDescending: true
    )
    static let lookup = ItemLookup("operation", in: search, by: "batchOperationKey")
}

struct OperationsListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the operations on many instances, newest first.",
        discussion: """
            Example:
              thalweg operations list --watch
            """
    )

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    private static let format = ListFormat(
        emptyText: "no operations",
        columns: [
            .key("KEY"), .text("TYPE"), .text("STATE"), .number("TOTAL"), .number("DONE"), .number("FAILED"),
            .time("STARTED").dropped(1),
        ],
        cells: { item in
            [
                item.text("batchOperationKey"), item.text("batchOperationType"), item.text("state"),
                item.digits("operationsTotalCount"), item.digits("operationsCompletedCount"),
                item.digits("operationsFailedCount"), TerminalText.timestamp(item.text("startDate")),
            ]
        }
    )

    func run() async throws {
        try await self.common.perform {
            try await $0.list(OperationsCommand.search, options: self.list, format: Self.format)
        }
    }
}
