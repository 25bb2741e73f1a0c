package import Basics
import SQLite

extension WaitingWork {
    /// A schedule whose work does not happen as it should.
    package struct Lapse: Sendable {
        package enum Kind: Sendable {
            /// Runs were skipped for lack of room, and none has started since.
            case skipped(count: Int64)
            case overdue(since: GroupTime, isPaused: Bool)
            /// Of the runs that have taken too long, the one that started first.
            case slow(since: GroupTime, run: String)
            /// Events wait in its queue.
            case queued(count: Int64, since: GroupTime, isPaused: Bool)
            case deadLetters(count: Int64)
        }

        package let schedule: String
        package let tenant: String
        package let kind: Kind
    }

    /// In milliseconds: the saved state may lack what happened so recently.
    private static let saveDelay: Int64 = 5_000

    static func lapses(in database: Database, now: GroupTime) throws -> [Lapse] {
        var found: [Lapse] = []
        func collect(_ query: String, _ kind: (Statement) -> Lapse.Kind) throws {
            let rows = try database.prepare(query)
            while try rows.step() {
                found.append(Lapse(schedule: rows.text(0), tenant: rows.text(1), kind: kind(rows)))
            }
        }
        // The reasons are those of `LiveSchedule.admit`.
        try collect(
            """
            SELECT skip.scheduleName, skip.tenantId, sum(skip.count) FROM (
                SELECT scheduleKey, max(startDate) AS latest FROM schedule_run INDEXED BY schedule_run_running
                WHERE state = 1 GROUP BY scheduleKey
            ) running CROSS JOIN schedule_run skip INDEXED BY schedule_run_over
            ON skip.scheduleKey = running.scheduleKey AND skip.endDate IS NOT NULL
            WHERE skip.state = 5 AND skip.endDate > latest
            AND skip.reason IN ('an earlier run has not ended', 'the queue is full') GROUP BY skip.scheduleKey
            """
        ) { .skipped(count: $0.int64(2)) }
        let certain = now + -saveDelay
        try collect(
            """
            SELECT name, tenantId, awaitedSince, state FROM schedule_expectation CROSS JOIN schedule USING (scheduleKey)
            WHERE successDueAt < \(certain) AND state != 2
            """
        ) { .overdue(since: GroupTime($0.int64(2)), isPaused: $0.int64(3) == 1) }
        try collect(
            """
            SELECT scheduleName, tenantId, min(startDate), runId FROM schedule_expectation expected
            CROSS JOIN schedule_run run INDEXED BY schedule_run_running ON run.scheduleKey = expected.scheduleKey
            WHERE run.state = 1 AND startDate + finishWithin < \(certain) GROUP BY run.scheduleKey
            """
        ) { .slow(since: GroupTime($0.int64(2)), run: $0.text(3)) }
        // The causes from 4 on are events, and those below 2 are times. These may wait in a queue of the user's.
        try collect(
            """
            SELECT name, schedule.tenantId, total, since, state FROM (
                SELECT scheduleKey, count(*) AS total, min(lastScheduledDate) AS since
                FROM schedule_run INDEXED BY schedule_run_queued WHERE state = 0 AND cause NOT IN (2, 3)
                GROUP BY scheduleKey
            ) CROSS JOIN schedule USING (scheduleKey) WHERE source IS NOT NULL OR isRemoved OR maxQueued = 0
            """
        ) { .queued(count: $0.int64(2), since: GroupTime($0.int64(3)), isPaused: $0.int64(4) == 1) }
        try collect(
            """
            SELECT name, tenantId, total FROM (
                SELECT scheduleKey, count(*) AS total FROM schedule_dead_letter GROUP BY scheduleKey
            ) CROSS JOIN schedule USING (scheduleKey)
            """
        ) { .deadLetters(count: $0.int64(2)) }
        return found
    }
}
