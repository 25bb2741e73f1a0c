import EventReading
import EventStream
import FileStores
import Identifiers
import JSON
import LakeTables
import Logging
import Node
import ReplicaCore
import StateMachine
import Synchronization

/// Moves events into the lake and executes orders, for as long as this node leads.
///
/// It only reads the history, so nothing in the engine ever waits for it.
struct LakePump {
    private static let longestBackOff = Duration.seconds(10)

    private let service: LakeService
    private let reader: EventReader
    private let settings: LakeSettings
    private let queue = BlockingQueue()
    /// Nil at first, and after an error.
    private var writer: LakeWriter?
    private var commitDue = ContinuousClock.now
    private var vacuumedAt = ContinuousClock.now

    init(_ service: LakeService, _ reader: EventReader) {
        (self.service, self.reader, settings) = (service, reader, service.settings)
    }

    mutating func run() async {
        var backOff = Duration.milliseconds(250)
        while service.isLeading, !Task.isCancelled {
            let orders = service.orders.withLock { $0.takeDue() }
            // Few large reads cost less than many small ones.
            var rest = min(settings.every / 10, .seconds(1))
            do {
                if try await step(orders) { rest = .zero }
                backOff = .milliseconds(250)
            } catch {
                let reason = Self.explain(error)
                (writer, rest, backOff) = (nil, backOff, min(backOff * 2, Self.longestBackOff))
                note(failure: reason)
                for pending in orders { pending.finish(.failed(reason)) }
            }
            let deadline = ContinuousClock.now + rest
            while rest > .zero, !service.orders.withLock({ $0.isDue }),
                await LakeService.pause(.milliseconds(25), before: deadline)
            {}
        }
    }

    /// - Returns: whether more events wait.
    private mutating func step(_ orders: [PendingOrder]) async throws -> Bool {
        if orders.contains(where: { $0.order.action == .resume }) { writer = nil }
        if writer == nil {
            writer = try await open(acceptsLoss: orders.contains { $0.order.action == .resume })
            (commitDue, vacuumedAt) = (.now, .now)
        }
        guard let writer else { return false }
        // Orders apply to all that was acknowledged before them.
        var batch = try await read(into: writer, isLinearizable: !orders.isEmpty)
        while !orders.isEmpty, batch.hasMore { batch = try await read(into: writer, isLinearizable: true) }
        guard !orders.isEmpty || .now >= commitDue else { return batch.hasMore }
        try await commit(writer)
        for pending in orders {
            if let group = batch.unavailable {
                pending.finish(.failed("The events of group \(group) cannot be read now. Try again"))
            } else {
                let result = try await queue.run { [order = pending.order] in try Self.carryOut(order, with: writer) }
                report(writer)
                pending.finish(.done(result))
            }
        }
        try await tidy(writer)
        return batch.hasMore
    }

    private mutating func read(into writer: LakeWriter, isLinearizable: Bool) async throws
        -> (hasMore: Bool, unavailable: GroupID?)
    {
        try Task.checkCancellation()
        let (start, wait) = (writer.cursor, isLinearizable ? Duration.zero : .milliseconds(1))
        let batch = try await reader.read(after: start, limit: EventReader.eventLimit, wait: wait)
        let isFull = try await queue.run { writer.add(batch.events, upTo: batch.cursor) }
        let hasMore = !batch.isAtEnd && batch.cursor != start
        if isFull || hasMore && .now >= commitDue {
            try await commit(writer)
            try await tidy(writer)
        }
        return (hasMore, batch.unavailableGroups.first)
    }

    private mutating func commit(_ writer: LakeWriter) async throws {
        // The rest of the interval is for reading and writing.
        commitDue = .now + settings.every * 0.8
        try await queue.run { try writer.commitRows() }
        report(writer)
    }

    private mutating func tidy(_ writer: LakeWriter) async throws {
        let isVacuumDue = .now - vacuumedAt >= min(settings.keep, .seconds(3_600)) / 2
        if isVacuumDue { vacuumedAt = .now }
        try await queue.run {
            _ = try writer.compact(includesLatestDay: false)
            if isVacuumDue { try writer.vacuum() }
        }
        report(writer)
    }

