import JSON

/// The JSON of `--experimental-dump-help`: a command with all its parameters and subcommands, hidden ones too.
///
/// The man page, the checks of the reference and the lists of each release's interface are made from it.
enum CommandDescription {
    static func text(of command: CommandPath) -> String {
        let children = command.children + [command.appending(HelpCommand.self)]
        let root = JSONValue(members: ["command": node(command, children), "serializationVersion": .int(0)])
        return String(decoding: root.serializedPretty(), as: UTF8.self)
    }

    private static func node(_ command: CommandPath, _ children: [CommandPath]) -> JSONValue {
        let configuration = command.configuration
        return JSONValue(present: [
            "abstract": JSONValue(unlessEmpty: configuration.abstract),
            "aliases": JSONValue(unlessEmpty: configuration.aliases.map(JSONValue.string)),
            "arguments": JSONValue(unlessEmpty: (command.type.parameters + command.standardFlags).map(node)),
            "commandName": .string(command.name),
            "defaultSubcommand": JSONValue(unlessEmpty: configuration.defaultSubcommand?.commandName),
            "discussion": JSONValue(unlessEmpty: configuration.discussion),
            "shouldDisplay": .bool(configuration.shouldDisplay),
            "subcommands": JSONValue(unlessEmpty: children.map { node($0, $0.children) }),
            "superCommands": JSONValue(unlessEmpty: command.names.dropLast().map(JSONValue.string)),
        ])
    }

    private static func node(_ parameter: Parameter) -> JSONValue {
        let declaration = parameter.declaration
        return JSONValue(present: [
            "abstract": JSONValue(unlessEmpty: parameter.abstract),
            "allValues": JSONValue(unlessEmpty: declaration.allValues.map(JSONValue.string)),
            "completionKind": parameter.completion.map(node),
            "defaultValue": JSONValue(unlessEmpty: declaration.defaultText),
            "isOptional": .bool(declaration.isOptional),
            "isRepeating": .bool(declaration.isRepeating),
            "kind": .string(parameter.kind.rawValue),
            "names": JSONValue(unlessEmpty: parameter.names.map(node(name:))),
            "parsingStrategy": .string(declaration.parsing == .next ? "default" : "unconditional"),
            "preferredName": parameter.preferredName.map(node(name:)),
            "sectionTitle": JSONValue(unlessEmpty: parameter.section),
            "shouldDisplay": .bool(parameter.isShown),
            "valueName": .string(parameter.valueName),
        ])
    }

    private static func node(name: String) -> JSONValue {
        let kind = name.hasPrefix("--") ? "long" : name.count == 2 ? "short" : "longWithSingleDash"
        return JSONValue(members: ["kind": .string(kind), "name": .string(String(name.drop { $0 == "-" }))])
    }

    private static func node(_ completion: CompletionKind) -> JSONValue {
        switch completion {
        case .file(let extensions):
            JSONValue(members: ["file": JSONValue(members: ["extensions": .array(extensions.map(JSONValue.string))])])
        case .directory: JSONValue(members: ["directory": .object(JSONObject())])
        case .list(let values):
            JSONValue(members: ["list": JSONValue(members: ["values": .array(values.map(JSONValue.string))])])
        }
    }
}

/// What is absent or empty is left out of the description.
extension JSONValue {
    fileprivate init(present members: KeyValuePairs<String, JSONValue?>) {
        var object = JSONObject()
        for case (let name, let value?) in members { object.set(name, value) }
        self = .object(object)
    }

    fileprivate init?(unlessEmpty text: String?) {
        guard let text, !text.isEmpty else { return nil }
        self = .string(text)
    }

    fileprivate init?(unlessEmpty elements: [JSONValue]) {
        guard !elements.isEmpty else { return nil }
        self = .array(elements)
    }
}
