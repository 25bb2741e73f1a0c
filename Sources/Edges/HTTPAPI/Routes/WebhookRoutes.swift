import JSON
import NIOHTTP1
import ProcessEngine
import Schedules

/// Requests that trigger schedules. Their signature takes the place of a login.
enum WebhookRoutes {
    static let bodyBytes = 64 << 10
    static let routes = [Route(.POST, "/thalweg/v1/webhooks/{name}", body: .event, deliver).needing(.open)]

    private static let secretPrefix = "whsec_"

    /// Takes `webhook.secret` out of a definition, which others may read.
    static func separatingSecret(from body: [UInt8]) throws(Problem) -> (definition: [UInt8], secret: [UInt8]) {
        guard var definition = (try? JSONParser.parse(body))?.objectValue,
            var webhook = definition["webhook"]?.objectValue,
            let given = webhook.remove("secret")
        else { return (body, []) }
        guard let text = given.stringValue, text.hasPrefix(secretPrefix),
            let secret = Base64.decode(String(text.dropFirst(secretPrefix.count))), (24...64).contains(secret.count)
        else { throw .invalid("Expected '\(secretPrefix)' followed by 24 to 64 bytes in Base64 for 'webhook.secret'") }
        definition.set("webhook", .object(webhook))
        return (JSONValue.object(definition).serialized(), secret)
    }

    @Sendable
    private static func deliver(_ call: Call) async throws -> Response {
        guard let id = call.request.header("webhook-id"),
            let timestamp = call.request.header("webhook-timestamp").flatMap({ Int64($0) }),
            let field = call.request.header("webhook-signature")
        else {
            throw Problem.forbidden(
                "Expected the header fields 'webhook-id', 'webhook-timestamp' and 'webhook-signature'"
            )
        }
        let command = DeliverWebhook(
            try ScheduleRoutes.address(call),
            id: id,
            timestamp: timestamp,
            signatures: field.split(separator: " ").filter { $0.hasPrefix("v1,") }
                .compactMap { Base64.decode(String($0.dropFirst(3))) },
            body: call.request.body
        )
        // Without an `Idempotency-Key`: a stranger must not meet the receipt of anybody's request.
        guard let answer = try await call.submitFurther(Command(command)).as(ScheduleAnswer.self) else {
            throw Call.unexpectedAnswer(DeliverWebhook.name)
        }
        return ScheduleRoutes.response(["result": .string(answer.outcome.word)])
    }
}
