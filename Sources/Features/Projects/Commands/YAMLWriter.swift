import CommandLineClient
import JSON

/// Writes JSON as YAML that people can edit: short values on one line, and quotes only where they are needed.
enum YAMLWriter {
    private static let width = 90

    static func text(_ value: JSONValue) -> String { block(value).joined(separator: "\n") + "\n" }

    private static func block(_ value: JSONValue) -> [String] {
        if let object = value.objectValue, !object.isEmpty {
            return object.members.flatMap { member in
                let (key, line) = (scalar(member.key), flow(member.value))
                return isShort(member.value, line)
                    ? ["\(key): \(line)"] : ["\(key):"] + block(member.value).map { "  " + $0 }
            }
        }
        guard let items = value.arrayValue, !items.isEmpty else { return [flow(value)] }
        return items.flatMap { item in
            let line = flow(item)
            return (isShort(item, line) ? [line] : block(item)).enumerated().map { ($0 == 0 ? "- " : "  ") + $1 }
        }
    }

    private static func isShort(_ value: JSONValue, _ line: String) -> Bool {
        line.utf8.count <= width || !value.isObject && value.arrayValue == nil
    }

    private static func flow(_ value: JSONValue) -> String {
        switch value {
        case .string(let text): scalar(text)
        case .array(let items): "[" + items.map(flow).joined(separator: ", ") + "]"
        case .object(let object):
            "{" + object.members.map { "\(scalar($0.key)): \(flow($0.value))" }.joined(separator: ", ") + "}"
        default: value.compactText
        }
    }

    private static func scalar(_ text: String) -> String {
        let words = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"]
        let isPlain = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_-./".contains($0)) }
        if isPlain, text.first?.isLetter == true, !words.contains(text.lowercased()) { return text }
        // JSON's strings are YAML's, except for the characters that YAML takes for line breaks or does not allow.
        return JSONValue.string(text).compactText.unicodeScalars.map { scalar in
            let isSpecial =
                (0x7F...0x9F).contains(scalar.value) || [0x2028, 0x2029, 0xFEFF, 0xFFFE, 0xFFFF].contains(scalar.value)
            return isSpecial ? "\\u" + ("000" + String(scalar.value, radix: 16)).suffix(4) : String(scalar)
        }.joined()
    }
}
