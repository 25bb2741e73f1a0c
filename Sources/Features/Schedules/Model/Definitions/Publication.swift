import Basics
import FEEL
import JSON
import ProcessEngine
import StateMachine

/// The message that a trigger publishes for each event: the property `publish`.
struct Publication {
    static let usualSeconds: Int64 = 3_600
    private static let expressionBytes = 4_096
    private static let stepLimit = 10_000

    let name: String
    /// In seconds. Whoever sets it has accepted that the message may expire.
    let timeToLive: Int64?
    private let correlationKey: FEELExpression

    /// Nil if the definition has none.
    init?(_ definition: Properties, for trigger: (any Trigger)?) throws(Rejection) {
        guard let value = definition["publish"] else { return nil }
        let given = try Properties(value, allowed: ["name", "correlationKey", "timeToLive"], path: "publish.")
        guard let name = try given.text("name", limit: 256) else { throw given.mismatch("name", "a text") }
        guard trigger?.source != MessageTrigger.source(named: name) else {
            throw given.mismatch("name", "another message than the one that triggers it")
        }
        guard let text = try given.text("correlationKey", limit: Self.expressionBytes), text.hasPrefix("=") else {
            throw given.mismatch("correlationKey", "an expression like '=trigger.body.orderId'")
        }
        self.name = name
        timeToLive = try given.seconds("timeToLive", atMost: DeliveryRecord.longestMemory)
        correlationKey = try Self.expression(String(text.dropFirst()))
    }

    private static func expression(_ text: String) throws(Rejection) -> FEELExpression {
        do {
            return try FEELExpression(text, limits: FEELLimits(maximalSourceBytes: expressionBytes))
        } catch {
            throw .invalid("'publish.correlationKey' is not valid FEEL: \(error)")
        }
    }

    /// The message of a run, with the variables that its instance would have had.
    ///
    /// - Throws: a rejection if the event has no correlation key.
    func message(for order: StartOrder, of run: RunRecord) throws -> RunMessage {
        var variables = FEELContext()
        for variable in order.variables {
            let parsed = try? JSONParser.parse(variable.value, limits: JSONLimits(depth: JSONLimits.deepest))
            variables[variable.name] = parsed.map(VariableConversion.value) ?? .null
        }
        let environment = FEELEnvironment(nowEpochMilliseconds: run.scheduledAt.rawValue, stepLimit: Self.stepLimit)
        let result: FEELValue = (try? correlationKey.evaluate(variables, environment: environment))?.value ?? .null
        let json = try? JSONParser.parse(VariableConversion.json(of: result))
        guard let key = json?.stringValue ?? json?.numberValue?.text, !key.isEmpty else {
            throw Rejection.invalid("'publish.correlationKey' gives no text or number for this event")
        }
        let seconds = timeToLive ?? Self.usualSeconds
        return RunMessage(name: name, correlationKey: key, timeToLive: seconds * 1_000, order: order)
    }
}
