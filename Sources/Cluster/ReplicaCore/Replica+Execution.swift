import Basics
import RaftCore
import StateMachine

/// A leader's path: from pending commands to a proposed batch, and from its commit to the responses.
extension Replica {
    /// Whether commands may be executed now: only by a leader that has applied its whole log.
    var mayExecute: Bool {
        guard raft.role == .leader, !isExecutionHeld, time >= backOff.until, integrity.isSound,
            !saver.schedule.isStuck, !isSaveBehind, applier.queued.isEmpty, reached.appliedTerm == raft.term
        else { return false }
        let last = reached.appliedIndex
        return withRaft { !$0.hasReady && last == $0.lastIndex && $0.proposalRejection == nil } && mayOpenBatch
    }

    /// Whether the open batches allow another one now.
    private var mayOpenBatch: Bool {
        guard let last = pipeline.open.last else { return true }
        guard mayOpenNext else { return false }
        return queuedCommands >= limits.commandsPerBatch || time >= last.time + limits.openBatchMilliseconds
    }

    /// When another batch may be opened; nil if that depends on an input, or is already allowed.
    var nextBatchTime: WallTime? {
        guard let last = pipeline.open.last, mayOpenNext else { return nil }
        let next = last.time + limits.openBatchMilliseconds
        return next > time ? next : nil
    }

    private var mayOpenNext: Bool { !commands.queue.isEmpty && pipeline.hasSpace(within: limits) && !isPauseDue }

    /// Whether something waits until no batch is open.
    private var isPauseDue: Bool {
        isSplit || areQuarantinesDue || isSaveWanted || integrity.checks.isDue(now: time) && !mayCheckBetweenBatches
            || members.changes.hasNext || executor.hasUnqueuedPoisons
    }

    /// A state to be compared is saved right after the check entry, so no batch may be open there. And the driver
    /// publishes group 0's state only while no batch is open, which its checks guarantee under load.
    private var mayCheckBetweenBatches: Bool {
        !integrity.checks.isShowWanted && !integrity.checks.isRequested && group != GroupMachine.clusterGroup
    }

    /// Executes the waiting commands as one batch and proposes its events.
    ///
    /// - Returns: whether there is new work.
    func executeBatch() throws -> Bool {
        guard mayExecute else { return false }
        if !hasOpenBatch, members.proposeChange(to: &raft, silence: leadership.silence) || proposeCheck() != nil {
            return true
        }
        if try openCheck() { return true }
        guard !isSplit else {
            commands.refuseAll(reason: integrity.splitReason)
            return false
        }
        let now = groupTime
        var batch = BatchInProgress(state: state, time: time, clock: clock, position: reached)
        batch.position.time = now
        batch.position.keyCounter = max(batch.position.keyCounter, raft.term.keyFloor)
        var hasBegun = false
        do {
            try executor.refreshMachine(from: state)
            // Timers, continuations and transfers wait for the floor too, and so for the migrations.
            let rise = machine.isBelowFloor ? machine.raise(to: .floor) : nil
            if rise == nil, executor.upkeep.takeIfDue() {
                try sendToGroups()
                try executor.queueCleanup(in: state, now: clock.groupTime(at: time))
            }
            try executor.queuePoisons(in: state)
            if let rise { commands.queue.putBack(.scheduled(rise)) }
            guard !commands.queue.isEmpty || isSomethingDue(now: now) else { return false }
            hasBegun = true
            if hasOpenBatch { try state.beginNext() } else { try state.begin() }
            if rise == nil { try queueDue(now: now) }
            try executor.execute(into: &batch)
            return try propose(batch)
        } catch let failure as any StorageFailure where failure.isOutOfSpace {
            executor.refuse(batch, reason: failure.refusal)
            try undoUncommitted()
            stall(failure)
            return false
        } catch let failure as any StorageFailure where failure.isDamage || failure.isMisfit {
            // Back off, since the reads before any execution would hit the same error at once.
            if !hasBegun, isAlone { backOff.until = time + 1_000 }
            try giveUp(batch, failure)
            return true
        }
    }

    private func isSomethingDue(now: GroupTime) -> Bool {
        executor.background.isDue(now: now) && !commands.queue.isHeld
    }

    private func queueDue(now: GroupTime) throws {
        guard isSomethingDue(now: now) else { return }
        // Continuations leave the remaining memory to clients, who would otherwise wait for the save too.
        if saver.schedule.isInProgress, state.needsSavingSoon { saver.schedule.holdContinuations() }
        let holds = saver.schedule.holdsContinuations
        try executor.background.queueDue(now: now, in: state, to: &commands.queue, holdsContinuations: holds)
    }

    /// - Returns: whether there is new work.
    private func propose(_ batch: BatchInProgress) throws -> Bool {
        guard batch.events.count > 0 else {
            // There is nothing to replicate, but the responses may depend on open batches.
            try state.rollback(to: pipeline.open.count)
            if hasOpenBatch {
                pipeline.hold(batch)
            } else {
                outbox.statistics.rejections += UInt64(batch.outcome.rejections)
                try release(batch.outcome)
            }
            return !commands.queue.isEmpty || hasReady
        }
        var (payload, reached) = executor.entry(for: batch)
        do {
            let entry = try raft.propose(payload)
            reached.appliedIndex = entry.index
            reached.appliedTerm = entry.term
            pipeline.append(
                OpenBatch(
                    entry: entry,
                    position: reached,
                    events: batch.events,
                    byteCount: payload.count,
                    outcome: batch.outcome,
                    taken: batch.taken,
                    time: time
                )
            )
            return true
        } catch {
            executor.refuse(batch, reason: "the log takes no entries now: \(error)")
            try undoUncommitted()
            backOff.until = time + 10
            return hasReady
        }
    }

