import Basics
import EventStream
import EventsFeature
import Gateway
import Node
import OutboundHTTP
import Records
import StateMachine
import Subscriptions
import System

/// What the workers of subscriptions use of their node.
struct DeliveryContext: Sendable {
    /// How often a cursor is saved that has only passed unwanted events, so that they are not read again and again.
    static let idleSaving = Duration.seconds(30)

    let node: NodeContext
    let services: Services
    let rules: AddressRules
    let webhooks: RunningWebhooks
    let trigger: any TriggerCommand.Type

    /// False while members of the previous release may lead.
    var hasLevel6: Bool { node.groups.clusterLevel >= 6 }

    /// Nil if the command was rejected, or its outcome is unknown.
    func send(_ command: some SubscriptionCommand) async -> SubscriptionAnswer? {
        let outcome = await node.commands.submit(Command(command), options: RequestOptions(timeout: .seconds(5)))
        guard case .answered(let answer) = outcome else { return nil }
        return answer.as(SubscriptionAnswer.self)
    }

    /// Repeats a command until it is executed. Nil only if the task is cancelled.
    func insist(on command: some SubscriptionCommand) async -> SubscriptionAnswer? {
        guard !Task.isCancelled else { return nil }
        var answer: SubscriptionAnswer?
        await waitUntil(pause: .milliseconds(250)) {
            answer = await send(command)
            return answer != nil
        }
        return answer
    }

    /// Like `insist`, but a cancelled task tries once too, because the command records what has happened.
    func record(_ command: some SubscriptionCommand) async -> SubscriptionAnswer? {
        if let answer = await Task(operation: { await send(command) }).value { return answer }
        return await insist(on: command)
    }

    /// All subscriptions; nil if they cannot be read now.
    func subscriptions() async -> [EventSubscriptionRecord]? {
        var (rows, next) = ([EventSubscriptionRecord](), Key?.none)
        repeat {
            guard let page = await send(ListSubscriptions(tenantID: nil, after: next)) else { return nil }
            rows += page.rows
            next = page.next
        } while next != nil
        return rows
    }

    /// Moves a subscription up to the first event that it wants, so that it keeps no others from expiring.
    ///
    /// - Returns: its position then; nil if it has no unread event.
    func passUnwanted(of row: EventSubscriptionRecord) async throws -> EventCursor? {
        guard let reader = services[EventReader.self] else { return nil }
        let feed = try SubscriptionFeed(row, reader: reader)
        // Where the owner's permissions are not known, every event counts.
        let access = try? await OwnerAccess(row, self).current()
        var page = SubscriptionFeed.Page(cursor: try await feed.start(of: row), hasMore: true)
        while page.hasMore, page.events.isEmpty {
            try Task.checkCancellation()
            page = try await feed.look(after: page.cursor, as: access, limit: 100)
            await acknowledge(page.beforeEvents, of: row)
        }
        return page.events.isEmpty && page.unavailableGroups.isEmpty ? nil : page.beforeEvents
    }

    /// From where on a subscription needs the stream: for unread events, and for dead letters without a copy.
    func oldestNeeded(by row: EventSubscriptionRecord) async throws -> EventCursor? {
        let unread = try await passUnwanted(of: row)
        guard row.deadLetters > 0 else { return unread }
        guard let letters = await insist(on: ReadSubscription(row.address, .deadLetters))?.letters else {
            throw CancellationError()
        }
        guard let oldest = letters.filter({ $0.hasCopy != true }).map(\.eventTime).min() else { return unread }
        var needed = EventCursor()
        for group in services[EventReader.self]?.groupIDs ?? [] {
            needed[group] = EventPosition(time: min(unread?[group].time ?? oldest, oldest))
        }
        return needed
    }

    func acknowledge(_ cursor: EventCursor, of row: EventSubscriptionRecord) async {
        _ = await send(
            AcknowledgeEvents(
                row.address,
                epoch: row.epoch,
                cursor: cursor.text,
                failure: row.failure,
                isPulled: row.isPulled
            )
        )
    }

    /// Does all that a subscription needs, until the task is cancelled.
    func work(for listed: EventSubscriptionRecord, finished: FinishedEvents) async {
        guard let row = await insist(on: ReadSubscription(listed.address, .settings))?.rows.first,
            row.key == listed.key, let reader = services[EventReader.self],
            let feed = try? SubscriptionFeed(row, reader: reader)
        else { return }
        let owner = OwnerAccess(row, self)
        await withDiscardingTaskGroup { tasks in
            tasks.addTask { await LagMonitor(row: row, feed: feed, owner: owner, context: self).run() }
            if row.scheduleKey != nil {
                tasks.addTask { await TriggerDelivery(row: row, feed: feed, owner: owner, context: self).run() }
            } else if row.settings.webhookURL != nil {
                tasks.addTask {
                    await WebhookDelivery.run(row, feed: feed, owner: owner, finished: finished, context: self)
                }
            }
        }
    }
}
