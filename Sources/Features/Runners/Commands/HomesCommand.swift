import CommandLineClient
import CommandParsing
import JSON

struct HomesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "homes",
        abstract: "List the disks on which new runs use local folders.",
        discussion: """
            Example:
              thalweg runners homes
            """
    )

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        var search = SearchRequest(
            collection: "/folder-bindings",
            subject: "homes",
            sortField: "folder",
            root: APIRequest.ownRoot
        )
        search.filter = JSONFields(texts: ["runKey": "0"])
        let format = ListFormat(
            emptyText: "no homes; a folder gets one when a job first uses it",
            columns: [
                .key("FOLDER"), .text("TENANT"), .text("LABEL"), .key("HOST"), .key("DISK"), .text("MOVED FROM"),
            ],
            cells: { item in ["folder", "tenantId", "label", "host", "disk", "formerHost"].map { item.text($0) } }
        )
        try await self.common.perform { [search] in try await $0.list(search, options: self.list, format: format) }
    }
}

struct SetHomeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set-home",
        abstract: "Have new runs use a runner's folders, and confirm that those have the current files.",
        discussion: """
            It copies no file, and applies to all tenants and labels of the runner. Runs that have used another disk \
            stay with it.

            Example:
              thalweg runners set-home runner-plant-4711
            """
    )

    @OptionGroup var runner: RunnersCommand.Chosen

    @Option(help: ArgumentHelp("Only this one of its allowed folders.", valueName: "path"))
    var folder: String?

    func run() async throws {
        let folder = self.folder.map { "/" + $0.split(separator: "/").joined(separator: "/") }
        let body = JSONFields(RunnerHomeRequest(folder: folder))
        try await self.runner.send("home", body, saying: "is now the home of \(self.folder ?? "its folders")")
    }
}
