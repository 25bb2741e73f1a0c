import Basics
import CommandLineClient
import CommandParsing
import JSON

struct RunnersCommand: AsyncParsableCommand, Noun {
    static let configuration = CommandConfiguration(
        commandName: "runners",
        abstract: "List, pause and resume the cluster's runners, and choose their disks.",
        discussion: """
            To start a runner, use "thalweg runner".

            Examples:
              thalweg runners
              thalweg runners pause runner-plant-4711
            """,
        subcommands: [
            List.self, ShowCommand<Self>.self, Pause.self, Resume.self, HomesCommand.self, SetHomeCommand.self,
        ],
        defaultSubcommand: List.self
    )

    static let lookup = ItemLookup(
        "runner",
        example: "runner-plant-4711",
        in: SearchRequest(collection: "/runners", subject: "runners", root: APIRequest.ownRoot, filtersByTenant: false),
        by: "name"
    )

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the runners. SEEN is updated every 30 seconds.",
            discussion: """
                Example:
                  thalweg runners list
                """
        )

        @OptionGroup var list: ListOptions
        @OptionGroup var common: CommonOptions

        func run() async throws {
            let root = APIRequest.ownRoot
            let search = SearchRequest(
                collection: "/runners",
                subject: "runners",
                sortField: "name",
                root: root,
                filtersByTenant: false
            )
            let format = ListFormat(
                emptyText: "no runners; start one with: thalweg runner",
                columns: [
                    .key("NAME"), .text("PAUSED"), .time("SEEN"), .text("RELEASE"), .text("LABELS"), .message("JOBS"),
                ],
                cells: { item in
                    func list(_ name: String) -> String {
                        let values = item.member("settings")?.member(name)?.arrayValue ?? []
                        return values.compactMap(\.stringValue).joined(separator: ", ")
                    }
                    return [
                        item.text("name"), item.member("isPaused")?.boolValue == true ? "yes" : "no",
                        TerminalText.timestamp(item.text("seenAt")),
                        item.member("settings")?.member("release")?.stringValue ?? "<0.5.0", list("labels"),
                        list("kinds"),
                    ]
                }
            )
            try await self.common.perform { try await $0.list(search, options: self.list, format: format) }
        }
    }

    /// The arguments of `pause` and `resume`.
    struct Chosen: ParsableArguments {
        @Argument(help: "The runner's name.")
        var name: String

        @OptionGroup var common: CommonOptions

        func send(_ action: String, _ body: JSONFields? = nil, saying result: String) async throws {
            try await self.common.perform { session in
                var request = APIRequest(
                    method: .post,
                    root: APIRequest.ownRoot,
                    path: "/runners/\(self.name.percentEncoded)/\(action)",
                    body: body.map { .json($0.value) } ?? .none,
                    subject: "runner \(self.name)"
                )
                request.isForAllTenants = true
                try await session.change(request, saying: "runner \(self.name) \(result)")
            }
        }
    }

    struct Pause: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pause",
            abstract: "Have a runner finish its jobs and take no more, until it is resumed or restarted.",
            discussion: """
                Example:
                  thalweg runners pause runner-plant-4711
                """
        )

        @OptionGroup var runner: Chosen

        func run() async throws { try await self.runner.send("pause", saying: "paused") }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resume",
            abstract: "Have a paused runner take jobs again.",
            discussion: """
                Example:
                  thalweg runners resume runner-plant-4711
                """
        )

        @OptionGroup var runner: Chosen

        func run() async throws { try await self.runner.send("resumption", saying: "resumed") }
    }
}
