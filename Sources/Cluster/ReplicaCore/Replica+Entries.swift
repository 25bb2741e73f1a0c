import Identifiers
import Outcomes
import RaftCore
import Records
import StateMachine

/// A committed entry on its way into the state.
struct CommittedEntry {
    var entry: LogEntry
    /// The members after it, for an entry that changes them.
    var membership: Membership?
    /// Whether it counts as empty, because a majority could not apply it.
    var isVoid = false

    /// Whether it is a check entry, at which members report their digests.
    var isCheck: Bool {
        guard entry.kind == .normal, MarkerEntry.isMarker(entry.payload) else { return false }
        if case .check = try? MarkerEntry(decoding: entry.payload) { return true }
        return false
    }
}

/// How committed entries reach the state.
extension Replica {
    /// The effects of applying entries, other than changes to the state.
    private struct ApplyEffects {
        var notices: [MachineNotice] = []
        var checks: [StateCheck] = []
    }

    /// Rolls back the open batches. Their entries may still commit, so clients are answered once that is known.
    func dropOpenBatches() throws {
        guard hasOpenBatch else { return }
        detachOpenBatches()
        try undoUncommitted()
        try showWhatWaited()
    }

    /// Turns the open batches into orphans. Their effects are still in the state.
    func detachOpenBatches() {
        for batch in openBatches { actions += orphans.add(batch, group: group) }
        openBatches = []
    }

    /// Does the work that was deferred while batches were open.
    private func showWhatWaited() throws {
        guard !hasOpenBatch, damage == nil else { return }
        if areQuarantinesDue { try showQuarantines() }
    }

    func resolveOrphans(by entry: EntryID) {
        if !orphans.isEmpty { actions += orphans.resolve(by: entry, group: group) }
    }

    /// Applies committed entries: open batches are in the state already, anything else arrives as events.
    func apply(_ entries: [LogEntry]) throws {
        var foreign: [CommittedEntry] = []
        var reachedChecks: [StateCheck] = []
        for entry in entries {
            if let batch = openBatches.first, batch.entry == entry.id {
                openBatches.removeFirst()
                position = batch.position
                state.keep()
                saves.noteChange(now: time)
                try finish(batch)
                if let check = batch.check { reachedChecks.append(check) }
            } else {
                foreign.append(CommittedEntry(entry: entry, membership: changeMembers(entry)))
            }
        }
        // Only now, because a check may find the state wrong, which ends all open batches.
        for check in reachedChecks where damage == nil { note(check) }
        try showWhatWaited()
        guard !foreign.isEmpty else { return }
        guard damage == nil else { return passOver(foreign) }
        try dropOpenBatches()
        if waitingEntries.isEmpty { try applyForeign(foreign) } else { waitingEntries += foreign }
    }

    /// Whether committed entries wait for memory in the state, or their changes wait for disk space.
    var isStalled: Bool { !waitingEntries.isEmpty || saves.isStuck }

    /// The waiting entries before the first that cannot be applied.
    var appliableEntries: [CommittedEntry] {
        guard let block else { return waitingEntries }
        return Array(waitingEntries.prefix { $0.entry.index < block.index })
    }

    /// Applies the entries that were waiting for space.
    func retryStalled() throws {
        let entries = appliableEntries
        guard !entries.isEmpty, time >= retryTime, damage == nil else { return }
        // Save first, since the unsaved rows may be what leaves no space.
        if saves.due != nil { try save() }
        guard !saves.isStuck, damage == nil else { return }
        waitingEntries.removeFirst(entries.count)
        try applyForeign(entries)
        if waitingEntries.isEmpty, damage == nil { try save() }
    }

    /// Stops executing for a moment.
    func stall(_ failure: any StorageFailure, isNews: Bool = true) {
        retryTime = time + 500
        refusal = failure.refusal
        if isNews { actions.append(.report(.outOfSpace("\(failure)"))) }
    }

    private func finish(_ batch: OpenBatch) throws {
        if batch.check == nil { statistics.batches += 1 }
        statistics.commands += UInt64(batch.outcome.commands)
        statistics.rejections += UInt64(batch.outcome.rejections)
        statistics.eventBytes += UInt64(batch.byteCount)
        statistics.count(batch.events)
        background.noteDue(batch.events)
        background.noteCatchingUp(in: state)
        forward(batch.outgoing)
        try release(batch.outcome)
        try background.pay(for: batch.outcome, now: groupTime, in: state, queue: &queue)
        if !batch.events.notices.isEmpty { try take(batch.events.notices) }
        releaseReads()
    }

    func countFault() { statistics.faults += 1 }

    /// Applies entries. If a comparison wants the state, saves it right after a check entry, so that it shows exactly
    /// the entries up to that one.
    func applyForeign(_ entries: [CommittedEntry]) throws {
        guard checks.isShowWanted, waitingEntries.isEmpty, let place = entries.firstIndex(where: \.isCheck) else {
            return try applyAll(entries)
        }
        let rest = Array(entries[(place + 1)...])
        try applyAll(Array(entries[...place]))
        if damage == nil, block == nil, waitingEntries.isEmpty { try show(at: entries[place].entry.index) }
        guard !rest.isEmpty else { return }
        guard damage == nil else { return passOver(rest) }
        if waitingEntries.isEmpty, block == nil { try applyForeign(rest) } else { waitingEntries += rest }
    }

