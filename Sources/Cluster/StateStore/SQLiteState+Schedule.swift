package import Basics
package import InstanceRecords
import Records

/// What is due.
extension SQLiteState {
    package func dueTimers(now: GroupTime, limit: Int) throws -> [Key] {
        try due(TimerRecord.self, TimerRecord.due, now, limit)
    }

    package func dueJobs(now: GroupTime, limit: Int) throws -> [Key] {
        try due(JobRecord.self, JobRecord.deadline, now, limit)
    }

    package func expiredMessages(now: GroupTime, limit: Int) throws -> [Key] {
        try due(MessageRecord.self, MessageRecord.expiry, now, limit)
    }

    /// Keys of rows in the order of an index that begins with a time. The rows are not kept: they may be large.
    private func due<Element: Record>(
        _ type: Element.Type,
        _ index: Index,
        _ now: GroupTime,
        _ limit: Int
    ) throws -> [Key] where Element.ID == Key {
        var keys: [Key] = []
        let scan = Scan<Element>(index: index, through: now.rawValue, limit: max(0, limit))
        try table(type).visit(scan) { keys.append($0.id) }
        return keys
    }

    package func continuations(after key: Key, limit: Int) throws -> [ContinuationPlace] {
        var places: [ContinuationPlace] = []
        try table(ContinuationRecord.self).visit(Scan(after: key, limit: max(0, limit))) { row in
            places.append(ContinuationPlace(key: row.key, payerKey: row.payerKey))
        }
        return places
    }

    /// The earliest time anything is due. A continuation is due at once: then the result is 0, a time long past.
    package func nextDueTime() throws -> GroupTime? {
        if try !continuations(after: Key(0), limit: 1).isEmpty { return 0 }
        let times = [
            try rows(TimerRecord.self).scan(TimerRecord.due, limit: 1).first?.dueAt,
            try rows(JobRecord.self).scan(JobRecord.deadline, limit: 1).first?.deadline,
            try rows(MessageRecord.self).scan(MessageRecord.expiry, limit: 1).first?.expiresAt,
        ]
        return times.compactMap { $0 }.min()
    }
}
