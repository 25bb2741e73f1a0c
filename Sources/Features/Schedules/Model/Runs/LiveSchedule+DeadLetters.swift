import Basics
import Objects
import Records
import StateMachine

/// Keeps the events that cannot start, until an operator replays or discards them.
extension LiveSchedule {
    /// It stops only the sources that can wait. An event that was accepted is always kept.
    var isFullOfLetters: Bool {
        guard let count = progress.deadLetters, let scheduler = try? transaction.runtime(Scheduler.self) else {
            return false
        }
        return count - (progress.untakenMessages ?? 0) >= scheduler.letterLimit
    }

    /// Whether an event that finds the queue full becomes a dead letter. Without a queue, the policy skips it.
    var keepsSurplus: Bool { row.source != nil && row.limits.queued > 0 }

    /// For sources that can wait.
    var takesEvent: Bool { get throws { try !isFullOfLetters && hasRoom } }

    /// The oldest first.
    func deadLetters(after key: Key? = nil, limit: Int = .max) throws -> [TriggerLetterRecord] {
        guard progress.deadLetters != nil else { return [] }
        return try state.rows(TriggerLetterRecord.self)
            .scan(TriggerLetterRecord.ofSchedule, [.key(row.key)], after: key, limit: limit)
    }

    /// Keeps an event that does not get into the queue.
    ///
    /// - Returns: the key of its run.
    func setAside(_ run: RunRecord, because reason: String, orderKey: String? = nil) throws -> Key {
        let queued = try enqueue(run, orderKey: orderKey)
        try fail(queued, because: reason)
        return queued.key
    }

    /// Ends a run that could not start, and keeps its event.
    func fail(_ run: RunRecord, because refusal: String) throws {
        let reason = String(refusal.unicodeScalars.prefix(500))
        guard run.cause.isEvent ? !run.variables.isEmpty : keepsTime(of: run) && !isFullOfLetters else {
            return try end(run, as: .failed, reason: reason)
        }
        try keep(run, because: reason)
        try end(run, as: .failed, reason: reason)
    }

    /// Writes the dead letter of a run.
    func keep(_ run: RunRecord, because reason: String) throws {
        let letter = TriggerLetterRecord(
            key: run.key,
            scheduleKey: row.key,
            scheduleName: row.name,
            tenantID: row.tenantID,
            processID: row.processID,
            runID: run.runID,
            cause: run.cause,
            failure: reason,
            eventTime: run.scheduledAt,
            failedAt: now,
            variables: run.variables.isEmpty ? Array("{}".utf8) : run.variables,
            startedBy: run.startedBy
        )
        try transaction.emit(TriggerLetterKept(letter))
        progress.deadLetters.adjust(by: 1)
    }

    /// Queues its run again, ahead of later events and whatever `maxQueued` says.
    func replay(_ letter: TriggerLetterRecord) throws {
        if try state.rows(RunRecord.self).get(letter.key) != nil { progress.over -= 1 }
        try transaction.emit(TriggerLetterReplayed(key: letter.key, time: now))
        uncount(letter)
        progress.queued += 1
        try retakeTurn(letter.key)
    }

    /// Afterwards its sender may repeat the event. A watcher may not, since it would bring the letter back at once.
    func discard(_ letter: TriggerLetterRecord) throws {
        try transaction.emit(TriggerLetterDiscarded(letter.key))
        uncount(letter)
        try endTurn(letter.key)
        try transaction.releaseObjects(of: letter.key)
        guard let delivery = try state.rows(DeliveryRecord.self).get(letter.key) else { return }
        if delivery.claim != nil {
            try settleClaim(delivery, as: .failed)
        } else if letter.cause == .webhook || !letter.cause.canWait {
            try transaction.emit(DeliveryRemoved(delivery.key))
        }
    }
}
