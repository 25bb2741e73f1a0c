/// Compiled unary tests (DMN 1.3, 10.3.1.2, grammar rule 17), as in the cells of a decision table.
package struct FEELUnaryTests: Sendable {
    /// The text it was parsed from.
    package let source: String
    /// Empty when every value passes.
    private let tests: [Test]
    private let isNegated: Bool

    private struct Test {
        let operation: Operation
        /// What it means when the test is true or false itself.
        let truth: Truth
    }

    private enum Truth {
        /// A literal is what the value must equal.
        case value
        /// The test speaks of the value, as `?`: it has the answer.
        case answer
        /// Another expression: a truth value must equal it, for any other it is the answer.
        case either
    }

    /// Parses nothing, `-`, `not(…)` or tests separated by commas. In a test, `?` is the value that is tested.
    package init(_ source: String, limits: FEELLimits = .default, knownNames: [String] = []) throws(FEELSyntaxError) {
        self.source = source
        var parser = try Parser(source, limits, knownNames: knownNames)
        let isDash = parser.token.kind == .symbol(.minus) && parser.token(after: 1).kind == .end
        if isDash || parser.token.kind == .end {
            self.tests = []
            self.isNegated = false
            return
        }
        let isNot = parser.token.kind == .name && parser.text(parser.token) == "not"
        if isNot, parser.token(after: 1).kind == .symbol(.openParenthesis) {
            parser.position += 2
            let tests = try FEELUnaryTests.tests(&parser)
            try parser.expect(.closeParenthesis)
            if parser.token.kind == .end {
                self.tests = tests
                self.isNegated = true
                return
            }
            // The expression goes on, as in `not(? = 1) and ? < 5`: this is the function `not`.
            parser.position = 0
        }
        self.tests = try FEELUnaryTests.tests(&parser)
        self.isNegated = false
        guard parser.token.kind == .end else { throw parser.error("`,` or the end") }
    }

    private static func tests(_ parser: inout Parser) throws(FEELSyntaxError) -> [Test] {
        var tests: [Test] = []
        repeat {
            let outerUses = parser.inputUses
            let node = try parser.unaryTest()
            var truth: Truth = parser.inputUses > outerUses ? .answer : .either
            if case .constant = node { truth = .value }
            var compiler = Compiler(bound: ["?"])
            tests.append(Test(operation: compiler.compile(node), truth: truth))
        } while parser.skip(.comma)
        return tests
    }

    /// True or false as the value passes the tests; null with a warning where that cannot be said.
    package func evaluate(
        _ value: FEELValue,
        scope: some FEELScope,
        environment: FEELEnvironment
    ) throws(FEELEvaluationError) -> FEELResult {
        if self.tests.isEmpty { return FEELResult(value: .boolean(true), warnings: [], steps: 0) }
        var evaluator = Evaluator(scope: scope, environment: environment)
        evaluator.slots.append(value)
        var result: FEELValue = .boolean(false)
        for test in self.tests {
            let outcome = try FEELUnaryTests.passes(value, test, &evaluator)
            if outcome == true {
                result = .boolean(true)
                break
            }
            if outcome == nil { result = .null }
        }
        if self.isNegated, case .boolean(let passed) = result { result = .boolean(!passed) }
        return FEELResult(value: result, warnings: evaluator.warnings, steps: evaluator.stepCount)
    }

    private static func passes(
        _ value: FEELValue,
        _ test: Test,
        _ evaluator: inout Evaluator
    ) throws(FEELEvaluationError) -> Bool? {
        let outcome = try test.operation.evaluate(&evaluator)
        switch (test.truth, outcome) {
        case (.answer, .boolean(let answer)): return answer
        case (.answer, .null): return nil
        case (.either, .boolean(let answer)):
            if case .boolean(let tested) = value { return tested == answer }
            return answer
        default: return try evaluator.passes(value, against: outcome)
        }
    }
}
