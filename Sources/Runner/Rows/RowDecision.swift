package import DMN
import FEEL

/// A decision that is evaluated for each row, with the row's cells as its variables.
package final class RowDecision {
    /// The name of the result in `where` and `map`.
    static let variable = "decision"

    private let model: DecisionModel
    private let id: String
    /// The columns that a result becomes when there is no `map`.
    let columns: [String]
    private let results = Row()
    /// For rows of the last layout: which of their cells no result replaces, and the layout with the results.
    private var joined: (input: Layout, kept: [Int], output: Layout)?

    package init(_ decision: Decision, in model: DecisionModel) {
        (self.model, id, columns) = (model, decision.id, decision.resultNames)
    }

    func evaluate(
        _ scope: any FEELScope,
        _ environment: FEELEnvironment,
        _ warn: (String) -> Void
    ) throws(RowFault) -> FEELValue {
        var environment = environment
        environment.findsDoubts = false
        if model.usesRandomness { environment.randomSeed = .random(in: .min ... .max) }
        let result = model.evaluate(id, variables: scope, environment: environment, trace: false)
        if let failure = result.failure {
            let isText = failure.message.contains("which the string")
            throw RowFault(failure.message + (isText ? " Give the column its type in 'schema'." : ""))
        }
        // Either would silently match the wrong rule, or none, in every row.
        for warning in result.warnings {
            if warning.hasPrefix(RowFault.unknownVariable) {
                throw RowFault(
                    "\(warning), which the decision reads; add it to 'variables', or to 'schema' if rows may lack it"
                )
            }
            if warning.hasPrefix(RowFault.unknownFunction) { throw RowFault(misspelled: warning) }
            if warning.hasPrefix(DecisionEvaluation.textWarning) {
                throw RowFault("\(warning). Give the column its type in 'schema'.")
            }
        }
        // A later part of the decision may have handled the null.
        if let failure = result.failedExpressions.first(where: { $0.kind == .error }), result.output.holdsNull {
            throw RowFault(failure)
        }
        if let warning = result.warnings.first { warn(warning) }
        return result.output
    }

    /// Fills `output` with a row's cells followed by a result's. A row that is no object becomes the column `row`.
    func join(_ row: Row, _ result: FEELValue, into output: Row) {
        if joined?.input !== row.layout {
            let names = row.layout.isObject ? row.layout.names : ["row"]
            let kept = names.indices.filter { !columns.contains(names[$0]) }
            joined = (row.layout, kept, Layout(kept.map { names[$0] } + columns))
        }
        guard let joined else { return }
        var values = FEELContext()
        for column in columns {
            if columns.count > 1, case .context(let outputs) = result {
                values[column] = outputs[column] ?? .null
            } else {
                values[column] = result
            }
        }
        results.set(feel: .context(values))
        output.reset()
        output.layout = joined.output
        for cell in joined.kept { output.add(row.cells[cell].kind, row[cell]) }
        for cell in results.cells.indices { output.add(results.cells[cell].kind, results[cell]) }
    }
}
