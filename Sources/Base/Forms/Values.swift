import Basics
import FEEL
import JSON

extension String {
    /// The names in a key such as `customer.address.city`.
    var segments: [String] {
        self.split(separator: "." as Character, omittingEmptySubsequences: false).map(String.init)
    }
}

extension JSONValue {
    /// A number in the path selects an element of an array.
    subscript(path path: [String]) -> JSONValue? {
        var value = self
        for name in path {
            guard let next = value.index(name).flatMap({ value.arrayValue?[$0] }) ?? value.objectValue?[name] else {
                return nil
            }
            value = next
        }
        return value
    }

    /// Creates the objects on the way.
    mutating func set(_ path: ArraySlice<String>, to value: JSONValue) {
        guard let name = path.first else {
            self = value
            return
        }
        if let index = self.index(name), var items = self.arrayValue {
            self = .null
            items[index].set(path.dropFirst(), to: value)
            self = .array(items)
            return
        }
        var object = self.objectValue ?? JSONObject()
        // Releases the other reference, so that the members are not copied.
        self = .null
        var member = object[name] ?? .null
        object.set(name, .null)
        member.set(path.dropFirst(), to: value)
        object.set(name, member)
        self = .object(object)
    }

    private func index(_ name: String) -> Int? {
        guard let items = self.arrayValue, let index = Int(name), items.indices.contains(index) else { return nil }
        return index
    }

    var json: String { String(decoding: self.serialized(), as: UTF8.self) }

    /// As a person reads it: a string without quotes, and nothing for null.
    var text: String {
        switch self {
        case .null: ""
        case .string(let text): text
        case .array(let items): items.map(\.text).joined(separator: ", ")
        default: self.json
        }
    }

    /// A number, or a string that holds one.
    var decimal: Decimal? { (self.numberValue?.text ?? self.stringValue?.trimmed).flatMap { Decimal($0) } }

    /// All strings in the value.
    var strings: [String] {
        if let text = self.stringValue { return [text] }
        return (self.objectValue?.members.map(\.value) ?? self.arrayValue ?? []).flatMap(\.strings)
    }

    /// A whole number has no exponent, since a variable would take `1e7` for `10000000.0`.
    ///
    /// - Parameter hasPoint: whether a whole number ends in `.0`.
    init(_ number: Decimal, hasPoint: Bool) {
        let plain = CanonicalJSON.number(number.description)
        let text = CanonicalJSON.isPlainInteger(plain) ? plain + (hasPoint ? ".0" : "") : number.description
        self = JSONNumber(text: text).map(JSONValue.number) ?? .null
    }

    /// Dates and durations become ISO 8601 strings.
    init(feel value: FEELValue) {
        switch value {
        case .null, .function, .range: self = .null
        case .boolean(let truth): self = .bool(truth)
        case .number(let number): self = JSONValue(number, hasPoint: false)
        case .string(let text): self = .string(text)
        case .list(let items): self = .array(items.map(JSONValue.init(feel:)))
        case .date(let date): self = .string(date.description)
        case .time(let time): self = .string(time.description)
        case .dateTime(let moment): self = .string(moment.isoText)
        case .daysTimeDuration(let duration): self = .string(duration.description)
        case .yearsMonthsDuration(let duration): self = .string(duration.description)
        case .context(let context):
            var object = JSONObject()
            for entry in context.entries { object.set(entry.key, JSONValue(feel: entry.value)) }
            self = .object(object)
        }
    }

    var feel: FEELValue {
        switch self {
        case .null: .null
        case .bool(let truth): .boolean(truth)
        case .number(let number): Decimal(number.text).map(FEELValue.number) ?? .null
        case .string(let text): .string(text)
        case .array(let items): .list(items.map(\.feel))
        case .object(let object): .context(FEELContext(object.members.map { ($0.key, $0.value.feel) }))
        }
    }
}
