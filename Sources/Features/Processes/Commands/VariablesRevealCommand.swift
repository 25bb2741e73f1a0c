import CommandLineClient
import CommandParsing
import JSON

struct VariablesRevealCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reveal",
        abstract: "Print a variable with its sensitive parts.",
        discussion: """
            Needs the permission REVEAL_VARIABLE on the process, and leaves an entry in the audit log.

            Example:
              thalweg variables reveal 2251799813685252 token
            """
    )

    @Argument(help: "Key of the element instance or process instance that has it.", transform: KeyArgument.argument)
    var key: KeyArgument

    @Argument(help: "Name of the variable.")
    var name: String

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { session in
            var search = SearchRequest(collection: "/variables", subject: "variables")
            (search.filter["scopeKey"], search.filter["name"]) = (.string(self.key.text), .string(self.name))
            guard let found = try SearchPage(try await session.connection.send(search.page(limit: 1))).items.first
            else {
                throw ClientFailure.refused(
                    "\(self.key) has no variable '\(self.name)'; see 'thalweg instance' for its variables"
                )
            }
            let key = found.text("variableKey")
            let request = APIRequest(.post, "variables", key, "reveal", root: APIRequest.ownRoot, about: "the variable")
            let answer = try await session.connection.send(request)
            try session.show(answer) { [answer.text("value")] }
        }
    }
}
