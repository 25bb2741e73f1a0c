import Basics
import EventStream
import EventsFeature
import Gateway
import HTTPAPI
import InstanceRecords
import Node
import Objects
import ObjectsFeature
import OutboundHTTP
import Records
import StateMachine
import Subscriptions

/// Hands the events of a subscription to its schedule.
struct TriggerDelivery {
    private static let batchSize = 100
    private static let batchBytes = 1 << 20

    let row: EventSubscriptionRecord
    let feed: SubscriptionFeed
    let owner: OwnerAccess
    let context: DeliveryContext

    func run() async {
        var row = row
        // Ahead of the stored cursor only by events that the trigger does not want.
        var scanned: EventCursor?
        var savedAt = ContinuousClock.now
        while !Task.isCancelled, row.revision == self.row.revision {
            let (start, page): (EventCursor, SubscriptionFeed.Page)
            let events: [TriggeringEvent]
            do {
                (start, page) = try await deliverable(read(after: scanned ?? row.position))
                events = try await batch(of: page, after: start)
            } catch {
                if Task.isCancelled { return }
                let reason = (error as? DeliveryFailure)?.reason ?? "\(error)"
                if reason != row.failure { row = await save("", failure: reason) ?? row }
                await showFailure(of: row)
                try? await Task.sleep(for: .seconds(1))
                continue
            }
            if page.events.isEmpty, row.endsAt != nil {
                scanned = page.cursor
                if page.hasMore { continue }
                if page.unavailableGroups.isEmpty {
                    row = await context.send(context.trigger.init(to: row, []))?.rows.first ?? row
                }
                try? await Task.sleep(for: .milliseconds(500))
                continue
            }
            if page.events.isEmpty {
                scanned = page.cursor
                guard row.failure != nil || ContinuousClock.now - savedAt >= DeliveryContext.idleSaving else {
                    continue
                }
                let hadFailure = row.failure != nil
                row = await save(page.cursor.text, failure: nil) ?? row
                if hadFailure { await showFailure(of: row) }
                savedAt = .now
                continue
            }
            let answer = await context.send(context.trigger.init(to: row, events))
            // If the outcome is unknown, the next command finds another cursor, does nothing, and returns the row.
            row = answer?.rows.first ?? row
            scanned = nil
            // The schedule's queue is full.
            let taken = Int(answer?.changed ?? 0)
            if taken < events.count { try? await Task.sleep(for: .milliseconds(taken > 0 ? 50 : 500)) }
        }
    }

    /// - Parameter known: nil for a trigger that has not started yet.
    private func read(after known: EventCursor?) async throws -> (EventCursor, SubscriptionFeed.Page) {
        let start: EventCursor
        if let known { start = known } else { start = try await feed.start(of: row) }
        guard let end = row.endsAt else {
            return (start, try await feed.read(after: start, for: owner, limit: Self.batchSize))
        }
        // A read that does not wait sees all that is committed.
        var page = try await feed.read(after: start, as: try await owner.current(), limit: Self.batchSize)
        page.events.removeAll { $0.time > end }
        return (start, page)
    }

    /// A leader of the previous release would start a run for an event on which the filter has failed.
    private func deliverable(_ read: (EventCursor, SubscriptionFeed.Page)) -> (EventCursor, SubscriptionFeed.Page) {
        guard !read.1.filterFailures.isEmpty, !context.hasLevel6 else { return read }
        var page = read.1
        page.events.removeAll { read.1.filterFailures[$0] != nil }
        return (read.0, page)
    }

    private func showFailure(of row: EventSubscriptionRecord) async {
        if row.endsAt == nil { _ = await context.send(context.trigger.init(to: row, [])) }
    }

    private func save(_ cursor: String, failure: String?) async -> EventSubscriptionRecord? {
        let command = AcknowledgeEvents(
            row.address,
            epoch: row.epoch,
            cursor: cursor,
            failure: failure,
            isPulled: false
        )
        return await context.send(command)?.rows.first
    }

    /// The event itself, or a reference to it if it does not fit into the log.
    private func fitted(_ json: [UInt8]) async throws -> [UInt8] {
        guard json.count > TriggeringEvent.byteLimit else { return json }
        guard let blobs = context.services[(any BlobGateway).self] else {
            throw ExecutionFault("This node cannot store a large event as an object")
        }
        let digest = Digest.hexadecimal(Digest.of(json))
        let name = ObjectName("\(digest).json", in: "events", tenantID: row.address.tenantID)
        let path = try await FileImport(blobs: blobs, commands: context.node.commands).store(bytes: json, as: name)
        return TriggeringEvent.reference(to: path, size: json.count)
    }

    /// Whoever has published the event, or the requester of the instance that it is about.
    private func requester(of event: CloudEvent, _ known: inout [Key: Party]) async throws -> Party {
        guard context.node.groups.clusterLevel >= 6, context.services[(any Gate).self] != nil else { return Party() }
        guard !event.isPublished, let key = event.instanceKey else { return event.sentBy }
        if let party = known[key] { return party }
        let row = try await context.node.queries.row(.processInstance, key: key, consistency: .linearizable)
        let party = row.map(Party.init(requesterOf:)) ?? Party()
        known[key] = party
        return party
    }

    private func batch(of page: SubscriptionFeed.Page, after start: EventCursor) async throws -> [TriggeringEvent] {
        var (cursor, events, bytes) = (start, [TriggeringEvent](), 0)
        var requesters: [Key: Party] = [:]
        for (place, event) in page.events.enumerated() {
            let json = try await fitted(event.json)
            guard events.isEmpty || bytes + json.count <= Self.batchBytes else { break }
            cursor.advance(past: event)
            let text = (place == page.events.count - 1 ? page.cursor : cursor).text
            let isOfProcess =
                !event.isPublished && event.permission.resourceType == Permission.readInstance.resourceType
            events.append(
                TriggeringEvent(id: event.id, processID: isOfProcess ? event.resourceID : nil, json: json, cursor: text)
            )
            events[place].requester = try await requester(of: event, &requesters)
            events[place].filterFailure = page.filterFailures[event]
            bytes += json.count + text.utf8.count
        }
        return events
    }
}
