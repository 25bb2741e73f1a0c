import CommandLineClient
import CommandParsing
import JSON

struct ModifyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "modify",
        abstract: "Activate, move or terminate elements of a running process instance.",
        discussion: """
            All changes are applied atomically. Name elements by their ids in the model, or active element instances \
            by their keys ("thalweg instance" shows both). Variables are set in the process instance before anything \
            is activated. --dry-run previews the result and changes nothing.

            Examples:
              thalweg modify 2251799813685252 --move charge-card:ship
              thalweg modify 2251799813685252 --activate notify --variables '{"reason": "late"}'
              thalweg modify 2251799813685252 --terminate 2251799813685260 --terminate wait-for-answer
            """
    )

    @Argument(help: "Key of the process instance.", transform: KeyArgument.argument)
    var key: KeyArgument

    @Option(help: ArgumentHelp("Activate an element.", valueName: "element"))
    var activate: [String] = []

    @Option(
        help: ArgumentHelp("Terminate an element (by id or instance key), and activate another.", valueName: "from:to"),
        transform: ElementMove.argument
    )
    var move: [ElementMove] = []

    @Option(help: ArgumentHelp("Terminate an element, by id or instance key.", valueName: "element"))
    var terminate: [String] = []

    @OptionGroup var variables: VariablesOption

    @Flag(name: .customLong("dry-run"), help: "Preview the result without changing anything.")
    var isDryRun = false

    @OptionGroup var common: CommonOptions

    func validate() throws {
        guard !self.activate.isEmpty || !self.move.isEmpty || !self.terminate.isEmpty else {
            throw ValidationError("Nothing to modify. Pass --activate, --move or --terminate.")
        }
        guard self.variables.source == nil || !self.activate.isEmpty || !self.move.isEmpty else {
            throw ValidationError("--variables requires --activate or --move.")
        }
    }

    func run() async throws {
        try await self.common.perform { session in
            let request = try self.request()
            let answer = try await session.connection.send(request)
            if self.isDryRun { return try session.show(answer) { ChangeForecast.lines(answer, of: self.key) } }
            try session.confirm("processInstanceKey", self.key, "modified", "process instance \(self.key) modified")
        }
    }

    private func request() throws(ClientFailure) -> APIRequest {
        // They are set once, by the first instruction that activates something.
        var variables = try self.variables.load()
        var activations: [JSONValue] = []
        for element in self.activate {
            var instruction = JSONFields()
            instruction["elementId"] = .string(element)
            instruction["variableInstructions"] = Self.instructions(&variables)
            activations.append(instruction.value)
        }
        var moves: [JSONValue] = []
        for move in self.move {
            var instruction = JSONFields()
            instruction["sourceElementInstruction"] = move.sourceInstruction
            instruction["targetElementId"] = .string(move.target)
            instruction["variableInstructions"] = Self.instructions(&variables)
            moves.append(instruction.value)
        }
        var body = JSONFields()
        body["activateInstructions"] = activations.isEmpty ? nil : .array(activations)
        body["moveInstructions"] = moves.isEmpty ? nil : .array(moves)
        if !self.terminate.isEmpty {
            body["terminateInstructions"] = .array(
                self.terminate.map { selected in
                    var instruction = JSONFields()
                    let name = KeyArgument(selected) == nil ? "elementId" : "elementInstanceKey"
                    instruction[name] = .string(selected)
                    return instruction.value
                }
            )
        }
        return APIRequest(
            method: .post,
            path: "/process-instances/\(self.key)/modification\(self.isDryRun ? "?dryRun=true" : "")",
            body: .json(body.value),
            subject: "process instance \(self.key)"
        )
    }

    private static func instructions(_ variables: inout JSONValue?) -> JSONValue? {
        guard let document = variables else { return nil }
        variables = nil
        var instruction = JSONFields()
        instruction["variables"] = document
        return .array([instruction.value])
    }
}

/// A move from an element's active instances, or from one by its key, to another element.
struct ElementMove: Equatable, Sendable {
    var source: String
    var target: String

    static func argument(_ text: String) throws -> ElementMove {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else {
            throw ValidationError("Give an element or a key, a colon and an element, as in charge-card:ship")
        }
        return ElementMove(source: String(parts[0]), target: String(parts[1]))
    }

    fileprivate var sourceInstruction: JSONValue {
        let isKey = KeyArgument(self.source) != nil
        var instruction = JSONFields()
        instruction["sourceType"] = .string(isKey ? "byKey" : "byId")
        instruction[isKey ? "sourceElementInstanceKey" : "sourceElementId"] = .string(self.source)
        return instruction.value
    }
}
