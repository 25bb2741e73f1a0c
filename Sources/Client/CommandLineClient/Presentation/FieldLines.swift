import JSON

/// The fields of an item, one below the other, under the names that `--json` gives them.
enum FieldLines {
    static func lines(of item: JSONValue) -> [String] {
        let fields = Self.fields(of: item, named: "").filter { !$0.text.isEmpty }
        let width = fields.map { TerminalText.width(of: $0.name) }.max() ?? 0
        return fields.flatMap { field in
            let lines = TerminalText.sanitizedLines(field.text).split(separator: "\n" as Character)
            return lines.enumerated().map { "\(TerminalText.padded($0 == 0 ? field.name : "", to: width))  \($1)" }
        }
    }

    private static func fields(of value: JSONValue, named name: String) -> [(name: String, text: String)] {
        func inner(_ part: String) -> String { TerminalText.sanitized(name.isEmpty ? part : "\(name).\(part)") }
        switch value {
        case .null: return []
        case .object(let object): return object.members.flatMap { Self.fields(of: $0.value, named: inner($0.key)) }
        case .array(let items) where items.contains(where: \.isObject):
            return items.enumerated().flatMap { Self.fields(of: $1, named: inner(String($0 + 1))) }
        case .array(let items): return [(name, items.map { $0.stringValue ?? $0.compactText }.joined(separator: ", "))]
        default: return [(name, value.stringValue ?? value.compactText)]
        }
    }
}
