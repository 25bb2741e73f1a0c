package import Basics
import Records
package import StateMachine

/// Runs pending commands through the state machine, and collects their events and responses in a batch. It quarantines
/// items that hit an internal error, crash the process or never end. It knows nothing of Raft.
final class BatchExecutor {
    /// A command's events are too large for any entry.
    private struct OversizedEvents: Error {
        var byteCount: Int
        var description: String {
            "The command's effects take \(byteCount) bytes, and must take less than \(BatchEntry.byteLimit)"
        }
    }

    /// A command's events do not fit into the remainder of this entry.
    private struct BatchIsFull: Error {}

    var background: BackgroundWork
    var upkeep = UpkeepTimer()
    private var poisons = PoisonedInputs()
    private var hints = HintOrder()
    /// Whether the machine's caches must be reloaded from the state.
    private var isMachineStale = false
    /// Until when each command gets its own batch, to find the one that hits damage.
    private var isolatedUntil: WallTime = .min
    private let compressor = Compressor()
    private let machine: GroupMachine
    private let marker: any ExecutionMarker
    private let own: NodeID
    private let limits: ReplicaLimits
    private let commands: PendingCommands
    private let outbox: ReplicaOutbox

    init(
        machine: GroupMachine,
        marker: any ExecutionMarker,
        own: NodeID,
        limits: ReplicaLimits,
        commands: PendingCommands,
        outbox: ReplicaOutbox
    ) {
        (self.machine, self.marker, self.own, self.limits) = (machine, marker, own, limits)
        (self.commands, self.outbox) = (commands, outbox)
        background = BackgroundWork(machine: machine, limits: limits)
    }

    func beginLeadership(now: GroupTime) {
        background.beginLeadership(now: now)
        poisons.beginLeadership()
        upkeep.request()
    }

    /// Must be called when the state has changed other than by execution: applied entries, a rollback, a new state.
    func invalidateCaches() {
        isMachineStale = true
        background.rescan()
    }

    /// Reloads the machine's caches from the state, if they are stale.
    func refreshMachine(from state: any TransactionalState) throws {
        guard isMachineStale else { return }
        try machine.reload(from: state)
        isMachineStale = false
    }

    // MARK: Executing

    /// Executes queued commands until the batch is full, and then offers the batch's new work to long polls. Waking
    /// them only at the commit would make their workers wait for a second one.
    func execute(into batch: inout BatchInProgress) throws {
        try executeQueued(into: &batch)
        guard commands.parkedCount > 0, commands.queue.isEmpty else { return }
        for effect in exchange(&batch.outcome.effects, with: []) {
            if case .available(let topic) = effect, commands.wakePoll(topic) {
                batch.outcome.offered.append(topic)
            } else {
                batch.outcome.effects.append(effect)
            }
        }
        try executeQueued(into: &batch)
    }

    private func executeQueued(into batch: inout BatchInProgress) throws {
        let limit = batch.time < isolatedUntil ? 1 : limits.commandsPerBatch
        while batch.outcome.commands < limit, batch.eventBytes.count < limits.bytesPerBatch,
            batch.work < limits.workPerBatch,
            let item = commands.queue.next(takesBackground: batch.backgroundWork < limits.backgroundWorkPerBatch)
        {
            batch.items.append(item)
            do {
                switch item {
                case .client(let request): try execute(request, into: &batch)
                case .scheduled(let command): try execute(command, into: &batch)
                }
                batch.outcome.commands += 1
            } catch is BatchIsFull {
                batch.items.removeLast()
                commands.queue.putBack(item)
                return
            }
        }
    }

