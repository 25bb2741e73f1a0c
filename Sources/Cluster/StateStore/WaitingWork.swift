package import Identifiers
import InstanceRecords
import SQLite

/// What waits in a group's saved state, for metrics and alarms.
package struct WaitingWork: Sendable {
    /// Job types that are counted.
    private static let typeLimit = 10_000

    package let openIncidents: Int64
    package let dueTimers: Int64
    package let earliestTimer: GroupTime?
    package let earliestSchedule: GroupTime?
    package let brokenSchedules: Int64
    /// Runs of schedules that were missed, or could not be started, within the last hour.
    package let lostRuns: Int64
    /// Jobs that can be activated, for each tenant's type, and since when the first of them can.
    package private(set) var jobs: [(type: String, count: Int64, since: GroupTime)] = []
    /// The types of jobs that workers hold, or have just failed.
    package private(set) var typesInWork: Set<String> = []

    /// Counts over indexes, on a connection of its own. Blocks.
    ///
    /// - Parameter shouldContinue: asked every now and then.
    package init(in file: StateFile, now: GroupTime, shouldContinue: @escaping () -> Bool) throws {
        let database = try file.openReader(cacheBytes: 256 << 10)
        database.setProgressHandler(every: 10_000, shouldContinue)
        openIncidents = try database.int64("SELECT count(*) FROM incident WHERE state = 0") ?? 0
        dueTimers = try database.int64("SELECT count(*) FROM timer WHERE dueAt <= \(now)") ?? 0
        earliestTimer = try database.int64("SELECT min(dueAt) FROM timer").map { GroupTime($0) }
        // The conditions are those of the tables' indexes.
        earliestSchedule = try database.int64("SELECT min(dueAt) FROM schedule WHERE dueAt IS NOT NULL")
            .map { GroupTime($0) }
        brokenSchedules = try database.int64("SELECT count(*) FROM schedule WHERE state = 3") ?? 0
        lostRuns =
            try database.int64(
                """
                SELECT sum(count) FROM schedule_run INDEXED BY schedule_run_lost
                WHERE state IN (4, 6) AND endDate > \(now + -3_600_000)
                """
            ) ?? 0
        let waiting = try database.prepare(
            """
            SELECT type, total, lastUpdateTime FROM (
                SELECT count(*) AS total, min(jobKey) AS oldest FROM job WHERE state = \(JobState.activatable.rawValue)
                GROUP BY tenantId, type LIMIT \(Self.typeLimit)
            ) CROSS JOIN job ON jobKey = oldest
            """
        )
        while try waiting.step() { jobs.append((waiting.text(0), waiting.int64(1), GroupTime(waiting.int64(2)))) }
        let held = try database.prepare(
            """
            SELECT DISTINCT type FROM job INDEXED BY job_deadline
            WHERE state IN (\(JobState.activated.rawValue), \(JobState.backingOff.rawValue)) AND deadline IS NOT NULL
            LIMIT \(Self.typeLimit)
            """
        )
        while try held.step() { typesInWork.insert(held.text(0)) }
    }
}
