import Basics
import EventStream
import EventsFeature
import FileStores
import JSON
import LakeTables
import Node
import ProcessKit
import ReplicaCore
import StateMachine
import Synchronization
import System

/// Moves events into the lake and executes orders, for as long as this node leads.
///
/// It only reads the history, so nothing in the engine ever waits for it.
struct LakePump {
    private static let longestBackOff = Duration.seconds(10)
    private static let inspectionPause = Duration.seconds(10)

    private let service: LakeService
    private let reader: EventReader
    private let settings: LakeSettings
    private let queue = BlockingQueue()
    /// Nil at first, and after an error.
    private var writer: LakeWriter?
    private var commitDue = ContinuousClock.now
    private var vacuumedAt = ContinuousClock.now
    private var inspectionDue = ContinuousClock.now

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
                let report = (error as? DamagedTables).map { JSONValue(LakeVerificationReport(problems: $0.reasons)) }
                for pending in orders {
                    pending.finish(
                        pending.order.action == .verify ? report.map { .done($0) } ?? .failed(reason) : .failed(reason)
                    )
                }
            }
            let deadline = ContinuousClock.now + rest
            while rest > .zero, !service.orders.withLock({ $0.isDue }),
                await LakeService.pause(.milliseconds(25), before: deadline)
            {}
        }
    }

    /// - Returns: whether more events wait.
    private mutating func step(_ orders: [PendingOrder]) async throws -> Bool {
        if let reason = await service.node.hold.obstacle() { throw StoreFailure(reason) }
        let actions = Set(orders.map(\.order.action))
        if !actions.isDisjoint(with: [.resume, .verify, .repair]) {
            // The logs are read afresh. Rows that were not committed come from the history again.
            writer = nil
        }
        if writer == nil {
            writer = try await open(
                acceptsLoss: actions.contains(.resume),
                rebuilds: !actions.isDisjoint(with: [.resume, .repair])
            )
            (commitDue, vacuumedAt, inspectionDue) = (.now, .now, .now)
        }
        guard let writer else { return false }
        // Orders apply to all that was acknowledged before them.
        var batch = try await read(into: writer, isLinearizable: !orders.isEmpty)
        while !orders.isEmpty, batch.hasMore { batch = try await read(into: writer, isLinearizable: true) }
        let settles = writer.entry.hasUnsettledRestore && !batch.hasMore && batch.unavailable == nil
        let isDue = !orders.isEmpty || settles || .now >= commitDue
        if isDue { try await commit(writer) }
        let repair = writer.needsRepair ? try await compare(writer, to: .repair) : nil
        if settles, repair == nil { _ = try await compare(writer, to: .settleRestore) }
        if !orders.isEmpty || .now >= inspectionDue { try await inspect(writer) }
        for pending in orders {
            let order = pending.order
            if let group = batch.unavailable {
                pending.finish(.failed("The events of group \(group) cannot be read now. Try again"))
                continue
            }
            let result =
                if order.action == .repair, let repair {
                    repair
                } else if order.action == .verify || order.action == .repair {
                    try await compare(writer, to: order.action == .repair ? .repair : .verify)
                } else {
                    try await queue.run { try Self.carryOut(order, with: writer) }
                }
            report(writer)
            pending.finish(.done(result))
        }
        if isDue { try await tidy(writer) }
        return batch.hasMore
    }

    private func compare(_ writer: LakeWriter, to purpose: LakeComparison.Purpose) async throws -> JSONValue {
        defer { service.progress.withLock { $0?.verifying = nil } }
        let report = try await LakeComparison.run(writer, reader, on: queue, to: purpose) { day in
            service.progress.withLock { $0?.verifying = day }
        }
        return JSONValue(report)
    }

    private mutating func inspect(_ writer: LakeWriter) async throws {
        let (start, isThorough) = (ContinuousClock.now, ContinuousClock.now >= inspectionDue)
        // A site with nothing to commit would never notice that another has taken over. Opening again tells.
        if isThorough, service.node.hasStandby,
            try await queue.run({ try Journal(store: writer.settings.store).hasEntry(after: writer.entry.number) })
        {
            throw StoreFailure("Another node has continued the lake. Try again")
        }
        try await queue.run { try writer.inspect(isThorough: isThorough) }
        // It takes about a hundredth of the time, however large the lake is.
        if isThorough { inspectionDue = .now + max(Self.inspectionPause, (.now - start) * 100) }
        note(failure: Self.trouble(of: writer))
    }

    private mutating func read(into writer: LakeWriter, isLinearizable: Bool) async throws
        -> (hasMore: Bool, unavailable: GroupID?)
    {
        try Task.checkCancellation()
        let (start, wait) = (writer.cursor, isLinearizable ? Duration.zero : .milliseconds(1))
        var selection = EventSelection()
        selection.isForArchive = true
        let batch = try await reader.read(after: start, selection, limit: EventReader.eventLimit, wait: wait)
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
        try await queue.run {
            try writer.commitRows()
            try writer.expire()
        }
        report(writer)
    }

    private mutating func tidy(_ writer: LakeWriter) async throws {
        // A rebuilt table has rows twice, which a repair tells apart by their files.
        guard !writer.needsRepair else { return }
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
        case .status, .flush, .pacedFlush, .resume, .verify, .repair: return JSONValue(members: [:])
        case .erase: return JSONValue(LakeErasureResult(erasedRows: Int64(try writer.erase(Set(order.keys)))))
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
            return JSONValue(LakeCompactionResult(mergedFiles: total))
        }
    }

    /// - Parameter acceptsLoss: continues although the lake is missing or another cluster's, or events have expired.
    /// - Parameter rebuilds: see `LakeWriter.init`.
    private func open(acceptsLoss: Bool, rebuilds: Bool) async throws -> LakeWriter {
        // A leader that was deposed learns of it here, and so does not fence its successor.
        guard await service.node.groups.cluster.requests.passReadBarrier(.current, timeout: .seconds(5)),
            service.isLeading
        else { throw StoreFailure("This node cannot confirm that it leads. Try again") }
        let (settings, marker) = (settings, service.marker)
        let found = try await queue.run { try Journal(store: settings.store).latest() }
        var last = try await adopt(found, acceptsLoss: acceptsLoss)
        last.dataFolder = try ClusterSettings.absolute(service.node.folder.path)
        // Before anything is written, since opening repeats until somebody acts.
        let kept = try await withoutRevertedWork(reader.current(last.cursor), isChosen: acceptsLoss)
        let (next, gaps) = try await reader.skippingExpired(kept)
        guard gaps.isEmpty || acceptsLoss || found == nil else { throw LakeGap(gaps: gaps) }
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
            let writer = try LakeWriter(settings, after: last, rebuilds: rebuilds)
            if next != writer.cursor { try writer.jump(to: next, keeping: kept, gaps: gaps) }
            try marker.set()
            return writer
        }
    }

    /// Where the lake continues. Throws if it has events that a revert has lost, until an operator has chosen.
    private func withoutRevertedWork(_ cursor: EventCursor, isChosen: Bool) async throws -> EventCursor {
        let shared = try await reader.shared(with: cursor)
        let lost = cursor.groups.filter { cursor[$0] != shared[$0] }.map { cursor[$0].time }.max()
        let isAccepted = service.noteRevert(losing: lost) || isChosen
        guard let lost, !isAccepted else {
            service.noteRevert(losing: nil)
            return shared
        }
        throw StoreFailure(service.otherHistoryText(until: lost))
    }

    /// The journal's latest entry, as this cluster continues it.
    private func adopt(_ found: JournalEntry?, acceptsLoss: Bool) async throws -> JournalEntry {
        let (clusterID, ancestry) = (service.node.folder.identity.clusterID, try await reader.ancestry())
        let origin = ancestry.firstClusterID ?? clusterID
        guard var last = found else {
            var first = JournalEntry(
                number: -1,
                clusterID: clusterID,
                cursor: try await reader.earliest(),
                origin: origin
            )
            // The lake that was here may have had more.
            if acceptsLoss { first.gaps = try await reader.skippingExpired(EventCursor()).gaps }
            return first
        }
        // A restore that is only being tried out must not take the lake from the cluster that still runs.
        guard acceptsLoss || last.clusterID == clusterID else {
            throw StoreFailure(
                "'\(settings.location)' is the lake of another cluster (\(last.clusterID)). If this one was restored "
                    + "from it and replaces it, run 'thalweg lake resume'; else give --lake another folder"
            )
        }
        // A takeover keeps the cluster's id, and the old site may still run and reach the lake.
        guard acceptsLoss || last.cursor.belongs(to: ancestry.forks) else {
            // Of two sites that took over without knowing of each other, the lake does not tell which is the later.
            if ancestry.forks.last.map({ own in last.cursor.lineage.contains { $0.id == own.id } }) ?? true {
                service.node.hold.noteTakeover(epoch: nil, source: "the lake")
            }
            throw StoreFailure(
                "Another site has taken over and continues the lake '\(settings.location)'. Stop this site; if it "
                    + "replaces the other one, run 'thalweg lake resume'"
            )
        }
        if last.origin != origin, last.clusterID != clusterID {
            // No restore that this cluster knows of connects the two, so only the times of the positions count.
            var cursor = EventCursor(lineage: ancestry.forks)
            for group in last.cursor.groups { cursor[group] = last.cursor[group] }
            last.cursor = try await reader.shared(with: cursor)
        }
        (last.clusterID, last.origin) = (clusterID, origin)
        return last
    }

    private func report(_ writer: LakeWriter) {
        let (cursor, tables, now) = (writer.entry.cursor, writer.summary, settings.now)
        service.progress.withLock { progress in
            progress?.cursor = cursor
            progress?.tables = tables
            progress?.gaps = writer.entry.gaps
            progress?.committedAt = now
        }
        note(failure: Self.trouble(of: writer))
    }

    private static func trouble(of writer: LakeWriter) -> String? {
        writer.damaged.values.min()
            ?? (writer.differs ? "The tables differ from the history. Run 'thalweg lake verify --repair'" : nil)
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
        return LakeGap(gaps: [JSONValue(members: ["group": .int(Int64(group.rawValue))])]).description
    }
}

/// Events that expired before the lake had them.
private struct LakeGap: Error, CustomStringConvertible {
    /// As `EventReader.skippingExpired` gives them.
    let gaps: [JSONValue]

    var description: String {
        let groups = gaps.map { gap in
            "group \(gap.integer("group") ?? 0)" + (gap["from"].stringValue.map { " after \($0)" } ?? "")
        }
        return
            "Events of \(groups.joined(separator: " and ")) have expired before they reached the lake. Accept the gap "
            + "with 'thalweg lake resume', and raise --history-retention or --history-megabytes"
    }
}