    private func execute(_ submitted: SubmittedRequest, into batch: inout BatchInProgress) throws {
        var request = submitted.request
        request.command.keepHashIfMarked()
        do {
            guard try isNew(request, into: &batch) else { return }
            let result = try process(.client(request), into: &batch)
            guard let answer = result.answer else {
                if let instance = result.awaitedInstance { batch.outcome.awaited.append((request.id, instance)) }
                return
            }
            if result.foundNoWork, let until = submitted.waitsUntil,
                batch.clock.groupTime(at: until) > batch.position.time
            {
                batch.outcome.parked.append(ParkedRequests.Entry(submitted, until: until, answer: answer))
            } else if submitted.waitsUntil != nil, !result.foundNoWork,
                let later = hints.postponement(of: request.command, leader: own, now: batch.time)
            {
                batch.outcome.parked.append(
                    ParkedRequests.Entry(submitted, until: later, answer: answer, isPostponed: true)
                )
            } else {
                batch.outcome.answers.append((request.id, .answered(answer)))
            }
        } catch let rejection as Rejection {
            batch.work += Int64(machine.lastWork)
            batch.outcome.rejections += 1
            batch.outcome.answers.append((request.id, .answered(.rejected(rejection))))
        } catch let rehearsal as Rehearsal {
            // A dry run leaves nothing behind, but its work counts.
            batch.work += Int64(rehearsal.work)
            batch.outcome.answers.append((request.id, .answered(rehearsal.answer)))
        } catch let failure as OversizedEvents {
            batch.outcome.rejections += 1
            let rejection = Rejection(.invalidArgument, "\(failure.description); send less at once")
            batch.outcome.answers.append((request.id, .answered(.rejected(rejection))))
        } catch let fault as ExecutionFault {
            note(fault)
            batch.outcome.answers.append((request.id, .failed(reason: fault.description)))
        }
    }

    /// Whether to execute a request. Otherwise it is a duplicate or is refused, and its response is added to the batch.
    private func isNew(_ request: RequestedCommand, into batch: inout BatchInProgress) throws -> Bool {
        switch try machine.repetition(of: request, state: batch.state, now: batch.position.time) {
        case .none: break
        case .answered(let answer):
            batch.outcome.repeats.append((request.id, answer))
            batch.outcome.known.insert(request.id)
            return false
        case .pending(let instance):
            batch.outcome.known.insert(request.id)
            if let instance { batch.outcome.awaited.append((request.id, instance)) }
            return false
        case .closed:
            batch.outcome.answers.append((request.id, .unknown(reason: "the request was given up before it came")))
            return false
        }
        guard request.id.lane == .client, try batch.state.clientRequestCount() >= limits.rememberedKeys,
            try batch.state.answeredRequest(request.id) == nil
        else { return true }
        let reason = AnsweredRequest.noRoom(among: limits.rememberedKeys)
        batch.outcome.answers.append((request.id, .refused(reason: reason)))
        return false
    }

    private func execute(_ command: InternalCommand, into batch: inout BatchInProgress) throws {
        do {
            let next = try background.throttled(command, now: batch.position.time, in: batch.state)
            _ = try process(.scheduled(next), into: &batch)
        } catch let rejection as Rejection {
            batch.work += Int64(machine.lastWork)
            if let last = command.content.refused(because: rejection.reason) {
                // At once: in the queue it could outlive this batch, and then meet another state than the rejection.
                return try execute(last, into: &batch)
            }
            // Its instance may not run now. It is retried when that changes.
            background.suspend(command)
            if command.content.mayBeRejected { return }
            note(ExecutionFault("A scheduled command was rejected: \(rejection.reason)"))
        } catch let failure as OversizedEvents {
            try quarantine(command, ExecutionFault(failure.description + "."), in: batch.state)
        } catch let fault as ExecutionFault {
            try quarantine(command, fault, in: batch.state)
        }
    }

    private func note(_ fault: ExecutionFault) {
        outbox.statistics.faults += 1
        outbox.report(.fault(fault.description))
    }

    /// Executes one input. Any error leaves the state unchanged.
    private func process(_ input: MachineInput, into batch: inout BatchInProgress) throws -> ProcessingResult {
        let state = batch.state
        try state.setSavepoint()
        marker.willExecute(ExecutionMark(input))
        defer { marker.didExecute() }
        do {
            var keyCounter = batch.position.keyCounter
            let result = try machine.process(input, state: state, now: batch.position.time, keyCounter: &keyCounter)
            var writer = ByteWriter(reserving: 512)
            for event in result.events { event.write(to: &writer) }
            let limit = BatchEntry.byteLimit - BatchEntry.overheadLimit
            guard writer.bytes.count < limit else { throw OversizedEvents(byteCount: writer.bytes.count) }
            guard batch.eventBytes.count + writer.bytes.count < limit else { throw BatchIsFull() }
            try state.releaseSavepoint()
            batch.position.keyCounter = keyCounter
            for event in result.events { batch.events.note(event.content) }
            batch.eventBytes += writer.bytes
            batch.outcome.effects += result.effects
            batch.note(result, bytes: writer.bytes.count)
            return result
        } catch let failure as any StorageFailure {
            // The whole batch will be rolled back.
            throw failure
        } catch {
            try state.rollBackToSavepoint()
            try machine.forgetUncommitted(from: state)
            throw error
        }
    }

