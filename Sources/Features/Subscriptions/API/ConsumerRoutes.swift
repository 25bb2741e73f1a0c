import Basics
import EventStream
import EventsFeature
import HTTPAPI
import JSON
import OutboundHTTP
import StateMachine
import Subscriptions

/// How clients fetch and acknowledge the events of a subscription.
enum ConsumerRoutes {
    /// Milliseconds. Each acknowledgement is a log entry, so a client that polls must not cause one every time.
    private static let idleLead: Int64 = 1_000
    private static let heartbeat = Duration.seconds(5)

    static let routes: [Route] = [
        Route(
            .POST,
            "\(SubscriptionRoutes.one)/pull",
            "Get the events that are not acknowledged yet",
            needs: .eventReader,
            audit: .resource.folded,
            takes: EventPullRequest.shape,
            query: .inTenant,
            gives: (["events": [.variables]] as Shape).and(EventPullProgress.shape),
            note: "`acknowledge` is the `cursor` of the previous response",
            handler: pull
        ),
        Route(
            .POST,
            "\(SubscriptionRoutes.one)/acknowledgement",
            "Acknowledge all events before a cursor",
            needs: .eventReader,
            audit: .resource.folded,
            takes: EventAcknowledgement.shape,
            query: .inTenant
        ) { call in
            let text = try call.message(EventAcknowledgement.self).cursor
            _ = try await subscription(call, acknowledging: cursor(text))
            return .done()
        },
        Route(
            .GET,
            "\(SubscriptionRoutes.one)/events",
            "Follow a subscription as server-sent events",
            needs: .eventReader,
            audit: .resource,
            query: .inTenant,
            answers: [.other("text/event-stream")],
            note: "`Last-Event-ID` acknowledges",
            handler: stream
        ),
    ]

    private static func cursor(_ text: String) throws(Problem) -> SubscriptionCursor {
        guard let cursor = SubscriptionCursor(text) else {
            throw .invalid(
                "\(Problem.quoted(text)) is not a subscription's cursor. Send the one that you got, unchanged"
            )
        }
        return cursor
    }

    private static func subscription(_ call: Call, acknowledging cursor: SubscriptionCursor?) async throws
        -> EventSubscriptionRecord
    {
        let address = try call.subscriptionAddress()
        guard let cursor else { return try await call.subscription(ReadSubscription(address, .events)) }
        guard try await call.isOfThisHistory(cursor.position) else {
            let detail = "The cursor is from a history that a restore has given up. Continue without it"
            throw Problem(status: 409, title: "INVALID_STATE", detail: detail)
        }
        let row = try await call.subscription(
            AcknowledgeEvents(address, epoch: cursor.epoch, cursor: cursor.position.text)
        )
        if let letter = cursor.letter { try await call.acknowledge(letter: letter, of: row) }
        return row
    }

    private static func feed(of row: EventSubscriptionRecord, _ call: Call) throws -> SubscriptionFeed {
        guard !row.isPaused else {
            let detail = "The subscription '\(row.address.name)' is paused. Resume it first"
            throw Problem(status: 409, title: "INVALID_STATE", detail: detail)
        }
        return try SubscriptionFeed(row, reader: call.eventReader())
    }

    private static func problem(_ error: any Error) -> any Error {
        if let failure = error as? DeliveryFailure { return Problem.forbidden("Cannot deliver: \(failure.reason)") }
        guard let error = error as? EventStreamError else { return error }
        var problem = error.problem
        if case .expired = error { problem.detail = EventSubscriptionRecord.expiryAdvice }
        return problem
    }

