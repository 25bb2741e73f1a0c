package import Basics
import RaftCore
package import StateMachine

/// The life of the stored state: it is saved, may turn out to be wrong, and is then replaced.
extension Replica {
    // MARK: Saving

    /// Whether to save now. Never while a batch is open, since its uncommitted effects are in the state.
    var isSaveDue: Bool { !hasOpenBatch && isSaveWanted }

    /// Whether the state is to be saved as soon as no batch is open.
    var isSaveWanted: Bool {
        guard damage == nil, !saver.schedule.isInProgress, time >= backOff.until, let due = saver.schedule.due else {
            return false
        }
        return time >= due || state.needsSaving || hasReadToRelease && time >= saver.schedule.earliestForReaders
    }

    /// When a save is due by time.
    var nextSave: WallTime? {
        guard !hasOpenBatch, damage == nil, !saver.schedule.isInProgress, let due = saver.schedule.due else {
            return nil
        }
        return max(hasReadToRelease ? min(due, saver.schedule.earliestForReaders) : due, backOff.until)
    }

    private var hasReadToRelease: Bool { reads.waitsOnlyForSave(applied: position.appliedIndex) }

    /// Whether saving cannot keep up with what changes.
    var isSaveBehind: Bool { saver.schedule.isInProgress && state.needsSaving }

    /// Whether a save has blocked the group for so long that commands are refused.
    var isHeldUpBySave: Bool { saver.schedule.isHoldingUp(now: time) }

    /// Starts a save, which the driver runs.
    func beginSave() throws { if try freeze() { outbox.add(.save) } }

    private func freeze() throws -> Bool {
        try requireSoundPosition()
        return try attemptSave { try saver.freeze(state, at: position, now: time) }
    }

    /// Finishes the save in progress, waiting for it if necessary.
    func endSave() throws {
        guard let (leaving, heldContinuations) = saver.schedule.end() else { return }
        if heldContinuations { executor.background.rescan() }
        if try attemptSave({ try saver.finish(state, leaving: leaving, now: time) }) { releaseReads() }
    }

    /// Saves the current state synchronously.
    func save() throws {
        try endSave()
        guard damage == nil, !saver.schedule.isStuck || time >= backOff.until else { return }
        if try freeze() { try endSave() }
    }

    /// Saves before the replica stops. This only shortens the next start.
    package func saveAtTheEnd() throws {
        guard damage == nil else { return }
        try dropOpenBatches()
        if saver.schedule.isPending { try save() }
    }

    /// - Returns: whether `body` succeeded.
    private func attemptSave(_ body: () throws -> Void) throws -> Bool {
        do {
            try body()
            return true
        } catch let failure as any StorageFailure where failure.isOutOfSpace {
            // The changes stay in memory and in the log. Clients are refused, since the disk may stay full for long.
            saver.schedule.noteChange(now: time)
            stall(failure, isNews: !saver.schedule.isStuck)
            saver.schedule.noteNoSpace(retryAt: backOff.until)
            commands.refuseAll(reason: backOff.reason)
        } catch let failure as any StorageFailure where failure.isDamage && !isAlone {
            noteDamage("\(failure)")
        }
        return false
    }

    // MARK: Comparing

    /// Handles a marker entry that this replica has reached.
    func note(_ check: StateCheck) {
        if let chosen = check.chosen { return noteDamage(integrity.noteChoice(of: chosen, at: check.index)) }
        if let index = check.voided { return noteDamage(integrity.noteVoid(of: index, check)) }
        follow(integrity.announce(check))
    }

    /// Handles another member's report on its state.
    func take(_ report: StateReport, from node: NodeID) {
        let latest = latestMembership.configuration
        guard raft.members.allMembers.contains(node) || latest.allMembers.contains(node) else { return }
        if case .supports(let level) = report.finding { return levels.note(level, of: node) }
        follow(integrity.count(report, from: node, members: raft.members, latest: latest, applied: appliedIndex))
    }

