import Basics
import EventStream
import EventsFeature
import OutboundHTTP
import Records
import StateMachine
import Subscriptions

/// The event stream as one subscription and one reader see it.
struct SubscriptionFeed: Sendable {
    /// The matching events, and the cursor after them and after the skipped ones.
    struct Page: Sendable {
        var events: [CloudEvent] = []
        var cursor: EventCursor
        var hasMore = false
        var unavailableGroups: [GroupID] = []
        /// Those of the events on which the filter has failed. They become dead letters.
        var filterFailures: [CloudEvent: String] = [:]

        /// Ends it before an event.
        fileprivate mutating func cut(at place: Int) {
            for event in events[place...].reversed() { cursor[event.group] = event.position.previous }
            events.removeSubrange(place...)
            hasMore = true
        }

        /// Past the skipped events, but before all matching ones.
        var beforeEvents: EventCursor {
            var before = cursor
            for event in events.reversed() { before[event.group] = event.position.previous }
            return before
        }
    }

    /// How long a search for matching events runs before it reports its position.
    private static let searchTime = Duration.seconds(2)
    /// A filter may leave out most events, so it is never given only a few.
    private static let smallestRead = 100
    /// Far fewer than the dead letters that pause a subscription, so that a page can always be finished.
    private static let failuresPerPage = 100

    private let reader: EventReader
    private let formerGrants: ReadingGrants
    private let tenantID: String
    private let filter: EventFilter

    init(_ row: EventSubscriptionRecord, reader: EventReader) throws {
        (self.reader, tenantID, filter) = (reader, row.address.tenantID, try EventFilter(row.settings))
        formerGrants = row.formerGrants
    }

    /// Its stored position. A trigger that has none yet starts at its creation.
    func start(of row: EventSubscriptionRecord) async throws -> EventCursor {
        if let position = row.position { return position }
        return try await reader.cursor(at: row.createdAt)
    }

    /// Like `look`, but only the events that may be handed out.
    ///
    /// - Throws: a `DeliveryFailure` if the next one needs a permission that the owner has lost.
    func read(after start: EventCursor, as access: Access?, limit: Int, wait: Duration = .zero) async throws -> Page {
        var page = try await look(after: start, as: access, limit: limit, wait: wait)
        guard let place = page.events.firstIndex(where: { !$0.isReadable(by: access) }) else { return page }
        guard place > 0 else { throw DeliveryFailure(lacking: page.events[0]) }
        page.cut(at: place)
        return page
    }

    /// Finds the events that wait, also those that the owner may no longer read. Returns as soon as there are some;
    /// without any, once the wait is over.
    ///
    /// - Parameter access: nil for all events of the tenant.
    func look(after start: EventCursor, as access: Access?, limit: Int, wait: Duration = .zero) async throws -> Page {
        let (selection, began) = (filter.selection(for: formerGrants.widening(access)), ContinuousClock.now)
        var page = Page(cursor: start)
        while true {
            let left = max(.zero, wait - (ContinuousClock.now - began))
            let batch = try await reader.read(
                after: page.cursor,
                selection,
                limit: max(limit, Self.smallestRead),
                wait: left
            )
            page.unavailableGroups = Array(batch.unavailableGroups).sorted()
            for event in batch.events where event.concerns(tenantID) {
                let verdict = filter.verdict(on: event) { event.json }
                if verdict == .unwanted { continue }
                guard page.events.count < limit, page.filterFailures.count < Self.failuresPerPage else {
                    for event in page.events { page.cursor.advance(past: event) }
                    page.hasMore = true
                    return page
                }
                page.events.append(event)
                if case .failed(let reason) = verdict { page.filterFailures[event] = reason }
            }
            page.hasMore = !batch.isAtEnd && batch.cursor != page.cursor
            page.cursor = batch.cursor
            let patience = page.hasMore ? max(wait, Self.searchTime) : wait
            if !page.events.isEmpty || Task.isCancelled || ContinuousClock.now - began >= patience { return page }
        }
    }

    /// Waits a few seconds for events that the owner may read.
    func read(after start: EventCursor, for owner: OwnerAccess, limit: Int) async throws -> Page {
        while true {
            let access = try await owner.current()
            let page = try await read(after: start, as: access, limit: limit, wait: .seconds(5))
            // Permissions that have changed during the wait apply to its events.
            if try await owner.current() == access { return page }
        }
    }

    /// For how many milliseconds the oldest event of a page has waited; 0 without any.
    static func lag(of page: Page, now: Int64) -> Int64 {
        page.events.map(\.time.rawValue).min().map { max(0, now - $0) } ?? 0
    }
}

extension EventSubscriptionRecord {
    /// Nil for a trigger that has not started yet.
    var position: EventCursor? { EventCursor(cursor) }

    static var expiryAdvice: String {
        "Events have expired before this subscription acknowledged them. To continue without them, run "
            + "'thalweg subscriptions seek NAME --to retained'"
    }
}

extension DeliveryFailure {
    init(lacking event: CloudEvent) {
        self.init(
            "the owner has lost the permission \(event.permission) '\(event.resourceID)', so events wait. "
                + "Grant it again, or save this with another owner"
        )
    }
}

extension CloudEvent {
    func concerns(_ tenant: String) -> Bool { (tenantID ?? defaultTenantID) == tenant || type == Self.restoredType }

    /// Unique by itself, and safe in a header. A publisher's id is unique only within its source.
    var deliveryID: String {
        isPublished ? Digest.hexadecimal(Array(Digest.of(Array("\(source) \(id)".utf8)).prefix(16))) : id
    }
}
