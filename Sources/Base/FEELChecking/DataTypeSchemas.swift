package import JSON

/// The JSON Schemas of data types, as far as they say something certain about types.
package final class DataTypeSchemas {
    private let documents: [String: JSONValue]
    private var known: [String: StaticType] = [:]
    /// How many subschemas may still be read. References let a few files describe an endless tree.
    private var budget = 20_000
    /// The types that were asked for, but not given.
    package private(set) var missing: Set<String> = []

    /// - Parameter documents: by the name of their type.
    package init(_ documents: [String: JSONValue] = [:]) { self.documents = documents }

    package func type(named name: String) -> StaticType { self.type(named: name, depth: 0) }

    private func type(named name: String, depth: Int) -> StaticType {
        if let type = self.known[name] { return type }
        guard let document = self.documents[name] else {
            self.missing.insert(name)
            return .any
        }
        // A type that refers to itself finds this.
        self.known[name] = .any
        let type = self.type(of: document, in: document, depth: depth)
        self.known[name] = type
        return type
    }

    private func type(of value: JSONValue?, in document: JSONValue, depth: Int) -> StaticType {
        self.budget -= 1
        guard let schema = value?.objectValue, depth < 12, self.budget > 0 else { return .any }
        if let reference = schema["$ref"]?.stringValue {
            // Keywords beside a reference may add properties.
            guard schema["properties"] == nil else { return .any }
            guard reference.hasPrefix("#/") else { return self.type(named: reference, depth: depth + 1) }
            let target = reference.split(separator: "/").dropFirst().reduce(Optional(document)) {
                $0?.objectValue?[String($1)]
            }
            return self.type(of: target, in: document, depth: depth + 1)
        }
        let words = (schema["type"]?.arrayValue ?? [schema["type"] ?? .null]).compactMap(\.stringValue)
        let kinds = StaticType.Kinds(words.compactMap { Self.kinds[$0] })
        if kinds == .list, schema["prefixItems"] == nil {
            return .list(of: self.type(of: schema["items"], in: document, depth: depth + 1))
        }
        guard kinds == .context, ["allOf", "anyOf", "oneOf", "if"].allSatisfy({ schema[$0] == nil }) else {
            let values = schema["enum"]?.arrayValue ?? []
            let isText = !values.isEmpty && values.allSatisfy { $0.stringValue != nil }
            return StaticType(isText ? .string : kinds.isEmpty ? .all : kinds)
        }
        let isClosed = schema["additionalProperties"] == .bool(false) && schema["patternProperties"] == nil
        var entries = NameScope(others: isClosed ? nil : .all)
        for member in schema["properties"]?.objectValue?.members ?? [] {
            entries.types[member.key] = self.type(of: member.value, in: document, depth: depth + 1)
        }
        return .context(entries)
    }

    private static let kinds: [String: StaticType.Kinds] = [
        "string": .string, "number": .number, "integer": .number, "boolean": .boolean, "array": .list,
        "object": .context,
    ]
}