    func follow(_ verdicts: [StateVote.Verdict]) {
        for verdict in verdicts { noteDamage(integrity.follow(verdict, raft: &raft, applied: appliedIndex)) }
    }

    /// Reports an entry that cannot be applied to the operator and the other members.
    func report(_ failure: InapplicableEntry) {
        outbox.report(.stateDoubted("entry \(failure.index) cannot be applied to this state: \(failure.reason)"))
        guard !failure.isUnknown else { return reviewLeadership() }
        follow(integrity.announceBlock(at: failure.index, members: raft.members, latest: raft.members))
    }

    func skipVoided(_ index: LogIndex) {
        applier.markVoid(index)
        backOff.until = min(backOff.until, time)
        outbox.report(.entryVoided(index))
        reviewLeadership()
    }

    // MARK: Replacing

    /// Marks the state as damaged on disk, so that any other member's may replace it.
    func noteDamage(_ reason: String) { noteDamage(StateDamage(reason: reason, sources: [], floor: appliedIndex)) }

    /// Marks the state as wrong, if something was found. The replica serves nothing until it is replaced.
    func noteDamage(_ found: StateDamage?) {
        guard var found, damage == nil else { return }
        // Raft considers these entries applied, so the replacement must include them.
        found.floor = max(found.floor, appliedIndex, applier.waiting.last?.entry.index ?? .zero)
        found.term = raft.term
        integrity.begin(found, membership: membership, applied: appliedIndex)
        reads.failAll()
        reviewLeadership()
        pipeline.detachAll()
        // These are committed but will not be applied here. Resolve their orphans now, or later entries would decide
        // them wrongly.
        for work in applier.queued { pipeline.resolveOrphans(by: work) }
        // The replacement includes the unsaved changes.
        try? state.rollback()
        saver.cancelSaves()
        outbox.add(.repair(StateRepair(atLeast: found.floor, sources: found.sources)))
    }

    /// Whether a state at this index may replace the damaged one now.
    package func canReplaceState(at index: LogIndex) -> Bool {
        guard let damage else { return false }
        return index >= damage.floor && index <= raft.commitIndex
    }

    /// Replaces the damaged state with another member's. The host closes the old files. The log is kept, and its later
    /// entries are applied.
    ///
    /// - Precondition: `canReplaceState`.
    /// - Throws: what `install` throws.
    package func replaceState(_ installed: any TransactionalState) throws {
        precondition(
            canReplaceState(at: installed.position.appliedIndex),
            "Expected a state from \(damage?.floor ?? .zero) to \(raft.commitIndex), but got one of "
                + "\(installed.position.appliedIndex)"
        )
        applier.waiting.removeAll { $0.entry.index <= installed.position.appliedIndex }
        try adopt(installed)
        outbox.report(.stateRepaired(position.appliedIndex))
    }

    /// Replaces the state with that of a snapshot. The host closes the old files.
    ///
    /// - Throws: `UnsupportedFeatureLevel` if this binary does not support its level, and storage errors.
    package func install(_ installed: any TransactionalState) throws {
        pipeline.abandonAll()
        applier.waiting = []
        // The snapshot holds what these would have changed.
        for work in applier.queued { raft.applied(work.acknowledgement) }
        applier.queued = []
        try adopt(installed)
        members.membership = try Membership(decoding: installed.membership)
        outbox.add(.membersChanged(membership))
        releaseReads()
    }

    /// Switches to another state, and publishes its feature level and quarantines.
    ///
    /// - Throws: `UnsupportedFeatureLevel` if this binary does not support its level.
    private func adopt(_ installed: any TransactionalState) throws {
        levels.current = try machine.featureLevel(of: installed)
        (state, position, areQuarantinesDue) = (installed, installed.position, false)
        saver.noteNewState()
        executor.invalidateCaches()
        integrity.noteNewState(at: appliedIndex)
        reviewLeadership()
        outbox.add(.quarantinesChanged(try installed.quarantines(limit: limits.shownQuarantines)))
    }
}
