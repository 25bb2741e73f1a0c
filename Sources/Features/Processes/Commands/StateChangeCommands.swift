import CommandLineClient
import CommandParsing
import JSON

struct ReasonOption: ParsableArguments {
    @Option(help: ArgumentHelp("Why; kept in the instance's changes and in the audit log.", valueName: "text"))
    var reason: String?
}

extension APIRequest {
    static func stateChange(_ name: String, of key: KeyArgument, _ message: some JSONConvertible) -> APIRequest {
        let (body, subject) = (JSONFields(message), "process instance \(key)")
        return APIRequest(.post, "process-instances", key.text, name, root: Self.ownRoot, body: body, about: subject)
    }
}

struct RewindCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rewind",
        abstract: "Take a running process instance back to a node or region.",
        discussion: """
            Whatever has followed from the node's last run is terminated, and the node starts again. Parallel branches \
            are left alone. With --compensate, the compensation handlers of the undone work run first, newest first.

            Examples:
              thalweg rewind 2251799813685252 --to invite --reason 'Wrong guest list'
              thalweg rewind 2251799813685252 --to booking --compensate
            """
    )

    @Argument(help: "Key of the process instance.", transform: KeyArgument.argument)
    var key: KeyArgument

    @Option(help: ArgumentHelp("Id of the node or region.", valueName: "element"))
    var to: String

    @Flag(help: "Run the compensation handlers of what is undone.")
    var compensate = false

    @OptionGroup var change: ReasonOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        let body = RewindRequest(elementID: self.to, compensates: self.compensate, reason: self.change.reason)
        let request = APIRequest.stateChange("rewind", of: self.key, body)
        let text = "process instance \(self.key) rewound to \(self.to)"
        try await self.common.perform { try await $0.change(request, saying: text) }
    }
}

struct RepeatCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "repeat",
        abstract: "Run an activity of a running process instance again.",
        discussion: """
            An active activity starts afresh. One that has ended runs once more beside whatever is active, and nothing \
            that follows it is repeated.

            Example:
              thalweg repeat 2251799813685252 advertise --reason 'The poster had a typo'
            """
    )

    @Argument(help: "Key of the process instance.", transform: KeyArgument.argument)
    var key: KeyArgument

    @Argument(help: "Id of the activity.")
    var element: String

    @OptionGroup var change: ReasonOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        let body = RepetitionRequest(elementID: self.element, reason: self.change.reason)
        let request = APIRequest.stateChange("repetition", of: self.key, body)
        let text = "\(self.element) runs again in process instance \(self.key)"
        try await self.common.perform { try await $0.change(request, saying: text) }
    }
}

struct RebindCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rebind",
        abstract: "Bind another provider to a service node.",
        discussion: """
            The current provider's job is cancelled, and its late result is refused. A node that is not active yet is \
            assigned the provider, and calls it when the instance gets there. Without --provider, such an assignment \
            is removed.

            Example:
              thalweg rebind 2251799813685252 reserve_restaurant --provider R1 --reason 'R2 is closed'
            """
    )

    @Argument(help: "Key of the process instance.", transform: KeyArgument.argument)
    var key: KeyArgument

    @Argument(help: "Id of the node, or key of its element instance.")
    var element: String

    @Option(help: ArgumentHelp("The provider. Default: the next candidate.", valueName: "name"))
    var provider: String?

    @OptionGroup var change: ReasonOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        let body = RebindingRequest(elementID: self.element, provider: self.provider, reason: self.change.reason)
        let request = APIRequest.stateChange("rebinding", of: self.key, body)
        let text = "\(self.element) is bound to \(self.provider ?? "the next provider")"
        try await self.common.perform { try await $0.change(request, saying: text) }
    }
}
