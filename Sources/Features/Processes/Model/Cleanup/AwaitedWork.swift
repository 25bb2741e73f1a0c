import BPMNModel
import Basics
import Records

/// Lets a bundle's interruption wait for the jobs at work, so that no effect comes after its cleanup or escapes it.
struct AwaitedWork: EnginePart, EmitsEvents, QueuesSteps, UsesCleanups, UsesJobAttempts, UsesTriggers {
    let core: Core<Self>

    /// How long a job is awaited, in milliseconds. After that it is canceled, or has an incident if it is to be undone.
    private static func patience(isUndone: Bool) -> Int64 { isUndone ? 10 * 60_000 : 60_000 }

    // MARK: Beginning to wait

    /// Lets an interrupted step continue if its work has begun.
    ///
    /// - Parameter event: the step's own timer, which continues after it.
    func awaits(_ step: ActiveElement, before event: Key? = nil) throws -> Bool {
        guard cleanups.areEnabled else { return false }
        guard step.hasUndo else {
            guard var job = try job(of: step), isAtWork(job), try precedesCleanup(step) else { return false }
            let end = try note(step, isUndone: false)
            job.deadline = job.deadline.map { min($0, end) }
            try emit(JobChanged(job))
            return true
        }
        if let job = try job(of: step) {
            // What is harmless to repeat, such as moving a file, may still have an effect to undo.
            let isLost = job.state == .activatable && job.mark == .timedOut
            guard isLost || hasBegun(job) || job.state == .activated && job.reservedFor == nil else { return false }
            try note(step, isUndone: true, before: event)
            if isLost { try raiseUnknownOutcome(of: job) }
            return true
        }
        // A group, loop or call is undone only if it completes, which takes no more than its jobs at work.
        guard let parts = try lastWork(in: step) else { return false }
        try note(step, isUndone: true, before: event)
        for part in parts {
            if try job(of: part) == nil { try triggers.closeTriggers(of: part) } else { try note(part, isUndone: true) }
        }
        return true
    }

    @discardableResult
    private func note(_ step: ActiveElement, isUndone: Bool, before event: Key? = nil) throws -> GroupTime {
        let end = now.later(by: Self.patience(isUndone: isUndone))
        var record = UndoRecord(key: step.key, rootInstanceKey: step.instance.record.rootInstanceKey)
        (record.awaitedUntil, record.interruptorKey) = (end, event)
        try triggers.closeTriggers(of: step)
        try emit(UndoNoted(record))
        return end
    }

    private func job(of step: ActiveElement) throws -> JobRecord? {
        guard step.record.kind == .serviceTask, step.record.state == .activated else { return nil }
        return try step.record.waitsFor.flatMap { try state.job($0) }
    }

    /// A runner says when it begins work that is not harmless. Of a worker's job, nothing is known.
    private func isAtWork(_ job: JobRecord) -> Bool {
        job.isAtWork || job.state == .activated && job.reservedFor == nil && !job.type.hasPrefix("thalweg:")
    }

    /// Also true if its outcome is unknown, or is reported and has yet to take effect.
    private func hasBegun(_ job: JobRecord) -> Bool {
        isAtWork(job) || job.hasUnknownOutcome || job.state == .completed
            || job.state == .backingOff && job.deadline == nil
    }

    /// Whether an `undo` or `finally` may follow at once. After a race, the run just goes on.
    private func precedesCleanup(_ step: ActiveElement) throws -> Bool {
        var next = try cleanups.parent(of: step)
        while let scope = next {
            let process = scope.instance.process
            if let plan = process.cleanupPlan, plan.catchers[scope.index] != nil || process.isCompensable(scope.index) {
                return true
            }
            next = scope.isWonRace ? nil : try cleanups.parent(of: scope)
        }
        return false
    }

