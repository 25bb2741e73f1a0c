import JSON

/// A value of a YAML file, with its position.
package struct YAMLNode {
    enum Content {
        /// Only a plain one, without quotes, can be anything but text.
        case scalar(String, isPlain: Bool)
        case list([YAMLNode])
        case mapping([Entry])
    }

    package struct Entry {
        package var key: YAMLNode
        package var value: YAMLNode

        var name: String { self.key.scalar ?? "" }
    }

    var content: Content
    /// Both from 1.
    package var line: Int
    var column: Int

    /// The text of any scalar, as it is written.
    package var scalar: String? {
        if case .scalar(let text, _) = self.content { text } else { nil }
    }

    package var items: [YAMLNode]? {
        if case .list(let items) = self.content { items } else { nil }
    }

    package var entries: [Entry]? {
        if case .mapping(let entries) = self.content { entries } else { nil }
    }

    subscript(key: String) -> YAMLNode? { self.entries?.first { $0.name == key }?.value }

    /// What a scalar means. As in JSON, `no` and `007` are texts.
    var value: JSONValue? {
        guard case .scalar(let text, let isPlain) = self.content else { return nil }
        guard isPlain else { return .string(text) }
        switch text {
        case "", "~", "null", "Null", "NULL": return .null
        case "true", "True", "TRUE": return .bool(true)
        case "false", "False", "FALSE": return .bool(false)
        default: return JSONNumber(text: text).map { .number($0) } ?? .string(text)
        }
    }
}
