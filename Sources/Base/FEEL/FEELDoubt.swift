/// A sign that an expression does not fit its data. FEEL goes on with null, so the result may look right and be wrong.
package struct FEELDoubt: Sendable, Equatable {
    /// By the name of its warning.
    package enum Kind: String, Sendable, CaseIterable {
        case typeMismatch = "type-mismatch"
        case failedExpression = "failed-expression"
        case unknownName = "unknown-name"
        case hiddenField = "hidden-field"
        case nullOperand = "null-operand"
    }

    /// What `get or else` means for a doubt about its first argument.
    enum Default: Sendable {
        case settles
        /// The default is there for an empty list, and hides that values were lost.
        case changesNothing
        /// The default may be there for null only.
        case mayHide
    }

    package let kind: Kind
    /// Has types, and names from the expression's text, but never a value.
    package let reason: String
    /// The values that were involved; may be empty.
    package var example = ""
    /// For an unknown name. It is in doubt only if no other value has it.
    package var member: FEELMember?
    /// A comparison of different types, whose null `get or else` has replaced.
    package var isHandled = false
    var withDefault = Default.settles

    package var advice: String {
        switch self.kind {
        case .typeMismatch: "Convert one of the values, for example with number() or string()"
        case .failedExpression: "Correct the value or the expression, or give a default with 'get or else'"
        case .unknownName: "Correct the name, or give a default with 'get or else'"
        case .hiddenField: "Rename the entry, or put it after the entries that read the other value"
        case .nullOperand: "Give the operand a default with 'get or else', or filter a list with [item != null]"
        }
    }
}

/// A path that an expression reads, like `billing.zip`.
package struct FEELMember: Sendable, Equatable {
    /// Of a longer path, the last names stand for it.
    static let depthLimit = 8

    package let path: String
    /// In `FEELResult.foundMembers`. Paths beyond the 64th share bits, which can only hide a doubt.
    package let bit: UInt64
    /// Whether it is read from the elements of a list, or from a name that the expression binds.
    package var isInList: Bool
}

extension Compiler {
    mutating func member(_ path: String, isInList: Bool = false) -> FEELMember {
        let index = self.members.firstIndex(of: path) ?? self.members.count
        if index == self.members.count, index < Compiler.memberLimit { self.members.append(path) }
        return FEELMember(path: path, bit: 1 << UInt64(index % 64), isInList: isInList)
    }
}

/// Finding doubts. None of this runs unless `FEELEnvironment.findsDoubts` is set.
extension Evaluator {
    private static let aggregates: Set = ["sum", "product", "mean", "median", "stddev", "mode", "min", "max"]

    /// Null, because an operation is not defined for these operands. That is an error unless one of them is null.
    mutating func mismatch(_ reason: @autoclosure () -> String, _ left: FEELValue, _ right: FEELValue) -> FEELValue {
        self.warn(reason())
        self.raiseMismatch(reason(), left, right)
        return .null
    }

    mutating func raiseMismatch(_ reason: @autoclosure () -> String, _ left: FEELValue, _ right: FEELValue) {
        guard !left.isNull, !right.isNull else { return }
        let reason = reason()
        var doubt = self.environment.findsDoubts ? Evaluator.doubt(.typeMismatch, reason, left, right) : nil
        if reason.hasPrefix("Can't compare") { doubt?.withDefault = .mayHide }
        self.trail.raise(.error, reason, doubt)
    }

    mutating func raise(_ kind: FEELFailure.Kind, _ reason: String) {
        let isDoubt = kind == .error && self.environment.findsDoubts
        self.trail.raise(kind, reason, isDoubt ? FEELDoubt(kind: .failedExpression, reason: reason) : nil)
    }

    /// Null for a name that a value lacks.
    mutating func lacking(_ member: FEELMember, _ reason: String, isInList: Bool) -> FEELValue {
        self.warn(reason)
        var doubt: FEELDoubt?
        if self.environment.findsDoubts {
            var member = member
            member.isInList = member.isInList || isInList
            let problem = member.isInList ? "No element has" : "There is no"
            doubt = FEELDoubt(kind: .unknownName, reason: "\(problem) '\(member.path)'", member: member)
        }
        self.trail.raise(.missing, reason, doubt)
        return .null
    }

    /// After `+` or `-` has given null.
    ///
    /// - Parameter isRightData: false for a constant. `count + 1` loses nothing if `count` is null.
    mutating func noteEmptied(
        _ operation: ArithmeticOperator,
        _ left: FEELValue,
        _ right: FEELValue,
        isLeftData: Bool,
        isRightData: Bool
    ) {
        guard self.environment.findsDoubts, operation == .add || operation == .subtract, left.isNull != right.isNull
        else { return }
        let lost: String
        switch left.isNull ? right : left {
        case .string where operation == .add: lost = "joined text"
        case .number where left.isNull ? isRightData : isLeftData: lost = operation == .add ? "sum" : "difference"
        default: return
        }
        self.trail.raise(Evaluator.doubt(.nullOperand, "A null has emptied a \(lost)", left, right))
    }

    /// After a built-in function has given null.
    mutating func noteEmptied(_ function: String, _ arguments: [FEELValue]) {
        guard self.environment.findsDoubts, Evaluator.aggregates.contains(function) else { return }
        // A missing list is no list with a null.
        if arguments.count == 1, arguments[0].isNull { return }
        var values = arguments
        if arguments.count == 1, case .list(let elements) = arguments[0] { values = elements }
        guard values.contains(where: \.isNull) else { return }
        let lost = values.first { !$0.isNull } ?? .null
        var doubt = Evaluator.doubt(.nullOperand, "A null has emptied the result of \(function)()", lost, .null)
        if lost.isNull { doubt.example = "all values are null" } else { doubt.withDefault = .changesNothing }
        self.trail.raise(doubt)
    }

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
        self.trail.add(Evaluator.doubt(.hiddenField, reason, value, hidden))
    }

    private static func doubt(_ kind: FEELDoubt.Kind, _ reason: String, _ one: FEELValue, _ other: FEELValue)
        -> FEELDoubt
    {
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
