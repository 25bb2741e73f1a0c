import CommandLineClient
package import CommandParsing
import JSON

package struct ChangesCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "changes",
        abstract: "List the changes that were made to running instances, newest first.",
        discussion: """
            Example:
              thalweg changes 2251799813685252
            """
    )

    @Argument(help: "Key of a process instance; by default all.", transform: KeyArgument.argument)
    var key: KeyArgument?

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        var search = SearchRequest(
            collection: "/instance-changes",
            subject: "changes",
            sortField: "changeDate",
            isDescending: true,
            root: APIRequest.ownRoot,
            filtersByTenant: true
        )
        search.filter["processInstanceKey"] = key.map { .string($0.text) }
        let format = ListFormat(
            emptyText: "no changes",
            columns: [
                .key("INSTANCE"), .time("CHANGED"), .text("KIND"), .text("AUTHOR"), .text("CHANGE"), .message("REASON"),
            ]
        ) { item in
            [item.text("processInstanceKey"), TerminalText.timestamp(item.text("changeDate"))]
                + ["kind", "author", "summary", "reason"].map { item.text($0) }
        }
        try await common.perform { try await $0.list(search, options: list, format: format) }
    }
}
