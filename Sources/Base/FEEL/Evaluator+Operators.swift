/// Arithmetic and logic (DMN 1.3, tables 38 to 53).
extension Evaluator {
    mutating func apply(
        _ operation: ArithmeticOperator,
        _ left: FEELValue,
        _ right: FEELValue
    ) throws(FEELEvaluationError) -> FEELValue {
        if case .number(let first) = left, case .number(let second) = right {
            if let result = Evaluator.apply(operation, first, second) { return .number(result) }
            if operation == .divide, second.isZero { return self.null("Can't divide by zero") }
            return self.null("The result of \(operation.rawValue) is out of range")
        }
        if case .string(let first) = left, case .string(let second) = right, operation == .add {
            return try self.produce(first + second)
        }
        if let result = self.temporal(operation, left, right) { return result }
        return self.mismatch(
            "Can't apply '\(operation.rawValue)' to \(left.typeName) and \(right.typeName)",
            left,
            right,
            isComparison: false
        )
    }

    private static func apply(_ operation: ArithmeticOperator, _ left: Decimal, _ right: Decimal) -> Decimal? {
        switch operation {
        case .add: left.adding(right)
        case .subtract: left.subtracting(right)
        case .multiply: left.multiplied(by: right)
        case .divide: left.divided(by: right)
        case .power: left.power(right)
        }
    }

    /// The value with the opposite sign.
    mutating func opposite(of value: FEELValue) -> FEELValue {
        switch value {
        case .number(let number): return .number(number.negated)
        case .daysTimeDuration(let duration):
            return FEELDaysTimeDuration(totalNanoseconds: -duration.totalNanoseconds).map { .daysTimeDuration($0) }
                ?? .null
        case .yearsMonthsDuration(let duration):
            // The parser never yields the one length without an opposite.
            return .yearsMonthsDuration(FEELYearsMonthsDuration(months: 0 &- duration.months))
        default:
            return self.null("The operand of '-' must be a number, not \(value.typeName)", as: Evaluator.fault(value))
        }
    }

    mutating func compare(
        _ comparison: ComparisonOperator,
        _ left: FEELValue,
        _ right: FEELValue
    ) throws(FEELEvaluationError) -> FEELValue {
        if case .number(let first) = left, case .number(let second) = right {
            return .boolean(Evaluator.holds(comparison, first.compare(second)))
        }
        if comparison == .equal || comparison == .notEqual {
            guard let isEqual = try self.equal(left, right) else {
                return self.mismatch(Evaluator.incomparable(left, right), left, right, isComparison: true)
            }
            return .boolean(isEqual == (comparison == .equal))
        }
        guard let order = self.order(left, right) else {
            return self.mismatch(Evaluator.incomparable(left, right), left, right, isComparison: true)
        }
        return .boolean(Evaluator.holds(comparison, order))
    }

    static func incomparable(_ left: FEELValue, _ right: FEELValue) -> String {
        let text = "Can't compare \(left.typeName) with \(right.typeName)"
        switch (left, right) {
        case (.dateTime, .dateTime), (.time, .time), (.date, .dateTime), (.dateTime, .date):
            return text + ", because only one has a time zone"
        default: return text
        }
    }

    static func holds(_ comparison: ComparisonOperator, _ order: Int) -> Bool {
        switch comparison {
        case .equal: order == 0
        case .notEqual: order != 0
        case .less: order < 0
        case .lessOrEqual: order <= 0
        case .greater: order > 0
        case .greaterOrEqual: order >= 0
        }
    }

    /// Whether a value equals the tested one, lies in its range, or does so for an element of its list.
    mutating func passes(_ value: FEELValue, against test: FEELValue) throws(FEELEvaluationError) -> Bool? {
        switch test {
        case .range(let range):
            if case .range(let other) = value { return try self.equal(.range(other), test) }
            if let comparison = range.comparison, comparison == .equal || comparison == .notEqual {
                let operand = range.start.isNull ? range.end : range.start
                return try self.equal(value, operand).map { $0 == (comparison == .equal) }
            }
            self.noteOrdered(value, range.start)
            self.noteOrdered(value, range.end)
            return self.includes(range, value)
        case .list(let elements):
            if case .list = value, try self.equal(value, test) == true { return true }
            for (index, element) in elements.enumerated() where try !self.skips(element, at: index, seeking: value) {
                if case .list = element {
                    if try self.equal(value, element) == true { return true }
                } else if try self.passes(value, against: element) == true {
                    return true
                }
            }
            self.noteAbsence(of: value, among: elements)
            return false
        default: return try self.equal(value, test)
        }
    }
}
