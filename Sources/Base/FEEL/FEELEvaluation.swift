/// An evaluation of many expressions, such as those of a decision. They share one budget of steps, memory and depth,
/// one sequence of random values and one list of warnings.
package struct FEELEvaluation {
    var evaluator: Evaluator

    /// - Parameter types: what `FEELType.named` refers to.
    package init(environment: FEELEnvironment, types: [String: FEELType] = [:]) {
        self.evaluator = Evaluator(scope: FEELContext(), environment: environment)
        self.evaluator.types = types
    }

    init(_ evaluator: Evaluator) {
        self.evaluator = evaluator
    }

    package var environment: FEELEnvironment { self.evaluator.environment }
    /// Why values became null, in the order of evaluation, at most 64.
    package var warnings: [String] { self.evaluator.warnings }
    /// The first failures of the expressions and tests, whatever others have made of their nulls.
    package var failures: [FEELFailure] { self.evaluator.failures }
    /// The steps taken so far.
    package var steps: Int { self.evaluator.stepCount }

    package mutating func evaluate(
        _ expression: FEELExpression,
        in scope: any FEELScope
    ) throws(FEELEvaluationError) -> FEELValue {
        let mark = self.evaluator.trail.count
        let outer = self.evaluator.open(scope)
        defer { self.evaluator.close(outer) }
        let value = try expression.root.evaluate(&self.evaluator)
        try self.evaluator.checkSize(of: value)
        self.evaluator.conclude(value, of: expression.source, since: mark)
        return value
    }

    /// Whether a value passes unary tests; nil where that cannot be said.
    package mutating func test(
        _ value: FEELValue,
        against tests: FEELUnaryTests,
        in scope: any FEELScope
    ) throws(FEELEvaluationError) -> Bool? {
        try self.evaluator.test(value, against: tests, in: scope)
    }

    /// - Parameter names: the parameter that each argument is for; empty if they are in order.
    package mutating func invoke(
        _ function: FEELFunction,
        _ arguments: [FEELValue],
        names: [String] = []
    ) throws(FEELEvaluationError) -> FEELValue {
        precondition(names.isEmpty || names.count == arguments.count, "Expected a name for each argument")
        let outer = self.evaluator.open(self.evaluator.scope)
        defer { self.evaluator.close(outer) }
        let mark = self.evaluator.trail.count
        let value = try self.evaluator.invoke(function, arguments, names: names)
        // Its size is not checked yet, so it must not be searched.
        self.evaluator.conclude(value.isNull ? .null : .list([]), of: "", since: mark)
        return value
    }

    /// Whether a value is of a type; null always is.
    package mutating func conforms(_ value: FEELValue, to type: FEELType) throws(FEELEvaluationError) -> Bool {
        try self.evaluator.conforms(value, to: type)
    }

    /// A value after the standard's implicit conversions (DMN 1.5, 10.3.2.9.4); nil if none makes it conform.
    package mutating func coerce(_ value: FEELValue, to type: FEELType) throws(FEELEvaluationError) -> FEELValue? {
        try self.evaluator.coerce(value, to: type, widensDates: true)
    }

    /// FEEL's `=`; nil for values of different types.
    package mutating func equal(_ left: FEELValue, _ right: FEELValue) throws(FEELEvaluationError) -> Bool? {
        try self.evaluator.equal(left, right)
    }

    /// −1, 0 or 1; nil for values that have no order.
    package func order(_ left: FEELValue, _ right: FEELValue) -> Int? { self.evaluator.order(left, right) }

    // MARK: - Costs of the host's own work

    package mutating func step(count: Int = 1) throws(FEELEvaluationError) {
        try self.evaluator.step(count: count - 1)
    }

    package mutating func produce(bytes: Int) throws(FEELEvaluationError) { try self.evaluator.produce(bytes: bytes) }

    /// Bounds the size and depth of a value that the host has put together.
    package mutating func checkSize(of value: FEELValue) throws(FEELEvaluationError) {
        try self.evaluator.checkSize(of: value)
    }

    /// Counts one level of nesting. The caller must call `leave`.
    package mutating func enter() throws(FEELEvaluationError) { try self.evaluator.enter() }

    package mutating func leave() { self.evaluator.leave() }

    package mutating func warn(_ text: String) { self.evaluator.warn(text) }

    /// Notes an error that the host has found.
    ///
    /// - Parameter reason: must not contain a value.
    package mutating func fail(_ reason: String, in source: String) {
        self.evaluator.keep([FEELFailure(kind: .error, reason: reason, source: source)])
    }

    /// Names the part for the failures since the last one, or since the last owner.
    package mutating func attributeFailures(toPart part: @autoclosure () -> String) {
        for index in self.evaluator.failures.indices where self.evaluator.failures[index].owner == nil {
            if self.evaluator.failures[index].part == nil { self.evaluator.failures[index].part = part() }
        }
    }

    /// Names the owner for the failures that have none yet.
    package mutating func attributeFailures(to owner: String) {
        for index in self.evaluator.failures.indices where self.evaluator.failures[index].owner == nil {
            self.evaluator.failures[index].owner = owner
        }
    }
}

extension Evaluator {
    /// How many failures of each kind an evaluation keeps.
    private static let failureLimit = 8

    /// Keeps the failures of an expression that has ended.
    @inline(__always)
    mutating func conclude(_ result: FEELValue, of source: String, since mark: Int) {
        if self.trail.count > mark { self.keep(self.trail.conclude(result, of: source, since: mark)) }
    }

    mutating func keep(_ failures: [FEELFailure]) {
        for failure in failures where !self.failures.contains(failure) {
            let count = self.failures.count { $0.kind == failure.kind }
            if count < Evaluator.failureLimit { self.failures.append(failure) }
        }
    }
}
