package import JSON

/// The members of a JSON object being built; an absent value leaves its member out.
package struct JSONFields: Equatable, Sendable {
    private var object = JSONObject()

    package init() {}

    package init(_ message: some JSONConvertible) { self.object = message.json.objectValue ?? JSONObject() }

    /// Setting nil removes the member, as in a dictionary.
    package subscript(name: String) -> JSONValue? {
        get { self.object[name] }
        set {
            if let newValue { self.object.set(name, newValue) } else { _ = self.object.remove(name) }
        }
    }

    package var isEmpty: Bool { self.object.isEmpty }
    package var value: JSONValue { .object(self.object) }
}

extension JSONValue {
    package static func integer(_ value: Int) -> JSONValue { .int(Int64(value)) }

    /// The member of that name; nil where it is absent or null, or where this is no object.
    package func member(_ name: String) -> JSONValue? {
        guard let value = self.objectValue?[name], !value.isNull else { return nil }
        return value
    }

    /// A member's string, or the empty one.
    @_disfavoredOverload  // ProcessKit has the same method, and some files import both.
    package func text(_ name: String) -> String { self.member(name)?.stringValue ?? "" }

    /// A member's whole number as text, or the empty one.
    package func digits(_ name: String) -> String { self.member(name)?.integerValue.map { String($0) } ?? "" }

    package var integerValue: Int? { self.int64Value.map { Int($0) } }
    package var isObject: Bool { self.objectValue != nil }

    /// The value on one line.
    package var compactText: String { String(decoding: self.serialized(), as: UTF8.self) }
}

/// Reading JSON that came from the user, a command or the server.
package enum JSONText {
    /// Reads one document; the failure's message says where the text went wrong.
    package static func parse(_ bytes: [UInt8]) throws(ClientFailure) -> JSONValue {
        do {
            return try JSONParser.parse(bytes)
        } catch {
            throw .usage(error.description)
        }
    }

    /// Reads a JSON object, as variables are; `source` names where it came from.
    package static func object(_ bytes: [UInt8], from source: String) throws(ClientFailure) -> JSONValue {
        let value: JSONValue
        do {
            value = try JSONParser.parse(bytes)
        } catch {
            throw .usage("\(source) is not valid JSON: \(error.description)")
        }
        guard value.isObject else {
            throw .usage("\(source) must be a JSON object, not \(value.kindName)")
        }
        return value
    }
}

extension JSONFields {
    /// Members that are texts; absent ones are left out.
    package init(texts: KeyValuePairs<String, String?>) {
        self.init()
        for (name, text) in texts { self[name] = text.map { .string($0) } }
    }
}
