import Basics
import Records

/// Keeps the tickets of a group's jobs in step with the jobs, and group 1 informed of them.
struct JobTickets: EnginePart, EmitsEvents, UsesTransaction, UsesJobAdmission, UsesJobLimitCache, UsesTransfers {
    /// How long room stays set aside for a job that no worker activates, in milliseconds.
    static let offerTime: Int64 = 10_000
    private static let rowsPerStep = 500
    /// How many unacknowledged transfers an activation looks through.
    private static let transfersPerLook = 32

    let core: Core<Self>

    /// False only if the group has neither limits nor tickets, which spares other clusters all of this work.
    func isInUse() throws -> Bool {
        guard environment.hasJobLimits, group != EngineGroups.cluster else { return false }
        if let known = limitCache.isInUse { return known }
        let isInUse =
            try !state.rows(JobLimitRecord.self).scan(limit: 1).isEmpty
            || !state.rows(JobQueueRecord.self).scan(limit: 1).isEmpty
        limitCache.isInUse = isInUse
        return isInUse
    }

    /// Runs at the end of each command. Looking at its events catches every way in which a job can change.
    ///
    /// - Parameter first: the place of the command's first event in the transaction.
    func follow(eventsFrom first: Int) throws {
        guard transaction.events.count > first, try isInUse() else { return }
        var seen: Set<Key> = []
        for key in transaction.events[first...].compactMap(Self.changedJob) where seen.insert(key).inserted {
            if let job = try state.job(key) { try update(job) }
        }
        let saved = transaction.events[first...].compactMap { $0.as(JobTicketSaved.self)?.row }
        if group == EngineGroups.instances { return try jobAdmission.account(for: saved) }
        let news = saved.filter { $0.state != .offered }
        if !news.isEmpty { try transfers.send(EngineGroups.instances, .tickets(news)) }
    }

    private static func changedJob(_ event: Event) -> Key? {
        event.as(JobCreated.self)?.row.key ?? event.as(JobActivated.self)?.key ?? event.as(JobEnded.self)?.key
            ?? event.as(JobChanged.self)?.row.key ?? event.as(JobHeld.self)?.key ?? event.as(JobReleased.self)?.key
            ?? event.as(JobWithheld.self)?.key
    }

    /// Lets group 1 admit jobs for an activation.
    ///
    /// - Returns: what its node needs in order to find the admitted jobs in other groups.
    func admit(for command: Command.ActivateJobs, limit: Int) throws -> Answer.Admission? {
        guard try isInUse() else { return nil }
        let offeredIn = try jobAdmission.admit(for: command, limit: limit)
        if group == EngineGroups.instances { return offeredIn.isEmpty ? nil : Answer.Admission(offeredIn: offeredIn) }
        let sent = try state.outbox(targetGroup: EngineGroups.instances, limit: Self.transfersPerLook)
        let isReporting = sent.contains { record in
            guard case .tickets(let tickets) = record.content else { return false }
            return tickets.contains { $0.mayAdmit(for: command) }
        }
        return Answer.Admission(isReporting: isReporting)
    }

    /// Turns the ticket of a job that reached no worker back into an offer, so it need not wait for the rate again.
    func keepAdmission(of job: JobRecord) throws {
        guard try isInUse(), var ticket = try ticket(job.key) else { return }
        ticket.state = .offered
        ticket.expiresAt = now + Self.offerTime
        try emit(JobTicketSaved(ticket))
    }

    /// Whether a job must not be handed out. That is only so for one which the sweep has not reached yet.
    func holdsBack(_ job: JobRecord) throws -> Bool {
        guard try isInUse(), try ticket(job.key) == nil, let ticket = try newTicket(for: job) else { return false }
        try emit(JobTicketSaved(ticket))
        // The jobs behind it may be free to run.
        release(.jobsAvailable(type: job.type, tenantID: job.tenantID))
        return true
    }

