package import JSON
package import StateMachine

/// A JSON object of a request. Its `Shape` says which properties it may have, and members are read by name and type.
/// Values stay bytes of the body until they are read, so variables are decoded only if they are not in canonical form.
package struct RequestObject {
    static let empty = RequestObject()

    private static let nameListLimit = 10_000
    private static let variableNameLimit = 32_768

    private let bytes: [UInt8]
    private let members: [JSONScanner.Member]
    private let shape: Shape
    /// Prefix of the properties' names in messages: empty, or for example "changeset.".
    private let path: String

    package init(_ bytes: [UInt8], shape: Shape, depth: Int, path: String = "") throws(Problem) {
        do {
            self.members = try JSONScanner.topLevelMembers(of: bytes, limits: JSONLimits(depth: depth))
        } catch {
            throw Self.malformed(error)
        }
        self.bytes = bytes
        self.path = path
        self.shape = shape
        guard shape.isClosed else { return }
        let known = shape.properties
        for member in self.members where !known.contains(where: { $0.name == member.key }) {
            let names = known.map { "'\($0.name)'" }.joined(separator: ", ")
            let advice = known.isEmpty ? "This request takes no fields" : "Use one of \(names)"
            throw .invalid("Unknown field \(Problem.quoted(path + member.key)). \(advice)")
        }
    }

    private init() { (self.bytes, self.members, self.shape, self.path) = ([], [], .anything, "") }

    package static func malformed(_ error: JSONError) -> Problem {
        .invalid("The body is malformed at line \(error.line), column \(error.column): \(error.message)")
    }

    // MARK: Members

    /// The byte range of a property's value; nil if it is absent or null.
    private func range(_ name: String) -> Range<Int>? {
        for member in self.members where member.key == name {
            return self.bytes[member.value.lowerBound] == UInt8(ascii: "n") ? nil : member.value
        }
        return nil
    }

    package func has(_ name: String) -> Bool { self.range(name) != nil }

    /// The text of an object as it was sent; nil if it is absent, null or something else.
    package func json(_ name: String) -> [UInt8]? {
        guard let range = self.range(name), self.bytes[range.lowerBound] == UInt8(ascii: "{") else { return nil }
        return Array(self.bytes[range])
    }

    private func mismatch(_ expected: String, _ name: String, _ range: Range<Int>?) -> Problem {
        guard let range else { return .invalid("The field '\(self.path)\(name)' is required, and must be \(expected)") }
        let found = Self.kind(of: self.bytes[range.lowerBound])
        return .invalid("'\(self.path)\(name)' must be \(expected), not \(found)")
    }

    /// What was read, unless it is required and absent.
    func present<Value>(_ value: Value?, _ name: String, _ expected: String, isRequired: Bool) throws(Problem) -> Value?
    {
        if isRequired, value == nil { throw self.mismatch(expected, name, nil) }
        return value
    }

    private static func kind(of first: UInt8) -> String {
        switch first {
        case UInt8(ascii: "{"): "an object"
        case UInt8(ascii: "["): "an array"
        case UInt8(ascii: "\""): "a string"
        case UInt8(ascii: "t"), UInt8(ascii: "f"): "a boolean"
        case UInt8(ascii: "n"): "null"
        default: "a number"
        }
    }

    // MARK: Scalars

    package func string(_ name: String) throws(Problem) -> String? {
        guard let range = self.range(name) else { return nil }
        guard let text = self.string(in: range) else { throw self.mismatch("a string", name, range) }
        return text
    }

    /// A string that must be there and must not be empty.
    package func requiredString(_ name: String) throws(Problem) -> String {
        guard let text = try self.string(name) else { throw self.mismatch("a string", name, nil) }
        guard !text.isEmpty else {
            throw .invalid("The field '\(self.path)\(name)' must not be empty")
        }
        return text
    }

    private func string(in range: Range<Int>) -> String? {
        guard self.bytes[range.lowerBound] == UInt8(ascii: "\"") else { return nil }
        let content = self.bytes[range.lowerBound + 1..<range.upperBound - 1]
        if !content.contains(UInt8(ascii: "\\")) { return String(decoding: content, as: UTF8.self) }
        // The scanner has accepted these bytes, so the parser does.
        return (try? JSONParser.parse(self.bytes[range]))?.stringValue
    }

    package func bool(_ name: String) throws(Problem) -> Bool? {
        guard let range = self.range(name) else { return nil }
        switch self.bytes[range.lowerBound] {
        case UInt8(ascii: "t"): return true
        case UInt8(ascii: "f"): return false
        default: throw self.mismatch("a boolean", name, range)
        }
    }

    /// An integer inside `bounds`.
    package func integer<Number: FixedWidthInteger>(
        _ name: String,
        in bounds: ClosedRange<Number> = Number.min...Number.max
    ) throws(Problem) -> Number? {
        guard let range = self.range(name) else { return nil }
        var expected: String { "an integer from \(bounds.lowerBound) to \(bounds.upperBound)" }
        guard Self.kind(of: self.bytes[range.lowerBound]) == "a number" else {
            throw self.mismatch(expected, name, range)
        }
        guard
            let value = (try? JSONParser.parse(self.bytes[range]))?.int64Value,
            let number = Number(exactly: value), bounds.contains(number)
        else {
            let found = Problem.quoted(String(decoding: self.bytes[range].prefix(64), as: UTF8.self))
            throw .invalid("'\(self.path)\(name)' must be \(expected), not \(found)")
        }
        return number
    }

    package func requiredInteger<Number: FixedWidthInteger>(
        _ name: String,
        in bounds: ClosedRange<Number>
    ) throws(Problem) -> Number {
        guard let number = try self.integer(name, in: bounds) else {
            throw self.mismatch("an integer from \(bounds.lowerBound) to \(bounds.upperBound)", name, nil)
        }
        return number
    }

    /// A key, which is a string of digits.
    package func key(_ name: String) throws(Problem) -> Key? {
        guard let range = self.range(name) else { return nil }
        guard let text = self.string(in: range) else {
            throw self.mismatch("a key (a string of digits)", name, range)
        }
        return try Call.key(text, name: self.path + name)
    }

    // MARK: Lists and objects

    /// An array of strings.
    package func strings(_ name: String, limit: Int = nameListLimit) throws(Problem) -> [String]? {
        guard let range = self.range(name) else { return nil }
        guard let elements = (try? JSONParser.parse(self.bytes[range]))?.arrayValue else {
            throw self.mismatch("an array of strings", name, range)
        }
        guard elements.count <= limit else {
            throw .invalid("'\(self.path)\(name)' must have at most \(limit) elements, not \(elements.count)")
        }
        var strings: [String] = []
        strings.reserveCapacity(elements.count)
        for element in elements {
            guard let text = element.stringValue else {
                throw .invalid("'\(self.path)\(name)' must be an array of strings, but it contains \(element.kindName)")
            }
            strings.append(text)
        }
        return strings
    }

    /// An array of what `read` accepts.
    func elements<Element>(_ name: String, limit: Int, read: (JSONValue) -> Element?) throws(Problem) -> [Element]? {
        guard let range = self.range(name) else { return nil }
        guard let values = try self.value(name)?.arrayValue else { throw self.mismatch("an array", name, range) }
        guard values.count <= limit else {
            throw .invalid("'\(self.path)\(name)' must have at most \(limit) elements, not \(values.count)")
        }
        let elements = values.compactMap(read)
        guard elements.count == values.count else {
            throw .invalid("'\(self.path)\(name)' has an element of the wrong type")
        }
        return elements
    }

    /// An array of objects.
    package func objects(_ name: String, limit: Int) throws(Problem) -> [RequestObject]? {
        guard let range = self.range(name) else { return nil }
        guard let elements = (try? JSONParser.parse(self.bytes[range]))?.arrayValue else {
            throw self.mismatch("an array of objects", name, range)
        }
        guard elements.count <= limit else {
            throw .invalid("'\(self.path)\(name)' must have at most \(limit) elements, not \(elements.count)")
        }
        let shape = self.shape.element(name)
        var objects: [RequestObject] = []
        for (position, element) in elements.enumerated() {
            guard case .object = element else {
                throw .invalid("'\(self.path)\(name)' must be an array of objects, but it contains \(element.kindName)")
            }
            objects.append(try self.inner(element.serialized(), shape: shape, named: "\(name)[\(position)]"))
        }
        return objects
    }

    package func object(_ name: String) throws(Problem) -> RequestObject? {
        guard let range = self.range(name) else { return nil }
        guard self.bytes[range.lowerBound] == UInt8(ascii: "{") else {
            throw self.mismatch("an object", name, range)
        }
        return try self.inner(Array(self.bytes[range]), shape: self.shape.element(name), named: name)
    }

    private func inner(_ bytes: [UInt8], shape: Shape, named name: String) throws(Problem) -> RequestObject {
        try RequestObject(bytes, shape: shape, depth: JSONLimits.deepest, path: "\(self.path)\(name).")
    }

    package func requiredObject(_ name: String) throws(Problem) -> RequestObject {
        guard let object = try self.object(name) else { throw self.mismatch("an object", name, nil) }
        return object
    }

    // MARK: Variables

    /// Any JSON value as a tree; nil if it is absent or null.
    package func value(_ name: String) throws(Problem) -> JSONValue? {
        guard let range = self.range(name) else { return nil }
        do {
            return try JSONParser.parse(self.bytes[range], limits: JSONLimits(depth: JSONLimits.deepest))
        } catch {
            throw Self.malformed(error)
        }
    }

    /// Any JSON value but null, in canonical form but for the points that are kept.
    package func requiredValue(_ name: String) throws(Problem) -> [UInt8] {
        guard let range = self.range(name) else { throw self.mismatch("a value", name, nil) }
        return self.stored(self.bytes[range])
    }

    private func stored(_ written: ArraySlice<UInt8>) -> [UInt8] {
        CanonicalJSON.textKeepingPoints(written)
    }

    /// An object of variables, each value in canonical form but for the points that are kept.
    package func namedValues(_ name: String, isRequired: Bool) throws(Problem) -> [(name: String, value: [UInt8])] {
        guard let range = self.range(name) else {
            if isRequired { throw self.mismatch("an object", name, nil) }
            return []
        }
        guard self.bytes[range.lowerBound] == UInt8(ascii: "{") else {
            throw self.mismatch("an object", name, range)
        }
        let document = Array(self.bytes[range])
        let members: [JSONScanner.Member]
        do {
            members = try JSONScanner.topLevelMembers(of: document, limits: JSONLimits(depth: JSONLimits.deepest))
        } catch {
            throw Self.malformed(error)
        }
        var entries: [(name: String, value: [UInt8])] = []
        entries.reserveCapacity(members.count)
        for member in members {
            guard !member.key.isEmpty, member.key.utf8.count <= Self.variableNameLimit else {
                throw .invalid(
                    "The names in '\(self.path)\(name)' must have 1 to \(Self.variableNameLimit) bytes, not "
                        + "\(member.key.utf8.count)"
                )
            }
            entries.append((member.key, self.stored(document[member.value])))
        }
        return entries
    }
}
