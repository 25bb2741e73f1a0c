package import CommandLineClient
package import CommandParsing
import JSON

package struct DecisionsCommand: AsyncParsableCommand, Noun {
    package static let configuration = CommandConfiguration(
        commandName: "decisions",
        abstract: "List deployed decisions, or show one.",
        discussion: """
            Examples:
              thalweg decisions
              thalweg decisions show discount
            """,
        subcommands: [DecisionsListCommand.self, ShowCommand<Self>.self],
        defaultSubcommand: DecisionsListCommand.self
    )

    package static let lookup: ItemLookup = {
        var search = SearchRequest(collection: "/decision-definitions", subject: "decisions")
        search.filter["isLatestVersion"] = .bool(true)
        return ItemLookup("decision", example: "discount", in: search, by: "decisionDefinitionId")
    }()

    package init() {}
}

struct DecisionsListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List deployed decisions.",
        discussion: """
            Lists the latest version of each decision, or all versions of one. FILE KEY is what "thalweg delete" \
            takes to delete a version of a DMN file with all of its decisions.

            Examples:
              thalweg decisions
              thalweg decisions discount

            With --json each decision is one line of JSON.
            """
    )

    @Argument(help: "Id of a decision whose versions to list.")
    var decisionID: String?

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    private static let format = ListFormat(
        emptyText: "no decisions are deployed",
        columns: [.text("ID"), .number("VERSION"), .key("KEY"), .key("FILE KEY").dropped(2), .text("NAME").dropped(1)],
        cells: { item in
            [
                item.text("decisionDefinitionId"), item.digits("version"), item.text("decisionDefinitionKey"),
                item.text("decisionRequirementsKey"), item.text("name"),
            ]
        }
    )

    func run() async throws {
        try await self.common.perform { session in
            var search = SearchRequest(
                collection: "/decision-definitions",
                subject: "decisions",
                sortField: self.decisionID == nil ? "decisionDefinitionId" : "version",
                isDescending: self.decisionID != nil
            )
            if let id = self.decisionID {
                search.filter["decisionDefinitionId"] = .string(id)
            } else {
                search.filter["isLatestVersion"] = .bool(true)
            }
            try await session.list(search, options: self.list, format: Self.format)
        }
    }
}
