import JSON
import StateMachine

/// A statement under construction. Its text has a placeholder for each value.
struct SQLText: Hashable, Sendable {
    private(set) var text = ""
    private(set) var values: [ViewValue] = []

    init(_ text: String = "", _ values: [ViewValue] = []) {
        self.text = text
        self.values = values
    }

    /// Appends SQL that ends with IN, and its list.
    mutating func append(_ sql: String, list: [ViewValue]) {
        self.text += "\(sql)("
        self.append(values: list)
        self.text += ")"
    }

    mutating func append(_ sql: String) { self.text += sql }

    mutating func append(_ other: SQLText) {
        self.text += other.text
        self.values += other.values
    }

    mutating func append(value: ViewValue) {
        self.text += "?"
        self.values.append(value)
    }

    /// Appends the list of an IN: placeholders, or for a longer list one JSON array, which has no length limit and
    /// gives the same statement for every list.
    mutating func append(values: [ViewValue]) {
        guard values.count > Self.placeholderLimit else {
            for (index, value) in values.enumerated() {
                if index > 0 { self.text += "," }
                self.append(value: value)
            }
            return
        }
        self.text += "SELECT value FROM json_each(?)"
        self.values.append(.jsonArray(of: values))
    }

    private static let placeholderLimit = 32
}

extension ViewValue {
    /// The argument from which `json_each` gives the values.
    static func jsonArray(of values: [ViewValue]) -> ViewValue {
        var writer = JSONWriter()
        writer.beginArray()
        for value in values {
            switch value {
            case .null: writer.null()
            case .integer(let number): writer.int(number)
            case .text(let text): writer.string(text)
            }
        }
        writer.endArray()
        return .text(String(decoding: writer.bytes, as: UTF8.self))
    }
}
