import Basics
import Records
import StateMachine

/// A schedule's parsed definition, from which due instants are computed.
struct Plan {
    let timetable: Timetable
    let misfire: Misfire
    /// Seconds of jitter.
    let delay: Int64
    /// The last instant that is due.
    let present: Int64
}

/// Time-based firing of a schedule.
extension LiveSchedule {
    /// The maximum number of instants that one command examines.
    static let walkLimit = 2_000
    /// Milliseconds until a broken schedule is tried again.
    private static let retryDelay: Int64 = 60_000

    /// - Returns: nil for a schedule that is not time-based.
    /// - Throws: a rejection that says why its instants cannot be computed.
    func plan() throws -> Plan? {
        let definition = try ScheduleDefinition(row.definition)
        guard let timing = definition.timing, progress.isRemoved == nil else { return nil }
        let delay = definition.delay(of: row.name, tenantID: row.tenantID)
        let timetable = try transaction.runtime(Scheduler.self).timetable(timing, tenantID: row.tenantID, in: state)
        return Plan(timetable: timetable, misfire: definition.misfire, delay: delay, present: now.seconds - delay)
    }

    /// Runs `body` with the plan, and then computes when to wake next. Without a plan the schedule is broken, and keeps
    /// its position: once it is fixed, the instants that it missed are ordinary misfires.
    private func withPlan(_ body: (Plan) throws -> Void) throws {
        guard progress.state != .paused else { return }
        (progress.state, progress.reason, progress.wakesAt, progress.nextRunAt) = (.active, nil, nil, nil)
        let found: Plan?
        do {
            found = try plan()
        } catch let rejection as Rejection {
            (progress.state, progress.reason, progress.wakesAt) = (.broken, rejection.reason, now + Self.retryDelay)
            return
        }
        guard let plan = found else {
            if let watch = try watch { try settle(watch) }
            return
        }
        try body(plan)
        var next = plan.timetable.next(after: progress.settled)
        progress.wakesAt = next.map { GroupTime(seconds: $0.time + plan.delay) }
        if next == nil { progress.state = .finished }
        for _ in 0..<400 {
            guard let skipped = next, skipped.skipReason != nil else { break }
            next = plan.timetable.next(after: skipped.end)
            transaction.work += 1
        }
        progress.nextRunAt = next.flatMap { $0.skipReason == nil ? GroupTime(seconds: $0.time + plan.delay) : nil }
    }

    private var isAwake: Bool { progress.wakesAt.map { $0 <= now } ?? false }

    /// Fires the next instant if it is due; after an outage, all that are due.
    func fire() throws {
        guard isAwake else { return }
        try withPlan { plan in
            guard let first = plan.timetable.next(after: progress.settled), first.time <= plan.present else { return }
            guard plan.present - first.time <= plan.misfire.lateAfter else { return try catchUp(plan) }
            try take(first, cause: .time, queues: false)
            progress.settled = first.end
        }
    }

    /// Computes the next instant after a change of the definition or the calendar. The change makes no earlier instant
    /// due.
    func replan() throws {
        let isBehind = isAwake || progress.state == .broken
        try withPlan { plan in
            if !isBehind, !(plan.present...now.seconds).contains(progress.settled) { progress.settled = plan.present }
        }
    }

    func pause(reason: String?) throws {
        (progress.state, progress.reason, progress.wakesAt, progress.nextRunAt) = (.paused, reason, nil, nil)
        if let watch = try watch { try settle(watch) }
    }

    /// - Parameter catchesUp: whether the instants of the pause are a misfire. Otherwise they are skipped.
    func resume(catchesUp: Bool) throws {
        guard progress.state == .paused else { return }
        progress.state = .active
        try withPlan { plan in
            guard !catchesUp else { return }
            let (passed, hasMore) = walk(plan, through: plan.present)
            try leaveOut(passed, as: .skipped, reason: "paused", hasMore: hasMore)
            progress.settled = max(progress.settled, plan.present)
        }
    }

    func run(at occurrence: Occurrence, cause: RunCause) -> RunRecord {
        var run = run(Zone.text(ofUTC: occurrence.time), cause: cause, at: GroupTime(seconds: occurrence.time))
        run.reason = occurrence.note
        return run
    }

    // MARK: Outages

    private func walk(_ plan: Plan, through last: Int64) -> (found: [Occurrence], hasMore: Bool) {
        let walked = plan.timetable.occurrences(after: progress.settled, through: last, limit: Self.walkLimit)
        transaction.work += walked.found.count / 8
        return walked
    }