    @Sendable
    private static func pull(_ call: Call) async throws -> Response {
        let body = try call.message(EventPullRequest.self, isRequired: false)
        let (limit, wait) = (body.limit, Duration.milliseconds(body.wait))
        let row = try await subscription(call, acknowledging: body.acknowledge.map(cursor))
        let (feed, start, access) = (try feed(of: row, call), row.position ?? EventCursor(), call.access)
        if let (key, event) = try await call.replayedLetter(of: row) {
            var end = SubscriptionCursor(start, of: row)
            end.letter = key
            return response(SubscriptionFeed.Page(events: [event], cursor: start, hasMore: true), end)
        }
        let read: @Sendable () async -> Result<SubscriptionFeed.Page, any Error> = {
            do {
                return .success(try await feed.read(after: start, as: access, limit: limit, wait: wait))
            } catch {
                return .failure(problem(error))
            }
        }
        let found = try (wait > .zero ? await call.waiting(read) : await read()).get()
        let page = try await call.settingAsideFailures(of: found, row)
        let end = SubscriptionCursor(page.cursor, of: row)
        // Clients need not acknowledge an empty response, and what it has passed must not count as waiting.
        if page.events.isEmpty, page.hasMore || !found.events.isEmpty || page.cursor.lead(over: start) >= idleLead {
            _ = try await subscription(call, acknowledging: end)
        }
        return response(page, end)
    }

    private static func response(_ page: SubscriptionFeed.Page, _ end: SubscriptionCursor) -> Response {
        var writer = JSONWriter(capacity: page.events.reduce(256) { $0 + $1.byteCount })
        writer.beginObject()
        writer.array("events", page.events) { writer, event in event.write(to: &writer) }
        let groups = page.unavailableGroups.map { Int64($0.rawValue) }
        EventPullProgress(cursor: end.text, hasMore: page.hasMore, unavailableGroups: groups).writeMembers(to: &writer)
        writer.endObject()
        return .json(writer)
    }

    @Sendable
    private static func stream(_ call: Call) async throws -> Response {
        var row = try await subscription(call, acknowledging: nil)
        // A browser cannot drop its last id, so one from before a seek is ignored.
        if let last = try call.request.header("Last-Event-ID").map(cursor), last.epoch == row.epoch,
            try await call.isOfThisHistory(last.position)
        {
            row = try await subscription(call, acknowledging: last)
        }
        let (feed, start) = (try feed(of: row, call), row.position ?? EventCursor())
        let permit = try call.backend.streams.take(for: call.access?.subject)
        let first: SubscriptionFeed.Page
        do { first = try await feed.read(after: start, as: call.access, limit: 500) } catch { throw problem(error) }
        return .events { [row] write in
            var (cursor, page, checkedAt) = (start, first, ContinuousClock.now)
            // An error just ends the stream. The client receives it when it reconnects.
            while await call.isStillAdmitted(), let rest = try? await call.settingAsideFailures(of: page, row),
                await write.send(messages(rest, after: cursor, of: row))
            {
                cursor = page.cursor
                guard !Task.isCancelled,
                    let next = try? await feed.read(after: cursor, as: call.access, limit: 500, wait: heartbeat)
                else { break }
                page = next
                guard ContinuousClock.now - checkedAt >= .seconds(1) else { continue }
                guard (try? await subscription(call, acknowledging: nil))?.revision == row.revision else { break }
                checkedAt = .now
            }
            withExtendedLifetime(permit) {}
        }
    }

    /// Each event with the cursor after it as its id. Without events, only an id, as a heartbeat.
    private static func messages(
        _ page: SubscriptionFeed.Page,
        after start: EventCursor,
        of row: EventSubscriptionRecord
    )
        -> [UInt8]
    {
        var (cursor, bytes) = (start, [UInt8]())
        if page.events.isEmpty { bytes += "id: \(SubscriptionCursor(page.cursor, of: row).text)\n\n".utf8 }
        for event in page.events {
            cursor.advance(past: event)
            bytes += "id: \(SubscriptionCursor(cursor, of: row).text)\ndata: ".utf8
            bytes += event.json
            bytes += "\n\n".utf8
        }
        return bytes
    }
}
