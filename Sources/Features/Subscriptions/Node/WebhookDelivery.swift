import Authentication
import Basics
import EventStream
import EventsFeature
import Gateway
import Node
import OutboundHTTP
import Records
import StateMachine
import Subscriptions
import Synchronization
import System

/// Delivers the events of one subscription to its webhook: at least once, and in order for each instance.
final class WebhookDelivery: Sendable {
    private enum Step: Sendable {
        case read(SubscriptionFeed.Page?)
        case sent(DeliveryWindow.Item, isDone: Bool)
    }

    /// An event that has failed, and will be sent again.
    private struct Retry {
        let item: DeliveryWindow.Item
        let failure: DeliveryFailure
        let attempts: Int64
        let backOff: Task<Void, Never>
        var isSkipped = false
    }

    /// What is stored of the delivery.
    private struct Progress {
        var cursor: EventCursor
        /// By the number of the event that is in back-off, or by `reading`.
        var failures: [Int: String] = [:]
        var finished = 0
        /// See `DeliveryWindow.blocker`.
        var blocker: Int?

        var failure: String? { failures.min { $0.key < $1.key }?.value }
    }

    private static let reading = -1
    private static let pageSize = 500
    private static let saving = Duration.milliseconds(250)
    private static let longestDelay = Duration.seconds(3_600)

    private let row: EventSubscriptionRecord
    private let feed: SubscriptionFeed
    private let owner: OwnerAccess
    private let finished: FinishedEvents
    private let context: DeliveryContext
    private let sender: CheckedClient
    private let key: [UInt8]
    private let headers: WebhookHeaders
    private let progress: Mutex<Progress>
    /// By the number of the event.
    private let retries = Mutex<[Int: Retry]>([:])

    private init?(
        _ row: EventSubscriptionRecord,
        feed: SubscriptionFeed,
        owner: OwnerAccess,
        finished: FinishedEvents,
        context: DeliveryContext
    ) {
        guard let target = row.settings.webhookURL.flatMap(WebTarget.init), let cursor = row.position,
            let secret = row.secret, let box = context.services[SecretBox.self],
            let key = box.open(secret, context: row.address.secretContext)
        else { return nil }
        self.row = row
        self.feed = feed
        self.owner = owner
        self.finished = finished
        self.context = context
        self.key = key
        headers = WebhookHeaders(
            row.settings,
            tenantID: row.address.tenantID,
            target: target,
            queries: context.node.queries,
            box: box
        )
        sender = CheckedClient(
            target,
            rules: context.rules,
            timeout: .milliseconds(row.settings.timeout),
            connections: Int(row.settings.concurrency) + 1
        )
        progress = Mutex(Progress(cursor: cursor))
    }

    /// Runs until the task is cancelled, and then until the requests in flight have ended.
    static func run(
        _ row: EventSubscriptionRecord,
        feed: SubscriptionFeed,
        owner: OwnerAccess,
        finished: FinishedEvents,
        context: DeliveryContext
    )
        async
    {
        guard let delivery = WebhookDelivery(row, feed: feed, owner: owner, finished: finished, context: context) else {
            let failure =
                "node \(context.node.node) cannot decrypt the secret. Give all nodes the same --secrets-key-file"
            let report = AcknowledgeEvents(row.address, epoch: row.epoch, cursor: "", failure: failure, isPulled: false)
            _ = await context.insist(on: report)
            return
        }
        context.webhooks.add(delivery, for: row.key)
        defer { context.webhooks.remove(delivery, for: row.key) }
        await withDiscardingTaskGroup { tasks in
            if row.deadLetters > 0 { tasks.addTask { await delivery.replayDeadLetters() } }
            guard !row.isPaused else { return }
            tasks.addTask { await delivery.deliverAll() }
            tasks.addTask { await delivery.keepSaving() }
        }
        // In a task that is not cancelled.
        await Task {
            await delivery.sender.close()
            if delivery.progress.withLock({ $0.finished > 0 }) { _ = await delivery.save() }
        }.value
    }

