import Basics
import EventStream
import EventsFeature
import Foundation
import Gateway
import HTTPAPI
import JSON
import StateMachine
import Subscriptions

/// Creating, inspecting and controlling subscriptions (docs/guides/subscriptions.md).
enum SubscriptionRoutes {
    static let one = "/thalweg/v1/subscriptions/{name}"
    private static let lookupsAtOnce = 8
    private static let limits = 1...Int64(EventSubscriptions.limitPerTenant)

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/subscriptions",
            "List your subscriptions",
            needs: .eventReader,
            audit: .resource,
            query: Shape.inTenant.and([
                "prefix? after?": .text, "limit?": .integer(in: limits), "sort?": .words(["name", "urgency"]),
            ]),
            gives: SubscriptionPage.shape,
            note:
                "`next` is the `after` of the next page. `urgency` puts failing ones first, then the oldest positions",
            handler: list
        ),
        Route(
            .PUT,
            one,
            "Create a subscription, or replace its settings",
            needs: .eventReader,
            audit: .resource,
            takes: SubscriptionDefinition.shape,
            query: .inTenant,
            gives: SavedSubscription.shape,
            note: "See [subscriptions](../guides/subscriptions.md)",
            handler: SubscriptionRequest.save
        ),
        Route(
            .POST,
            "\(one)/check",
            "Check a subscription's settings without saving them",
            needs: .eventReader,
            audit: .resource.readOnly,
            takes: SubscriptionDefinition.shape,
            query: .inTenant,
            handler: SubscriptionRequest.checkOnly
        ),
        Route(
            .GET,
            one,
            "Get one subscription",
            needs: .eventReader,
            audit: .resource,
            query: .inTenant,
            gives: ListedSubscription.shape
        ) {
            .message(await item(try await $0.subscription(ReadSubscription($0.subscriptionAddress(), .settings)), $0))
        },
        Route(
            .DELETE,
            one,
            "Delete a subscription",
            needs: .eventReader,
            audit: .resource,
            query: Shape.inTenant.and(["discardUnread?": .boolean]),
            note: "409 if it has unread events or dead letters, unless `discardUnread` is true",
            handler: delete
        ),
        change("pause", "Pause a subscription", .pause),
        change("resumption", "Resume a subscription", .resume),
        Route(
            .POST,
            "\(one)/seek",
            "Move a subscription, to replay or skip events",
            needs: .eventReader,
            audit: .resource,
            takes: SubscriptionSeekRequest.shape,
            query: .inTenant
        ) { call in
            var seek = ChangeSubscription(try call.subscriptionAddress(), .seek)
            let text = try call.message(SubscriptionSeekRequest.self).to
            let cursor =
                text == "retained"
                ? try await call.retainedPosition(of: seek.target) : try await call.position(text, field: "to")
            guard let cursor else { return .done() }
            seek.cursor = cursor.text
            _ = try await call.subscriptions(seek)
            return .done()
        },
        Route(
            .POST,
            "\(one)/skip",
            "Make an event that a webhook does not accept a dead letter now",
            needs: .eventReader,
            audit: .resource,
            takes: EventSkipRequest.shape,
            query: .inTenant,
            gives: EventSkipResult.shape,
            note: "The oldest one in back-off, unless one is named",
            handler: skip
        ),
        Route(
            .GET,
            "\(one)/dead-letters",
            "List a subscription's dead letters",
            needs: .eventReader,
            audit: .resource,
            query: .inTenant,
            gives: CountedList<ListedDeadLetter>.shape
        ) { call in
            let answer = try await call.subscriptions(ReadSubscription(call.subscriptionAddress(), .deadLetters))
            return .message(CountedList(answer.letters.map(item)))
        },
        changeLetters("replay", "Send dead letters once more", .replayDeadLetters),
        changeLetters("deletion", "Delete dead letters", .discardDeadLetters),
    ]

    private static func change(_ name: String, _ summary: String, _ action: ChangeSubscription.SubscriptionAction)
        -> Route
    {
        Route(.POST, "\(one)/\(name)", summary, needs: .eventReader, audit: .resource, body: .ignored, query: .inTenant)
        {
            _ = try await $0.subscriptions(ChangeSubscription($0.subscriptionAddress(), action))
            return .done()
        }
    }

    private static func changeLetters(
        _ name: String,
        _ summary: String,
        _ action: ChangeSubscription.SubscriptionAction
    )
        -> Route
    {
        Route(
            .POST,
            "\(one)/dead-letters/\(name)",
            summary,
            needs: .eventReader,
            audit: .resource,
            takes: DeadLetterChoice.shape,
            query: .inTenant,
            gives: DeadLetterCount.shape,
            note: "All of them, unless one is named"
        ) { call in
            var command = ChangeSubscription(try call.subscriptionAddress(), action)
            let key = try call.message(DeadLetterChoice.self, isRequired: false).key
            command.letter = key.flatMap { Int64($0) }.map { Key($0) }
            return .message(DeadLetterCount(count: try await call.subscriptions(command).changed))
        }
    }

    @Sendable
    private static func delete(_ call: Call) async throws -> Response {
        try call.checkQuery(["tenantId", "discardUnread"])
        let tenantID = try call.tenantID(named: call.queryText("tenantId") ?? defaultTenantID)
        let address = SubscriptionAddress(PercentEncoding.decode(call.parameter.utf8), tenantID: tenantID)
        if try !call.flag("discardUnread", default: false) {
            let row = try await call.subscription(ReadSubscription(address, .settings))
            if row.scheduleKey == nil, let held = try await holdings(of: row, call.deliveryContext()) {
                let detail = "The subscription '\(address.name)' \(held), or delete it with --discard-unread"
                throw Problem(status: 409, title: "INVALID_STATE", detail: detail)
            }
        }
        _ = try await call.subscriptions(ChangeSubscription(address, .delete))
        return .done()
    }

    /// What would be lost with a subscription, and what to do about it.
    private static func holdings(of row: EventSubscriptionRecord, _ context: DeliveryContext) async -> String? {
        if row.deadLetters > 0 { return "has dead letters: \(row.deadLetters). Replay or discard them first" }
        do {
            return try await context.passUnwanted(of: row).map { _ in "has unread events. Have them delivered first" }
        } catch {
            return "may have unread events, which cannot be read now. See 'thalweg subscriptions show'"
        }
    }

    @Sendable
    private static func skip(_ call: Call) async throws -> Response {
        let eventID = try call.message(EventSkipRequest.self, isRequired: false).eventID
        let row = try await call.subscription(ReadSubscription(call.subscriptionAddress(), .deadLetters))
        let request = SkipRequest(subscription: row.key, eventID: eventID)
        guard let dispatcher = call.services[Dispatcher.self],
            let id = await dispatcher.webhooks.skip(request, on: dispatcher.node)
        else {
            let detail = "No such event is in back-off now. See the failure with 'thalweg subscriptions show'"
            throw Problem(status: 409, title: "INVALID_STATE", detail: detail)
        }
        return .message(EventSkipResult(eventID: id))
    }

    /// A tenant has few rows, but each item reads events to find its lag. So only the items are paged.
    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        try call.checkQuery(["tenantId", "consistency", "prefix", "after", "limit", "sort"])
        let tenantID = try call.tenantID(named: call.queryText("tenantId") ?? defaultTenantID)
        let limit = try call.queryNumber("limit", in: limits).map { Int($0) } ?? .max
        let (prefix, after) = (call.queryText("prefix") ?? "", call.queryText("after") ?? "")
        let sort = call.queryText("sort") ?? "name"
        guard sort == "name" || sort == "urgency" && after.isEmpty else {
            throw Problem.invalid("'sort' must be 'name', or 'urgency' without 'after'")
        }
        var (rows, next) = ([EventSubscriptionRecord](), Key?.none)
        repeat {
            let page = try await call.subscriptions(ListSubscriptions(tenantID: tenantID, after: next))
            rows += page.rows.filter { $0.address.name.hasPrefix(prefix) }
            next = page.next
        } while next != nil
        let rest = rows.filter { $0.address.name > after }
            .map { (row: $0, rank: sort == "name" ? 0 : urgency($0)) }
            .sorted { ($0.rank, $0.row.address.name) < ($1.rank, $1.row.address.name) }
        let shown = rest.prefix(limit).map(\.row)
        return .message(
            SubscriptionPage(
                list: CountedList(await items(shown, call), total: rows.count),
                next: sort == "name" && rest.count > limit ? shown.last?.address.name : nil
            )
        )
    }

    /// Lower is more urgent: 0 for one that fails, otherwise the time of its position.
    private static func urgency(_ row: EventSubscriptionRecord) -> Int64 {
        guard row.deadLetters == 0, row.failure == nil else { return 0 }
        return max(row.position?.lead(over: EventCursor()) ?? row.createdAt.rawValue, 1)
    }

    // MARK: Items

    private static func items(_ rows: [EventSubscriptionRecord], _ call: Call) async -> [ListedSubscription] {
        await withTaskGroup(of: (Int, ListedSubscription).self) { tasks in
            var items = Array(repeating: ListedSubscription(), count: rows.count)
            for (place, row) in rows.enumerated() {
                if place >= lookupsAtOnce, let done = await tasks.next() { items[done.0] = done.1 }
                tasks.addTask { (place, await item(row, call)) }
            }
            for await done in tasks { items[done.0] = done.1 }
            return items
        }
    }

    private static func item(_ row: EventSubscriptionRecord, _ call: Call) async -> ListedSubscription {
        var (state, lag, failure) = (row.isPaused ? "PAUSED" : "ACTIVE", Int64?.none, row.failure)
        var gaps: [JSONValue] = []
        do {
            if let cursor = row.position {
                let feed = try SubscriptionFeed(row, reader: call.eventReader())
                let page = try await feed.look(after: cursor, as: call.access, limit: 100)
                let now = Int64(Date().timeIntervalSince1970 * 1_000)
                let isKnown = !page.events.isEmpty || !page.hasMore && page.unavailableGroups.isEmpty
                // 0 means that nothing waits, even if the clocks differ.
                let seconds = max((SubscriptionFeed.lag(of: page, now: now) + 999) / 1_000, page.events.isEmpty ? 0 : 1)
                if isKnown { lag = seconds }
            }
        } catch EventStreamError.expired {
            (state, failure) = ("EXPIRED", EventSubscriptionRecord.expiryAdvice)
            gaps = (try? await call.eventReader().skippingExpired(row.position ?? EventCursor()).gaps) ?? []
        } catch {
            failure = "\(error)"
        }
        let settings = row.settings
        let webhook = settings.webhookURL.map { url in
            ListedWebhook(
                url: url,
                concurrency: settings.concurrency,
                maxAttempts: settings.maxAttempts,
                retryDelay: duration(settings.retryDelay),
                timeout: duration(settings.timeout),
                headers: .object(settings.headerObject),
                onClientError: settings.givesUpOnClientErrors == true ? "DEAD_LETTER" : "RETRY"
            )
        }
        return ListedSubscription(
            name: row.address.name,
            tenantID: row.address.tenantID,
            state: state,
            delivery: row.isPulled ? "PULL" : webhook == nil ? "TRIGGER" : "WEBHOOK",
            lagSeconds: lag,
            deadLetters: row.deadLetters,
            failure: failure,
            types: settings.types,
            source: settings.source,
            subject: settings.subject,
            filter: settings.filter,
            lagAlarm: duration(settings.lagAlarm),
            owner: row.owner,
            webhook: webhook,
            creationDate: DateTime.text(row.createdAt.rawValue),
            cursor: row.position.map { SubscriptionCursor($0, of: row).text },
            gaps: gaps
        )
    }

    private static func item(_ letter: DeadLetterRecord) -> ListedDeadLetter {
        ListedDeadLetter(
            key: "\(letter.key.rawValue)",
            eventID: letter.eventID,
            source: letter.source,
            type: letter.type,
            subject: letter.subject,
            eventDate: DateTime.text(letter.eventTime.rawValue),
            failure: letter.failure,
            attempts: letter.attempts,
            failureDate: DateTime.text(letter.failedAt.rawValue),
            isQueued: letter.isQueued
        )
    }

    private static func duration(_ milliseconds: Int64) -> String {
        milliseconds.isMultiple(of: 1_000) ? "\(milliseconds / 1_000)s" : "\(milliseconds)ms"
    }
}
