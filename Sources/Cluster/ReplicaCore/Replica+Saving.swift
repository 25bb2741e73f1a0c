import Identifiers
import Outcomes
import RaftCore
package import StateMachine

/// What the state has in memory alone.
struct Unsaved {
    /// When it is to be saved; nil when there is nothing.
    var saveTime: WallTime?
    /// Since when there is something.
    var since = WallTime.min
    /// When the last save began.
    var lastSave = WallTime.min
    /// Whether the last attempt found no space.
    var isStuck = false
    /// How many finished instances leave with the save that is under way; nil when none is.
    var leaving: Int?
    /// Whether stored chains wait for that save.
    var holdsChains = false
    /// Since when the group waits for that save, because as much again is to be saved.
    var behindSince: WallTime?
    /// Changes rest in memory so many times as long as usual.
    var stretch: Int64 = 1

    var isUnderWay: Bool { leaving != nil }
}

/// When the state is saved. What counts is the log: it is durable first, and supplies what the state lacks after a
/// crash. So changes rest in memory for many batches (`docs/internals/storage.md`): what came and went in between is
/// never written, and no client waits for it. Who reads the database waits for a save (`releaseReads`). Another thread
/// writes while this one goes on; nothing is executed only when there is as much again to be saved before that has
/// ended.
extension Replica {
    /// There is something to be saved.
    func noteUnsaved() {
        guard unsaved.saveTime == nil else { return }
        unsaved.since = time
        unsaved.saveTime = time + limits.saveMilliseconds * unsaved.stretch
    }

    /// Lets changes rest in memory so many times as long as usual (`WritePace`). A save that is due is never put off.
    package func stretchSaves(by factor: Int64) {
        if factor < unsaved.stretch, let due = unsaved.saveTime {
            unsaved.saveTime = min(due, unsaved.since + limits.saveMilliseconds * factor)
        }
        unsaved.stretch = factor
    }

    /// Who reads without waiting is to see what is not much older than a second.
    func hurryForReaders() {
        guard let due = unsaved.saveTime else { return }
        unsaved.saveTime = min(due, unsaved.since + limits.shownMilliseconds)
    }

    /// These are in the history and may leave the state: at once if they are in memory alone, and else with a save.
    /// Many do not wait for the next one that comes by itself.
    func noteArchived(_ keys: [Key]) throws {
        let saved = try forgetEnded(keys)
        guard !saved.isEmpty else { return }
        archived += saved
        archivedInAll += saved.count
        noteUnsaved()
        hurryArchiving()
    }

    /// The history hands over no more until these are gone.
    private func hurryArchiving() {
        guard archived.count >= limits.archivedPerSave / 2, let due = unsaved.saveTime else { return }
        unsaved.saveTime = min(due, time + limits.archivingMilliseconds)
    }

    /// Whether the state is to be saved now. While a batch is open nothing can be: its effects are in the state.
    var isSaveDue: Bool { !hasOpenBatch && isSaveWanted }

    /// Whether the state is to be saved as soon as no batch is open.
    var isSaveWanted: Bool {
        guard damage == nil, !unsaved.isUnderWay, time >= retryTime, let due = unsaved.saveTime else { return false }
        return time >= due || state.needsSaving || hasReadToRelease && time >= nextSaveForReaders
    }

    /// Readers share a save: instances that end before it need not be saved at all.
    private var nextSaveForReaders: WallTime { unsaved.lastSave + limits.readMilliseconds }

    /// When a save is due by time.
    var nextSave: WallTime? {
        guard !hasOpenBatch, damage == nil, !unsaved.isUnderWay, let due = unsaved.saveTime else { return nil }
        return max(hasReadToRelease ? min(due, nextSaveForReaders) : due, retryTime)
    }

    /// Whether saving cannot keep up with what changes.
    var isSaveBehind: Bool { unsaved.isUnderWay && state.needsSaving }

    /// Whether the group has waited for a save for so long that nobody else is to wait for it.
    var isHeldUpBySave: Bool { unsaved.behindSince.map { time >= $0 + limits.holdUpMilliseconds } ?? false }

    /// What callers and operators are told of that; nil while it is not so.
    package var holdUpReason: String? {
        guard isHeldUpBySave else { return nil }
        return "group \(group) waits until the disk has taken the changes that fill the memory; "
            + "try again a little later"
    }

