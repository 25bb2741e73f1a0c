import Basics
import JSON
import ProcessEngine
import Records
import StateMachine

/// When an instance is run again, the new one takes over the row of its run. So overlap, followers, alarms and the
/// claim of a file treat it as that run.
extension Scheduler {
    /// The earlier instance is cancelled next, which then ends no run.
    static func instanceReplaced(_ instance: Key, by successor: Key, in transaction: Transaction) throws {
        let runs = try transaction.state.rows(RunRecord.self).scan(RunRecord.ofInstance, [.key(instance)], limit: 1)
        guard var run = runs.first, let schedule = try LiveSchedule(run.scheduleKey, in: transaction) else { return }
        run.instanceKey = successor
        try transaction.emit(RunSaved(run))
        if try schedule.remote(run) != nil { try transaction.emit(RemoteRunSaved(RemoteRunRecord(key: run.key))) }
        try schedule.save()
    }

    /// - Returns: the run that waits for its new instance; nil if its schedule is gone or starts another process.
    static func reopenRun(of instance: Key, for creation: inout Command.CreateInstance, in transaction: Transaction)
        throws -> Key?
    {
        let tag = creation.tags.first { $0.hasPrefix(StartOrder.tagPrefix) }
        guard let name = tag?.dropFirst(StartOrder.tagPrefix.count), let runID = creation.businessID,
            let row = try transaction.state.schedule(String(name), tenantID: creation.tenantID),
            case .key(let definition) = creation.definition,
            try transaction.state.definition(definition)?.processID == row.processID
        else { return nil }
        let schedule = LiveSchedule(row, in: transaction)
        let run = try schedule.reopen(runID, of: instance, for: &creation)
        try schedule.save()
        return run
    }
}

extension LiveSchedule {
    fileprivate func reopen(_ runID: String, of instance: Key, for creation: inout Command.CreateInstance) throws -> Key
    {
        let kept = try lastAttempt(runID, of: instance)
        var run = try kept ?? rebuilt(runID, from: creation)
        if kept?.state == .running {
            // The report of its end is still on its way.
            try forgetRemote(run)
        } else {
            guard try hasFewerRunning(than: row.limits.running) else {
                throw Rejection(
                    .invalidState,
                    "'\(row.name)' cannot start another run, because \(progress.running) of them did not end yet. "
                        + "Wait, or cancel one"
                )
            }
            try retakeTurn(run.key)
            guard try state.rows(TurnRecord.self).get(run.key)?.stage != .behind else {
                throw Rejection(
                    .invalidState,
                    "Another run of '\(row.name)' has the same name or key. Wait for its end"
                )
            }
            if kept != nil { progress.over -= 1 }
            progress.queued += 1
            (run.reason, run.endedAt) = (nil, nil)
            run = try begin(run)
        }
        run.instanceKey = nil
        try transaction.emit(RunSaved(run))
        if let event = creation.variables.entries.first(where: { $0.name == Triggers.variable })?.value {
            try transaction.holdObjects(namedIn: event, cause: run.cause, tenantID: row.tenantID, for: run.key)
        }
        try reopenDelivery(of: run, for: &creation.variables)
        return run.key
    }

    /// The row of the instance, if it is still kept.
    ///
    /// - Throws: a rejection if another instance has taken up the same time or event since.
    private func lastAttempt(_ runID: String, of instance: Key) throws -> RunRecord? {
        let all = try state.rows(RunRecord.self).scan(RunRecord.identified, [.key(row.key), .text(runID)])
        let own = all.first { $0.instanceKey == instance }
        let other = all.last { run in
            run.key != own?.key && (!run.state.isOver || run.instanceKey != nil && run.key > own?.key ?? Key(0))
        }
        guard let other else { return own }
        let advice = other.instanceKey.map { "Continue with run \($0)" } ?? "Wait for it"
        throw Rejection(.invalidState, "'\(runID)' has been started again since, and is \(other.state.word). \(advice)")
    }

    /// The row of a run that was dropped, from what its instance was told.
    private func rebuilt(_ runID: String, from creation: Command.CreateInstance) throws -> RunRecord {
        let about = creation.variables.object(ScheduleDefinition.runVariable)
        let cause = RunCause.allCases.first { $0.word == about?["cause"]?.stringValue } ?? .manual
        let utc = try transaction.runtime(Scheduler.self).zone("UTC")
        let time = about?["scheduledAt"]?.stringValue.flatMap { Moment($0) }?.instant(in: utc)
        var run = run("", cause: cause, at: time.map { GroupTime(seconds: $0) } ?? now)
        let delivery = try state.rows(DeliveryRecord.self)
            .scan(DeliveryRecord.identified, [.key(row.key), .text(runID)], isReversed: true, limit: 1).first
        let isFree = try delivery.map { try state.rows(RunRecord.self).get($0.key) == nil } ?? false
        run.key = (isFree ? delivery?.key : nil) ?? transaction.newKey()
        (run.runID, run.startedBy) = (runID, creation.startedBy)
        return run
    }

    /// A dropped file is read where the end of its run has put it. Its event is a duplicate again.
    private func reopenDelivery(of run: RunRecord, for variables: inout VariableDocument) throws {
        guard var delivery = try state.rows(DeliveryRecord.self).get(run.key) else { return }
        delivery.repeatsUntil = max(delivery.repeatsUntil, now + (try definition.memory) * 1_000)
        delivery.expiresAt = max(delivery.expiresAt, delivery.repeatsUntil)
        if delivery.claim == nil { delivery.outcome = nil }
        try transaction.emit(DeliverySaved(delivery))
        guard let claim = delivery.claim, let outcome = delivery.outcome,
            var trigger = variables.object(Triggers.variable),
            var parts = trigger["path"]?.stringValue?.unicodeScalars
                .split(separator: "/", omittingEmptySubsequences: false).map({ String($0) }),
            parts.count > 2, parts[0].isEmpty, parts[parts.count - 1].utf8.starts(with: claim.utf8)
        else { return }
        parts[parts.count - 2] = outcome == .completed ? ".done" : ".failed"
        trigger.set("path", .string(parts.joined(separator: "/")))
        let value = CanonicalJSON.textKeepingPoints(JSONValue.object(trigger).serialized()[...])
        variables.entries.removeAll { $0.name == Triggers.variable }
        variables.entries.append(.init(name: Triggers.variable, value: value))
    }
}

extension RunRecord {
    /// Whether its instance has ended without completing. It keeps its place among the runs of its key.
    var awaitsRepair: Bool { instanceKey != nil && (state == .failed || state == .canceled) }
}

extension VariableDocument {
    fileprivate func object(_ name: String) -> JSONObject? {
        entries.first { $0.name == name }.flatMap { try? JSONParser.parse($0.value) }?.objectValue
    }
}
