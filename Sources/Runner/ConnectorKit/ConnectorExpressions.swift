package import FEEL
import FEELChecking
package import JSON
import Rows
import Synchronization

/// Evaluates the expressions in a connector's headers or properties.
package struct ConnectorExpressions: Sendable {
    /// An expression is faulty. The text names it.
    package struct Fault: Error {
        package let text: String
    }

    /// An expression that has failed and gave null. It has no values.
    package struct Failure: Hashable, Sendable {
        /// The header or property, and where in its result the null is.
        package let place: String
        package let expression: String
        package let reason: String
    }

    private final class Failures: Sendable {
        let all = Mutex<[Failure]>([])
    }

    package static let failureLimit = 20
    private static let errorFunctions = """
        bpmnError: function(given) {errorType: "bpmnError", code: given[1], message: given[2], variables: given[3]},
        jobError: function(given)
            {errorType: "jobError", message: given[1], variables: given[2], retries: given[3], retryBackoff: given[4]},
        ignoreError: function(given) {errorType: "ignoreError", variables: given[1]},
        backoff: function(given) {
            least: get or else(given[2], @"PT0.05S") / @"PT1S",
            most: get or else(given[4], @"PT5S") / @"PT1S",
            grown: least * get or else(given[3], 1.6) ** (assert(given[1], given[1] >= 1) - 1),
            jitter: get or else(given[5], 0.1) * (2 * random number() - 1),
            delay: @"PT1S" * decimal(max(least, min(most, get or else(grown, most))) * (1 + jitter), 3)
        }.delay
        """
    static let functionNames = SettingTable.expressionFunctions.settings.filter { $0.support == .implemented }
        .map(\.name)

    private let settings: [String: String]
    private let environment: FEELEnvironment
    private let failures = Failures()

    /// - Parameter settings: those that are blank count as absent.
    package init(_ settings: [String: String], environment: FEELEnvironment = FEELEnvironment()) {
        self.settings = settings.filter { !$0.value.allSatisfy { $0.isWhitespace || $0 == "=" } }
        self.environment = environment
    }

    package subscript(name: String) -> String? { settings[name] }

    var names: [String] { settings.keys.sorted() }

    func source(of name: String) -> String? {
        settings[name].map { String($0.drop(while: \.isWhitespace).trimmingPrefix("=")) }
    }

    private func expression(_ name: String) throws(Fault) -> FEELExpression? {
        guard var source = source(of: name) else { return nil }
        do {
            let plain = try FEELExpression(source)
            guard name == "errorExpression" else { return plain }
            source = FEELSource(source).listingArguments(of: Self.functionNames)
            return try FEELExpression("{\(Self.errorFunctions), thalwegOutcome: \(source)}.thalwegOutcome")
        } catch {
            throw Fault(text: "'\(name)' is not valid FEEL: \(error)")
        }
    }

    /// Checks the syntax of those that are present.
    package func check(_ names: [String]) throws(Fault) { for name in names { _ = try expression(name) } }

    /// The faults of the expressions that have a scope, and what the checker finds in them.
    func findings(in scopes: [String: NameScope], isCurrent: Bool) -> [ConnectorFinding] {
        scopes.sorted { $0.key > $1.key }.flatMap { name, scope -> [ConnectorFinding] in
            do throws(Fault) {
                guard try expression(name) != nil else { return [] }
                return check(name, in: scope).map { finding in
                    guard finding.code == .unknownFunction, let function = finding.name else {
                        return Self.warning(finding, in: name, scope)
                    }
                    return SettingTable.expressionFunctions.finding(function, function, isCurrent: isCurrent)
                        ?? .init(isUnsupported: isCurrent, "Only 'errorExpression' can call '\(function)'")
                }
            } catch {
                return [ConnectorFinding(isUnsupported: true, error.text)]
            }
        }
    }

    /// The same for a connector of Camunda's runtime, which may have further functions.
    package var findingsForRuntime: [ConnectorFinding] {
        ExpressionScopes.of(nil, headers: self).sorted { $0.key > $1.key }.flatMap { name, scope in
            check(name, in: scope).filter { $0.code != .unknownFunction }.map { Self.warning($0, in: name, scope) }
        }
    }

    private func check(_ name: String, in scope: NameScope) -> [FEELFinding] {
        let expected: StaticType.Kinds = name == "activationCondition" ? .boolean : .all
        return source(of: name).map { FEELChecker(scope).check($0, expecting: expected).findings } ?? []
    }

    private static func warning(_ finding: FEELFinding, in name: String, _ scope: NameScope) -> ConnectorFinding {
        var advice = finding.advice
        if finding.code == .unknownName, finding.suggestion == nil {
            let names = scope.types.keys.filter { !functionNames.contains($0) }.sorted().joined(separator: ", ")
            advice = "It sees only \(names). Read variables of the process in an output mapping."
        }
        let text = "In '\(name)': \(finding.message) \(advice) [\(finding.code.rawValue)]"
        return ConnectorFinding(isUnsupported: false, text)
    }

    /// The failures of the evaluations since the last call.
    package func takeFailures() -> [Failure] { failures.all.withLock { exchange(&$0, with: []) } }

    /// Only in a result is a missing name worth noting. The other expressions ask what a request or error has.
    private func note(_ found: [FEELFailure], of name: String) {
        for failure in found where failure.kind == .error || name == "resultExpression" {
            let path = name == "errorExpression" ? "" : failure.writtenPlace
            let own = Failure(
                place: path.isEmpty ? name : "\(path) in \(name)",
                expression: source(of: name) ?? "",
                reason: failure.reason
            )
            failures.all.withLock { if $0.count < Self.failureLimit, !$0.contains(own) { $0.append(own) } }
        }
    }

    /// Whether one of these expressions reads the variable.
    package func any(of names: [String], reads variable: String) -> Bool {
        names.contains { (try? expression($0))?.variableNames.contains(variable) == true }
    }

    /// Whether `errorExpression` looks for one spelling of an error's code, or passes it on to an event that does.
    ///
    /// - Parameter caught: the codes that the model's events name.
    package func expects(_ code: String, insteadOf other: String, caught: [String]) -> Bool {
        let source = FEELSource(settings["errorExpression"] ?? "")
        if source.strings(notPassedTo: Self.functionNames).contains(where: { $0.firstRange(of: code) != nil }) {
            return true
        }
        return caught.contains(code) && !source.strings.contains { $0 == code || $0 == other }
    }

    /// Nil if there is no such expression.
    package func value(of name: String, in scope: JSONObject) throws(Fault) -> JSONValue? {
        guard let expression = try expression(name) else { return nil }
        let read = scope.members.filter { expression.variableNames.contains($0.key) }
        let variables = FEELContext(read.map { ($0.key, FEELValue(json: $0.value)) })
        do {
            let result = try expression.evaluate(variables, environment: environment)
            note(result.failures, of: name)
            return JSONValue(feel: result.value)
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
