import Identifiers
import Outcomes
import RaftCore
package import StateMachine

/// Decides when the state is saved. The log is the source of truth: it is durable first, and supplies what the state
/// lacks after a crash. So changes stay in memory for many batches (`docs/internals/storage.md`). Short-lived rows are
/// never written, and no command waits for a save; only readers of the database do (`releaseReads`). Another thread
/// writes the save, and execution stops only if as many changes accumulate again before it ends.
extension Replica {
    /// Stretches the interval between saves (`WriteSchedule`).
    package func stretchSaves(by factor: Int64) { saves.setStretch(factor) }

    /// Removes archived instances from the state: at once if they were never saved, and otherwise with a save. Many of
    /// them bring the next save forward.
    func noteArchived(_ keys: [Key]) throws {
        let saved = try forgetEnded(keys)
        guard !saved.isEmpty else { return }
        archived.add(saved)
        saves.noteChange(now: time)
        hurryArchiving()
    }

    /// Saves soon, because the history archives no more until these instances are gone.
    private func hurryArchiving() {
        guard archived.count >= limits.archivedPerSave / 2 else { return }
        saves.hurry(to: time + limits.archivingMilliseconds)
    }

    /// Whether to save now. Never while a batch is open, since its uncommitted effects are in the state.
    var isSaveDue: Bool { !hasOpenBatch && isSaveWanted }

    /// Whether the state is to be saved as soon as no batch is open.
    var isSaveWanted: Bool {
        guard damage == nil, !saves.isUnderWay, time >= retryTime, let due = saves.due else { return false }
        return time >= due || state.needsSaving || hasReadToRelease && time >= saves.earliestForReaders
    }

    /// When a save is due by time.
    var nextSave: WallTime? {
        guard !hasOpenBatch, damage == nil, !saves.isUnderWay, let due = saves.due else { return nil }
        return max(hasReadToRelease ? min(due, saves.earliestForReaders) : due, retryTime)
    }

    /// Whether saving cannot keep up with what changes.
    var isSaveBehind: Bool { saves.isUnderWay && state.needsSaving }

    /// Whether a save has blocked the group for so long that commands are refused.
    var isHeldUpBySave: Bool { saves.isHoldingUp(now: time) }

    /// The message for callers and operators; nil unless a save is blocking the group.
    package var holdUpReason: String? {
        guard isHeldUpBySave else { return nil }
        return "group \(group) waits until the disk has taken the changes that fill the memory; "
            + "try again a little later"
    }

    /// Refuses waiting commands once a save has blocked them for too long. Called after each step; ticks continue
    /// during a save.
    func reviewHoldUp() {
        saves.note(isBehind: isSaveBehind, now: time)
        if let reason = holdUpReason {
            for request in queue.removeClients() { answer(request.request.id, .refused(reason: reason)) }
        }
        guard wasHeldUp != isHeldUpBySave else { return }
        wasHeldUp.toggle()
        settleRightToLead()
    }

    /// Starts a save, which the driver runs.
    func beginSave() throws { if try freeze() { actions.append(.save) } }

    /// Freezes the changes to be saved, including the removal of archived instances. That is not replicated: each node
    /// archives at its own pace.
    ///
    /// - Returns: whether it succeeded.
    private func freeze() throws -> Bool {
        try noteTrouble {
            let leaving = archived.oldest(limits.archivedPerSave)
            if !leaving.isEmpty { try removeArchived(leaving) }
            try state.beginSaving(position)
            saves.begin(now: time, leaving: leaving.count)
        }
    }

    /// Finishes the save in progress, waiting for it if necessary.
    func endSave() throws {
        guard let (leaving, heldContinuations) = saves.end() else { return }
        if heldContinuations { background.rescan() }
        let hasSucceeded = try noteTrouble { try state.endSaving() }
        guard hasSucceeded else { return }
        saves.noteSuccess()
        archived.removeOldest(leaving)
        if archived.count > 0 {
            saves.noteChange(now: time)
            hurryArchiving()
        }
        releaseReads()
    }

    /// Saves the current state synchronously.
    func save() throws {
        try endSave()
        guard damage == nil, !saves.isStuck || time >= retryTime else { return }
        if try freeze() { try endSave() }
    }

    /// - Returns: whether `body` succeeded.
    private func noteTrouble(_ body: () throws -> Void) throws -> Bool {
        do {
            try body()
            return true
        } catch let failure as any StorageFailure where failure.isOutOfSpace {
            noteStuck(failure)
        } catch let failure as any StorageFailure where failure.isDamage && !isAlone {
            noteDamage("\(failure)", sources: [], floor: position.appliedIndex)
        }
        return false
    }

    /// Handles a save that found no disk space. The changes stay in memory and in the log until there is space.
    private func noteStuck(_ failure: any StorageFailure) {
        saves.noteChange(now: time)
        stall(failure, isNews: !saves.isStuck)
        saves.noteNoSpace(retryAt: retryTime)
        refuseAllForSpace()
    }

    /// Refuses all waiting clients, since the disk may stay full for long.
    func refuseAllForSpace() {
        for request in queue.removeAllClients() { answer(request.request.id, .refused(reason: refusal)) }
    }

    /// Rolls back everything executed after the open batches.
    func undoUncommitted() throws {
        try state.rollback(to: openBatches.count)
        isMachineStale = true
        background.rescan()
    }

    /// Saves before the replica stops. This only shortens the next start.
    package func saveAtTheEnd() throws {
        guard damage == nil else { return }
        try dropOpenBatches()
        if saves.isPending { try save() }
    }

    /// Replaces the state with that of a snapshot. The host closes the old files.
    ///
    /// - Throws: `UnsupportedFeatureLevel` if this binary does not support its level, and storage errors.
    package func install(_ installed: any TransactionalState) throws {
        detachOpenBatches()
        actions += orphans.abandon()
        waitingEntries = []
        // The snapshot holds what these would have changed.
        for work in applyQueue { raft.applied(work.acknowledgement) }
        applyQueue = []
        try adopt(installed)
        membership = try Membership(decoding: installed.membership)
        actions.append(.membersChanged(membership))
        releaseReads()
    }

    /// Switches to another state, and publishes its feature level and quarantines. Forgets the instances archived from
    /// the old state, because the new history may not have them yet.
    ///
    /// - Throws: `UnsupportedFeatureLevel` if this binary does not support its level.
    func adopt(_ installed: any TransactionalState) throws {
        featureLevel = try machine.featureLevel(of: installed)
        state = installed
        checks.forgetDigest()
        archived.removeAll()
        areQuarantinesDue = false
        saves = SaveSchedule(limits)
        position = state.position
        isMachineStale = true
        background.rescan()
        endDamage()
        actions.append(.quarantinesChanged(try installed.quarantines(limit: limits.shownQuarantines)))
    }

    /// Reloads the machine's caches from the state, if they are stale.
    func refreshMachine() throws {
        guard isMachineStale else { return }
        try machine.reload(from: state)
        isMachineStale = false
    }
}
