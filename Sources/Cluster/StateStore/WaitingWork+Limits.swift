import Basics
import Records
import SQLite

/// The jobs of one tenant, type and set of connections that are under limits (`docs/internals/runners.md`).
private struct LimitedQueue {
    /// `TENANT|CONNECTION,CONNECTION|TYPE`
    let name: String
    let waiting: Int64
    let offered: Int64
    let running: Int64

    private var parts: [String] {
        name.utf8.split(separator: UInt8(ascii: "|"), maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) } + ["", "", ""]
    }

    var tenantID: String { parts[0] }
    var type: String { parts[2] }

    /// The tenant, kind and name of each limit that would apply.
    var limits: Set<[String]> {
        let parts = parts
        let unlabelled = parts[2].hasPrefix("thalweg:") ? String(parts[2].prefix { $0 != "@" }) : parts[2]
        let connections = parts[1].split(separator: ",").map { [parts[0], "CONNECTION", String($0)] }
        return Set(connections + [parts[2], unlabelled].map { [parts[0], "JOB_TYPE", $0] })
    }
}

extension WaitingWork {
    /// A limit keeps a job from the workers' index until a worker asks for it. So where all limits have room, a job
    /// that waits lacks a worker. Only the first group has the queues of all.
    static func limitedJobs(in database: Database, now: GroupTime) throws -> (
        waiting: [(type: String, count: Int64, since: GroupTime)], inWork: [String]
    ) {
        let queues = try queues(in: database)
        guard !queues.isEmpty else { return ([], []) }
        let full = try rooms(in: database, queues, now: now).filter { $0.value <= 0 }.keys
        let oldest = try database.prepare("SELECT queue, min(createdAt) FROM job_ticket WHERE state = 0 GROUP BY queue")
        var since: [String: GroupTime] = [:]
        while try oldest.step() { since[oldest.text(0)] = GroupTime(oldest.int64(1)) }
        let admissible = queues.filter { $0.waiting > 0 && $0.limits.isDisjoint(with: full) }
        return (
            admissible.map { ($0.type, $0.waiting, since[$0.name] ?? now) },
            queues.filter { $0.running > 0 }.map(\.type)
        )
    }

    /// As many of the jobs that limits keep from the workers' index as those limits have room for.
    static func admissibleJobs(in database: Database, now: GroupTime) throws -> [JobDemand] {
        let queues = try queues(in: database)
        var rooms = try rooms(in: database, queues, now: now)
        return queues.map { queue in
            let count = max(0, queue.limits.compactMap { rooms[$0] }.reduce(queue.waiting, min))
            for limit in queue.limits { rooms[limit]? -= count }
            return JobDemand(tenantID: queue.tenantID, type: queue.type, waiting: count, running: 0)
        }
    }

    private static func queues(in database: Database) throws -> [LimitedQueue] {
        var queues: [LimitedQueue] = []
        let rows = try database.prepare("SELECT queue, waiting, offered, running FROM job_queue")
        while try rows.step() {
            queues.append(
                LimitedQueue(name: rows.text(0), waiting: rows.int64(1), offered: rows.int64(2), running: rows.int64(3))
            )
        }
        return queues
    }

    /// How many more jobs each limit lets start.
    private static func rooms(in database: Database, _ queues: [LimitedQueue], now: GroupTime) throws
        -> [[String]: Int64]
    {
        var offered: [[String]: Int64] = [:]
        var running: [[String]: Int64] = [:]
        for queue in queues {
            for limit in queue.limits {
                offered[limit, default: 0] += queue.offered
                running[limit, default: 0] += queue.offered + queue.running
            }
        }
        let limits = try database.prepare(
            """
            SELECT job_limit.tenantId, kind, name, concurrency, rate, ends, counts
            FROM job_limit LEFT JOIN job_rate USING (limitKey)
            """
        )
        var rooms: [[String]: Int64] = [:]
        while try limits.step() {
            let limit = [limits.text(0), limits.text(1), limits.text(2)]
            var starts = offered[limit] ?? 0
            if !limits.isNull(5) {
                var ends = ByteReader(limits.blob(5))
                var counts = ByteReader(limits.blob(6))
                let buckets = try zip(ends.list { try GroupTime(from: &$0) }, counts.list { try Int64(from: &$0) })
                for (end, count) in buckets where end > now { starts += count }
            }
            let free = limits.isNull(3) ? .max : limits.int64(3) - running[limit, default: 0]
            rooms[limit] = min(free, limits.isNull(4) ? .max : limits.int64(4) - starts)
        }
        return rooms
    }
}
