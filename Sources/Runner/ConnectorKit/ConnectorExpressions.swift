package import FEEL
package import JSON
import Rows

/// Evaluates the expressions in a connector's headers or properties.
package struct ConnectorExpressions: Sendable {
    /// An expression is faulty. The text names it.
    package struct Fault: Error {
        package let text: String
    }

    private static let errorFunctions = """
        bpmnError: function(given) {errorType: "bpmnError", code: given[1], message: given[2], variables: given[3]},
        jobError: function(given) {errorType: "jobError", message: given[1], retries: given[3], retryBackoff: given[4]}
        """

    private let settings: [String: String]
    private let environment: FEELEnvironment

    /// - Parameter settings: those that are blank count as absent.
    package init(_ settings: [String: String], environment: FEELEnvironment = FEELEnvironment()) {
        self.settings = settings.filter { !$0.value.allSatisfy { $0.isWhitespace || $0 == "=" } }
        self.environment = environment
    }

    package subscript(name: String) -> String? { settings[name] }

    private func expression(_ name: String) throws(Fault) -> FEELExpression? {
        guard let text = settings[name] else { return nil }
        var source = String(text.drop { $0.isWhitespace }.trimmingPrefix("="))
        do {
            let plain = try FEELExpression(source)
            guard name == "errorExpression" else { return plain }
            source = FEELSource(source).listingArguments(of: ["bpmnError", "jobError"])
            return try FEELExpression("{\(Self.errorFunctions), thalwegOutcome: \(source)}.thalwegOutcome")
        } catch {
            throw Fault(text: "'\(name)' is not valid FEEL: \(error)")
        }
    }

    /// Checks the syntax of those that are present.
    package func check(_ names: [String]) throws(Fault) { for name in names { _ = try expression(name) } }

    /// Whether one of these expressions reads the variable.
    package func any(of names: [String], reads variable: String) -> Bool {
        names.contains { (try? expression($0))?.variableNames.contains(variable) == true }
    }

    /// Nil if there is no such expression.
    package func value(of name: String, in scope: JSONObject) throws(Fault) -> JSONValue? {
        guard let expression = try expression(name) else { return nil }
        let read = scope.members.filter { expression.variableNames.contains($0.key) }
        let variables = FEELContext(read.map { ($0.key, FEELValue(json: $0.value)) })
        do {
            return JSONValue(feel: try expression.evaluate(variables, environment: environment).value)
        } catch {
            throw Fault(text: "'\(name)' cannot be evaluated: \(error)")
        }
    }

    /// The variables that `resultVariable` and `resultExpression` make of a result.
    package func variables(of result: JSONValue) throws(Fault) -> JSONObject {
        var (variables, scope) = (JSONObject(), result.objectValue ?? JSONObject())
        scope.set("response", result)
        if let name = settings["resultVariable"] { variables.set(name, result) }
        guard let value = try value(of: "resultExpression", in: scope), !value.isNull else { return variables }
        guard let entries = value.objectValue else {
            throw Fault(
                text: "'resultExpression' gives \(value.kindName). Make it a context, like ={total: body.total}"
            )
        }
        for entry in entries.members { variables.set(entry.key, entry.value) }
        return variables
    }
}