    private func deliverAll() async {
        await withTaskGroup(of: Step.self) { tasks in
            var window = DeliveryWindow(at: progress.withLock { $0.cursor })
            var (isReading, sending) = (false, Int64(0))
            defer { finished.add(from: window, epoch: row.epoch) }
            while true {
                if !Task.isCancelled, !isReading, window.hasRoom {
                    isReading = true
                    tasks.addTask { [end = window.end] in .read(await self.read(after: end)) }
                }
                while !Task.isCancelled, sending < row.settings.concurrency, let item = window.take() {
                    sending += 1
                    tasks.addTask { .sent(item, isDone: await self.deliver(item)) }
                }
                var done = 0
                switch await tasks.next() {
                case .read(let page)?:
                    isReading = false
                    if let page { window.add(page) }
                case .sent(let item, let isDone)?:
                    guard isDone else { continue }
                    (sending, done) = (sending - 1, 1)
                    window.finish(item)
                case nil: return
                }
                progress.withLock { [cursor = window.cursor, blocker = window.blocker, done] in
                    ($0.cursor, $0.blocker, $0.finished) = (cursor, blocker, $0.finished + done)
                }
            }
        }
    }

    /// Nil after a failure.
    private func read(after cursor: EventCursor) async -> SubscriptionFeed.Page? {
        do {
            let page = try await feed.read(after: cursor, for: owner, limit: Self.pageSize)
            note(nil, for: Self.reading)
            return page
        } catch {
            if !Task.isCancelled { note((error as? DeliveryFailure)?.reason ?? "\(error)", for: Self.reading) }
            try? await Task.sleep(for: .seconds(1))
            return nil
        }
    }

    /// - Returns: whether the cursor may pass the event.
    private func deliver(_ item: DeliveryWindow.Item) async -> Bool {
        if finished.contains(item.event, epoch: row.epoch) { return true }
        if let reason = item.filterFailure { return await giveUp(item, DeliveryFailure(reason), attempts: 0) }
        var (attempts, delay) = (Int64(0), Duration.milliseconds(row.settings.retryDelay))
        defer { retries.withLock { $0[item.number] = nil } }
        while !Task.isCancelled {
            if isSkipped(item) { return true }
            let (access, fields): (Access?, [(String, String)])
            do throws(DeliveryFailure) {
                (access, fields) = (try await owner.current(), try await headers.current())
                guard item.event.isReadable(by: access) else { throw DeliveryFailure(lacking: item.event) }
            } catch {
                note(error.reason, for: item.number)
                try? await Task.sleep(for: .seconds(1))
                continue
            }
            guard !Task.isCancelled else { break }
            guard let failure = await send(item.event, headers: fields) else {
                note(nil, for: item.number)
                return true
            }
            if isSkipped(item) { return true }
            note(failure.reason, for: item.number)
            attempts += 1
            if failure.status == 410 {
                var pause = ChangeSubscription(row.address, .pause)
                pause.reason = "the receiver responded with 410 Gone"
                _ = await context.insist(on: pause)
                break
            }
            if attempts >= row.settings.maxAttempts
                || failure.isClientError && row.settings.givesUpOnClientErrors == true
            {
                return await giveUp(item, failure, attempts: attempts)
            }
            let wait = min(max(delay * Double.random(in: 0.8...1), failure.retryAfter ?? .zero), Self.longestDelay)
            let backOff = Task { _ = try? await Task.sleep(for: wait) }
            retries.withLock { [attempts] retries in
                let isSkipped = retries[item.number]?.isSkipped ?? false
                retries[item.number] = Retry(
                    item: item,
                    failure: failure,
                    attempts: attempts,
                    backOff: backOff,
                    isSkipped: isSkipped
                )
                if isSkipped { backOff.cancel() }
            }
            await withTaskCancellationHandler {
                await backOff.value
            } onCancel: {
                backOff.cancel()
            }
            delay = min(delay * 2, Self.longestDelay)
        }
        return isSkipped(item)
    }

