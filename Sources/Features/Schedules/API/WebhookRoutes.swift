import Authentication
import Basics
import HTTPAPI
import Identity
import IdentityFeature
import JSON
import Schedules
import StateMachine

/// Requests that trigger schedules. Their signature takes the place of a login.
enum WebhookRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/webhooks/{name}",
            "Trigger a schedule, with the header fields webhook-id, webhook-timestamp and webhook-signature",
            needs: .open,
            audit: .processInstance.folded,
            body: .event,
            takes: .anything,
            query: .inTenant,
            gives: WebhookOutcome.shape,
            note: "Needs a [signature](../guides/schedules.md#webhooks); up to 64 KiB",
            handler: deliver
        )
    ]

    private static let secretPrefix = "whsec_"

    /// Takes `webhook.secret` out of a definition, which others may read, and encrypts it.
    static func separatingSecret(of call: Call, for target: ScheduleAddress) throws(Problem) -> (
        definition: [UInt8], secret: [UInt8]
    ) {
        let body = try call.jsonBody()
        guard var definition = (try? JSONParser.parse(body))?.objectValue,
            var webhook = definition["webhook"]?.objectValue,
            let given = webhook.remove("secret")
        else { return (body, []) }
        guard let text = given.stringValue, text.hasPrefix(secretPrefix),
            let secret = Base64.decode(String(text.dropFirst(secretPrefix.count))), (24...64).contains(secret.count)
        else { throw .invalid("'webhook.secret' must be '\(secretPrefix)' followed by 24 to 64 bytes in Base64") }
        definition.set("webhook", .object(webhook))
        // The same request must make the same command, to be found unchanged or to match its receipt.
        let sealed = try call.secretBox().seal(secret, context: target.secretContext, isRepeatable: true)
        return (JSONValue.object(definition).serialized(), Array(sealed.utf8))
    }

    /// The webhook's secret, stored and decrypted. Both are empty if it has none.
    private static func secret(of webhook: ScheduleAddress, _ call: Call) async throws -> (
        sealed: [UInt8], key: [UInt8]
    ) {
        guard let sealed = try await call.submitAsNode(ShowWebhookSecret(webhook)).as(WebhookSecret.self)?.sealed else {
            throw Call.unexpectedAnswer(ShowWebhookSecret.name)
        }
        guard !sealed.isEmpty else { return ([], []) }
        let text = String(decoding: sealed, as: UTF8.self)
        guard let key = try call.secretBox().open(text, context: webhook.secretContext) else {
            throw Problem.secretsKey("The webhook's secret was saved with a different secrets key")
        }
        return (sealed, key)
    }

    @Sendable
    private static func deliver(_ call: Call) async throws -> Response {
        guard let id = call.request.header("webhook-id"),
            let timestamp = call.request.header("webhook-timestamp").flatMap({ Int64($0) }),
            let field = call.request.header("webhook-signature")
        else {
            throw Problem.forbidden(
                "The headers 'webhook-id', 'webhook-timestamp' and 'webhook-signature' are required"
            )
        }
        var command = DeliverWebhook(
            try ScheduleRoutes.address(call),
            id: id,
            timestamp: timestamp,
            body: call.request.body
        )
        let signatures = field.split(separator: " ").filter { $0.hasPrefix("v1,") }.prefix(8)
            .compactMap { Base64.decode(String($0.dropFirst(3))) }
        let (sealed, key) = try await secret(of: command.target, call)
        guard command.verify(signatures, key: key, sealed: sealed) else {
            throw Call.rejected(DeliverWebhook.unsigned, DeliverWebhook.name)
        }
        call.note?.set(webhook: command.target.name, tenantID: command.target.tenantID)
        // Only after the signature check: an unauthenticated caller must neither use up a quota nor learn of it.
        if call.backend.gate?.hasTenants == true, try await call.identityRegistry().lacks(command.target.tenantID) {
            throw Problem(status: 409, title: "INVALID_STATE", detail: "The tenant of this webhook was deleted")
        }
        try await call.checkQuotas(ofWebhookIn: command.target.tenantID)
        // Without an `Idempotency-Key`, so that an external sender cannot match the receipt of another request.
        let sender = Requester(subject: "webhook:\(command.target.name)")
        let result: Answer
        do {
            result = try await call.submitFurther(Command(command, by: sender))
        } catch let problem {
            guard problem.status == 403 else { throw problem }
            // A rotation of the secrets key may just have encrypted the same secret anew.
            let now = try await secret(of: command.target, call)
            guard now.sealed != sealed, command.verify(signatures, key: now.key, sealed: now.sealed) else {
                throw problem
            }
            result = try await call.submitFurther(Command(command, by: sender))
        }
        guard let answer = result.as(ScheduleAnswer.self) else { throw Call.unexpectedAnswer(DeliverWebhook.name) }
        return .message(WebhookOutcome(result: answer.outcome.word))
    }
}
