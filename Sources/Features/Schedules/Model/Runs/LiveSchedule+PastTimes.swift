import Basics
import Records
import StateMachine

/// Remembers which times have completed after their runs are dropped, so that no backfill repeats them.
extension LiveSchedule {
    /// A schedule for weekdays adds about two rows a week, and one with even intervals none.
    private static let pastLimit: Int64 = 10_000

    private func past(_ index: Index, limit: Int = .max, isReversed: Bool = false) throws -> [PastTimesRecord] {
        try state.rows(PastTimesRecord.self).scan(index, [.key(row.key)], isReversed: isReversed, limit: limit)
    }

    func noteDropped(_ run: RunRecord) throws {
        guard run.state == .completed, [.time, .catchUp, .backfill].contains(run.cause), transaction.featureLevel >= 6
        else { return }
        completedTimes = nil
        let time = run.scheduledAt.seconds
        let newest = try past(PastTimesRecord.completed, limit: 1, isReversed: true).first
        if var times = newest, time > times.last, times.first == times.last || time - times.last == times.step {
            (times.step, times.last) = (time - times.last, time)
            return try transaction.emit(PastTimesSaved(times))
        }
        var times = PastTimesRecord(key: transaction.newKey(), scheduleKey: row.key, first: time, last: time, step: 1)
        times.number = (newest?.number ?? 0) + 1
        try transaction.emit(PastTimesSaved(times))
        guard times.number > Self.pastLimit, let oldest = try past(PastTimesRecord.completed, limit: 1).first else {
            return
        }
        try transaction.emit(PastTimesRemoved(oldest.key))
        try forget(oldest.first...oldest.last)
    }

    /// Whether the time of a late run has completed, and that run was dropped.
    func hasCompletedLongAgo(_ run: RunRecord) throws -> Bool {
        guard run.cause == .backfill || run.cause == .catchUp else { return false }
        let all = try completedTimes ?? past(PastTimesRecord.completed)
        completedTimes = all
        return all.contains { $0.covers(run.scheduledAt.seconds) }
    }

    /// The times that may have run without a trace.
    var forgottenTimes: ClosedRange<Int64>? {
        get throws {
            guard transaction.featureLevel >= 6 else { return try timesBeforeKeptRuns }
            return try past(PastTimesRecord.forgotten, limit: 1).first.map { $0.first...$0.last }
        }
    }

    fileprivate var timesBeforeKeptRuns: ClosedRange<Int64>? {
        get throws { try horizon.map { Int64.min / 2...$0.seconds - 1 } }
    }

    fileprivate func forget(_ times: ClosedRange<Int64>) throws {
        var span =
            try past(PastTimesRecord.forgotten, limit: 1).first
            ?? PastTimesRecord(key: transaction.newKey(), scheduleKey: row.key, first: .max, last: .min)
        (span.first, span.last) = (min(span.first, times.lowerBound), max(span.last, times.upperBound))
        try transaction.emit(PastTimesSaved(span))
    }

    func removePastTimes() throws {
        for times in try past(PastTimesRecord.completed) + past(PastTimesRecord.forgotten) {
            try transaction.emit(PastTimesRemoved(times.key))
        }
    }
}

extension Scheduler {
    static let markingForgottenTimes = Migration(level: 6, "Schedules note the times whose runs they have dropped") {
        transaction in
        for row in try transaction.state.rows(ScheduleRecord.self).scan(limit: .max) where row.source == nil {
            let schedule = LiveSchedule(row, in: transaction)
            if let times = try schedule.timesBeforeKeptRuns { try schedule.forget(times) }
        }
    }
}