    private func proposeCheck() -> EntryID? { integrity.proposeCheck(to: &raft, after: reachedIndex, now: time) }

    /// Compares the states without stalling the pipeline: the check entry is open like a batch without events. The
    /// digest is taken now, and reported once the entry is committed.
    ///
    /// - Returns: whether something was proposed.
    private func openCheck() throws -> Bool {
        guard let last = pipeline.open.last, mayCheckBetweenBatches, let entry = proposeCheck() else { return false }
        var reached = last.position
        reached.appliedIndex = entry.index
        reached.appliedTerm = entry.term
        try state.beginNext()
        pipeline.append(
            OpenBatch(
                entry: entry,
                position: reached,
                events: EventSummary(),
                byteCount: 0,
                outcome: BatchOutcome(),
                taken: [],
                // Keep the previous batch's time, so that the check does not delay waiting commands.
                time: last.time,
                check: StateCheck(index: entry.index, digest: state.digest, members: raft.members)
            )
        )
        return true
    }

    /// Resends the transfers that other groups have not acknowledged. If batches are open, the transfers may depend on
    /// them, and are sent once the newest is committed.
    private func sendToGroups() throws {
        // Transfers waiting in an open batch already cover everything committed.
        guard !pipeline.holdsTransfers else { return }
        sleep.hasOutgoing = false
        let outgoing = try executor.unacknowledgedTransfers(in: state)
        sleep.hasOutgoing = !outgoing.isEmpty
        if hasOpenBatch { pipeline.hold(transfers: outgoing) } else { forward(outgoing) }
    }

    private func forward(_ outgoing: [(command: InternalCommand, to: GroupID)]) {
        for (command, target) in outgoing { outbox.add(.forward(command, to: target)) }
    }

    // MARK: Committed batches

    func finish(_ batch: OpenBatch) throws {
        if batch.check == nil { outbox.statistics.batches += 1 }
        outbox.statistics.commands += UInt64(batch.outcome.commands)
        outbox.statistics.rejections += UInt64(batch.outcome.rejections)
        outbox.statistics.eventBytes += UInt64(batch.byteCount)
        outbox.statistics.count(batch.events)
        executor.background.noteDue(batch.events)
        executor.background.noteCatchingUp(in: state)
        forward(batch.outgoing)
        try release(batch.outcome)
        try executor.background.pay(for: batch.outcome, now: groupTime, in: state, queue: &commands.queue)
        if !batch.events.notices.isEmpty { try take(batch.events.notices) }
        releaseReads()
    }

    /// Releases the responses and effects of a committed batch.
    private func release(_ outcome: BatchOutcome) throws {
        for (id, answer) in outcome.answers { outbox.answer(id, answer) }
        for (id, answer) in outcome.repeats { outbox.add(.answerAgain(id, answer)) }
        for (id, instance) in outcome.awaited { outbox.add(.awaits(id, instance: instance)) }
        for entry in outcome.parked { commands.park(entry) }
        for topic in outcome.offered { commands.wakeWatches(topic) }
        for effect in outcome.effects {
            switch effect {
            case .answer(let id, let answer): outbox.answer(id, .answered(answer))
            case .available(let topic): commands.wake(topic)
            case .outgoing: try sendToGroups()
            case .forward(let command, let target): outbox.add(.forward(command, to: target))
            }
        }
    }

    /// Handles committed changes to quarantines and to the feature level: retries suspended commands and clears crash
    /// marks. Must wait for the commit, since a rollback could not undo these effects.
    func take(_ notices: [MachineNotice]) throws {
        var isChanged = false
        for notice in notices {
            switch notice {
            case .quarantined(let record):
                isChanged = true
                executor.settle(record.mark)
                if raft.role == .leader { outbox.report(.quarantined(record)) }
            case .lifted(let subject):
                isChanged = true
                executor.background.noteLifted(subject)
            case .featureLevel(let level): levels.current = max(featureLevel, level)
            }
        }
        if isChanged { try showQuarantines() }
    }

    private func showQuarantines() throws {
        areQuarantinesDue = hasOpenBatch
        guard !hasOpenBatch else { return }
        outbox.add(.quarantinesChanged(try state.quarantines(limit: limits.shownQuarantines)))
    }

    /// Publishes the quarantines that changed while batches were open.
    func showDeferredQuarantines() throws {
        if areQuarantinesDue, !hasOpenBatch, damage == nil { try showQuarantines() }
    }

    // MARK: Rolling back

    /// Rolls back everything executed after the open batches.
    private func undoUncommitted() throws {
        try state.rollback(to: pipeline.open.count)
        executor.invalidateCaches()
    }

    /// Rolls back the open batches. Their entries may still commit, so clients are answered once that is known.
    func dropOpenBatches() throws {
        guard hasOpenBatch else { return }
        pipeline.detachAll()
        try undoUncommitted()
        try showDeferredQuarantines()
    }

    /// Handles damage found during execution. In a cluster, another member takes over. A single server fails the
    /// affected commands and continues with the rest.
    private func giveUp(_ batch: BatchInProgress, _ failure: any StorageFailure) throws {
        if isAlone {
            outbox.report(.stateDamaged("\(failure)"))
            try undoUncommitted()
            return executor.isolate(batch, failure)
        }
        for id in batch.taken { outbox.answer(id, .misdirected(reason: "this node's state is damaged")) }
        commands.reschedule(batch)
        noteDamage("\(failure)")
    }
}