    private static func carryOut(_ order: LakeOrder, with writer: LakeWriter) throws -> JSONValue {
        switch order.action {
        case .status, .flush, .pacedFlush, .resume: return JSONValue(members: [:])
        case .erase: return JSONValue(members: ["erasedRows": .int(Int64(try writer.erase(Set(order.keys))))])
        case .compact, .compactAndVacuum:
            var total = 0
            // A file that was restored meanwhile gets another chance.
            writer.damaged = [:]
            while case let (known, count) = (writer.damaged.count, try writer.compact(includesLatestDay: true)),
                count > 0 || writer.damaged.count > known
            {
                total += count
            }
            if order.action == .compactAndVacuum { try writer.vacuum(keepsRecent: false) }
            return JSONValue(members: ["mergedFiles": .int(Int64(total))])
        }
    }

    /// - Parameter acceptsLoss: continues although the lake is missing or another cluster's, or events have expired.
    private func open(acceptsLoss: Bool) async throws -> LakeWriter {
        // A leader that was deposed learns of it here, and so does not fence its successor.
        guard await service.node.groups.cluster.requests.passReadBarrier(.current, timeout: .seconds(5)),
            service.isLeading
        else { throw StoreFailure("This node cannot confirm that it leads. Try again") }
        let (settings, marker, clusterID) = (settings, service.marker, service.node.folder.identity.clusterID)
        let found = try await queue.run { try Journal(store: settings.store).latest() }
        var last = found ?? JournalEntry(number: -1, clusterID: clusterID, cursor: EventCursor())
        guard acceptsLoss || last.clusterID == clusterID else {
            throw StoreFailure(
                "'\(settings.location)' is the lake of another cluster (\(last.clusterID)). If this one was restored "
                    + "from it and replaces it, run 'thalweg lake resume'; else give --lake another folder"
            )
        }
        last.clusterID = clusterID
        if found == nil { last.cursor = try await reader.earliest() }
        last.cursor = try await check(last.cursor, skipsExpired: acceptsLoss)
        return try await queue.run { [last] in
            if found == nil {
                guard acceptsLoss || !marker.isSet else {
                    throw StoreFailure(
                        "'\(settings.location)' no longer has the lake. Mount its storage, or begin a new lake there "
                            + "with 'thalweg lake resume'"
                    )
                }
                try settings.store.prepare()
            }
            let writer = try LakeWriter(settings, after: last)
            try marker.set()
            return writer
        }
    }

    /// Finds expired events before anything is written, since opening repeats until somebody acts.
    private func check(_ cursor: EventCursor, skipsExpired: Bool) async throws -> EventCursor {
        var (cursor, skipped) = (cursor, Set<GroupID>())
        while true {
            do {
                _ = try await reader.read(after: cursor, limit: 1, wait: .milliseconds(1))
                return cursor
            } catch EventStreamError.expired(let group) where skipsExpired && !skipped.contains(group) {
                cursor[group] = try await reader.earliest()[group]
                skipped.insert(group)
            }
        }
    }

    private func report(_ writer: LakeWriter) {
        let (cursor, tables, now) = (writer.entry.cursor, writer.summary, settings.now)
        service.progress.withLock { progress in
            progress?.cursor = cursor
            progress?.tables = tables
            progress?.committedAt = now
        }
        note(failure: writer.damaged.values.min())
    }

    private func note(failure: String?) {
        let previous = service.progress.withLock { progress in
            defer { progress?.failure = failure }
            return progress?.failure
        }
        guard (previous == nil) != (failure == nil), !Task.isCancelled else { return }
        guard let failure else { return service.node.logger.notice("the lake is being written again") }
        service.node.logger.warning("the lake cannot be written", metadata: ["reason": "\(failure)"])
    }

    private static func explain(_ error: any Error) -> String {
        guard case EventStreamError.expired(let group) = error else { return "\(error)" }
        return "Events of group \(group) have expired before they reached the lake. Accept the gap with "
            + "'thalweg lake resume', and raise --history-retention or --history-megabytes"
    }
}
