import Basics
import Records

/// Decides in group 1 which waiting jobs of all groups may run. It offers a job only when a worker asks for its type,
/// so the best job at that moment gets the room, and jobs without a worker take none.
struct JobAdmission: EnginePart, EmitsEvents, UsesTransfers {
    let core: Core<Self>

    /// The tickets that an activation would get, best first.
    func admissible(for command: Command.ActivateJobs, limit: Int) throws -> [JobTicketRecord] {
        guard group == EngineGroups.instances else { return [] }
        var admitted: [JobTicketRecord] = []
        for tenantID in Set(command.tenantIDs).sorted() {
            let queues = try state.jobQueues(tenantID: tenantID)
            let wanted = queues.filter { $0.waiting > 0 && $0.type.hasSameBytes(as: command.type) }
            guard !wanted.isEmpty else { continue }
            var usage = try JobLimitUsage(queues, in: state, now: now)
            let heads = try wanted.flatMap { try first(min(Int(clamping: usage.room(in: $0.name)), limit), of: $0) }
            for ticket in heads.sorted(by: { $0.precedes($1) }) where usage.room(in: ticket.queue) > 0 {
                usage.offer(in: ticket.queue)
                admitted.append(ticket)
            }
        }
        return Array(admitted.sorted { $0.precedes($1) }.prefix(limit))
    }

    /// Jobs of this group become activatable at once, and those of other groups when the offer arrives.
    ///
    /// - Returns: the other groups that get an offer.
    func admit(for command: Command.ActivateJobs, limit: Int) throws -> [GroupID] {
        var remote: [GroupID: [JobTicketRecord]] = [:]
        for var ticket in try admissible(for: command, limit: limit) {
            let isHere = ticket.id.group == group
            (ticket.state, ticket.expiresAt) = (.offered, isHere ? now + JobTickets.offerTime : nil)
            try emit(JobTicketSaved(ticket))
            if !isHere, let owner = ticket.id.group { remote[owner, default: []].append(ticket) }
        }
        let offers = remote.sorted { $0.key.rawValue < $1.key.rawValue }
        for (target, tickets) in offers { try transfers.send(target, .tickets(tickets)) }
        return offers.map(\.key)
    }

    /// Counts the starts among a command's tickets, and wakes the workers for which there is room now.
    func account(for tickets: [JobTicketRecord]) throws {
        let starts = Dictionary(grouping: tickets.filter { $0.state == .running }) { TextID($0.queue) }.values
        for started in starts.sorted(by: { $0[0].id < $1[0].id }) {
            for limit in try JobQueueRecord(named: started[0].queue).limits(in: state) where limit.rate != nil {
                var rate =
                    try state.rows(JobRateRecord.self).get(limit.id) ?? .init(id: limit.id, tenantID: limit.tenantID)
                rate.add(Int64(started.count), at: now, period: limit.period)
                try emit(JobRateSaved(rate))
            }
        }
        for tenantID in Set(tickets.map { JobQueueRecord(named: $0.queue).tenantID }).sorted() {
            try wakeWorkers(of: tenantID)
        }
    }

    /// Drops the starts whose period is over.
    func advance() throws {
        for var rate in try state.rows(JobRateRecord.self).scan(JobRateRecord.due, limit: 100) where rate.dueAt <= now {
            rate.forget(through: now)
            try emit(JobRateSaved(rate))
            try wakeWorkers(of: rate.tenantID)
        }
    }

    /// Where job types share a connection, the workers for the best job are woken first.
    func wakeWorkers(of tenantID: String) throws {
        let queues = try state.jobQueues(tenantID: tenantID)
        guard queues.contains(where: { $0.waiting > 0 }) else { return }
        let usage = try JobLimitUsage(queues, in: state, now: now)
        let heads = try queues.filter { usage.room(in: $0.name) > 0 }.flatMap { try first(1, of: $0) }
        for ticket in heads.sorted(by: { $0.precedes($1) }) {
            release(.jobsAvailable(type: JobQueueRecord(named: ticket.queue).type, tenantID: tenantID))
        }
    }

    private func first(_ count: Int, of queue: JobQueueRecord) throws -> [JobTicketRecord] {
        guard count > 0, queue.waiting > 0 else { return [] }
        return try state.rows(JobTicketRecord.self).scan(JobTicketRecord.waiting, [.text(queue.name)], limit: count)
    }
}

/// How much of each limit a tenant's queues use.
struct JobLimitUsage {
    private(set) var statuses: [Key: JobLimitStatus] = [:]
    private var limitsOfQueue: [TextID: [Key]] = [:]

    init(_ queues: [JobQueueRecord], in state: any GroupState, now: GroupTime) throws {
        for queue in queues {
            let limits = try queue.limits(in: state)
            limitsOfQueue[queue.id] = limits.map(\.id)
            for limit in limits {
                var status = try statuses[limit.id] ?? JobLimitStatus(limit, in: state, now: now)
                status.waiting += queue.waiting
                status.running += queue.offered + queue.running
                // An offer may become a start at any moment.
                status.recentStarts += limit.rate == nil ? 0 : queue.offered
                statuses[limit.id] = status
            }
        }
    }

    func statuses(of queue: String) -> [JobLimitStatus] {
        (limitsOfQueue[TextID(queue)] ?? []).compactMap { statuses[$0] }
    }
    func room(in queue: String) -> Int64 { statuses(of: queue).map(\.room).min() ?? .max }

    mutating func offer(in queue: String) {
        for key in limitsOfQueue[TextID(queue)] ?? [] {
            statuses[key]?.running += 1
            statuses[key]?.recentStarts += 1
        }
    }
}

extension RecordStore {
    func jobQueues(tenantID: String) throws -> [JobQueueRecord] {
        try rows(JobQueueRecord.self).scan(JobQueueRecord.tenant, [.text(tenantID)])
    }
}
