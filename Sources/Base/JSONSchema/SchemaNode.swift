import FEEL
import JSON

/// One schema or subschema. Subschemas are positions in `TypeSchema.nodes`.
struct SchemaNode: Sendable {
    /// As it was written, for annotations such as `title`.
    let source: JSONValue
    /// The schema resource that it is part of.
    let resource: Int
    /// In the order of evaluation: those for unevaluated parts come last.
    var keywords: [Keyword] = []
    var hasUnevaluated = false
}

/// Where a `$ref` or `$dynamicRef` leads.
struct SchemaLink: Sendable {
    var target = 0
    /// The anchor by which an outer resource may take the target's place.
    var dynamicAnchor: String?
}

/// The values of `type`.
struct Kinds: OptionSet, Sendable {
    let rawValue: UInt8

    static let null = Kinds(rawValue: 1)
    static let boolean = Kinds(rawValue: 2)
    static let integer = Kinds(rawValue: 4)
    static let fraction = Kinds(rawValue: 8)
    static let string = Kinds(rawValue: 16)
    static let array = Kinds(rawValue: 32)
    static let object = Kinds(rawValue: 64)
    static let number: Kinds = [.integer, .fraction]
    static let all = Kinds(rawValue: 127)

    static let words: [(name: String, kinds: Kinds, phrase: String)] = [
        ("object", .object, "an object"), ("array", .array, "an array"), ("string", .string, "a string"),
        ("number", .number, "a number"), ("integer", .integer, "an integer"), ("boolean", .boolean, "a boolean"),
        ("null", .null, "null"),
    ]

    var phrase: String {
        Self.words.filter { self.contains($0.kinds) && ($0.kinds != .integer || !self.contains(.fraction)) }
            .map(\.phrase).joined(separator: " or ")
    }
}

extension JSONValue {
    var kind: Kinds {
        switch self {
        case .null: .null
        case .bool: .boolean
        case .number(let number): number.int64 != nil || ExactNumber(number).isInteger ? .integer : .fraction
        case .string: .string
        case .array: .array
        case .object: .object
        }
    }
}

enum Keyword: Sendable {
    /// A bound on a number.
    struct Bound: Sendable {
        let rule: String
        let limit: ExactNumber
        let text: String
        let isLower: Bool
        let isExclusive: Bool

        func admits(_ number: ExactNumber) -> Bool {
            number == self.limit ? !self.isExclusive : (self.limit < number) == self.isLower
        }

        var phrase: String {
            let words = self.isExclusive ? ("greater than", "less than") : ("at least", "at most")
            return "be \(self.isLower ? words.0 : words.1) \(self.text.clipped())"
        }
    }

    /// A bound on the characters, items or properties of a value.
    struct Size: Sendable {
        let rule: String
        let kind: Kinds
        let limit: Int
        let isLower: Bool

        func admits(_ count: Int) -> Bool { self.isLower ? count >= self.limit : count <= self.limit }

        var phrase: String {
            let one = self.kind == .string ? "character" : self.kind == .array ? "item" : "property"
            let noun = self.limit == 1 ? one : self.kind == .object ? "properties" : one + "s"
            return "have \(self.isLower ? "at least" : "at most") \(self.limit) \(noun)"
        }
    }

    struct Pattern: Sendable {
        let source: String
        let expression: JavaScriptPattern
    }

    /// `properties`, `patternProperties` and `additionalProperties`.
    struct Members: Sendable {
        /// The node of each name, as a number. This table compares names byte by byte and keeps their order.
        var named = JSONObject()
        var patterns: [(pattern: Pattern, node: Int)] = []
        var additional: Int?

        func node(named name: String) -> Int? { self.named[name]?.int64Value.map { Int($0) } }
    }

    /// The schema `false`.
    case never
    case type(Kinds)
    /// `enum` or `const`.
    indirect case values(rule: String, [JSONValue], identities: Set<[UInt8]>)
    indirect case bound(Bound)
    indirect case multipleOf(ExactNumber, text: String)
    indirect case size(Size)
    indirect case pattern(Pattern)
    case uniqueItems
    /// `required`, or one entry of `dependentRequired`.
    indirect case required([String], when: String?)
    case dependentSchema(String, Int)
    indirect case members(Members)
    case propertyNames(Int)
    case items(prefix: [Int], rest: Int?)
    case contains(Int, ClosedRange<Int>)
    case allOf([Int])
    case anyOf([Int])
    case oneOf([Int])
    case not(Int)
    indirect case condition(Int, then: Int?, else: Int?)
    /// A position in `TypeSchema.links`.
    case reference(Int)
    /// Represents the standard's meta-schema.
    case isSchema(Dialect)
    /// `unevaluatedItems` or `unevaluatedProperties`.
    case unevaluated(Kinds, Int)
}
