package import FEEL

/// The result of evaluating a decision, and how it came about.
package struct DecisionEvaluation: Sendable {
    /// How the warning starts that a string was tested by a column whose cells are all of another type.
    package static let textWarning = "Text matches no cell of the input"

    /// Null after a failure.
    package var output: FEELValue = .null
    /// In the order of completion, so the requested or the failed decision is last. Empty without a trace.
    package var decisions: [EvaluatedDecision] = []
    package var failure: DecisionFailure?
    /// Why parts of expressions became null.
    package var warnings: [String] = []
    /// The first expressions that have failed, each with the id of its decision. The evaluation goes on with null.
    package var failedExpressions: [FEELFailure] = []
    package var steps = 0
}

package struct DecisionFailure: Sendable, Equatable {
    /// The requested decision, or the required one that failed.
    package var decisionID: String
    package var message: String
}

package struct EvaluatedDecision: Sendable, Equatable {
    package var id: String
    package var name: String
    package var kind: Decision.Kind
    /// The file of an imported decision.
    package var resourceName: String?
    package var output: FEELValue = .null
    package var inputs: [EvaluatedInput] = []
    package var matchedRules: [MatchedRule] = []
}

package struct EvaluatedInput: Sendable, Equatable {
    package var id: String
    package var name: String
    package var value: FEELValue
}

package struct MatchedRule: Sendable, Equatable {
    package var id: String
    /// From 1.
    package var index: Int
    package var outputs: [EvaluatedOutput]
}

package struct EvaluatedOutput: Sendable, Equatable {
    package var id: String
    package var name: String
    package var value: FEELValue
}