    /// Turns waiting commands away once a save has held them up for too long. Called after each step: ticks go on
    /// while a save is under way.
    func reviewHoldUp() {
        unsaved.behindSince = isSaveBehind ? unsaved.behindSince ?? time : nil
        if let reason = holdUpReason {
            for request in queue.removeClients() { answer(request.request.id, .refused(reason: reason)) }
        }
        guard wasHeldUp != isHeldUpBySave else { return }
        wasHeldUp.toggle()
        settleRightToLead()
    }

    /// Begins to save the state, which somebody else does.
    func beginSave() throws { if try freeze() { actions.append(.save) } }

    /// Says what is to be saved, and lets finished instances leave along with it. Not replicated: where finished
    /// instances are kept is each node's own affair.
    ///
    /// - Returns: whether that went well.
    private func freeze() throws -> Bool {
        try noteTrouble {
            let leaving = Array(archived.prefix(limits.archivedPerSave))
            if !leaving.isEmpty { try removeArchived(leaving) }
            try state.beginSaving(position)
            unsaved.saveTime = nil
            unsaved.lastSave = time
            unsaved.leaving = leaving.count
        }
    }

    /// Ends the save that is under way, and waits for it if need be.
    func endSave() throws {
        guard let leaving = unsaved.leaving else { return }
        if exchange(&unsaved.holdsChains, with: false) { nextDue = .unknown }
        unsaved.leaving = nil
        unsaved.behindSince = nil
        let hasSucceeded = try noteTrouble { try state.endSaving() }
        guard hasSucceeded else { return }
        unsaved.isStuck = false
        archived.removeFirst(leaving)
        if !archived.isEmpty {
            noteUnsaved()
            hurryArchiving()
        }
        releaseReads()
    }

    /// Saves the state as it is now, and waits for that.
    func save() throws {
        try endSave()
        guard damage == nil, !unsaved.isStuck || time >= retryTime else { return }
        if try freeze() { try endSave() }
    }

    /// - Returns: whether all went well.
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

    /// There is no space for what the state has in memory. It stays there, and in the log, until there is.
    private func noteStuck(_ failure: any StorageFailure) {
        noteUnsaved()
        stall(failure, isNews: !unsaved.isStuck)
        unsaved.isStuck = true
        unsaved.saveTime = retryTime
        refuseAllForSpace()
    }

    /// Nobody knows when there will be space.
    func refuseAllForSpace() {
        for request in queue.removeAllClients() { answer(request.request.id, .refused(reason: refusal)) }
    }

    /// Takes back what was executed beyond open batches.
    func undoUncommitted() throws {
        try state.rollback(to: openBatches.count)
        isMachineStale = true
        nextDue = .unknown
    }

    /// Saves what can be before the replica is let go. Without this nothing is lost either.
    package func saveAtTheEnd() throws {
        guard damage == nil else { return }
        try dropOpenBatches()
        if unsaved.saveTime != nil || unsaved.isUnderWay { try save() }
    }

    /// Takes the state that came with a snapshot in place of the present one, whose files the host closes.
    ///
    /// - Throws: `UnsupportedFeatureLevel` for one whose level this program does not know, and failures of the storage.
    package func install(_ installed: any TransactionalState) throws {
        detachOpenBatches()
        abandonOrphans()
        waitingEntries = []
        // The snapshot holds what these would have changed.
        for work in applyQueue { raft.applied(work.acknowledgement) }
        applyQueue = []
        try adopt(installed)
        membership = try Membership(decoding: installed.membership)
        actions.append(.membersChanged(membership))
        releaseReads()
    }

    /// Goes on with another state, and with what it says that entries it has already would have said. What the history
    /// of the one before holds must not leave this one: its own history may not have it yet.
    ///
    /// - Throws: `UnsupportedFeatureLevel` for one whose level this program does not know.
    func adopt(_ installed: any TransactionalState) throws {
        featureLevel = try machine.featureLevel(of: installed)
        state = installed
        checkedDigest = nil
        archived = []
        areQuarantinesDue = false
        unsaved = Unsaved()
        position = state.position
        isMachineStale = true
        nextDue = .unknown
        endDamage()
        actions.append(.quarantinesChanged(try installed.quarantines(limit: limits.shownQuarantines)))
    }

    /// Brings the machine's memory up to the state.
    func refreshMachine() throws {
        guard isMachineStale else { return }
        try machine.reload(from: state)
        isMachineStale = false
    }
}
