import Basics
import EventStream
import ReplicaCore
import StateMachine
import StateStore
import Synchronization

/// Turns the entries that this node keeps of one group into pages of events. All calls may block.
final class GroupStream: Sendable {
    /// A read that finds no selected event gives up its thread after this much.
    private static let bytesPerScan = 2 << 20
    private static let entriesPerScan = 8_192

    let group: GroupID
    private let source: any EntrySource
    /// Entries of which only the first may be a batch, and its time. An idle group can have long runs of markers.
    private let lastRun = Mutex<(indexes: ClosedRange<LogIndex>, time: GroupTime)?>(nil)

    init(_ group: GroupID, _ source: any EntrySource) { (self.group, self.source) = (group, source) }

    /// - Parameter end: the last committed entry.
    func answer(_ question: GroupQuestion, end: LogIndex) throws -> GroupPage {
        switch question {
        case .earliest: return GroupPage(position: EventPosition(index: try source.floor(isFresh: true)))
        case .latest:
            let time = try batchTime(through: end, floor: try source.floor(isFresh: true))
            return GroupPage(position: EventPosition(index: end, time: time))
        case .lastBatch(let time): return GroupPage(position: try lastBatch(through: time, end: end))
        case .page(let request):
            do {
                return try page(request, end: end, floor: try source.floor(isFresh: false))
            } catch EventStreamError.expired {
                // The deleted entries may lie before the position.
                return try page(request, end: end, floor: try source.floor(isFresh: true))
            }
        }
    }

    private func page(_ request: PageRequest, end: LogIndex, floor: LogIndex) throws -> GroupPage {
        var page = GroupPage(position: try checked(request.after, end: end, floor: floor))
        var (bytes, scannedBytes, scannedEntries) = (0, 0, 0)
        while page.position.index < end, scannedBytes < Self.bytesPerScan, scannedEntries < Self.entriesPerScan {
            for entry in try source.entries(after: page.position.index, through: end) {
                let skipped = entry.time == page.position.time ? page.position.skipped : 0
                scannedBytes += entry.payload.count
                scannedEntries += 1
                guard entry.time > 0 else {
                    page.position = EventPosition(index: entry.index, time: page.position.time)
                    guard let event = voiding(by: entry, page.position), request.selection.includes(event) else {
                        continue
                    }
                    page.events.append(event)
                    continue
                }
                let prefix = "\(entry.time)-\(group)-\(entry.index)-"
                let isWhole = try source.visit(entry, request.selection, skipping: skipped) { found, number in
                    var event = found
                    if event.id.isEmpty { event.id = prefix + String(number) }
                    if event.time == 0 { event.time = entry.time }
                    event.group = group
                    event.position = EventPosition(index: entry.index.previous, skipped: number, time: entry.time)
                    page.position = event.position
                    bytes += event.byteCount
                    page.events.append(event)
                    return page.events.count < request.limit && bytes < request.byteLimit
                }
                guard isWhole else {
                    page.isAtEnd = false
                    return page
                }
                page.position = EventPosition(index: entry.index, time: entry.time)
            }
        }
        page.isAtEnd = page.position.index >= end
        return page
    }

    /// Where a reader at `position` continues.
    ///
    /// It goes back to the first batch that is newer than its position. That finds a position given by its time,
    /// and one that a restore by release 0.2.0 has lost, which recorded no `StreamFork`.
    private func checked(_ position: EventPosition, end: LogIndex, floor: LogIndex) throws -> EventPosition {
        var position = position
        position.index = max(position.index, source.origin)
        guard position.index >= floor else { throw EventStreamError.expired(group) }
        let high = min(position.index, end)
        guard try batchTime(through: high, floor: floor) > position.time else { return position }
        let low = try lastIndex(through: position.time, below: high, floor: floor)
        if position.time > 0, floor > source.origin, try batchTime(through: low, floor: floor) == 0 {
            throw EventStreamError.expired(group)
        }
        return EventPosition(index: low, time: position.time)
    }

    /// The entry before the first batch that is newer than a time. That batch must not be after `limit`.
    private func lastIndex(through time: GroupTime, below limit: LogIndex, floor: LogIndex) throws -> LogIndex {
        var (low, high) = (floor, limit)
        while low.next < high {
            let middle = low + high.distance(from: low) / 2
            if try batchTime(through: middle, floor: floor) > time { high = middle } else { low = middle }
        }
        return low
    }

    private func lastBatch(through limit: GroupTime, end: LogIndex) throws -> EventPosition {
        let floor = try source.floor(isFresh: true)
        var index = try lastIndex(through: limit, below: end.next, floor: floor)
        let time = try batchTime(through: index, floor: floor)
        guard time > 0 else { return EventPosition(index: floor > source.origin ? floor : .zero) }
        // Without the markers that follow it, whose indexes another history may have used for batches.
        while try source.entries(after: index.previous, through: index).first?.time == 0 { index = index.previous }
        return EventPosition(index: index, time: time)
    }

    /// The time of the last batch up to `index`; 0 if none is kept.
    private func batchTime(through index: LogIndex, floor: LogIndex) throws -> GroupTime {
        guard index > floor else { return 0 }
        let known = lastRun.withLock { $0 }
        var (first, time) = (index.next, GroupTime(0))
        while time == 0, first.previous > floor {
            first = first.previous
            if let known, known.indexes.contains(first), known.indexes.lowerBound > floor {
                (first, time) = (known.indexes.lowerBound, known.time)
            } else {
                time = try source.entries(after: first.previous, through: first).first?.time ?? 0
            }
        }
        lastRun.withLock { [first, time] in $0 = (first...index, time) }
        return time
    }

    /// Tells administrators that the events of an earlier entry do not count.
    private func voiding(by entry: HistoryEntry, _ position: EventPosition) -> CloudEvent? {
        guard case .void(let index)? = try? MarkerEntry(decoding: entry.payload) else { return nil }
        var event = CloudEvent()
        (event.id, event.type) = ("0-\(group)-\(entry.index)-1", "thalweg.stream.voided")
        (event.source, event.subject) = ("/groups/\(group)", "\(group)-\(index)")
        (event.time, event.group, event.position) = (position.time, group, position)
        return event
    }
}
