package import Basics
package import StateMachine

/// Saves the state, and removes archived instances from it.
///
/// The log is the source of truth: it is durable first, and supplies what the state lacks after a crash. So changes
/// stay in memory for many batches (`docs/internals/storage.md`). Short-lived rows are never written, and no command
/// waits for a save; only readers of the database do. Another thread writes the save, and execution stops only if as
/// many changes accumulate again before it ends.
package final class StateSaver {
    /// Called when the state is saved as it is right after a check entry, if `showState` asked for it; set by the host.
    package var showState: (LogIndex) -> Void = { _ in }
    /// Drops archived instances that were never saved, and returns the others; set by a host with a history.
    package var forgetEnded: ([Key]) throws -> [Key] = { $0 }
    /// Removes archived instances with the next save; set by a host with a history.
    package var removeArchived: ([Key]) throws -> Void = { _ in }
    var schedule: SaveSchedule
    private(set) var archived = ArchivedInstances()
    private let limits: ReplicaLimits

    init(limits: ReplicaLimits) { (self.limits, schedule) = (limits, SaveSchedule(limits)) }

    /// Stretches the interval between saves (`WriteSchedule`).
    package func stretch(by factor: Int64) { schedule.setStretch(factor) }

    /// Removes archived instances from the state: at once if they were never saved, and otherwise with a save. Many of
    /// them bring the next save forward.
    func noteArchived(_ keys: [Key], now: WallTime) throws {
        let saved = try forgetEnded(keys)
        guard !saved.isEmpty else { return }
        archived.add(saved)
        scheduleRemoval(now: now)
    }

    /// Saves soon if many archived instances wait, because the history archives no more until they are gone.
    private func scheduleRemoval(now: WallTime) {
        schedule.noteChange(now: now)
        if archived.count >= limits.archivedPerSave / 2 { schedule.hurry(to: now + limits.archivingMilliseconds) }
    }

    /// Freezes the changes to be saved, including the removal of archived instances. That is not replicated: each node
    /// archives at its own pace.
    func freeze(_ state: any TransactionalState, at position: StatePosition, now: WallTime) throws {
        let leaving = archived.oldest(limits.archivedPerSave)
        if !leaving.isEmpty { try removeArchived(leaving) }
        try state.beginSaving(position)
        schedule.begin(now: now, leaving: leaving.count)
    }

    /// Waits for the save that the schedule has just ended, which removes `leaving` archived instances.
    func finish(_ state: any TransactionalState, leaving: Int, now: WallTime) throws {
        try state.endSaving()
        schedule.noteSuccess()
        archived.removeOldest(leaving)
        if archived.count > 0 { scheduleRemoval(now: now) }
    }

    func cancelSaves() { schedule = SaveSchedule(limits) }

    /// Forgets the instances archived from the old state, because the new history may not have them yet.
    func noteNewState() {
        archived.removeAll()
        cancelSaves()
    }
}
