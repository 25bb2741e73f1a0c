import CommandLineClient
import CommandParsing
import JSON

struct MessagesCommand: AsyncParsableCommand, Noun {
    static let configuration = CommandConfiguration(
        commandName: "messages",
        abstract: "List the subscriptions that wait for a message, or show one.",
        discussion: """
            Examples:
              thalweg messages --name payment-received
              thalweg messages show 2251799813685260
            """,
        subcommands: [MessagesListCommand.self, ShowCommand<Self>.self],
        defaultSubcommand: MessagesListCommand.self
    )

    static let search = SearchRequest(
        collection: "/message-subscriptions",
        subject: "message subscriptions",
        sortField: "messageSubscriptionKey",
        isDescending: true,
        filtersByTenant: true
    )
    static let lookup = ItemLookup("message subscription", in: search, by: "messageSubscriptionKey")
}

struct MessagesListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the subscriptions that wait for a message, newest first.",
        discussion: """
            Example:
              thalweg messages list --name payment-received
            """
    )

    @Option(help: "Filter by the message's name.")
    var name: String?

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        var search = MessagesCommand.search
        search.filter = JSONFields(texts: ["messageName": self.name, "messageSubscriptionState": "CREATED"])
        let format = ListFormat(
            none: "nothing waits for a message",
            [
                "KEY": "messageSubscriptionKey", "MESSAGE": "messageName", "CORRELATION KEY": "correlationKey",
                "PROCESS": "processDefinitionId", "INSTANCE": "processInstanceKey",
            ]
        )
        try await self.common.perform { try await $0.list(search, options: self.list, format: format) }
    }
}
