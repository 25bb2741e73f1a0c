/// The JSON of `--experimental-dump-help`: a command with all its parameters and subcommands, hidden ones too.
///
/// The man page, the checks of the reference and the lists of each release's interface are made from it.
enum CommandDescription {
    static func text(of command: CommandPath) -> String {
        let children = command.children + [command.appending(HelpCommand.self)]
        return Node.object(["command": node(command, children), "serializationVersion": .literal("0")]).text(indent: "")
    }

    private static func node(_ command: CommandPath, _ children: [CommandPath]) -> Node {
        let configuration = command.configuration
        return .object([
            "abstract": Node(configuration.abstract),
            "aliases": Node(configuration.aliases.map(Node.string)),
            "arguments": Node((command.type.parameters + command.standardFlags).map(node)),
            "commandName": .string(command.name),
            "defaultSubcommand": Node(configuration.defaultSubcommand?.commandName),
            "discussion": Node(configuration.discussion),
            "shouldDisplay": Node(configuration.shouldDisplay),
            "subcommands": Node(children.map { node($0, $0.children) }),
            "superCommands": Node(command.names.dropLast().map(Node.string)),
        ])
    }

    private static func node(_ parameter: Parameter) -> Node {
        let declaration = parameter.declaration
        return .object([
            "abstract": Node(parameter.abstract),
            "allValues": Node(declaration.allValues.map(Node.string)),
            "completionKind": parameter.completion.map(node),
            "defaultValue": Node(declaration.defaultText),
            "isOptional": Node(declaration.isOptional),
            "isRepeating": Node(declaration.isRepeating),
            "kind": .string(parameter.kind.rawValue),
            "names": Node(parameter.names.map(node(name:))),
            "parsingStrategy": .string(declaration.parsing == .next ? "default" : "unconditional"),
            "preferredName": parameter.preferredName.map(node(name:)),
            "sectionTitle": Node(parameter.section),
            "shouldDisplay": Node(parameter.isShown),
            "valueName": .string(parameter.valueName),
        ])
    }

    private static func node(name: String) -> Node {
        let kind = name.hasPrefix("--") ? "long" : name.count == 2 ? "short" : "longWithSingleDash"
        return .object(["kind": .string(kind), "name": .string(String(name.drop { $0 == "-" }))])
    }

    private static func node(_ completion: CompletionKind) -> Node {
        switch completion {
        case .file(let extensions): .object(["file": .object(["extensions": .array(extensions.map(Node.string))])])
        case .directory: .object(["directory": .object([:])])
        case .list(let values): .object(["list": .object(["values": .array(values.map(Node.string))])])
        }
    }
}

/// A JSON value, written with one member on each line. Members that are nil are left out.
private enum Node {
    case literal(String)
    case string(String)
    case array([Node])
    case object(KeyValuePairs<String, Node?>)

    init(_ value: Bool) { self = .literal("\(value)") }

    init?(_ text: String?) {
        guard let text, !text.isEmpty else { return nil }
        self = .string(text)
    }

    init?(_ elements: [Node]) {
        guard !elements.isEmpty else { return nil }
        self = .array(elements)
    }

    func text(indent: String) -> String {
        let inner = indent + "  "
        func block(_ open: String, _ lines: [String], _ close: String) -> String {
            "\(open)\n\(lines.map { inner + $0 }.joined(separator: ",\n"))\n\(indent)\(close)"
        }
        switch self {
        case .literal(let text): return text
        case .string(let text): return "\"\(text.unicodeScalars.map(Self.escaped).joined())\""
        case .array(let elements): return block("[", elements.map { $0.text(indent: inner) }, "]")
        case .object(let members):
            let lines = members.compactMap { name, value in value.map { "\"\(name)\" : \($0.text(indent: inner))" } }
            return block("{", lines, "}")
        }
    }

    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        switch scalar {
        case "\"", "\\", "/": "\\\(scalar)"
        case "\n": "\\n"
        case ..<" ": (scalar.value < 16 ? "\\u000" : "\\u00") + String(scalar.value, radix: 16)
        default: String(scalar)
        }
    }
}
