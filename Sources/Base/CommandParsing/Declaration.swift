/// What help says about an argument, option or flag.
package struct ArgumentHelp: Sendable, ExpressibleByStringInterpolation {
    enum Visibility { case shown, hidden, `private` }

    let abstract: String
    let valueName: String?
    private(set) var visibility = Visibility.shown
    private(set) var annotations: [any Sendable] = []
    private(set) var range: ClosedRange<Int>?

    package init(_ abstract: String, valueName: String? = nil) {
        self.abstract = abstract
        self.valueName = valueName
    }

    package init(stringLiteral abstract: String) { self.init(abstract) }

    private init(visibility: Visibility) {
        self.init("")
        self.visibility = visibility
    }

    /// The same help, with a value that the program reads back from ``OptionSummary``. The parser ignores it.
    package func annotated(_ annotation: any Sendable) -> ArgumentHelp {
        var help = self
        help.annotations.append(annotation)
        return help
    }

    /// The same help, for an option of type `Int` that refuses other values. The text does not change.
    package func within(_ range: ClosedRange<Int>?) -> ArgumentHelp {
        var help = self
        help.range = range
        return help
    }

    /// Listed only by `--help-hidden`.
    package static let hidden = ArgumentHelp(visibility: .hidden)
    /// Listed by no page of help.
    package static let `private` = ArgumentHelp(visibility: .private)
}

/// How the names of an option or flag follow from its property's name.
package struct NameSpecification: Sendable, ExpressibleByArrayLiteral {
    private enum Rule {
        case long, short
        case spelled(String)
    }

    private let rules: [Rule]

    private init(rules: [Rule]) { self.rules = rules }

    package init(arrayLiteral elements: NameSpecification...) { self.init(rules: elements.flatMap(\.rules)) }

    /// `--dry-run` for `dryRun`.
    package static let long = NameSpecification(rules: [.long])
    /// `-d` for `dryRun`.
    package static let short = NameSpecification(rules: [.short])
    package static let shortAndLong = NameSpecification(rules: [.long, .short])

    package static func customLong(_ name: String) -> NameSpecification { .spelled("--" + name) }

    static func spelled(_ name: String) -> NameSpecification { NameSpecification(rules: [.spelled(name)]) }

    /// The names, with their dashes.
    func names(for property: String) -> [String] {
        rules.map { rule in
            switch rule {
            case .long: "--" + property.hyphenated
            case .short: "-" + property.prefix(1)
            case .spelled(let name): name
            }
        }
    }
}

/// What a shell offers as a value.
package enum CompletionKind: Sendable, Equatable {
    case file(extensions: [String] = [])
    case directory
    case list([String])
}

/// Which word an option takes as its value.
package enum ValueParsing: Sendable {
    /// The next word, unless that looks like an option.
    case next
    /// The next word, even if it starts with a dash.
    case unconditional
}

/// Where a property's value is kept.
///
/// Reflection can read properties but not write them, so the parser writes through this reference. It does so only
/// before it hands out the command, and an assignment replaces the cell. So commands are values, safe to share.
final class Cell<Value> {
    var value: Value?

    init(_ value: Value?) { self.value = value }

    var parsedValue: Value {
        guard let value else { preconditionFailure("This argument has no value yet. Create its command with parse().") }
        return value
    }
}

/// What a property wrapper says about its property, and the way to fill it.
final class Declaration {
    enum Kind: String { case positional, option, flag }

    /// Stores a word. Returns false, or throws, if the word is not a value of the property's type.
    typealias Store = (_ word: String, _ isFirst: Bool) throws -> Bool

    let kind: Kind
    let name: NameSpecification
    let parsing: ValueParsing
    let help: ArgumentHelp
    let completion: CompletionKind?
    /// Whether a flag also has a name that starts with `--no-`.
    var isInvertible = false
    private(set) var isOptional = true
    private(set) var isRepeating = false
    private(set) var defaultText: String?
    private(set) var allValues: [String] = []
    private(set) var store: Store = { _, _ in true }

    init(
        _ kind: Kind,
        _ name: NameSpecification = [],
        _ parsing: ValueParsing = .next,
        _ help: ArgumentHelp?,
        _ completion: CompletionKind? = nil
    ) {
        self.kind = kind
        self.name = name
        self.parsing = parsing
        self.help = help ?? ""
        self.completion = completion
    }

    /// A cell in which the last word wins. Without an initial value, a word is required.
    func cell<Value>(_ initial: Value?, convert: @escaping (String) throws -> Value?) -> Cell<Value> {
        let cell = Cell(initial)
        isOptional = initial != nil
        store = { word, _ in
            guard let value = try convert(word) else { return false }
            cell.value = value
            return true
        }
        return cell
    }

    /// A cell that is nil unless a word is given.
    func optionalCell<Value>(convert: @escaping (String) throws -> Value?) -> Cell<Value?> {
        cell(.some(nil)) { word in try convert(word).map(Optional.some) }
    }

    /// A cell that collects words, which replace the initial values. Without those, a word is required.
    func listCell<Element>(_ initial: [Element]?, convert: @escaping (String) throws -> Element?) -> Cell<[Element]> {
        let cell = Cell(initial)
        isOptional = initial != nil
        isRepeating = true
        store = { word, isFirst in
            guard let element = try convert(word) else { return false }
            if isFirst { cell.value = [] }
            cell.value?.append(element)
            return true
        }
        return cell
    }

    /// Notes the defaults and the possible values for help, and returns the conversion of a word.
    func describe<Value: ExpressibleByArgument>(defaults: [Value]) -> (String) -> Value? {
        allValues = Value.allValueStrings
        if !defaults.isEmpty { defaultText = defaults.map(\.defaultValueDescription).joined(separator: ", ") }
        return { Value(argument: $0) }
    }
}

/// A property wrapper that takes words of the command line.
protocol DeclaredProperty {
    var declaration: Declaration { get }
}

extension String {
    /// `dry-run` for `dryRun`, and `max-http-size` for `maxHTTPSize`.
    var hyphenated: String {
        let letters = Array(self)
        var text = ""
        for (index, letter) in letters.enumerated() {
            if index > 0, letter.isUppercase {
                let endsAcronym = index + 1 < letters.count && letters[index + 1].isLowercase
                if !letters[index - 1].isUppercase || endsAcronym { text += "-" }
            }
            text += letter.lowercased()
        }
        return text
    }
}