    /// A batch's log entry, and the state's position after it, except for the entry's index and term.
    func entry(for batch: BatchInProgress) -> (payload: [UInt8], position: StatePosition) {
        var reached = batch.position
        reached.chain = BatchEntry.chain(after: reached.chain, batch.eventBytes[...])
        let payload = BatchEntry.encode(
            .init(time: reached.time, keyCounter: reached.keyCounter, chain: reached.chain),
            eventBytes: batch.eventBytes,
            by: limits.compressesEvents ? compressor : nil
        )
        return (payload, reached)
    }

    // MARK: Failed batches

    /// Discards a batch: clients are refused, and internal commands run again later. A request that was executed
    /// earlier gets an unknown outcome instead, since "not executed" would be wrong.
    func refuse(_ batch: BatchInProgress, reason: String) {
        for id in batch.taken {
            let isKnown = batch.outcome.known.contains(id)
            outbox.answer(id, isKnown ? .unknown(reason: reason) : .refused(reason: reason))
        }
        commands.reschedule(batch)
    }

    /// After a batch was rolled back, finds the command that hits the damage, by executing each alone.
    func isolate(_ batch: BatchInProgress, _ failure: any StorageFailure) {
        guard batch.items.count == 1, let item = batch.items.first else {
            isolatedUntil = batch.time + 1_000
            // The scan for due items hit the damage. Postpone it, so that clients are still served.
            if batch.items.isEmpty { background.postpone(until: batch.clock.groupTime(at: batch.time + 1_000)) }
            for item in batch.items.reversed() { commands.queue.putBack(item) }
            return
        }
        switch item {
        case .client(let request):
            outbox.answer(
                request.request.id,
                .failed(reason: "what this command needs is damaged on disk; restore a backup: \(failure)")
            )
        case .scheduled(let command): background.suspend(command)
        }
    }

    // MARK: Housekeeping

    /// Queues the deletion of receipts that have ended or expired.
    func queueCleanup(in state: any TransactionalState, now: GroupTime) throws {
        func forget(_ lane: RequestLane, after milliseconds: Int64) throws {
            let limit = now + -milliseconds
            guard let oldest = try state.oldestRequestTime(lane), oldest <= limit else { return }
            commands.schedule(.forgetRequests(lane, through: limit))
        }
        commands.closeEndedRequests()
        for lane in [RequestLane.client, .results] where machine.mayExpire {
            try forget(lane, after: limits.rememberedMilliseconds)
        }
        for lane in [RequestLane.commands, .polls] { try forget(lane, after: limits.submissionMilliseconds) }
    }

    /// The first transfers that other groups have not acknowledged.
    func unacknowledgedTransfers(in state: any TransactionalState) throws -> [(command: InternalCommand, to: GroupID)] {
        let mark = ExecutionMark.sending(from: machine.group)
        guard !machine.isLeftOut(mark) else { return [] }
        marker.willExecute(mark)
        defer { marker.didExecute() }
        return try machine.outgoing(state, limit: 16)
    }

    // MARK: Quarantine

    var hasUnqueuedPoisons: Bool { poisons.hasUnqueued }

    func notePoisoned(_ mark: ExecutionMark, reason: String) { poisons.add(mark, reason: reason) }

    /// Queues the quarantine of items that crashed a process, ahead of everything else.
    func queuePoisons(in state: any TransactionalState) throws {
        guard poisons.hasUnqueued else { return }
        let settled = try poisons.queueAll { mark, reason in
            // No command means that the item is gone or already quarantined.
            guard let command = try machine.quarantine(mark, reason: reason, in: state) else { return false }
            commands.queue.putBack(.scheduled(command))
            return true
        }
        for mark in settled { settle(mark) }
    }

    /// Clears the crash mark of an item that is quarantined or gone.
    func settle(_ mark: ExecutionMark) {
        guard mark.kind != .none else { return }
        poisons.remove(mark)
        outbox.add(.settled(mark))
    }

    /// Quarantines a command that cannot be executed. Its instance shows an incident.
    private func quarantine(_ command: InternalCommand, _ fault: ExecutionFault, in state: any TransactionalState)
        throws
    {
        note(fault)
        background.suspend(command)
        if let last = try machine.quarantine(command.content.mark, reason: fault.description, in: state) {
            commands.schedule(last)
        }
    }
}

extension ExecutionMark {
    /// The mark for resending unacknowledged transfers.
    package static func sending(from group: GroupID) -> ExecutionMark {
        ExecutionMark(kind: .upkeep, id: Int64(group.rawValue), name: "sending again to other groups")
    }
}
