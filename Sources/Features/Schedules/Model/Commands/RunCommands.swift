import Basics
import JSON
package import Records
package import StateMachine

/// Pauses or resumes a schedule. While it is paused no instant fires and no queued run starts.
package struct PauseSchedule: ScheduleCommand {
    package static let number: UInt16 = 182
    package static let name = "PAUSE_OR_RESUME_SCHEDULE"
    package static let blank = Self(resuming: ScheduleAddress(), catchesUp: false)

    package var target: ScheduleAddress
    private var isPause = false
    private var reason: String?
    private var dropsQueued = false
    private var catchesUp = false

    /// - Parameter dropsQueued: whether runs that wait are skipped, not kept for later.
    package init(_ target: ScheduleAddress, reason: String?, dropsQueued: Bool) {
        (self.target, self.isPause, self.reason, self.dropsQueued) = (target, true, reason, dropsQueued)
    }

    /// - Parameter catchesUp: whether the misfire policy decides on the instants of the pause. Else they are skipped.
    package init(resuming target: ScheduleAddress, catchesUp: Bool) {
        (self.target, self.catchesUp) = (target, catchesUp)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("isPause", &isPause)
        try visitor.field("reason", &reason)
        try visitor.field("dropQueued", &dropsQueued)
        try visitor.field("catchUp", &catchesUp)
    }

    package var sizeRefusal: Rejection? { refusal(of: Array((reason ?? "").utf8), over: 500, "a reason") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try require(.createInstance, .updateInstance, of: access, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let schedule = try schedule(in: transaction)
        if isPause {
            try schedule.pause(reason: reason)
            if dropsQueued { try schedule.dropQueued(reason: "dropped from the queue") }
        } else {
            try HaltSchedule.lift(schedule.row.key, in: transaction)
            try schedule.resume(catchesUp: catchesUp)
        }
        try schedule.save()
        return .done
    }
}

/// Starts a run now, also of a schedule that is paused, and ahead of those that wait.
package struct RunSchedule: ScheduleCommand {
    package static let number: UInt16 = 183
    package static let name = "RUN_SCHEDULE"
    package static let blank = Self(ScheduleAddress(), variables: [], ignoresOverlap: false)

    package var target: ScheduleAddress
    private var variables: [UInt8]
    private var ignoresOverlap: Bool

    /// - Parameter variables: a JSON object whose members override those of the definition; empty for none.
    package init(_ target: ScheduleAddress, variables: [UInt8], ignoresOverlap: Bool) {
        (self.target, self.variables, self.ignoresOverlap) = (target, variables, ignoresOverlap)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.text("variables", &variables)
        try visitor.field("ignoreOverlap", &ignoresOverlap)
    }

    package var byteCount: Int { variables.count }
    package var sizeRefusal: Rejection? { refusal(of: variables, over: ScheduleDefinition.byteLimit, "variables") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try require(.createInstance, of: access, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let schedule = try schedule(in: transaction)
        guard try ScheduleDefinition(schedule.row.definition).publication == nil else {
            throw Rejection(.invalidState, "'\(target.name)' publishes messages. Publish one yourself instead")
        }
        let running = schedule.progress.running
        guard try schedule.hasFewerRunning(than: ignoresOverlap ? RunLimits.most : schedule.row.limits.running) else {
            throw Rejection(
                .invalidState,
                "'\(target.name)' cannot start another run, because \(running) of them did not end yet. Wait, or "
                    + "ignore the overlap"
            )
        }
        if !variables.isEmpty {
            guard let own = (try? JSONParser.parse(variables))?.objectValue else {
                throw Rejection.invalid("'variables' must be an object")
            }
            try ScheduleDefinition.check(own)
        }
        var run = schedule.run("manual-\(transaction.newKey())", cause: .manual, at: transaction.now)
        run.variables = variables
        run.startedBy = transaction.caller
        let order = try schedule.order(for: run)
        try schedule.authorize(order)
        run = try schedule.enqueue(run)
        // It stays in this group, because the result names its instance.
        let instance = try schedule.start(run, as: order)
        try schedule.save()
        return .content(ScheduleAnswer(key: run.key, instance: instance))
    }
}

/// Queues a run for each instant of a past span that has none waiting, running or completed. It refuses instants
/// of which that is not known any more.
package struct BackfillSchedule: ScheduleCommand {
    package static let number: UInt16 = 184
    package static let name = "BACKFILL_SCHEDULE"
    package static let blank = Self(ScheduleAddress(), from: "", until: "")

    package var target: ScheduleAddress
    private var from: String
    private var until: String
    private var isForced: Bool?

    /// Both ends belong to the span. Without an offset they are on the clock of the schedule's zone.
    ///
    /// - Parameter isForced: whether instants run although they may have run before.
    package init(_ target: ScheduleAddress, from: String, until: String, isForced: Bool = false) {
        self.isForced = isForced ? true : nil
        (self.target, self.from, self.until) = (target, from, until)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("from", &from)
        try visitor.field("until", &until)
        try visitor.field("force", &isForced, since: 6)
    }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try require(.createInstance, .updateInstance, of: access, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let schedule = try schedule(in: transaction)
        guard let timetable = try schedule.plan()?.timetable else { throw Rejection.needsTimes }
        try schedule.authorizeLaterRuns()
        let first = try timetable.instant(from, named: "from")
        let last = min(try timetable.instant(until, named: "until"), transaction.now.seconds)
        guard first <= last else { throw Rejection.invalid("'from' must be in the past and before 'until'") }
        let (found, hasMore) = timetable.occurrences(after: first - 1, through: last, limit: LiveSchedule.walkLimit)
        transaction.work += found.count / 2
        let all = found.filter { $0.skipReason == nil }.map { schedule.run(at: $0, cause: .backfill) }
        let wanted = try all.filter { try !schedule.has($0) }
        let room = max(0, RunLimits.most - schedule.progress.queued)
        guard !hasMore, wanted.count <= room else {
            throw Rejection.invalid(
                "The span has more than \(room) runs, which is all that the queue can take. Choose a shorter one"
            )
        }
        if isForced != true, let forgotten = try schedule.forgottenTimes,
            wanted.contains(where: { forgotten.contains($0.scheduledAt.seconds) })
        {
            let time = Zone.text(ofUTC: forgotten.upperBound + 1)
            throw Rejection(
                .invalidState,
                "'\(target.name)' has no record of its oldest runs, so times before \(time) may have run already. "
                    + "Start from that time, or run them anyway with --force, which needs feature level 6"
            )
        }
        let ids = Set(wanted.map(\.runID))
        for letter in try schedule.deadLetters() where ids.contains(letter.runID) { try schedule.discard(letter) }
        for var run in wanted {
            run.startedBy = transaction.caller
            try schedule.enqueue(run)
        }
        try schedule.save()
        let known = Int64(all.count - wanted.count)
        return .content(ScheduleAnswer(key: schedule.row.key, queued: Int64(wanted.count), known: known))
    }
}

extension Timetable {
    /// Reads a time that a command brings.
    func instant(_ text: String, named name: String) throws(Rejection) -> Int64 {
        guard let moment = Moment(text) else {
            throw .invalid("'\(name)' must be \(Moment.expectation), not '\(text.prefix(80))'")
        }
        return moment.instant(in: zone)
    }
}

extension Rejection {
    static let needsTimes = Rejection(.invalidState, "This needs a schedule with 'cron', 'every' or 'at'")
}
