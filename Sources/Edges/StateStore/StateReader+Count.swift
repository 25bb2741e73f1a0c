import Identifiers
import ProcessEngine
import SQLite

/// The number of rows that a search has, besides those of its page.
extension StateReader {
    /// The number of rows, `countLimit` + 1 for any larger one; nil if counting took too long.
    func count(
        _ query: SearchQuery,
        _ sources: [Source],
        _ unsaved: UnsavedSearch?,
        end: ContinuousClock.Instant
    ) throws -> Int? {
        self.deadline.set(end)
        do {
            let ended = sources.isEmpty ? [] : try self.endedInstances(sources, unsaved)
            // What is known of the history may be enough: then nothing has to be counted.
            if let ended, self.counted.isEnough(query, sources, Self.countLimit + 1 + ended.count) {
                return Self.countLimit + 1
            }
            var total = try self.countSaved(query, unsaved)
            for source in sources where total <= Self.countLimit {
                let limit = Self.countLimit + 1 - total
                total +=
                    try self.withSource(source) { try self.count(query, $0, source, besides: ended, limit, unsaved) }
                    ?? 0
            }
            return total
        } catch let error as SQLiteError where error.isInterrupted {
            return nil
        } catch SearchError.timeLimit {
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
        // To look up each instance takes ten times as long.
        guard let ended else {
            return try database.count(query, limit: limit) {
                try !(unsaved?.hides($0, inHistory: true) ?? false) && !self.live.containsInstance($0)
            }
        }
        let all = try self.count(query, database, source, atLeast: limit + ended.count)
        if all == 0 || ended.isEmpty { return min(all, limit) }
        return all >= limit + ended.count ? limit : try database.count(query, limit: limit, besides: ended)
    }

    /// The number of rows in a part of the history, whether or not the live state has them, too; any number from
    /// `wanted` on for a larger one. No ended instance ever changes and few are deleted, so what was counted once is
    /// known for a while.
    private func count(
        _ query: SearchQuery,
        _ database: SearchDatabase,
        _ source: Source,
        atLeast wanted: Int
    ) throws -> Int {
        guard query.table.view == .processInstance else { return try database.count(query, limit: wanted) }
        let question = CountedPartitions.Question(sql: query.count(), source: source)
        if let known = self.counted.answer(question, wanted) { return known }
        let count = try database.count(query, limit: max(wanted, 5 * Self.countLimit))
        self.counted.note(question, count)
        return count
    }

    /// The number of rows that are not in the history.
    private func countSaved(_ query: SearchQuery, _ unsaved: UnsavedSearch?) throws -> Int {
        guard let unsaved else { return try self.live.total(query, limit: Self.countLimit + 1) }
        let hidden = unsaved.hidden
        let total = try self.live.total(query, limit: Self.countLimit + 1 + hidden.count)
        if total - hidden.count > Self.countLimit { return Self.countLimit + 1 }
        let others = hidden.isEmpty ? 0 : try self.live.count(query, limit: hidden.count, among: hidden)
        return total - others + unsaved.count
    }

    /// The instances that may be in the live state and in the history: those that have ended and wait to be removed.
    /// Nil if they are too many, or if they are not all. That is so after a crash, until the state is as far again as
    /// it was when the history was written.
    private func endedInstances(
        _ sources: [Source],
        _ unsaved: UnsavedSearch?
    ) throws -> [Int64]? {
        if let required = self.requiredStateIndex {
            // The history goes on and on; what counts is how far it was when this reader looked first.
            if required == .max, let newest = sources.first {
                self.requiredStateIndex = try self.withSource(newest) { try $0.stateIndex() } ?? .max
            }
            guard try self.live.appliedIndex() >= self.requiredStateIndex ?? 0 else { return nil }
            self.requiredStateIndex = nil
        }
        return try self.live.endedInstances(limit: Self.countLimit).map { $0 + (unsaved?.presentInstances ?? []) }
    }
}

/// What was counted in the history lately.
struct CountedPartitions {
    struct Question: Hashable {
        var sql: SQLText
        var source: StateReader.Source
    }

    private static let limit = 100

    private var counts: [Question: (count: Int, time: ContinuousClock.Instant)] = [:]

    /// Whether some part of the history is known to have so many.
    func isEnough(_ query: SearchQuery, _ sources: [StateReader.Source], _ wanted: Int) -> Bool {
        guard !self.counts.isEmpty else { return false }
        let sql = query.count()
        return sources.contains { self.answer(Question(sql: sql, source: $0), wanted) ?? 0 >= wanted }
    }

    /// The number; nil if it is time to count again, in the hope that there are more by now.
    func answer(_ question: Question, _ wanted: Int) -> Int? {
        guard let known = self.counts[question] else { return nil }
        return .now - known.time < .seconds(known.count >= wanted ? 60 : 1) ? known.count : nil
    }

    mutating func note(_ question: Question, _ count: Int) {
        if self.counts.count >= Self.limit { self.counts = [:] }
        self.counts[question] = (count, .now)
    }
}
