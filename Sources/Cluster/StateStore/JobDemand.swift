package import Basics
import InstanceRecords
import SQLite

/// The jobs of one tenant and type that any runner or worker for the type could do.
package struct JobDemand: Hashable, Sendable {
    package var tenantID: String
    package var type: String
    package var waiting: Int64
    package var running: Int64

    package init(tenantID: String, type: String, waiting: Int64, running: Int64) {
        (self.tenantID, self.type, self.waiting, self.running) = (tenantID, type, waiting, running)
    }

    /// Counts in a group's saved state, on its own connection. A tenant's type may have several items. Blocks.
    ///
    /// - Parameter admitsJobs: whether this is the group that applies job limits for all.
    package static func count(in file: StateFile, now: GroupTime, admitsJobs: Bool) throws -> [JobDemand] {
        let database = try file.openReader(cacheBytes: 256 << 10)
        // A job that was ever forwarded needs certain runners. Those of workers are counted from the index alone.
        let rows = try database.prepare(
            """
            SELECT tenantId, type,
                count(*) - count(CASE WHEN type GLOB 'thalweg:*' OR type GLOB 'io.camunda:*' THEN forwards END), 0
            FROM job WHERE state = \(JobState.activatable.rawValue) GROUP BY tenantId, type
            UNION ALL
            SELECT tenantId, type, 0, count(*) FROM job INDEXED BY job_deadline
            WHERE state IN (\(JobState.activated.rawValue), \(JobState.backingOff.rawValue)) AND deadline IS NOT NULL
            AND state = \(JobState.activated.rawValue) AND reservedFor IS NULL AND forwards IS NULL
            GROUP BY tenantId, type
            """
        )
        var found = admitsJobs ? try WaitingWork.admissibleJobs(in: database, now: now) : []
        while try rows.step() {
            found.append(
                JobDemand(tenantID: rows.text(0), type: rows.text(1), waiting: rows.int64(2), running: rows.int64(3))
            )
        }
        return found.filter { $0.type != WaitingWork.userTaskType && $0.waiting + $0.running > 0 }
    }
}