    /// Cancelling the task does not end the request: the receiver may have the event, and would get it again.
    private func send(_ event: CloudEvent, headers fields: [(String, String)]) async -> DeliveryFailure? {
        await Task { await sender.deliver(event.json, id: event.deliveryID, key: key, headers: fields) }.value
    }

    private func note(_ failure: String?, for number: Int) { progress.withLock { $0.failures[number] = failure } }

    private func keepSaving() async {
        var (saved, savedAt) = ((finished: 0, failure: row.failure), ContinuousClock.now)
        await every(Self.saving, sleepsFirst: true) {
            // The receiver takes other events, and refuses the one that they all wait behind.
            if let number = progress.withLock({ $0.blocker }) {
                _ = await skip { $0.item.number == number && $0.failure.isClientError }
            }
            let current = progress.withLock { (finished: $0.finished, failure: $0.failure) }
            guard current != saved || ContinuousClock.now - savedAt >= DeliveryContext.idleSaving else { return }
            if await save() { (saved, savedAt) = (current, .now) }
        }
    }

    private func save() async -> Bool {
        let (cursor, failure) = progress.withLock { ($0.cursor.text, $0.failure) }
        let command = AcknowledgeEvents(
            row.address,
            epoch: row.epoch,
            cursor: cursor,
            failure: failure,
            isPulled: false
        )
        return await context.send(command) != nil
    }

    // MARK: Dead letters

    /// Makes an event that is in back-off a dead letter.
    ///
    /// - Parameter eventID: nil for the oldest.
    /// - Returns: its id; nil if there is none.
    func skip(eventID: String?) async -> String? { await skip { eventID == nil || $0.item.event.id == eventID } }

    private func skip(where isMeant: (Retry) -> Bool) async -> String? {
        let waiting = retries.withLock { Array($0.values) }.filter { !$0.isSkipped && isMeant($0) }
        guard let retry = waiting.min(by: { $0.item.number < $1.item.number }),
            await context.send(letter(for: retry.item, retry.failure, attempts: retry.attempts)) != nil
        else { return nil }
        retries.withLock { retries in
            retries[retry.item.number]?.isSkipped = true
            retries[retry.item.number]?.backOff.cancel()
        }
        return retry.item.event.id
    }

    private func isSkipped(_ item: DeliveryWindow.Item) -> Bool {
        guard retries.withLock({ $0[item.number]?.isSkipped }) == true else { return false }
        note(nil, for: item.number)
        return true
    }

    /// The dead letter is committed before the cursor passes its event.
    private func giveUp(_ item: DeliveryWindow.Item, _ failure: DeliveryFailure, attempts: Int64) async -> Bool {
        let answer = await context.record(letter(for: item, failure, attempts: attempts))
        note(nil, for: item.number)
        guard let row = answer?.rows.first else { return false }
        return Task.isCancelled || !row.isPaused
    }

    private func letter(for item: DeliveryWindow.Item, _ failure: DeliveryFailure, attempts: Int64)
        -> any SubscriptionCommand
    {
        context.letter(for: item.event, of: row, failure: failure.reason, attempts: attempts)
    }

    /// One attempt for each, in the order in which they were given up.
    private func replayDeadLetters() async {
        let letters = await context.insist(on: ReadSubscription(row.address, .deadLetters))?.letters ?? []
        for var letter in letters where letter.isQueued {
            var failure: DeliveryFailure?
            do {
                let event = try await context.event(of: letter, in: row.address, as: owner.current())
                let fields = try await headers.current()
                try Task.checkCancellation()
                failure = await send(event, headers: fields)
            } catch {
                if Task.isCancelled { return }
                failure = error as? DeliveryFailure ?? DeliveryFailure("\(error)")
            }
            (letter.failure, letter.attempts) = (failure?.reason ?? "", letter.attempts + 1)
            guard await context.record(NoteDeadLetter(row.address, letter, isDelivered: failure == nil)) != nil
            else { return }
        }
    }
}

extension DeliveryFailure {
    /// Whether the receiver has refused the request itself, so that sending it again is unlikely to help.
    fileprivate var isClientError: Bool { status.map { (400..<500).contains($0) && $0 != 408 && $0 != 429 } ?? false }
}
