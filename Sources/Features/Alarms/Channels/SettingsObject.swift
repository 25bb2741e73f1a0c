import JSON

/// A JSON object of settings, from which they are taken one by one. Errors never quote a value: it may be a secret.
struct SettingsObject {
    private var rest: JSONObject
    private let place: String

    init(_ value: JSONValue, place: String) throws {
        guard let object = value.objectValue else {
            throw ChannelFailure("An object is required as \(place), not \(value.kindName)")
        }
        rest = object
        self.place = place
    }

    /// - Parameter read: returns nil for a value that is not as expected.
    mutating func take<Value>(_ name: String, _ expected: String, _ read: (JSONValue) -> Value?) throws -> Value? {
        guard let value = rest.remove(name) else { return nil }
        guard let result = read(value) else { throw ChannelFailure("'\(name)' of \(place) must be \(expected)") }
        return result
    }

    mutating func require<Value>(_ name: String, _ expected: String, _ read: (JSONValue) -> Value?) throws -> Value {
        if let value = try take(name, expected, read) { return value }
        throw ChannelFailure("'\(name)' of \(place) is missing, and must be \(expected)")
    }

    mutating func text(_ name: String) throws -> String? { try take(name, "a line of text") { $0.line() } }

    mutating func number(_ name: String, in range: ClosedRange<Int64> = 1...31_536_000) throws -> Int64? {
        try take(name, "a whole number from \(range.lowerBound) to \(range.upperBound)") { value in
            value.int64Value.flatMap { range.contains($0) ? $0 : nil }
        }
    }

    /// Rejects unknown settings, so that a misspelt one is noticed before an outage.
    func finish() throws {
        guard let name = rest.keys.first else { return }
        throw ChannelFailure("The setting '\(name.prefix(64))' in \(place) is unknown")
    }
}

extension JSONValue {
    /// A text that is not empty, has no control characters and passes the test.
    func line(where isValid: (String) -> Bool = { _ in true }) -> String? {
        guard let text = stringValue, (1...2_048).contains(text.utf8.count) else { return nil }
        return text.utf8.allSatisfy { $0 >= 0x20 } && isValid(text) ? text : nil
    }

    /// One or more of them.
    func lines(where isValid: (String) -> Bool = { _ in true }) -> [String]? {
        let lines = arrayValue?.compactMap { $0.line(where: isValid) } ?? []
        return !lines.isEmpty && lines.count == arrayValue?.count ? lines : nil
    }
}
