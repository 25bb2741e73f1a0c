import CommandLineClient
import CommandParsing
import JSON

/// Chooses the values of a project's placeholders.
struct EnvironmentOptions: ParsableArguments {
    /// Chooses the default values on purpose, unless an environment has this name.
    static let defaults = "none"

    @Option(
        name: .customLong("env"),
        help: ArgumentHelp("An environment in thalweg.yaml, or 'none' for the default values.", valueName: "name")
    )
    var environment: String?

    @Option(name: .customLong("set"), help: ArgumentHelp("The value of a placeholder.", valueName: "name=value"))
    var values: [String] = []

    var assignments: [(name: String, text: String)] {
        values.map { (String($0.prefix { $0 != "=" }), String($0.drop { $0 != "=" }.dropFirst())) }
    }

    func validate() throws {
        guard values.allSatisfy({ $0.contains("=") }) else { throw ValidationError("Write --set NAME=VALUE.") }
    }
}

/// `${name}` in the texts of settings. `$${name}` stands for that text itself.
enum Placeholders {
    private static var pattern: Regex<(Substring, Substring, Substring)> { /(\$+)\{([A-Za-z_][A-Za-z0-9_.-]*)\}/ }

    /// A placeholder that is a whole text keeps its value's type.
    static func fill(_ written: YAMLValue, with values: JSONObject) throws -> JSONValue {
        func value(of name: Substring) throws -> JSONValue {
            guard let value = values[String(name)] else {
                throw written.error("uses ${\(name)}, which has no value. Choose an --env, or add it under 'values'")
            }
            return value
        }
        if let items = written.json.arrayValue {
            return .array(try items.map { try fill(written.replaced(by: $0), with: values) })
        }
        if var object = written.json.objectValue {
            for (key, member) in try written.entries() { object.set(key, try fill(member, with: values)) }
            return .object(object)
        }
        guard let text = written.json.stringValue, text.contains("${") else { return written.json }
        if let whole = text.wholeMatch(of: pattern), whole.1 == "$" { return try value(of: whole.2) }
        return .string(
            try text.replacing(pattern) { match in
                match.1 == "$" ? try written.replaced(by: value(of: match.2)).text() : String(match.0.dropFirst())
            }
        )
    }

    static func names(in value: JSONValue) -> [String] {
        let parts = value.arrayValue ?? value.objectValue?.members.map(\.value) ?? []
        guard let text = value.stringValue, text.contains("${") else { return parts.flatMap(names) }
        return text.matches(of: pattern).filter { $0.1 == "$" }.map { String($0.2) }
    }

    static func escaped(_ value: JSONValue) -> JSONValue {
        value.mappingTexts(sparing: []) { $0.contains("${") ? $0.replacing(pattern) { "$" + $0.0 } : $0 }
    }
}
