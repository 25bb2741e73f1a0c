import Basics
import EventStream
import Gateway
import HTTPAPI
import JSON
import StateMachine

/// Reads the durable event stream by cursor (docs/reference/event-types.md).
enum EventStreamRoutes {
    private static let retryLimit = 16

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/events/read",
            "Read CloudEvents from a cursor",
            needs: .login,
            audit: .resource.readOnly,
            takes: EventReadRequest.shape,
            gives: [
                "items": .list(.variables), "cursor": .text, "hasMore": .boolean, "unavailableGroups": .list(.integer),
            ],
            note: "See [event types](event-types.md)",
            handler: read
        )
    ]

    @Sendable
    private static func read(_ call: Call) async throws -> Response {
        guard let reader = call.services[EventReader.self] else { throw Problem.unsupported("The event stream") }
        let body = try call.message(EventReadRequest.self)
        let (after, limit, wait) = (body.after, body.limit, body.wait)
        let selection = EventSelection(types: try checked(body.types), access: call.access)
        let instances = try body.instanceKeys.map { texts in
            Set(try texts.map { try Call.key($0, name: "processInstanceKeys") })
        }
        let beginsWithWhatIsKept = after == "earliest" || DateTime.milliseconds(after) != nil
        var retries = beginsWithWhatIsKept ? retryLimit : 0
        while true {
            do {
                let start = try await cursor(after, reader)
                guard wait > 0 else {
                    return response(try await reader.read(after: start, selection, limit: limit), of: instances)
                }
                let outcome = try await call.waiting { () async -> Result<EventBatch, any Error> in
                    do {
                        return .success(
                            try await reader.read(after: start, selection, limit: limit, wait: .milliseconds(wait))
                        )
                    } catch {
                        return .failure(error)
                    }
                }
                return response(try outcome.get(), of: instances)
            } catch EventStreamError.expired where retries > 0 {
                // The oldest events were deleted between finding the start and reading from it.
                retries -= 1
            } catch let error as EventStreamError {
                throw error.problem
            }
        }
    }

    private static func checked(_ types: [String]) throws -> [String] {
        if let wrong = types.first(where: { $0.isEmpty || $0.dropLast().contains("*") }) {
            throw Problem.invalid(
                "\(Problem.quoted(wrong)) in 'types' is not a type like 'thalweg.instance.completed' or "
                    + "'thalweg.instance.*'. A '*' may stand only at the end"
            )
        }
        return types
    }

    private static func cursor(_ text: String, _ reader: EventReader) async throws -> EventCursor {
        if text == "earliest" { return try await reader.earliest() }
        if text == "latest" { return try await reader.latest() }
        if let time = DateTime.milliseconds(text) { return try await reader.cursor(at: GroupTime(time)) }
        guard let cursor = EventCursor(text) else {
            throw Problem.invalid(
                "'after' must be 'earliest', 'latest', a time or the cursor of an earlier response, not "
                    + Problem.quoted(text)
            )
        }
        return cursor
    }

    /// - Parameter instances: nil for all events.
    private static func response(_ batch: EventBatch, of instances: Set<Key>?) -> Response {
        var batch = batch
        if let instances { batch.events.removeAll { $0.instanceKey.map(instances.contains) != true } }
        var writer = JSONWriter(capacity: batch.events.reduce(256) { $0 + $1.byteCount })
        writer.beginObject()
        writer.array("items", batch.events) { writer, event in event.write(to: &writer) }
        writer.member("cursor", batch.cursor.text)
        writer.member("hasMore", !batch.isAtEnd)
        writer.array("unavailableGroups", batch.unavailableGroups) { writer, group in writer.int(group.rawValue) }
        writer.endObject()
        return .json(writer)
    }
}