    /// Skips entries because the state is damaged. They still count as applied.
    private func passOver(_ entries: [CommittedEntry]) {
        coverDamage(entries)
        for committed in entries { noteApplied(committed) }
    }

    /// Raft considers these entries applied, so a replacement state must include them.
    private func coverDamage(_ entries: [CommittedEntry]) {
        guard var damage, let last = entries.last else { return }
        damage.floor = max(damage.floor, last.entry.index)
        self.damage = damage
    }

    private func show(at index: LogIndex) throws {
        try save()
        guard state.position.appliedIndex == index, damage == nil else { return }
        checks.isShowWanted = false
        showState(index)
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
                if state.needsSaving, !saves.isStuck {
                    // A single server gets here only at start, and waits. Others stop taking entries (`applyQueued`).
                    if isAlone { try endSave() }
                    if damage == nil, !saves.isStuck, !saves.isUnderWay { try beginSave() }
                }
                if damage != nil { break }
            }
        } catch {
            // The entries before it are in the state.
            try state.rollback()
            failure = error
        }
        isMachineStale = true
        background.rescan()
        if count > 0 { saves.noteChange(now: time) }
        if let failure { try wait(Array(entries[count...]), for: failure) }
        coverDamage(entries)
        // With a damaged state the remaining entries are skipped, but still count as applied.
        for committed in damage == nil ? Array(entries[..<count]) : entries { noteApplied(committed) }
        // The remaining entries are committed too, so their clients need not wait.
        if damage == nil { for committed in entries[count...] { resolveOrphans(by: committed.entry.id) } }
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
        resolveOrphans(by: committed.entry.id)
        noteChange(committed)
    }

    /// Keeps entries for later, after the first of them has failed.
    private func wait(_ entries: [CommittedEntry], for failure: any Error) throws {
        switch failure {
        case let failure as any StorageFailure where failure.isOutOfSpace:
            waitingEntries = entries + waitingEntries
            stall(failure)
            refuseAllForSpace()
        case let failure as InapplicableEntry where !isAlone:
            waitingEntries = entries + waitingEntries
            stop(at: failure)
        case let failure as any StorageFailure where failure.isDamage && !isAlone:
            let last = entries.last?.entry.index ?? .zero
            noteDamage("\(failure)", sources: [], floor: max(last, position.appliedIndex))
        default: throw failure
        }
    }

    /// Applies an entry atomically.
    private func applyForeign(_ committed: CommittedEntry, _ news: inout ApplyEffects) throws {
        let entry = committed.entry
        var (reached, counted, found) = (position, statistics, news)
        reached.appliedIndex = entry.index
        reached.appliedTerm = entry.term
        try state.begin()
        if let membership = committed.membership { try state.setMembership(membership.encoded()) }
        if entry.kind == .normal, !entry.payload.isEmpty, !MarkerEntry.isMarker(entry.payload) {
            if committed.isVoid {
                reached.voidedIndex = entry.index
                if let content = try? BatchEntry.open(entry.payload, by: decompressor) {
                    reached.chain = content.header.chain
                }
            } else {
                let (header, events) = try applyEvents(of: entry, after: reached.chain)
                counted.count(events)
                found.notices += events.notices
                reached.time = max(reached.time, header.time)
                reached.keyCounter = header.keyCounter
                reached.chain = header.chain
            }
        }
        if let check = try check(after: committed) { found.checks.append(check) }
        state.keep()
        (position, statistics, news) = (reached, counted, found)
    }

    private func applyEvents(of entry: LogEntry, after chain: UInt32) throws -> (BatchEntry.Header, EventSummary) {
        do {
            let content = try BatchEntry.open(entry.payload, by: decompressor)
            let (expected, found) = (content.header.chain, content.chain(after: chain))
            guard expected == found else {
                throw DecodingFailure("The events have the checksum \(found) instead of \(expected)")
            }
            let events = try content.applyEvents(by: machine.catalogue, to: state)
            return (content.header, events)
        } catch let failure as any StorageFailure where !failure.isMisfit {
            throw failure
        } catch {
            throw InapplicableEntry(index: entry.index, reason: "\(error)", isUnknown: error is UnknownEventKind)
        }
    }

    /// Releases the responses and effects of a committed batch.
    func release(_ outcome: BatchOutcome) throws {
        for (id, answer) in outcome.answers { self.answer(id, answer) }
        for (id, answer) in outcome.repeats { actions.append(.answerAgain(id, answer)) }
        for (id, instance) in outcome.awaited { actions.append(.awaits(id, instance: instance)) }
        for entry in outcome.parked {
            if parked.count < limits.parkedRequests {
                parked.park(entry)
            } else {
                answer(entry.id, .answered(entry.answer))
            }
        }
        for effect in outcome.effects {
            switch effect {
            case .answer(let id, let answer): self.answer(id, .answered(answer))
            case .available(let topic): wake(topic)
            case .outgoing: try sendToGroups()
            case .forward(let command, let target): actions.append(.forward(command, to: target))
            }
        }
    }
}
