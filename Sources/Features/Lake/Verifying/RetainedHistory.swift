import Basics
import EventStream
import EventsFeature
import FileStores
import LakeTables

/// The events that the history still has and the lake should have, day by day.
struct RetainedHistory {
    /// Where the history can judge rows.
    struct Scope: Sendable {
        /// Before the first event of each group that has any.
        var starts: [GroupID: EventPosition] = [:]
        /// Events up to this time may have expired; nil if none has.
        var expiredUntil: GroupTime?
    }

    private(set) var scope: Scope
    private let reader: EventReader
    private var cursor: EventCursor
    /// For each group with more to read: the sequence of its last event.
    private var ends: [GroupID: Int64] = [:]
    private var waiting: [GroupID: ArraySlice<CloudEvent>] = [:]

    init(upTo end: EventCursor, _ reader: EventReader) async throws {
        (self.reader, scope, cursor) = (reader, Scope(), try await reader.earliest())
        let (floors, latest) = (cursor, try await reader.latest())
        for group in reader.groupIDs {
            ends[group] = min(end[group].sequence, latest[group].sequence)
            try await fill(group)
            // The event of a restore has the time of another clock. The group has few events.
            if group == .cluster { waiting[group]?.sort { $0.time < $1.time } }
            let first = waiting[group]?.first?.time
            scope.starts[group] = first.map { EventPosition(index: floors[group].index, time: $0) }
            if floors[group].index > LogIndex(group == .cluster ? 0 : 1) {
                scope.expiredUntil = max(scope.expiredUntil ?? 0, first ?? .max)
            }
        }
    }

    /// Nil at the end.
    var nextDay: String? { waiting.values.compactMap(\.first?.time).min().map { LakeDay.text($0.rawValue) } }

    /// Some more events of that day, which must not be later than `nextDay`. Empty when there are none.
    mutating func take(of day: String) async throws -> [CloudEvent] {
        for (group, events) in waiting {
            guard let first = events.first?.time.rawValue, LakeDay.text(first) == day else { continue }
            let taken = events.prefix { $0.time.rawValue / LakeDay.length == first / LakeDay.length }
            waiting[group] = events.dropFirst(taken.count)
            try await fill(group)
            return Array(taken)
        }
        return []
    }

    private mutating func fill(_ group: GroupID) async throws {
        while let end = ends[group], cursor[group].sequence < end, group == .cluster || waiting[group]?.first == nil {
            try Task.checkCancellation()
            let batch: EventBatch
            do {
                batch = try await reader.read(group, after: cursor, limit: EventReader.eventLimit)
            } catch EventStreamError.expired {
                throw StoreFailure("The history has been trimmed during the comparison. Try again")
            }
            guard batch.cursor[group] != cursor[group] else {
                throw StoreFailure("The events of group \(group) cannot be read now. Try again")
            }
            cursor = batch.cursor
            let events = batch.events.filter { $0.position.sequence <= end && $0.time > 0 }
            waiting[group] = (Array(waiting[group] ?? []) + events)[...]
        }
    }
}
