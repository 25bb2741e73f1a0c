import CommandLineClient
package import CommandParsing
import JSON

package struct PromoteCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "promote",
        abstract: "Deploy the private model of a changed instance as a new version.",
        discussion: """
            New instances then start with it. The instance itself keeps its private version, and may have ended.

            Example:
              thalweg promote 2251799813685252 --reason 'All events get catering now'
            """
    )

    @Argument(help: "Key of the process instance.", transform: KeyArgument.argument)
    var key: KeyArgument

    @Option(help: ArgumentHelp("Why, for the audit log.", valueName: "text"))
    var reason: String?

    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        try await common.perform { session in
            let instance = try await session.connection.send(.processInstance(key.text))
            let request = APIRequest(
                .post,
                "process-definitions",
                instance.text("processDefinitionKey"),
                "promotion",
                root: APIRequest.ownRoot,
                body: JSONFields(PromotionRequest(reason: reason)),
                about: "the model of process instance \(key)"
            )
            let answer = try await session.connection.send(request)
            let promoted = answer.read(as: PromotedVersion.self)
            for warning in promoted.warnings ?? [] where !session.isJSON {
                Console.note(TerminalText.sanitized("warning: \(warning)"))
            }
            try session.show(answer) {
                let process = TerminalText.sanitized(promoted.processID)
                return ["\(process) version \(promoted.version) deployed, key \(promoted.definitionKey)"]
            }
        }
    }
}
