import FEEL

/// One expression of a job's rules, which is evaluated for each row in the same scope.
final class RowFormula {
    let expression: FEELExpression
    private let isCondition: Bool
    private var series: FEELSeries?
    /// The revision of the scope's environment that `series` has.
    private var revision = 0
    /// The bits of the paths that some row has had.
    private var foundMembers: UInt64 = 0

    init(_ expression: FEELExpression, isCondition: Bool = false) {
        self.expression = expression
        self.isCondition = isCondition
    }

    /// Null counts as false.
    func holds(in scope: RowScope) throws(RowFault) -> Bool {
        let value = try value(in: scope)
        if case .boolean(let truth) = value { return truth }
        return try expression.holds(value)
    }

    func value(in scope: RowScope) throws(RowFault) -> FEELValue {
        let series = series(for: scope)
        let value = try next(series)
        if series.isClean, series.foundMembers & ~foundMembers == 0, hasRightType(value) { return value }

        var result = series.result(with: value)
        if mistakes(in: result) > 0, scope.hasSecondReading {
            scope.isSecondReading = true
            defer { scope.isSecondReading = false }
            let second = series.result(with: try next(series))
            if mistakes(in: second) < mistakes(in: result) { result = second }
        }
        let checked = try result.rowValue { scope.warnings.append($0) }
        scope.doubts?.add(result, newMembers: result.foundMembers & ~foundMembers, of: expression, row: scope.index)
        foundMembers |= result.foundMembers
        return checked
    }

    private func series(for scope: RowScope) -> FEELSeries {
        if let series, revision == scope.revision { return series }
        var environment = scope.environment
        environment.randomSeed = .random(in: .min ... .max)
        let new = FEELSeries(expression, in: scope, environment: environment)
        series = new
        revision = scope.revision
        foundMembers = 0
        return new
    }

    private func next(_ series: FEELSeries) throws(RowFault) -> FEELValue {
        do {
            return try series.next()
        } catch {
            // It may have stopped within a decision's function, and would keep that function's scope.
            self.series = nil
            throw RowFault(error.description)
        }
    }

    private func hasRightType(_ value: FEELValue) -> Bool {
        switch value {
        case .boolean, .null: true
        default: !isCondition
        }
    }

    private func mistakes(in result: FEELResult) -> Int {
        // A search in a list of another type is no error.
        let errors = max(result.errorCount, result.doubts.count { $0.kind == .typeMismatch })
        return errors + (hasRightType(result.value) ? 0 : 1)
    }
}
