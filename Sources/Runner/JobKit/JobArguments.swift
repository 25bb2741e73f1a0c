package import JSON

/// An object of a job's arguments, read by name and type. Null counts as absent. Whatever is wrong is `INVALID`.
package struct JobArguments: Sendable {
    private let object: JSONObject
    /// How messages call it, like `with.paging`.
    private let path: String

    /// - Parameter names: all that it may have, with spaces between them; nil for any.
    package init(_ value: JSONValue, names: String?, path: String = "with") throws {
        guard let object = value.objectValue else {
            throw JobFailure.invalid("Expected an object for '\(path)', but got \(value.kindName)")
        }
        self.object = object
        self.path = path
        guard let known = names?.split(separator: " ") else { return }
        if let other = members.first(where: { !known.contains($0.key[...]) }) {
            let list = known.joined(separator: ", ")
            throw JobFailure.invalid("Expected only \(list) in '\(path)', but got \(quoted(other.key))")
        }
    }

    var members: [JSONObject.Member] { object.members.filter { !$0.value.isNull } }

    package subscript(name: String) -> JSONValue? { object[name].flatMap { $0.isNull ? nil : $0 } }

    /// The failure for an argument that is not what it should be. It does not quote the value.
    package func mismatch(_ name: String, expected: String) -> JobFailure {
        .invalid("Expected \(expected) for '\(path).\(name)', but got \(self[name]?.kindName ?? "none")")
    }

    private func read<Value>(_ name: String, _ expected: String, _ convert: (JSONValue) -> Value?) throws -> Value? {
        guard let value = self[name] else { return nil }
        guard let converted = convert(value) else { throw mismatch(name, expected: expected) }
        return converted
    }

    package func text(_ name: String) throws -> String? { try read(name, "a text") { $0.stringValue } }

    /// A text that is not empty.
    package func required(_ name: String) throws -> String {
        guard let text = try text(name), !text.isEmpty else {
            throw mismatch(name, expected: "a text that is not empty")
        }
        return text
    }

    /// A text, or a number or boolean as one.
    package func scalar(_ name: String) throws -> String? { try read(name, "a text or a number") { $0.scalarText } }

    /// One of the words; the first one if it is absent.
    package func word(_ name: String, of words: String...) throws -> String {
        guard let word = try text(name) else { return words[0] }
        guard words.contains(word) else {
            let list = words.joined(separator: ", ")
            throw JobFailure.invalid("Expected one of \(list) for '\(path).\(name)', but got \(quoted(word))")
        }
        return word
    }

    package func integer(_ name: String, in bounds: ClosedRange<Int>) throws -> Int? {
        try read(name, "a whole number from \(bounds.lowerBound) to \(bounds.upperBound)") { value in
            value.int64Value.map { Int($0) }.flatMap { bounds.contains($0) ? $0 : nil }
        }
    }

    func flag(_ name: String) throws -> Bool? { try read(name, "true or false") { $0.boolValue } }

    func list(_ name: String) throws -> [JSONValue]? { try read(name, "a list") { $0.arrayValue } }

    /// A list of scalars.
    func texts(_ name: String) throws -> [String]? {
        try read(name, "a list of texts") { value in
            let texts = value.arrayValue?.compactMap(\.scalarText)
            return texts?.count == value.arrayValue?.count ? texts : nil
        }
    }

    package func object(_ name: String, names: String?) throws -> JobArguments? {
        try self[name].map { try JobArguments($0, names: names, path: "\(path).\(name)") }
    }

    /// An object of scalars.
    func pairs(_ name: String) throws -> [(name: String, value: String)] {
        guard let inner = try object(name, names: nil) else { return [] }
        return try inner.members.map { ($0.key, try inner.scalar($0.key) ?? "") }
    }
}

extension JSONValue {
    /// A text as it is; a number or a boolean as JSON writes it. Nil for anything else.
    var scalarText: String? {
        switch self {
        case .string(let text): text
        case .number(let number): number.text
        case .bool(let flag): String(flag)
        case .null, .array, .object: nil
        }
    }

    /// A text as it is, anything else as JSON.
    var contentBytes: [UInt8] { stringValue.map { Array($0.utf8) } ?? serialized() }

    static func count(_ number: Int) -> JSONValue { .int(Int64(number)) }
    static func decoded(_ bytes: some Collection<UInt8>) -> JSONValue {
        .string(String(decoding: bytes, as: UTF8.self))
    }

    /// The lines of a text, without their ends.
    static func lines(_ bytes: [UInt8]) -> JSONValue {
        var lines = bytes.split(separator: 10, omittingEmptySubsequences: false)
        if lines.last?.isEmpty == true { lines.removeLast() }
        return .array(lines.map { .decoded($0.last == 13 ? $0.dropLast() : $0) })
    }
}
