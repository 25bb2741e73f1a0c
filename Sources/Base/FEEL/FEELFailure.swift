/// Why the result of an expression, or a part of it, is null although no operand was. A null that the expression has
/// handled, as `get or else` and `= null` do, is no failure.
package struct FEELFailure: Sendable, Equatable {
    package enum Kind: Sendable {
        /// An operation is not defined for values that are there, or a function does not exist.
        case error
        /// A variable or an entry of a context does not exist. It may be misspelled, or optional.
        case missing
    }

    package enum Step: Sendable, Equatable {
        case key(String)
        /// From 0.
        case index(Int)
    }

    package let kind: Kind
    /// Has types, and names from the expression's text, but never a value.
    package let reason: String
    /// The text of the expression.
    package let source: String
    /// Where in the result the null is; empty if the result itself is null.
    package var path: [Step] = []
    /// What in the host's model has the expression, such as a decision, and where in that it is.
    package var owner: String?
    package var part: String?

    /// The path as FEEL writes it, like `lines[2].price`.
    package var place: String {
        self.path.reduce("") { text, step in
            switch step {
            case .key(let key): text.isEmpty ? key : "\(text).\(key)"
            case .index(let index): "\(text)[\(index + 1)]"
            }
        }
    }

    /// The same, as far as the expression itself names the keys. Further ones may come from values.
    package var writtenPlace: String {
        var named = self
        named.path = Array(
            self.path.prefix { step in
                if case .key(let key) = step { self.source.firstRange(of: key) != nil } else { true }
            }
        )
        return named.place
    }
}

extension Evaluator {
    /// What an operation is that is not defined for these operands: nothing if one is null, for null in gives null out.
    static func fault(_ operands: FEELValue...) -> FEELFailure.Kind? {
        operands.contains(where: \.isNull) ? nil : .error
    }

    /// The same for a function. A list with a null counts as null. So do an empty list and a blank text as the first
    /// argument, because that is how many files spell a missing value.
    static func fault(arguments: [FEELValue]) -> FEELFailure.Kind? {
        if let first = arguments.first, first.isBlank { return nil }
        for argument in arguments {
            if argument.isNull { return nil }
            if case .list(let elements) = argument, elements.contains(where: \.isNull) { return nil }
        }
        return .error
    }
}

extension FEELValue {
    var isBlank: Bool {
        switch self {
        case .null: true
        case .string(let text): text.utf8.allSatisfy { $0 <= 0x20 }
        case .list(let elements): elements.isEmpty
        default: false
        }
    }

    /// Whether it is null, or has a null at any depth.
    package var holdsNull: Bool { self.pathToNull(named: nil) != nil }

    /// - Parameter name: the key that the null must have; nil for any null.
    func pathToNull(named name: String?) -> [FEELFailure.Step]? {
        switch self {
        case .null: return name == nil ? [] : nil
        case .list(let elements):
            for (index, element) in elements.enumerated() {
                if let rest = element.pathToNull(named: name) { return [.index(index)] + rest }
            }
        case .context(let context):
            for entry in context.entries {
                if entry.value.isNull, entry.key == name { return [.key(entry.key)] }
                if let rest = entry.value.pathToNull(named: name) { return [.key(entry.key)] + rest }
            }
        default: break
        }
        return nil
    }
}
