import Basics
import Records
import StateMachine

/// Handles other groups' reports on the runs that were sent to them. A run may have been removed with its schedule
/// meanwhile.
extension Scheduler {
    static func runStarted(_ key: Key, as instance: Key, in transaction: Transaction) throws {
        try changeRun(key, in: transaction) { run, _ in
            var run = run
            run.instanceKey = instance
            run.variables = []
            try transaction.emit(RunSaved(run))
        }
    }

    static func runPublished(_ key: Key, in transaction: Transaction) throws {
        try changeRun(key, in: transaction) { run, schedule in try schedule.end(run, as: .completed) }
    }

    /// - Parameter isQuarantined: whether the start has crashed the server. That pauses the schedule.
    static func runRefused(_ key: Key, reason: String, isQuarantined: Bool, in transaction: Transaction) throws {
        let schedule = try transaction.state.rows(RunRecord.self).get(key)?.scheduleKey
        try changeRun(key, in: transaction) { run, schedule in
            var run = run
            run.startedAt = nil
            try schedule.fail(run, because: reason)
        }
        guard isQuarantined, let schedule,
            try transaction.state.quarantine(subject: HaltSchedule.subject(schedule)) == nil
        else { return }
        try HaltSchedule(key: schedule, reason: reason).execute(in: transaction)
    }

    static func incidentsChanged(of instance: Key, newest time: GroupTime?, in transaction: Transaction) throws {
        let runs = try transaction.state.rows(RunRecord.self).scan(RunRecord.ofInstance, [.key(instance)], limit: 1)
        guard let key = runs.first?.key else { return }
        try changeRun(key, in: transaction) { run, schedule in
            try transaction.emit(RemoteRunSaved(RemoteRunRecord(key: key, incidentAt: time)))
            try schedule.passFailed([run])
        }
    }

    private static func changeRun(
        _ key: Key,
        in transaction: Transaction,
        _ change: (RunRecord, LiveSchedule) throws -> Void
    ) throws {
        guard let run = try transaction.state.rows(RunRecord.self).get(key), run.state == .running,
            let schedule = try LiveSchedule(run.scheduleKey, in: transaction)
        else { return }
        try change(run, schedule)
        try schedule.save()
    }
}

extension LiveSchedule {
    /// Nil for a run that was started in this group.
    func remote(_ run: RunRecord) throws -> RemoteRunRecord? { try state.rows(RemoteRunRecord.self).get(run.key) }

    /// Whether a run is in transit to another group. It cannot be cancelled before its instance is known.
    var awaitsInstance: Bool {
        get throws {
            try state.runs(RunRecord.running, of: row.key).contains { try $0.instanceKey == nil && remote($0) != nil }
        }
    }

    func forgetRemote(_ run: RunRecord) throws {
        if try run.state == .running && remote(run) != nil { try transaction.emit(RemoteRunRemoved(run.key)) }
    }
}
