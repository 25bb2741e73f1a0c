import Authentication
import Basics
import Gateway
import HTTPAPI
import StateMachine
import Subscriptions

/// Publishing CloudEvents, in the structured and the binary mode of their HTTP binding.
enum PublicationRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/events",
            "Publish an event",
            needs: .oneOf([.publish]),
            audit: .resource.action("CREATE").folded,
            takes: PostedEvent.shape.open,
            query: .inTenant,
            gives: PublicationReceipt.shape,
            note:
                "A [CloudEvent](../guides/subscriptions.md#publish-events) with up to 64 KiB of data. "
                + "Other fields are extension attributes",
            handler: publish
        )
    ]

    @Sendable
    private static func publish(_ call: Call) async throws -> Response {
        let call = try await call.forJob(ofKind: "emit")
        let posted = try PostedEvent(call)
        var event = try posted.event()
        event.tenantID = try call.queriedTenantID()

        // A repeated request has to make the same command in order to match its receipt.
        var options = try call.options()
        if let id = try posted.id {
            event.id = id
            options.idempotencyKey =
                options.idempotencyKey ?? PublishEvent.idempotencyKey(of: event, caller: call.access?.subject)
        } else {
            event.id = options.idempotencyKey.map { PublishEvent.hash([$0]) } ?? SecretHash.randomText(bytes: 16)
        }
        try await call.checkQuota(of: event.tenantID, startsInstance: false)
        let outcome = await call.backend.commands.submit(call.signed(Command(PublishEvent(event))), options: options)
        if case .rejected(let rejection) = try Call.answer(outcome) {
            let isOfID = rejection.code == .alreadyExists && call.request.header("Idempotency-Key") == nil
            throw Call.rejected(isOfID ? PublishEvent.idTaken : rejection, PublishEvent.name)
        }
        return .message(PublicationReceipt(id: event.id))
    }
}
