import Basics
import InstanceRecords
import SQLite

/// Counts the total rows of a search.
extension StateReader {
    /// The number of rows, `countLimit` + 1 for any larger one; nil if counting took too long.
    func count(
        _ query: SearchQuery,
        _ sources: [Source],
        _ unsaved: UnsavedSearch?,
        end: ContinuousClock.Instant
    ) throws -> Int? {
        if self.crowded.contains(query, sources) { return Self.countLimit + 1 }
        self.deadline.set(end)
        do {
            var narrowed: [GroupTime: SearchQuery] = [:]
            func count(in source: Source, _ body: (SearchQuery, SearchDatabase) throws -> Int) throws -> Int {
                let part = try narrowed[source.partition] ?? self.narrowed(query, in: source.partition)
                narrowed[source.partition] = part
                return part.isEmpty ? 0 : try self.withSource(source) { try body(part, $0) } ?? 0
            }
            // Under load the newest packs alone exceed the limit, so nothing else needs counting.
            if let packs = sources.first(where: \.isPacked),
                try count(in: packs, { try self.total($0, $1, packs) }) > Self.countLimit
            {
                return Self.countLimit + 1
            }
            let ended = sources.isEmpty ? [] : try self.endedInstances(sources, unsaved, limit: Self.countLimit)
            var total = try self.countSaved(query, unsaved)
            for source in sources where total <= Self.countLimit {
                let limit = Self.countLimit + 1 - total
                total += try count(in: source) { try self.count($0, $1, source, besides: ended, limit, unsaved) }
            }
            return total
        } catch let error as SQLiteError where error.isInterrupted && !self.deadline.effort.isStopped {
            return nil
        } catch SearchError.timeLimit where !self.deadline.effort.isStopped {
            return nil
        }
    }

    /// The number of rows in a part of the history, counted no further than `limit`.
    /// - Parameter ended: instances that may still be in the live state; nil if all have to be looked up there.
    private func count(
        _ query: SearchQuery,
        _ database: SearchDatabase,
        _ source: Source,
        besides ended: [Int64]?,
        _ limit: Int,
        _ unsaved: UnsavedSearch?
    ) throws -> Int {
        let all = try self.total(query, database, source)
        // Rows that are also in the live state are counted there, so the total is at least as large.
        if all > Self.countLimit { return limit }
        if all == 0 { return 0 }
        // To look up each instance takes ten times as long.
        guard let ended else {
            return try database.count(query, limit: limit) {
                try !(unsaved?.hides($0, inHistory: true) ?? false) && !self.live.containsInstance($0)
            }
        }
        if ended.isEmpty { return min(all, limit) }
        return all - ended.count >= limit ? limit : try database.count(query, limit: limit, besides: ended)
    }

    /// All rows of a part of the history, `countLimit` + 1 for more.
    private func total(_ query: SearchQuery, _ database: SearchDatabase, _ source: Source) throws -> Int {
        let all = try database.total(query, limit: Self.countLimit + 1)
        if all > Self.countLimit, query.table.view == .processInstance { self.crowded.note(query, source) }
        return all
    }

    /// The number of rows that are not in the history.
    private func countSaved(_ query: SearchQuery, _ unsaved: UnsavedSearch?) throws -> Int {
        guard let unsaved else { return try self.live.total(query, limit: Self.countLimit + 1) }
        let hidden = unsaved.hidden
        let total = try self.live.total(query, limit: Self.countLimit + 1 + hidden.count)
        if total - hidden.count > Self.countLimit { return Self.countLimit + 1 }
        return try total - self.live.total(query, among: hidden) + unsaved.count()
    }

    /// The instances that may be both in the live state and in the history: ended ones that wait to be removed. Nil if
    /// there are too many, or if the list is incomplete, as it is after a crash until the state has caught up with the
    /// history.
    func endedInstances(_ sources: [Source], _ unsaved: UnsavedSearch?, limit: Int) throws -> [Int64]? {
        if let required = self.requiredStateIndex {
            // The history keeps advancing, so use its position when this reader first checked.
            if required == .max, let newest = sources.first {
                self.requiredStateIndex = try self.withSource(newest) { try $0.stateIndex() } ?? .max
            }
            guard try self.live.appliedIndex() >= self.requiredStateIndex ?? 0 else { return nil }
            self.requiredStateIndex = nil
        }
        return try self.live.endedInstances(limit: limit).map { $0 + (unsaved?.presentInstances ?? []) }
    }
}

/// Caches the parts of the history that exceeded the counting limit for a query. Ended instances never change and few
/// are deleted, so that stays true for a while. Smaller counts are not cached, since they can grow at any moment.
struct CrowdedPartitions {
    private struct Question: Hashable {
        var sql: SQLText
        var source: StateReader.Source
    }

    private static let limit = 100
    private static let longestQuestion = 16_384
    private static let lifetime = Duration.seconds(60)

    private var times: [Question: ContinuousClock.Instant] = [:]

    /// Whether one of these parts alone is known to exceed the limit.
    func contains(_ query: SearchQuery, _ sources: [StateReader.Source]) -> Bool {
        guard !self.times.isEmpty else { return false }
        let sql = query.count()
        return sources.contains { source in
            self.times[Question(sql: sql, source: source)].map { .now - $0 < Self.lifetime } ?? false
        }
    }

    mutating func note(_ query: SearchQuery, _ source: StateReader.Source) {
        let sql = query.count()
        guard sql.byteCount <= Self.longestQuestion else { return }
        if self.times.count >= Self.limit { self.times = [:] }
        self.times[Question(sql: sql, source: source)] = .now
    }
}
