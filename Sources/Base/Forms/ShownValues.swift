package import JSON

/// What the variables hold for the visible fields of a form. A client names it as the version that its user has seen,
/// so unlike a hash of the variables it must reveal nothing else.
///
/// It is nested like the variables. A dynamic list is an array, and a field is a string with its value's JSON.
package struct ShownValues: Sendable, Equatable {
    package private(set) var json: JSONValue

    package init(_ json: JSONValue = .object(JSONObject())) { self.json = json }

    mutating func set(_ path: [String], to value: JSONValue) { self.json.set(path[...], to: value) }

    /// With the fields that only `other` has. Both must come from the same variables.
    package func adding(_ other: ShownValues) -> ShownValues { ShownValues(Self.union(self.json, other.json)) }

    /// The place of a field that both have with different values, or of a list with another number of rows.
    package func firstChange(since earlier: ShownValues) -> String? {
        Self.firstChange(earlier.json, self.json)?.joined(separator: ".")
    }

    private static func union(_ one: JSONValue, _ other: JSONValue) -> JSONValue {
        if let rows = one.arrayValue, let more = other.arrayValue { return .array(zip(rows, more).map(Self.union)) }
        guard var object = one.objectValue, let more = other.objectValue else { return one }
        for member in more.members {
            object.set(member.key, object[member.key].map { Self.union($0, member.value) } ?? member.value)
        }
        return .object(object)
    }

    private static func firstChange(_ before: JSONValue, _ now: JSONValue) -> [String]? {
        if let old = before.arrayValue, let rows = now.arrayValue {
            guard old.count == rows.count else { return [] }
            for index in rows.indices {
                if let place = Self.firstChange(old[index], rows[index]) { return [String(index)] + place }
            }
            return nil
        }
        guard let old = before.objectValue, let object = now.objectValue else { return before == now ? nil : [] }
        for member in object.members {
            if let place = old[member.key].flatMap({ Self.firstChange($0, member.value) }) {
                return [member.key] + place
            }
        }
        return nil
    }
}
