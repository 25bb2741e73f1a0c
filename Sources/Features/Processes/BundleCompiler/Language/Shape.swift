import BPMNModel
import BPMNParsing
import JSONSchema
import JobSchema

/// The allowed form of a value in a bundle. Both the checks and the JSON Schema are derived from it.
indirect enum Shape: Sendable {
    case anything
    /// Any scalar but null.
    case text
    case boolean
    case integer(ClosedRange<Int64>)
    case number(ClosedRange<Int64>)
    case pattern(TextPattern)
    case words([String])
    /// This scalar, or an expression in its place.
    case computed(Shape)
    /// Never empty.
    case list(Shape)
    case map(keys: TextPattern?, Shape)
    case object([Field])
    /// Of these at most one is a scalar, one a list and one a mapping.
    case either([Shape])
    case step

    static let steps = Shape.list(.step)
    static let duration = Shape.pattern(.duration)

    /// Its name in findings.
    var phrase: String {
        switch self {
        case .anything: "a value"
        case .text: "a text"
        case .boolean: "true or false"
        case .integer(let range): "a whole number from \(range.lowerBound) to \(range.upperBound)"
        case .number(let range): "a number from \(range.lowerBound) to \(range.upperBound)"
        case .pattern(let pattern): pattern.phrase
        case .words(let words): "one of " + words.map { "'\($0)'" }.joined(separator: ", ")
        case .computed(let shape): shape.phrase
        case .list(.step): "a list of steps"
        case .list: "a list"
        case .map, .object: "keys with values"
        case .either(let shapes):
            // The phrase for an expression already names what it stands for.
            shapes.map(\.phrase).filter { own in !shapes.contains { $0.phrase.hasPrefix("\(own), or ") } }
                .joined(separator: ", or ")
        case .step: "a step"
        }
    }
}

/// A key of a mapping.
struct Field: Sendable {
    var name: String
    var shape: Shape
    /// The description that editors show.
    var about: String?
    /// Of the fields with this mark, one has to be there. A field that is required has its own name here.
    var group: String?

    init(_ name: String, _ shape: Shape, _ about: String? = nil, group: String? = nil) {
        self.name = name
        self.shape = shape
        self.about = about
        self.group = group
    }

    var required: Field { Field(self.name, self.shape, self.about, group: self.name) }
}

extension [Field] {
    /// The lists of names of which one each has to be there.
    var requirements: [[String]] {
        var groups: [String] = []
        for group in self.compactMap(\.group) where !groups.contains(group) { groups.append(group) }
        return groups.map { group in self.filter { $0.group == group }.map(\.name) }
    }
}

/// Texts of a certain form.
struct TextPattern: Sendable {
    var phrase: String
    var advice: String
    /// For editors; it may let more through than `matches`.
    var regularExpression: String
    /// Texts of this form that editors offer.
    var completions: [String] = []
    var matches: @Sendable (String) -> Bool

    static let duration = TextPattern(
        phrase: "a duration",
        advice: "Write it like 500ms, 30s, 5m, 1h30m, 2d or PT30S, up to 365 days.",
        regularExpression: "^(([0-9]+([.][0-9]+)?(ms|s|m|h|d))+|[Pp][0-9.WDTHMSwdthms]+)$"
    ) { DurationText.milliseconds($0) != nil }

    static let expression = TextPattern(
        phrase: "keys with values, or an expression",
        advice: "Write it like {key: value}, or begin it with '='.",
        regularExpression: "^="
    ) { $0.hasPrefix("=") }

    static let inputType = TextPattern(
        phrase: "a type",
        advice: "Use one of \(InputType.listed), or a data type like customer or customer@3.",
        regularExpression: "^[A-Za-z][A-Za-z0-9._-]{0,127}(@[0-9]+)?$",
        completions: InputType.allCases.map(\.rawValue)
    ) { TypeName($0) != nil }

    static let accepted: TextPattern = {
        let names = WarningName.allCases.map(\.rawValue)
        return TextPattern(
            phrase: "a name like paging, or missing-field:note for one field",
            advice: "Use one of \(names.joined(separator: ", ")).",
            regularExpression: "^(\(names.joined(separator: "|")))(:.+)?$",
            completions: names
        ) { WarningName(entry: $0) != nil && !$0.hasSuffix(":") }
    }()

    static let bundleName = Self.word("a name", "letters, digits, '-' and '_'", others: "_-", length: 128)
    static let label = Self.word("a label", "letters, digits, '.', '-' and '_'", others: "._-", length: 64)

    static let variable: TextPattern = {
        var pattern = Self.word("a name for expressions", "letters, digits and '_'", others: "_", length: 64)
        pattern.advice += " Words of FEEL, like 'in' or 'return', cannot be names."
        let isWord = pattern.matches
        pattern.matches = { isWord($0) && BPMNParser.isVariableName($0) }
        return pattern
    }()

    /// Workers may throw any code, so little is asked.
    static let code = TextPattern(
        phrase: "an error code",
        advice: "Write it like HTTP_404: up to 64 letters, digits, '.', '-' and '_'.",
        regularExpression: "^[A-Za-z][A-Za-z0-9._-]{0,63}$",
        matches: Self.label.matches
    )

    static let codePattern = TextPattern(
        phrase: "an error code, or its beginning and '*'",
        advice: "Write it like HTTP_404 or HTTP_5*.",
        regularExpression: "^[A-Za-z][A-Za-z0-9._-]{0,63}[*]?$"
    ) { Self.code.matches($0.hasSuffix("*") ? String($0.dropLast()) : $0) }

    private static func word(_ phrase: String, _ parts: String, others: String, length: Int) -> TextPattern {
        TextPattern(
            phrase: phrase,
            advice: "Use up to \(length) \(parts), and begin with a letter.",
            regularExpression: "^[A-Za-z][A-Za-z0-9\(others)]{0,\(length - 1)}$"
        ) { text in
            text.utf8.count <= length && text.first?.isLetter ?? false
                && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || others.contains($0)) }
        }
    }
}