    /// Runs before a limit is replaced: the starts so far count for the new period instead of the old one.
    func prepare(for limit: JobLimitRecord) throws {
        guard let old = try state.rows(JobLimitRecord.self).get(limit.id), old.period != limit.period,
            var rate = try state.rows(JobRateRecord.self).get(limit.id)
        else { return }
        rate.changePeriod(from: old.period, to: limit.period, at: now)
        try emit(JobRateSaved(rate))
    }

    /// Applies a change of a limit that has reached this group.
    func takeOver(_ limit: JobLimitRecord, isRemoved: Bool) throws {
        limitCache.isInUse = true
        if !isRemoved { try sweep(after: Key(0)) }
        if group == EngineGroups.instances { try jobAdmission.wakeWorkers(of: limit.tenantID) }
    }

    /// In group 1, applies what another group reports. In other groups, applies group 1's offers.
    func takeOver(_ tickets: [JobTicketRecord]) throws {
        limitCache.isInUse = true
        for var sent in tickets {
            let known = try ticket(sent.id)
            if group == EngineGroups.instances {
                // A new priority has crossed the offer, which stands.
                if sent.state == .waiting, known?.serial == sent.serial, known?.state == .offered { continue }
                try emit(JobTicketSaved(sent))
            } else if let known, known.serial == sent.serial, known.state == .waiting {
                (sent.priority, sent.expiresAt) = (known.priority, now + Self.offerTime)
                try emit(JobTicketSaved(sent))
                let queue = JobQueueRecord(named: sent.queue)
                release(.jobsAvailable(type: queue.type, tenantID: queue.tenantID))
            }
        }
    }

    /// Takes back expired offers, and continues the sweep.
    func advance() throws {
        let offers = try state.rows(JobTicketRecord.self).scan(JobTicketRecord.expiring, limit: Self.rowsPerStep)
        for var ticket in offers where ticket.expiresAt ?? .max <= now {
            (ticket.serial, ticket.state, ticket.expiresAt) = (newKey(), .waiting, nil)
            try emit(JobTicketSaved(ticket))
        }
        if let last = try state.rows(JobSweepRecord.self).scan(limit: 1).first?.lastJob { try sweep(after: last) }
    }

    private func sweep(after last: Key) throws {
        let jobs = try state.rows(JobRecord.self).scan(after: last, limit: Self.rowsPerStep)
        for job in jobs where job.state == .activatable || job.state == .activated { try update(job) }
        count(furtherSteps: jobs.count)
        try emit(JobsSwept(JobSweepRecord(lastJob: jobs.count == Self.rowsPerStep ? jobs.last?.key : nil)))
    }

    private func update(_ job: JobRecord) throws {
        let known = try ticket(job.key)
        var next: JobTicketRecord?
        switch (job.state, known?.state) {
        case (.activated, _):
            next = try known ?? newTicket(for: job)
            next?.state = .running
            next?.expiresAt = nil
        case (.activatable, .offered?): next = known
        case (.activatable, .waiting?), (.held, .waiting?):
            guard try state.processInstance(job.processInstanceKey)?.suspendedAt == nil else { break }
            next = known
            next?.priority = job.priority
        case (.activatable, _): next = try newTicket(for: job)
        default: break
        }
        if let next {
            if next != known || next.state == .waiting && job.state != .held { try emit(JobTicketSaved(next)) }
        } else if var known {
            (known.state, known.expiresAt) = (.ended, nil)
            try emit(JobTicketSaved(known))
        }
    }

    private func ticket(_ job: Key) throws -> JobTicketRecord? { try state.rows(JobTicketRecord.self).get(job) }

    /// Nil for a job that is under no limit.
    private func newTicket(for job: JobRecord) throws -> JobTicketRecord? {
        let queue = JobQueueRecord(of: job, try JobConnections(of: job, in: state))
        guard try !queue.limits(in: state).isEmpty else { return nil }
        let (priority, time) = (job.priority, job.createdAt)
        return JobTicketRecord(id: job.key, serial: newKey(), queue: queue.name, priority: priority, createdAt: time)
    }
}

/// Remembers whether a group has anything to do with limits.
final class JobLimitCache {
    /// Nil until it is looked up. It may stay true after the last limit has gone.
    var isInUse: Bool?
}
