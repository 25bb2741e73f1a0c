import Basics
import FEEL
import JSON
import ProcessEngine
import StateMachine

/// A FEEL expression in the definition of a plug-in's trigger. It sees an event's fields, and the whole as `trigger`.
struct EventExpression {
    private static let byteLimit = 4_096
    private static let stepLimit = 1_000_000

    private let name: String
    private let expression: FEELExpression

    /// Nil if the trigger does not have the property.
    init?(_ property: String, of own: Properties) throws(Rejection) {
        guard let text = try own.text(property, limit: Self.byteLimit) else { return nil }
        name = "'\(PluginTrigger.kind).\(property)'"
        do {
            let source = text.hasPrefix("=") ? String(text.dropFirst()) : text
            expression = try FEELExpression(source, limits: FEELLimits(maximalSourceBytes: Self.byteLimit))
        } catch {
            throw .invalid("\(name) is not valid FEEL: \(error)")
        }
    }

    /// Null if the event only lacks a member.
    ///
    /// - Throws: a rejection if it fails on the event.
    func value(for event: JSONObject, at time: GroupTime, in transaction: Transaction) throws(Rejection) -> FEELValue {
        let whole = VariableConversion.value(of: JSONValue.object(event))
        guard case .context(var variables) = whole else { return .null }
        variables[Triggers.variable] = whole
        let environment = FEELEnvironment(nowEpochMilliseconds: time.rawValue, stepLimit: Self.stepLimit)
        let result: FEELResult
        do {
            result = try expression.evaluate(variables, environment: environment)
        } catch {
            transaction.work += Self.stepLimit / 1_000
            throw failure("\(error)")
        }
        transaction.work += result.steps / 1_000
        // A misspelled name must not leave out every event.
        if let unknown = result.warnings.first(where: { $0.hasPrefix("No variable found") }) {
            let name = String(unknown.split(separator: "'").last ?? "")
            throw failure(event["_omitted"]?.objectValue?[name]?.stringValue ?? unknown)
        }
        if let reason = Omissions.reason(for: result, among: [whole]) { throw failure(reason) }
        if let error = result.failures.first(where: { $0.kind == .error }) { throw failure(error.reason) }
        return result.value
    }

    /// For a condition.
    func holds(for event: JSONObject, at time: GroupTime, in transaction: Transaction) throws(Rejection) -> Bool {
        switch try value(for: event, at: time, in: transaction) {
        case .boolean(let holds): return holds
        case .null: return false
        default: throw failure("it gives neither true nor false")
        }
    }

    private func failure(_ reason: String) -> Rejection {
        .invalid("\(name) fails on this event: \(reason.prefix(300)). Correct it, and replay the dead letter")
    }
}
