package import Basics
import InstanceRecords
import SQLite

/// What waits in a group's saved state, for metrics and alarms.
package struct WaitingWork: Sendable {
    /// Job types that are counted.
    private static let typeLimit = 10_000
    /// These jobs wait in the inbox, for people.
    static let userTaskType = "io.camunda.zeebe:userTask"

    /// A failure is reported for a minute even if a later run completes at once, or no count would ever see it.
    private static func failedRunsQuery(now: GroupTime) -> String {
        """
        SELECT scheduleName, tenantId, count(*), processInstanceKey, max(runKey)
        FROM schedule_run run INDEXED BY schedule_run_running
        WHERE state = 1 AND EXISTS(
            WITH RECURSIVE called(instance) AS (
                SELECT run.processInstanceKey UNION ALL
                SELECT child.processInstanceKey FROM called JOIN process_instance child
                ON child.parentProcessInstanceKey = called.instance WHERE child.state IN (0, 3)
            ), raised(time) AS (
                SELECT incident.creationTime FROM called
                JOIN incident ON incident.processInstanceKey = called.instance AND incident.state = 0
                UNION ALL SELECT incidentDate FROM schedule_remote_run remote
                WHERE remote.runKey = run.runKey AND incidentDate IS NOT NULL
            ) SELECT 1 FROM raised WHERE NOT EXISTS(
                SELECT 1 FROM schedule_run later INDEXED BY schedule_run_over WHERE later.scheduleKey = run.scheduleKey
                AND later.state = 2 AND later.runKey > run.runKey AND later.endDate IS NOT NULL
                AND later.endDate >= raised.time AND max(later.endDate, \(now)) >= raised.time + 60000
            )
        ) GROUP BY scheduleKey
        """
    }

    package let openIncidents: Int64
    package let dueTimers: Int64
    package let earliestTimer: GroupTime?
    package let earliestSchedule: GroupTime?
    package let brokenSchedules: Int64
    /// Runs of schedules that were missed, or could not be started, within the last hour.
    package let lostRuns: Int64
    /// For each schedule, the runs that wait at an incident and that no completed run has followed.
    package private(set) var failedRuns: [(schedule: String, tenant: String, count: Int64, instance: Int64)] = []
    package let lapses: [Lapse]
    /// Jobs that a worker would get, for each tenant's type, and since when the first of them waits.
    package private(set) var jobs: [(type: String, count: Int64, since: GroupTime)] = []
    /// The types of jobs that workers hold, or have just failed.
    package private(set) var typesInWork: Set<String> = []

    /// Counts over indexes, on its own connection. Blocks.
    ///
    /// - Parameters:
    ///   - admitsJobs: whether this is the group that applies job limits for all.
    ///   - shouldContinue: polled periodically.
    package init(in file: StateFile, now: GroupTime, admitsJobs: Bool, shouldContinue: @escaping () -> Bool) throws {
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
        lapses = try Self.lapses(in: database, now: now)
        let failed = try database.prepare(Self.failedRunsQuery(now: now))
        let elsewhere = try database.int64("SELECT count(incidentDate) FROM schedule_remote_run") ?? 0
        while openIncidents + elsewhere > 0, try failed.step() {
            failedRuns.append((failed.text(0), failed.text(1), failed.int64(2), failed.int64(3)))
        }
        // A job that waits for one runner is stored as activated, and updated each time it is forwarded.
        let kinds = [
            ("state = \(JobState.activatable.rawValue)", "lastUpdateTime"),
            ("state = \(JobState.activated.rawValue) AND reservedFor IS NOT NULL", "creationTime"),
        ]
        for (condition, since) in kinds {
            let waiting = try database.prepare(
                """
                SELECT type, total, \(since) FROM (
                    SELECT count(*) AS total, min(jobKey) AS oldest FROM job WHERE \(condition)
                    GROUP BY tenantId, type LIMIT \(Self.typeLimit)
                ) CROSS JOIN job ON jobKey = oldest
                """
            )
            while try waiting.step() { jobs.append((waiting.text(0), waiting.int64(1), GroupTime(waiting.int64(2)))) }
        }
        let held = try database.prepare(
            """
            SELECT DISTINCT type FROM job INDEXED BY job_deadline
            WHERE state IN (\(JobState.activated.rawValue), \(JobState.backingOff.rawValue)) AND deadline IS NOT NULL
            AND reservedFor IS NULL LIMIT \(Self.typeLimit)
            """
        )
        while try held.step() { typesInWork.insert(held.text(0)) }
        if admitsJobs {
            let limited = try Self.limitedJobs(in: database, now: now)
            jobs += limited.waiting
            typesInWork.formUnion(limited.inWork)
        }
        jobs.removeAll { $0.type == Self.userTaskType }
    }
}
