import Authentication
import Gateway
import HTTPAPI
import Hashing
import JSON
import NIOHTTP1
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
            takes: [
                "type": .name, "source? id? subject? dataschema? specversion? time? datacontenttype?": .name,
                "data?": .anything,
            ],
            query: .inTenant,
            gives: ["id": .text],
            note: "A [CloudEvent](../guides/subscriptions.md#publish-events) with up to 64 KiB of data",
            handler: publish
        )
    ]

    @Sendable
    private static func publish(_ call: Call) async throws -> Response {
        var event = EventPublished.blank
        event.tenantID = try call.queriedTenantID()
        let body = try structured(call)
        _ = try body.word("specversion", of: ["1.0"])
        guard try body.string("datacontenttype").map(Call.isJSON) != false else {
            throw Problem.invalid("An event's data must be JSON. Set 'datacontenttype' to 'application/json'")
        }
        (event.type, event.source) = (try body.requiredString("type"), try body.string("source") ?? "/clients")
        (event.subject, event.dataSchema) = (try body.string("subject"), try body.string("dataschema"))
        if body.has("data") { event.data = try body.requiredValue("data") }

        // A repeated request has to make the same command in order to match its receipt.
        var options = try call.options()
        if let id = try body.string("id") {
            event.id = id
            let name = "event:" + hash([call.access?.subject ?? "", event.source, id])
            options.idempotencyKey = options.idempotencyKey ?? name
        } else {
            event.id = options.idempotencyKey.map { hash([$0]) } ?? SecretHash.randomText(bytes: 16)
        }
        try await call.checkQuota(of: event.tenantID, startsInstance: false)
        let outcome = await call.backend.commands.submit(call.signed(Command(PublishEvent(event))), options: options)
        if case .rejected(var rejection) = try Call.answer(outcome) {
            if rejection.code == .alreadyExists, call.request.header("Idempotency-Key") == nil {
                rejection = Rejection(.alreadyExists, "A different event has this source and id. Use a new id")
            }
            throw Call.rejected(rejection, PublishEvent.name)
        }
        return .json(JSONValue(members: ["id": .string(event.id)]))
    }

    private static func hash(_ parts: [String]) -> String {
        let digest = Digest.of(JSONValue.array(parts.map { .string($0) }).serialized())
        return Digest.hexadecimal(Array(digest.prefix(16)))
    }

    /// In binary mode the attributes are header fields, and the body is the data.
    private static func structured(_ call: Call) throws -> RequestObject {
        guard call.request.header("ce-specversion") != nil else { return try call.object() }
        var writer = JSONWriter()
        writer.beginObject()
        for (name, value) in call.request.headers where name.lowercased().hasPrefix("ce-") {
            writer.member(name.dropFirst(3).lowercased(), Call.unescaped(value[...].utf8))
        }
        let data = try call.jsonBody()
        if !data.isEmpty {
            do { try JSONScanner.validate(data) } catch { throw RequestObject.malformed(error) }
            writer.key("data")
            writer.raw(data)
        }
        writer.endObject()
        return try RequestObject(writer.bytes, shape: call.requestShape, depth: call.limits.jsonDepth)
    }
}
