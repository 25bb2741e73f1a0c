import BPMNModel
import Basics

/// Fires timers and continues stored steps.
struct Timers: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, UsesMessageWaits, UsesRemoteStarts,
    UsesSuspensions, UsesTriggers
{
    let core: Core<Self>

    /// Triggers a due timer.
    func triggerTimer(_ key: Key) throws {
        guard let timer = try state.timer(key), timer.dueAt <= now else { return }
        try notePayer(of: timer)
        guard let hostKey = timer.elementInstanceKey else {
            try emit(TimerRemoved(key: key, isTriggered: true))
            try triggerStart(timer)
            return
        }
        let host: ActiveElement
        do {
            host = try located(hostKey)
        } catch is Rejection {
            try putOff(timer, until: now + environment.limits.quarantineDelay)
            return
        }
        guard !host.instance.isSuspended else { return try suspensions.hold(timer, of: host.instance) }
        try fire(timer, at: host)
    }

    func fire(_ timer: TimerRecord, at host: ActiveElement) throws {
        let index = try host.instance.process.place(of: timer.elementID)
        try emit(TimerRemoved(key: timer.key, isTriggered: true))
        let repeats = index != host.index && !host.model.elements[index].isInterrupting
        if repeats { try scheduleNext(timer) }
        // A cycle has a new key each time.
        let part = repeats ? Key(0) : timer.key
        if try messageWaits.postponesTrigger(timer.elementID, host: host.key, variables: VariableDocument(), part: part)
        {
            return
        }
        try triggers.trigger(index, host: host, variables: VariableDocument(), part: part)
    }

    /// The payer for the work that a timer causes.
    static func payer(of timer: TimerRecord, state: any GroupState) throws -> Payer? {
        guard let instance = timer.processInstanceKey else { return .startTimers(definition: timer.definitionKey) }
        return try state.processInstance(instance).map { .tree($0.rootInstanceKey) }
    }

    private func notePayer(of timer: TimerRecord) throws {
        transaction.payer = try Self.payer(of: timer, state: state)
    }

    /// Postpones a timer whose budget is used up.
    func putOffTimer(_ key: Key, until time: GroupTime) throws {
        guard let timer = try state.timer(key), timer.dueAt <= now else { return }
        try notePayer(of: timer)
        try putOff(timer, until: time)
    }

    /// Postpones a timer of an instance that may not run.
    private func putOff(_ timer: TimerRecord, until time: GroupTime) throws {
        var later = timer
        later.dueAt = time
        try emit(TimerRemoved(key: timer.key, isTriggered: false))
        try emit(TimerScheduled(later))
    }

    private func scheduleNext(_ timer: TimerRecord) throws {
        let next: TimerRecord?
        do {
            next = try TimerSchedule.next(after: timer, now: now, rules: environment.timeZoneRules)
        } catch is TimerSchedule.Fault {
            // The next occurrence is out of range.
            return
        }
        guard var next else { return }
        next.key = newKey()
        try emit(TimerScheduled(next))
    }

    private func triggerStart(_ timer: TimerRecord) throws {
        try scheduleNext(timer)
        try remoteStarts.startAnywhere(timer.definitionKey, at: timer.elementID)
    }

    /// Continues a chain of steps that was too long for one command.
    func continueSteps(_ key: Key) throws {
        guard let record = try state.continuation(key) else { return }
        if let found = quarantine(under: QuarantineSubject.continuation(key).text) {
            throw Rejection(.invalidState, "The steps are quarantined: \(found.reason)")
        }
        if record.payerKey != Key(0) { transaction.payer = .tree(record.payerKey) }
        try emit(ContinuationRemoved(key))
        for step in record.steps { enqueue(step) }
    }
}
