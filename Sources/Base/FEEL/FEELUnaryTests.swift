/// Compiled unary tests (DMN 1.3, 10.3.1.2, grammar rule 17), as in the cells of a decision table.
package struct FEELUnaryTests: Sendable {
    /// What the tests are made of, for an index over many cells.
    package enum Shape: Sendable, Equatable {
        /// Every value passes.
        case any
        /// A value passes if it equals one of the constants or lies in one that is a range. None is a list or context.
        case constants([FEELValue], isNegated: Bool)
        /// The tests have to be evaluated.
        case other
    }

    /// The text it was parsed from.
    package let source: String
    /// The names of the variables it reads, in the order of their first occurrence.
    package let variableNames: [String]
    /// True when its answer may depend on `FEELEnvironment.randomSeed`.
    package let usesRandomness: Bool
    /// Empty when every value passes.
    fileprivate let tests: [UnaryTest]
    fileprivate let isNegated: Bool

    /// Parses nothing, `-`, `not(…)` or tests separated by commas. In a test, `?` is the value that is tested.
    package init(_ source: String, limits: FEELLimits = .default, names: FEELNames? = nil) throws(FEELSyntaxError) {
        var parser = try Parser(source, limits, known: names)
        let (nodes, isNegated) = try parser.parseUnaryTests()
        var compiler = Compiler(bound: ["?"], known: names, invoked: parser.invoked)
        self.source = source
        self.isNegated = isNegated
        self.tests = nodes.map { test in
            var truth: UnaryTest.Truth = test.readsInput ? .answer : .either
            if case .constant = test.node { truth = .value }
            return UnaryTest(operation: compiler.compile(test.node), truth: truth)
        }
        self.variableNames = parser.free
        self.usesRandomness = compiler.usesRandomness
    }

    /// True or false as the value passes the tests; null with a warning where that cannot be said.
    package func evaluate(
        _ value: FEELValue,
        scope: some FEELScope,
        environment: FEELEnvironment
    ) throws(FEELEvaluationError) -> FEELResult {
        var evaluator = Evaluator(scope: scope, environment: environment)
        let answer = try evaluator.test(value, against: self, in: scope)
        return FEELResult(
            value: .optional(answer),
            warnings: evaluator.warnings,
            steps: evaluator.stepCount,
            failures: evaluator.failures
        )
    }

    package var shape: Shape {
        if self.tests.isEmpty { return .any }
        var constants: [FEELValue] = []
        for test in self.tests {
            guard let value = test.operation.constant else { return .other }
            var members = [value]
            if case .boolean = value, test.truth != .value { return .other }
            // A list answers false where its elements would answer null, which shows once it is negated.
            if case .list(let elements) = value, !self.isNegated { members = elements }
            for member in members {
                guard let constant = FEELUnaryTests.indexable(member) else { return .other }
                constants.append(constant)
            }
        }
        return .constants(constants, isNegated: self.isNegated)
    }

    private static func indexable(_ value: FEELValue) -> FEELValue? {
        guard case .range(let range) = value else { return value.hasOrder || value.isTruthOrNull ? value : nil }
        switch range.comparison {
        case .equal: return range.start.hasOrder || range.start.isTruthOrNull ? range.start : nil
        case .notEqual: return nil
        case nil: return range.start.hasOrder && range.end.hasOrder ? value : nil
        default: return range.start.hasOrder || range.end.hasOrder ? value : nil
        }
    }
}

/// One test of a cell, or of the right side of `in`.
struct UnaryTest: Sendable {
    enum Truth {
        /// A truth value is what the tested value must equal.
        case value
        /// The test speaks of the value, as `?`: it has the answer.
        case answer
        /// Another expression: a truth value must equal it, for any other it is the answer.
        case either
    }

    let operation: Operation
    /// What it means when the test is true or false itself.
    let truth: Truth
}

extension Evaluator {
    mutating func test(
        _ value: FEELValue,
        against tests: FEELUnaryTests,
        in scope: any FEELScope
    ) throws(FEELEvaluationError) -> Bool? {
        if tests.tests.isEmpty { return true }
        let outer = self.open(scope)
        defer { self.close(outer) }
        self.slots.append(value)
        let mark = self.trail.count
        let answer = try self.passes(value, anyOf: tests.tests).map { $0 != tests.isNegated }
        self.conclude(.optional(answer), of: tests.source, since: mark)
        return answer
    }

    /// True if one test is passed, else nil if one has no answer.
    mutating func passes(_ value: FEELValue, anyOf tests: [UnaryTest]) throws(FEELEvaluationError) -> Bool? {
        var hasNull = false
        for test in tests {
            let outcome = try test.operation.evaluate(&self)
            let answer: Bool?
            switch (test.truth, outcome) {
            case (.answer, .boolean(let truth)): answer = truth
            case (.answer, .null): answer = nil
            case (.either, .boolean(let truth)):
                if case .boolean(let tested) = value { answer = tested == truth } else { answer = truth }
            default: answer = try self.passes(value, against: outcome)
            }
            if answer == true { return true }
            guard answer == nil else { continue }
            hasNull = true
            self.noteUnanswered(value, against: outcome)
        }
        return hasNull ? nil : false
    }

    private mutating func noteUnanswered(_ value: FEELValue, against test: FEELValue) {
        var other = test
        if case .range(let range) = test {
            if range.comparison == nil, range.start.isNull || range.end.isNull { return }
            other = range.start.isNull ? range.end : range.start
        }
        self.raiseMismatch(Evaluator.incomparable(value, other), value, other, isComparison: true)
    }
}

extension FEELValue {
    fileprivate var hasOrder: Bool {
        switch self {
        case .number, .string, .date, .time, .dateTime, .daysTimeDuration, .yearsMonthsDuration: true
        case .null, .boolean, .list, .context, .range, .function: false
        }
    }

    fileprivate var isTruthOrNull: Bool {
        if case .boolean = self { return true }
        return self.isNull
    }
}
