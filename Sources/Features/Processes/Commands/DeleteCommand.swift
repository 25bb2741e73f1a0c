import CommandLineClient
import CommandParsing
import JSON

struct DeleteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete",
        abstract: "Delete deployed versions of processes and other resources.",
        discussion: """
            A deleted version starts no more instances. If it was the latest, the previous version becomes the latest \
            again, with its start events and timers. A version with running instances cannot be deleted: cancel or \
            migrate them first. One that a running caller still needs is refused too. The key of a form, of decision \
            requirements or of a file deletes that version.

            Example:
              thalweg delete 2251799813685249
            """
    )

    @Argument(help: "Keys of the process definitions.", transform: KeyArgument.argument)
    var keys: [KeyArgument]

    @OptionGroup var breakage: BreakageOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { try await $0.deleteDefinitions(self.keys, self.breakage) }
    }
}

extension Session {
    func deleteDefinitions(_ keys: [KeyArgument], _ breakage: BreakageOption) async throws {
        try await self.forEach(keys) { key in
            try BreakageOption.judge(try await self.objections(toDeleting: key) ?? [], accepting: breakage.accepted)
            let request = APIRequest(
                method: .post,
                path: "/resources/\(key)/deletion",
                body: .json(JSONFields().value),
                subject: "process definition \(key)"
            )
            var warnings = ServerWarnings()
            warnings.print(in: try await self.connection.send(request))
            try self.confirm("resourceKey", key, "deleted", "process definition \(key) deleted")
        }
    }
}
