/// A sign that an expression does not fit its data. FEEL goes on with null, so the result may look right and be wrong.
package struct FEELDoubt: Sendable, Equatable {
    /// By the name that a step accepts.
    package enum Kind: String, Sendable, CaseIterable {
        case typeMismatch = "type-mismatch"
        case failedExpression = "failed-expression"
        case unknownName = "unknown-name"
        case hiddenField = "hidden-field"
        case nullOperand = "null-operand"
    }

    package let kind: Kind
    /// Has types and names, but never a value.
    package let reason: String
    /// The field or path that it is about, if there is one.
    package var field: String?
    /// The values that were involved; may be empty.
    package var example = ""
    /// For an unknown name. It is in doubt only if no other value has it.
    package var absence: FEELAbsence?
    /// Whether the expression may have handled the null, as `get or else` does.
    package var isHandled = false
    /// A comparison of different types. A default for it may be there for null only.
    var isKeptWithDefault = false
    /// For texts that were used as they are: the function that gives the value in them.
    var conversion: String?

    package var advice: String {
        if let conversion { return "Convert them with \(conversion)(), or with string() if they are texts" }
        return switch self.kind {
        case .typeMismatch: "Convert one of the values, for example with number() or string()"
        case .failedExpression: "Correct the value or the expression, or give a default with 'get or else'"
        case .unknownName: "Correct the name, or give a default with 'get or else'"
        case .hiddenField: "Rename the entry, or put it after the entries that read the other value"
        case .nullOperand: "Give the operand or the whole result a default with 'get or else'"
        }
    }
}

/// The rules for values (`docs/reference/run-warnings.md`). They apply only if `FEELEnvironment.findsDoubts` is set.
extension Evaluator {
    private static let aggregates: Set = ["sum", "mean", "median", "stddev", "mode", "min", "max"]

    /// Null, because an operation is not defined for these operands. That is an error unless one of them is null.
    mutating func mismatch(
        _ reason: @autoclosure () -> String,
        _ left: FEELValue,
        _ right: FEELValue,
        isComparison: Bool
    ) -> FEELValue {
        self.warn(reason())
        self.raiseMismatch(reason(), left, right, isComparison: isComparison)
        return .null
    }

    mutating func raiseMismatch(
        _ reason: @autoclosure () -> String,
        _ left: FEELValue,
        _ right: FEELValue,
        isComparison: Bool
    ) {
        guard !left.isNull, !right.isNull else { return }
        let reason = reason()
        var doubt = self.environment.findsDoubts ? Evaluator.doubt(.typeMismatch, reason, left, right) : nil
        if isComparison { doubt?.isKeptWithDefault = true }
        self.trail.raise(.error, reason, doubt)
    }

    mutating func raise(_ kind: FEELFailure.Kind, _ reason: String) {
        let isDoubt = kind == .error && self.environment.findsDoubts
        self.trail.raise(kind, reason, isDoubt ? FEELDoubt(kind: .failedExpression, reason: reason) : nil)
    }

    // MARK: - Empty values

    /// After an arithmetic operator has given null. `grams / 1000` loses nothing if `grams` is null.
    ///
    /// - Parameter operands: the last is the right one, and the others make up the left one.
    mutating func noteEmptied(
        _ operation: ArithmeticOperator,
        _ left: FEELValue,
        _ right: FEELValue,
        _ operands: ArraySlice<Operand>
    ) {
        guard self.environment.findsDoubts, left.isNull != right.isNull else { return }
        let sides = (left: operands.dropLast().flatMap(\.reads), right: operands.last?.reads ?? [])
        let (empty, other) = left.isNull ? (sides.left, sides.right) : (sides.right, sides.left)
        var isLost = other.contains { $0.isLocal || !self.scope.isSetting($0.path[0]) }
        if case .string = left.isNull ? right : left { isLost = isLost || operation == .add }
        guard isLost else { return }
        let field = empty.count == 1 ? empty[0].path.joined(separator: ".") : nil
        let reason =
            "\(field.map { "A null in '\($0)'" } ?? "A null") has emptied the result of '\(operation.rawValue)'"
        var doubt = Evaluator.doubt(.nullOperand, reason, left, right)
        doubt.field = field
        self.trail.raise(doubt)
    }

    /// After a built-in function has refused its arguments.
    ///
    /// - Returns: the values of an aggregate without the empty ones, which it skips as in SQL; nil for other calls.
    mutating func skippingNulls(_ function: String, _ arguments: [FEELValue]) -> [FEELValue]? {
        guard self.environment.findsDoubts else { return nil }
        var values = arguments
        if arguments.count == 1, case .list(let elements) = arguments[0] { values = elements }
        let present = values.filter { !$0.isNull }
        guard present.count < values.count, let first = present.first else { return nil }
        if function == "product" {
            self.trail.raise(Evaluator.doubt(.nullOperand, "A null has emptied the result of product()", first, .null))
        }
        return Evaluator.aggregates.contains(function) ? present : nil
    }

    /// Whether `get or else` takes its default for a value. A file has no other way to spell null than an empty cell.
    mutating func isEmpty(_ value: FEELValue) -> Bool {
        guard case .string(let text) = value, text.isEmpty else { return value.isNull }
        self.dependsOnDialect = true
        return self.environment.findsDoubts
    }

    // MARK: - Lists and contexts

    /// After a value was not found in a list. It never could be if all elements have another type.
    mutating func noteAbsence(of value: FEELValue, among elements: [FEELValue]) {
        guard self.environment.findsDoubts, !value.isNull else { return }
        var other: FEELValue?
        for element in elements where !element.isNull {
            if case .range(let range) = element, self.includes(range, value) != nil { return }
            if element.typeName == value.typeName || self.order(element, value) != nil { return }
            other = other ?? element
        }
        guard let other else { return }
        self.trail.add(Evaluator.doubt(.typeMismatch, Evaluator.incomparable(value, other), value, other))
    }

    /// An earlier entry of a context is being read.
    mutating func noteEntry(_ name: String, _ value: FEELValue) {
        guard let hidden = self.scope.value(of: name), hidden != value else { return }
        let reason = "The entry '\(name)' hides another value of that name from later entries"
        var doubt = Evaluator.doubt(.hiddenField, reason, value, hidden)
        doubt.field = name
        self.trail.add(doubt)
    }

    static func doubt(_ kind: FEELDoubt.Kind, _ reason: String, _ one: FEELValue, _ other: FEELValue) -> FEELDoubt {
        FEELDoubt(kind: kind, reason: reason, example: "\(one.sample) and \(other.sample)")
    }
}

extension FEELValue {
    /// Short enough for a message.
    fileprivate var sample: String {
        switch self {
        case .null: "null"
        case .boolean(let truth): "\(truth)"
        case .number(let number): number.description
        case .date(let date): date.description
        // A part of a credential could not be masked.
        case .string(let text) where text.utf8.count <= 60: "\"\(text)\""
        default: "a \(self.typeName)"
        }
    }
}