    /// All that is active inside a step, if only jobs at work keep it from completing.
    private func lastWork(in step: ActiveElement) throws -> [ActiveElement]? {
        if step.isWonRace { return [] }
        guard let plan = step.instance.process.cleanupPlan, step.record.letsInsideGoOn else { return nil }
        if let job = try job(of: step) { return hasBegun(job) ? [] : nil }
        var inside = try state.activeChildren(scope: step.key, after: nil, limit: .max)
        guard inside.count == step.record.activeChildren else { return nil }
        if step.record.kind == .multiInstanceBody {
            guard let loop = try state.loop(step.key), loop.created == loop.count else { return nil }
        } else if let called = try step.record.waitsFor.flatMap({ try state.elementInstance($0) }) {
            inside = [called]
        }
        var parts: [ActiveElement] = []
        for child in try inside.map({ try located($0) }) {
            guard child.index == 0 || child.isLoopInstance || plan.isLastWork(child.index, in: step.model),
                !child.isCleanup, let further = try lastWork(in: child)
            else { return nil }
            parts += [child] + further
        }
        return parts.isEmpty ? nil : parts
    }

    // MARK: The end of a job

    /// Whether a change only extends the activation of a job that has had its time. A refusal would stop the work,
    /// whose result can still settle the incident.
    func ignores(_ change: Command.JobChange, of job: JobRecord, lease: String?) throws -> Bool {
        guard change.timeoutMilliseconds ?? 0 > 0, change.retries == nil, change.priority == nil,
            let end = try state.undo(job.elementInstanceKey)?.awaitedUntil, end <= now
        else { return false }
        return try lease.map { try state.attempt(ofLease: $0, of: job) == job.activations } ?? true
    }

    /// An operator repeats the job of a step.
    func waitAgain(for step: ActiveElement) throws {
        guard let record = try state.undo(step.key), record.awaitedUntil != nil else { return }
        try note(step, isUndone: true, before: record.interruptorKey)
    }

    /// Goes on with the interruption that has awaited a job, which has failed or is given back.
    ///
    /// - Parameter isLost: whether its activation has expired instead.
    /// - Returns: whether it was awaited.
    func ends(_ job: JobRecord, isLost: Bool = false) throws -> Bool {
        guard try state.undo(job.elementInstanceKey)?.awaitedUntil != nil else { return false }
        var path = [try located(job.elementInstanceKey)]
        while try state.undo(path[0].key)?.interruptorKey == nil, let scope = try cleanups.parent(of: path[0]),
            scope.record.letsGoOn(path[0].key)
        { path.insert(scope, at: 0) }
        if isLost, path.contains(where: \.hasUndo) {
            try raiseUnknownOutcome(of: job)
        } else {
            // From the outside in, or a scope would complete for lack of children.
            for step in try path.drop(while: { try state.undo($0.key) == nil }) { try cleanups.end(step) }
        }
        return true
    }

    private func raiseUnknownOutcome(of job: JobRecord) throws {
        var job = job
        (job.beginning, job.refusal) = (.once, nil)
        _ = try jobAttempts.endsLostAttempt(of: job)
    }

    // MARK: The end of a step

    /// A step completes.
    ///
    /// - Returns: whether its timer has fired meanwhile, which then continues in its place.
    func endsLate(_ step: ActiveElement) throws -> Bool {
        guard let event = try release(step) else { return false }
        enqueue(.complete(event))
        return true
    }

    /// A step is terminated.
    func giveUp(_ step: ActiveElement) throws {
        if let event = try release(step) { try emit(ElementInterrupted(key: step.key, interruptor: event)) }
    }

    /// Ends the wait for a step or cleanup.
    ///
    /// - Returns: the event that continues after it.
    private func release(_ step: ActiveElement) throws -> Key? {
        guard !step.isNew, step.instance.process.cleanupPlan != nil,
            step.record.kind == .serviceTask || step.hasUndo || step.isCleanup, let record = try state.undo(step.key)
        else { return nil }
        try emit(UndoEnded(step.key))
        return record.interruptorKey
    }
}
