import Basics
import RaftCore
import StateMachine

/// How committed entries reach the state.
extension Replica {
    /// The effects of applying entries, other than changes to the state.
    private struct ApplyEffects {
        var notices: [MachineNotice] = []
        var checks: [StateCheck] = []
    }

    /// - Returns: the size of the entries.
    func applyQueued() throws -> Int {
        // Entries that cannot be applied now stay unacknowledged, so Raft delivers no more.
        guard !applier.queued.isEmpty, integrity.isSound, applier.waiting.isEmpty else { return 0 }
        if isSaveBehind, !hasOpenBatch, !isAlone {
            // The entries stay in the log, and the thread is free for the log and for other groups.
            for work in applier.queued where hasOrphans { pipeline.resolveOrphans(by: work) }
            return 0
        }
        let works = exchange(&applier.queued, with: [])
        let entries = works.flatMap(\.entries)
        try apply(entries)
        for work in works { raft.applied(work.acknowledgement) }
        return entries.reduce(0) { $0 + $1.payload.count }
    }

    /// Applies committed entries: open batches are in the state already, anything else arrives as events.
    private func apply(_ entries: [LogEntry]) throws {
        var foreign: [CommittedEntry] = []
        var reachedChecks: [StateCheck] = []
        for entry in entries {
            if let batch = pipeline.take(committed: entry.id) {
                position = batch.position
                state.keep()
                saver.schedule.noteChange(now: time)
                try finish(batch)
                if let check = batch.check { reachedChecks.append(check) }
            } else {
                foreign.append(CommittedEntry(entry: entry, membership: members.apply(entry, to: &raft)))
            }
        }
        // Only now, because a check may find the state wrong, which ends all open batches.
        for check in reachedChecks where damage == nil { note(check) }
        try showDeferredQuarantines()
        guard !foreign.isEmpty else { return }
        guard damage == nil else { return passOver(foreign) }
        try dropOpenBatches()
        if applier.waiting.isEmpty { try applyForeign(foreign) } else { applier.waiting += foreign }
    }

    /// Whether committed entries wait for memory in the state, or their changes wait for disk space.
    var isStalled: Bool { !applier.waiting.isEmpty || saver.schedule.isStuck }

    /// Applies the entries that were waiting for space.
    func retryStalled() throws {
        let entries = applier.waiting(before: block)
        guard !entries.isEmpty, time >= backOff.until, damage == nil else { return }
        // Save first, since the unsaved rows may be what leaves no space.
        if saver.schedule.due != nil { try save() }
        guard !saver.schedule.isStuck, damage == nil else { return }
        applier.waiting.removeFirst(entries.count)
        try applyForeign(entries)
        if applier.waiting.isEmpty, damage == nil { try save() }
    }

    /// Stops executing for a moment.
    func stall(_ failure: any StorageFailure, isNews: Bool = true) {
        backOff = (time + 500, failure.refusal)
        if isNews { outbox.report(.outOfSpace("\(failure)")) }
    }

    /// Applies entries. If a comparison wants the state, saves it right after a check entry, so that it shows exactly
    /// the entries up to that one.
    private func applyForeign(_ entries: [CommittedEntry]) throws {
        guard integrity.checks.isShowWanted, applier.waiting.isEmpty, let place = entries.firstIndex(where: \.isCheck)
        else {
            return try applyAll(entries)
        }
        let rest = Array(entries[(place + 1)...])
        try applyAll(Array(entries[...place]))
        if integrity.isSound, applier.waiting.isEmpty { try show(at: entries[place].entry.index) }
        guard !rest.isEmpty else { return }
        guard damage == nil else { return passOver(rest) }
        if applier.waiting.isEmpty, block == nil { try applyForeign(rest) } else { applier.waiting += rest }
    }

    /// Skips entries because the state is damaged. They still count as applied.
    private func passOver(_ entries: [CommittedEntry]) {
        integrity.requireInReplacement(entries)
        for committed in entries { noteApplied(committed) }
    }

    private func show(at index: LogIndex) throws {
        try save()
        guard state.position.appliedIndex == index, damage == nil else { return }
        integrity.checks.isShowWanted = false
        saver.showState(index)
    }

    /// Applies entries up to the first that fails.
    private func applyAll(_ entries: [CommittedEntry]) throws {
        var news = ApplyEffects()
        var count = 0
        var failure: (any Error)?
        do {
            while count < entries.count {
                if entries[count].entry.index > position.appliedIndex { try applyForeign(entries[count], &news) }
                count += 1
                // Save while catching up, to bound memory.
                if state.needsSaving, !saver.schedule.isStuck {
                    // A single server gets here only at start, and waits. Others stop taking entries (`applyQueued`).
                    if isAlone { try endSave() }
                    if damage == nil, !saver.schedule.isStuck, !saver.schedule.isInProgress { try beginSave() }
                }
                if damage != nil { break }
            }
        } catch {
            // The entries before it are in the state.
            try state.rollback()
            failure = error
        }
        executor.invalidateCaches()
        if count > 0 { saver.schedule.noteChange(now: time) }
        if let failure { try wait(Array(entries[count...]), for: failure) }
        integrity.requireInReplacement(entries)
        // With a damaged state the remaining entries are skipped, but still count as applied.
        for committed in damage == nil ? Array(entries[..<count]) : entries { noteApplied(committed) }
        // The remaining entries are committed too, so their clients need not wait.
        if damage == nil { for committed in entries[count...] { pipeline.resolveOrphans(by: committed.entry.id) } }
        guard damage == nil else { return }
        for check in news.checks { note(check) }
        guard damage == nil else { return }
        if let failure = failure as? InapplicableEntry { report(failure) }
        if !news.notices.isEmpty { try take(news.notices) }
        // Save, because the members are read from the database.
        if entries[..<count].contains(where: { $0.membership != nil }) { try save() }
        releaseReads()
    }

    /// Notifies the callers that wait for an entry's outcome.
    private func noteApplied(_ committed: CommittedEntry) {
        pipeline.resolveOrphans(by: committed.entry.id)
        members.noteApplied(committed, raft: &raft)
    }

    /// Keeps entries for later, after the first of them has failed.
    private func wait(_ entries: [CommittedEntry], for failure: any Error) throws {
        switch failure {
        case let failure as any StorageFailure where failure.isOutOfSpace:
            applier.waiting = entries + applier.waiting
            stall(failure)
            commands.refuseAll(reason: backOff.reason)
        case let failure as InapplicableEntry where !isAlone:
            applier.waiting = entries + applier.waiting
            integrity.stop(at: failure, membership: membership)
        case let failure as any StorageFailure where failure.isDamage && !isAlone:
            noteDamage(StateDamage(reason: "\(failure)", sources: [], floor: entries.last?.entry.index ?? .zero))
        default: throw failure
        }
    }

    /// Applies an entry atomically.
    private func applyForeign(_ committed: CommittedEntry, _ news: inout ApplyEffects) throws {
        let (reached, events) = try applier.apply(committed, to: state, at: position)
        if committed.isMarker,
            let check = try integrity.check(
                after: committed.entry,
                digest: state.digest,
                members: raft.members,
                voidedIndex: position.voidedIndex
            )
        {
            news.checks.append(check)
        }
        state.keep()
        position = reached
        guard let events else { return }
        outbox.statistics.count(events)
        news.notices += events.notices
    }
}
