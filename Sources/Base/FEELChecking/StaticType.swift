package import FEEL

/// What is known of a value before the expression runs. Every value may also be null.
package struct StaticType: Sendable {
    /// The types that it may have.
    package struct Kinds: OptionSet, Sendable, Hashable {
        package let rawValue: UInt16

        package init(rawValue: UInt16) { self.rawValue = rawValue }

        package static let number = Kinds(rawValue: 1)
        package static let string = Kinds(rawValue: 2)
        package static let boolean = Kinds(rawValue: 4)
        package static let date = Kinds(rawValue: 8)
        package static let time = Kinds(rawValue: 16)
        package static let dateTime = Kinds(rawValue: 32)
        package static let days = Kinds(rawValue: 64)
        package static let months = Kinds(rawValue: 128)
        package static let list = Kinds(rawValue: 256)
        package static let context = Kinds(rawValue: 512)
        package static let range = Kinds(rawValue: 1_024)
        package static let function = Kinds(rawValue: 2_048)

        package static let duration: Kinds = [.days, .months]
        package static let temporal: Kinds = [.date, .time, .dateTime, .duration]
        package static let all = Kinds(rawValue: 4_095)
    }

    private indirect enum Detail {
        case element(StaticType)
        case entries(NameScope)
        case parameters([String])
    }

    /// Empty for null, which fits everywhere.
    package private(set) var kinds: Kinds
    private var detail: Detail?
    /// How many lists and contexts are known inside each other. It is bounded, because they are released recursively.
    private var depth = 0

    package init(_ kinds: Kinds) { self.kinds = kinds }

    private init(_ kinds: Kinds, _ detail: Detail, around depth: Int) {
        self.kinds = kinds
        guard depth < 16 else { return }
        self.detail = detail
        self.depth = depth + 1
    }

    package static let any = StaticType(.all)

    package static func list(of element: StaticType) -> StaticType {
        StaticType(.list, .element(element), around: element.depth)
    }

    package static func context(_ entries: NameScope) -> StaticType {
        StaticType(.context, .entries(entries), around: entries.types.values.map(\.depth).max() ?? 0)
    }

    /// Any value. If it is a context, it probably has these entries.
    package static func any(withEntries names: some Sequence<String>) -> StaticType {
        var entries = NameScope()
        entries.declare(names)
        return .any(with: entries)
    }

    package static func any(with entries: NameScope) -> StaticType {
        StaticType(.all, .entries(entries), around: entries.types.values.map(\.depth).max() ?? 0)
    }

    /// A context that has no other entries.
    package static func context(only entries: [String: StaticType]) -> StaticType {
        .context(NameScope(entries, others: nil))
    }

    package static func function(_ parameters: [String]) -> StaticType {
        StaticType(.function, .parameters(parameters), around: 0)
    }

    static func range(of element: StaticType) -> StaticType {
        StaticType(.range, .element(element), around: element.depth)
    }

    /// Of a list or range.
    package var element: StaticType { if case .element(let type)? = self.detail { type } else { .any } }
    package var entries: NameScope? { if case .entries(let scope)? = self.detail { scope } else { nil } }
    var parameters: [String]? { if case .parameters(let names)? = self.detail { names } else { nil } }

    /// The type after the value was kept in a variable, where dates, times and durations are text. Of what is inside,
    /// only the entries of a context stay known.
    package var stored: StaticType {
        guard self.kinds.isDisjoint(with: [.range, .function]), !self.kinds.isEmpty else { return .any }
        if self.kinds == .context, var entries = self.entries {
            entries.types = entries.types.mapValues { $0.kinds == .context ? StaticType(.context) : $0.stored }
            return .context(entries)
        }
        let isTemporal = !self.kinds.isDisjoint(with: .temporal)
        return StaticType(isTemporal ? self.kinds.subtracting(.temporal).union(.string) : self.kinds)
    }

    package func union(_ other: StaticType) -> StaticType {
        self.kinds.isEmpty ? other : other.kinds.isEmpty ? self : StaticType(self.kinds.union(other.kinds))
    }

    func mayBe(_ kinds: Kinds) -> Bool { self.kinds.isEmpty || !self.kinds.isDisjoint(with: kinds) }
}

extension StaticType.Kinds {
    private static let names: [(kinds: Self, word: Substring, phrase: String)] = [
        (.number, "number", "a number"), (.string, "string", "a text"), (.boolean, "boolean", "a boolean"),
        (.date, "date", "a date"), (.time, "time", "a time"), (.dateTime, "dateTime", "a date and time"),
        (.duration, "duration", "a duration"), (.list, "list", "a list"), (.context, "context", "a context"),
        (.range, "range", "a range"), (.function, "function", "a function"),
    ]

    /// Reads the types in the signature of a built-in function.
    init(signature text: Substring) {
        let words = text.split(separator: "/")
        self = words.isEmpty ? .all : Self(Self.names.filter { words.contains($0.word) }.map(\.kinds))
    }

    package init(of value: FEELValue) {
        self =
            switch value {
            case .null: []
            case .number: .number
            case .string: .string
            case .boolean: .boolean
            case .date: .date
            case .time: .time
            case .dateTime: .dateTime
            case .daysTimeDuration: .days
            case .yearsMonthsDuration: .months
            case .list: .list
            case .context: .context
            case .range: .range
            case .function: .function
            }
    }

    var phrase: String {
        if self == .days || self == .months { return "a duration in \(self == .days ? "days and time" : "months")" }
        let phrases = Self.names.filter { !self.isDisjoint(with: $0.kinds) }.map(\.phrase)
        return phrases.count > 4 ? "any value" : phrases.joined(separator: " or ")
    }
}
