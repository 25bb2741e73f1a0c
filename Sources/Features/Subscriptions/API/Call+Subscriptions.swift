import Basics
import EventStream
import EventsFeature
import Gateway
import HTTPAPI
import StateMachine
import Subscriptions

/// A position as subscribers get it. It names the seek that it belongs to, so a stale one cannot undo a replay.
struct SubscriptionCursor {
    let epoch: Key
    let position: EventCursor
    /// The replayed dead letter that came with it.
    var letter: Key?

    init(_ position: EventCursor, of row: EventSubscriptionRecord) { (epoch, self.position) = (row.epoch, position) }

    init?(_ text: String) {
        let parts = text.split(separator: "-", maxSplits: 1)
        guard parts.count == 2, let position = EventCursor(String(parts[1])) else { return nil }
        let head = parts[0].split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        let keys = head.compactMap { Int64($0) }.map { Key($0) }
        guard keys.count == head.count else { return nil }
        (epoch, letter, self.position) = (keys[0], keys.dropFirst().first, position)
    }

    var text: String { "\(epoch.rawValue)\(letter.map { ".\($0.rawValue)" } ?? "")-\(position.text)" }
}

extension Call {
    /// The subscription that the path and the query name.
    func subscriptionAddress() throws(Problem) -> SubscriptionAddress {
        SubscriptionAddress(PercentEncoding.decode(parameter.utf8), tenantID: try queriedTenantID())
    }

    func subscriptions(_ command: some SubscriptionCommand) async throws -> SubscriptionAnswer {
        guard let answer = try await submitFurther(Command(command)).as(SubscriptionAnswer.self) else {
            throw Self.unexpectedAnswer(type(of: command).name)
        }
        return answer
    }

    /// The subscription as a command has left it.
    func subscription(_ command: some SubscriptionCommand) async throws -> EventSubscriptionRecord {
        guard let row = try await subscriptions(command).rows.first else {
            throw Self.unexpectedAnswer(type(of: command).name)
        }
        return row
    }

    func deliveryContext() throws(Problem) -> DeliveryContext {
        guard let dispatcher = services[Dispatcher.self] else { throw .unsupported("Subscriptions") }
        return dispatcher.context(with: services)
    }

    func eventReader() throws(Problem) -> EventReader {
        guard let reader = services[EventReader.self] else { throw .unsupported("The event stream") }
        return reader
    }

    /// False for a cursor from a restored cluster that was given up for another restore.
    func isOfThisHistory(_ cursor: EventCursor) async throws -> Bool {
        do {
            return cursor.belongs(to: try await eventReader().ancestry().forks)
        } catch let error as EventStreamError {
            throw error.problem
        }
    }

    /// A subscription's position without the events that have expired; nil if none has.
    func retainedPosition(of address: SubscriptionAddress) async throws -> EventCursor? {
        guard let position = try await subscription(ReadSubscription(address, .deadLetters)).position else {
            return nil
        }
        do {
            let (cursor, gaps) = try await eventReader().skippingExpired(position)
            return gaps.isEmpty ? nil : cursor
        } catch let error as EventStreamError {
            throw error.problem
        }
    }

    /// Reads `earliest`, `latest`, a time or a cursor.
    func position(_ text: String, field: String) async throws -> EventCursor {
        let reader = try eventReader()
        do {
            if let cursor = SubscriptionCursor(text)?.position ?? EventCursor(text) {
                return try await reader.current(cursor)
            }
            if text == "earliest" { return try await reader.earliest() }
            if text == "latest" { return try await reader.latest() }
            if let time = DateTime.milliseconds(text) { return try await reader.cursor(at: GroupTime(time)) }
        } catch let error as EventStreamError {
            throw error.problem
        }
        throw Problem.invalid(
            "'\(field)' must be 'earliest', 'latest', a time like 2026-03-01T12:00:00Z or a cursor, not "
                + Problem.quoted(text)
        )
    }
}

extension RouteNeed {
    /// Somebody who may read some kind of event.
    static let eventReader = RouteNeed.oneOf([
        .readInstance, .process("READ_USER_TASK"), Permission("DOCUMENT", "READ"), .readSystem,
        Permission("DECISION_DEFINITION", "READ_DECISION_INSTANCE"),
    ])
}
