import JSON

/// The data that a section sees.
final class Scope {
    /// In the innermost list, counting from 1.
    typealias Place = (position: Int, count: Int)

    private let value: JSONValue
    private let formatter: ValueFormatter
    private let outer: Scope?
    private let place: Place?
    /// For an item of a list: the names that any of its items has.
    private let siblingNames: Set<String>

    init(
        _ value: JSONValue,
        formatter: ValueFormatter,
        outer: Scope? = nil,
        place: Place? = nil,
        siblingNames: Set<String> = []
    ) {
        self.value = value
        self.formatter = formatter
        self.outer = outer
        self.place = place
        self.siblingNames = siblingNames
    }

    func inner(_ value: JSONValue) -> Scope { Scope(value, formatter: formatter, outer: self, place: place) }

    func inner(items: [JSONValue]) -> [Scope] {
        let names = Set(items.lazy.flatMap { $0.objectValue?.keys ?? [] })
        return items.enumerated().map { index, item in
            Scope(item, formatter: formatter, outer: self, place: (index + 1, items.count), siblingNames: names)
        }
    }

    static func isSet(_ value: JSONValue) -> Bool {
        switch value {
        case .null: false
        case .bool(let flag): flag
        case .string(let text): !text.isEmpty
        case .array(let items): !items.isEmpty
        case .number, .object: true
        }
    }

    func evaluate(_ expression: TagExpression) throws(TagMistake) -> JSONValue {
        switch expression {
        case .literal(let value): return value
        case .field(let names):
            if let value = find(names) { return value }
            let name = expression.subject
            throw TagMistake(
                "the field \(quoted(name)) is missing. Add it to the data, or test for it with {{#has(\(name))}}"
            )
        case .call(let function, let arguments): return try call(function, arguments)
        }
    }

    /// The first name is looked up from the inside out; the others only in what it has found. A name that other items
    /// of a list have is missing in this one, so that a line without a note does not show the note of its order.
    private func find(_ names: [String]) -> JSONValue? {
        guard let first = names.first else { return value }
        guard let start = value.objectValue?[first] else {
            return siblingNames.contains(first) ? nil : outer?.find(names)
        }
        return names.dropFirst().reduce(Optional(start)) { $0?.objectValue?[$1] }
    }

    private func call(_ function: TagExpression.Function, _ arguments: [TagExpression]) throws(TagMistake) -> JSONValue
    {
        switch function {
        case .has:
            guard case .field(let names) = arguments[0] else { return .bool(true) }
            return .bool(find(names).map(Self.isSet) ?? false)
        case .count:
            let list = try evaluate(arguments[0])
            guard let items = list.isNull ? [] : list.arrayValue else {
                throw TagMistake("\(quoted(arguments[0].subject)) is \(list.kindName), but count needs a list")
            }
            return .count(items.count)
        case .position, .first, .last:
            guard let place else { throw TagMistake("\(function.example) works only in the section of a list") }
            if function == .position { return .count(place.position) }
            return .bool(place.position == (function == .first ? 1 : place.count))
        case .number, .money, .percent, .date, .time:
            let values = try arguments.map(evaluate)
            if values[0].isNull { return .null }
            return .string(try formatter.format(values, as: function, subject: arguments[0].subject))
        }
    }
}