    private func catchUp(_ plan: Plan) throws {
        let (due, hasMore) = walk(plan, through: plan.present)
        if hasMore {
            // The newest ones may still run. The next command examines them again, together with later ones.
            let horizon = plan.present - (plan.misfire.within ?? spanOfLatest(plan)) - Misfire.reach
            let isAncient = due[due.count - 1].end < horizon
            let old = isAncient ? due : due.dropLast(Int(Misfire.reach) + 1)
            try miss(old, hasMore: isAncient)
            progress.settled = isAncient ? horizon : old[old.count - 1].end
            return
        }
        let first = plan.misfire.firstToRun(of: due, at: plan.present) ?? .max
        try miss(due.filter { $0.time < first }, hasMore: false)
        for occurrence in due where occurrence.time >= first {
            let isLate = plan.present - occurrence.time > plan.misfire.lateAfter
            try take(occurrence, cause: isLate ? .catchUp : .time, queues: plan.misfire.policy == .all)
        }
        progress.settled = due.last?.end ?? progress.settled
    }

    /// - Parameter queues: whether it waits for its turn whatever the overlap policy says.
    private func take(_ occurrence: Occurrence, cause: RunCause, queues: Bool) throws {
        let run = run(at: occurrence, cause: cause)
        if let reason = occurrence.skipReason { return try leaveOut(run, as: .skipped, reason: reason) }
        // A back-fill may have come first.
        guard try !has(run) else { return }
        let definition = try self.definition
        let hasQueue = progress.queued < RunLimits.most
        if queues && hasQueue {
            try enqueue(run)
        } else if definition.setsOverlap {
            try admit(run)
        } else if definition.timing?.isFrequent == true {
            try merge(run)
        } else if hasQueue {
            try enqueue(run)
        } else {
            _ = try setAside(run, because: "the queue is full")
        }
    }

    /// One run waits, for the latest time. The times that it replaces are skipped.
    private func merge(_ run: RunRecord) throws {
        let last = try state.rows(RunRecord.self).scan(RunRecord.queued, [.key(row.key)], isReversed: true, limit: 1)
        let causes: [RunCause] = try definition.misfire.policy == .all ? [.time] : [.time, .catchUp]
        guard let waiting = last.first, causes.contains(waiting.cause) else {
            try enqueue(run)
            return
        }
        var merged = run
        merged.key = waiting.key
        try transaction.emit(RunSaved(merged))
        // The alarm about skipped runs looks for this reason.
        try leaveOut(waiting, as: .skipped, reason: "an earlier run has not ended")
    }

    /// Whether a scheduled time that does not start becomes a dead letter.
    func keepsTime(of run: RunRecord) -> Bool {
        guard run.cause == .time || run.cause == .catchUp, let definition = try? definition else { return false }
        return definition.timing?.isFrequent == false && definition.misfire.within == nil
    }

    private func miss(_ occurrences: [Occurrence], hasMore: Bool) throws {
        let reason = "it was not fired in time"
        try leaveOut(occurrences, as: .missed, reason: reason, hasMore: hasMore)
        for occurrence in occurrences where occurrence.skipReason == nil {
            var run = run(at: occurrence, cause: .catchUp)
            guard keepsTime(of: run), !isFullOfLetters else { return }
            guard try !has(run) else { continue }
            run.key = transaction.newKey()
            try keep(run, because: reason)
            transaction.work += 1
        }
    }

    /// Seconds before the present within which the latest instant that can run lies.
    private func spanOfLatest(_ plan: Plan) -> Int64 {
        var span = Zone.day
        while plan.present - span > progress.settled {
            let found = plan.timetable.occurrences(after: plan.present - span, through: plan.present, limit: 50).found
            if found.contains(where: { $0.skipReason == nil }) { break }
            span *= 2
        }
        return span
    }

    /// One row for those of these instants that would have run.
    ///
    /// - Parameter hasMore: whether others follow them that were not counted.
    private func leaveOut(_ occurrences: [Occurrence], as outcome: RunState, reason: String, hasMore: Bool) throws {
        let lost = occurrences.filter { $0.skipReason == nil }
        guard let first = lost.first, let last = lost.last else { return }
        var run = run(at: first, cause: .time)
        (run.count, run.lastScheduledAt) = (Int64(lost.count), GroupTime(seconds: last.time))
        try leaveOut(run, as: outcome, reason: hasMore ? reason + "; later ones were not counted" : reason)
    }
}
