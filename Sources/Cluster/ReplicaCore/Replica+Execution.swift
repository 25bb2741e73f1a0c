package import Identifiers
import Outcomes
import RaftCore
import Records
package import StateMachine

extension Replica {
    /// Executes the waiting commands as one batch and proposes its events.
    ///
    /// - Returns: whether there is new work.
    func executeBatch() throws -> Bool {
        guard mayExecute else { return false }
        if !hasOpenBatch, proposeChange() || proposeCheck() != nil { return true }
        if try openCheck() { return true }
        guard !isSplit else {
            for request in queue.removeAllClients() { answer(request.request.id, .refused(reason: splitReason)) }
            return false
        }
        let now = groupTime
        var batch = BatchInProgress(position: reached)
        batch.position.time = now
        var hasBegun = false
        do {
            try refreshMachine()
            if upkeep.takeIfDue() { try doUpkeep() }
            try queuePoisons()
            guard !queue.isEmpty || isSomethingDue(now: now) else { return false }
            hasBegun = true
            if hasOpenBatch { try state.beginNext() } else { try state.begin() }
            try queueDue(now: now)
            try execute(into: &batch)
            return try propose(batch)
        } catch let failure as any StorageFailure where failure.isOutOfSpace {
            refuse(batch, reason: failure.refusal)
            try undoUncommitted()
            stall(failure)
            return false
        } catch let failure as any StorageFailure where failure.isDamage || failure.isMisfit {
            // Back off, since the reads before any execution would hit the same error at once.
            if !hasBegun, isAlone { retryTime = time + 1_000 }
            try giveUp(batch, failure)
            return true
        }
    }

    private func isSomethingDue(now: GroupTime) -> Bool { background.isDue(now: now) && !queue.isHeld }

    private func queueDue(now: GroupTime) throws {
        guard isSomethingDue(now: now) else { return }
        // Continuations leave the remaining memory to clients, who would otherwise wait for the save too.
        if saves.isUnderWay, state.needsSavingSoon { saves.holdContinuations() }
        try background.queueDue(now: now, in: state, to: &queue, holdsContinuations: saves.holdsContinuations)
    }

    /// Whether commands may be executed now: only by a leader that has applied its whole log.
    var mayExecute: Bool {
        guard raft.role == .leader, !isExecutionHeld, time >= retryTime, damage == nil, block == nil,
            !saves.isStuck, !isSaveBehind, applyQueue.isEmpty, reached.appliedTerm == raft.term
        else { return false }
        let last = reached.appliedIndex
        return withRaft { !$0.hasReady && last == $0.lastIndex && $0.proposalRejection == nil } && mayOpenBatch
    }

    var hasReady: Bool { withRaft { $0.hasReady } }

    /// Accesses the Raft core in place. Reading its computed properties directly would copy all of it.
    @inline(__always)
    func withRaft<Value>(_ look: (inout RaftNode) -> Value) -> Value { look(&raft) }

    /// Discards a batch: clients are refused, and internal commands run again later. A request that was executed
    /// earlier gets an unknown outcome instead, since "not executed" would be wrong.
    private func refuse(_ batch: BatchInProgress, reason: String) {
        for id in batch.taken {
            let isKnown = batch.outcome.known.contains(id)
            answer(id, isKnown ? .unknown(reason: reason) : .refused(reason: reason))
        }
        for case .scheduled(let command) in batch.items where command.source != .state {
            queue.appendUrgent(.scheduled(command))
        }
    }

    /// A batch while it is being executed.
    struct BatchInProgress {
        var position: StatePosition
        var events = EventSummary()
        var eventBytes: [UInt8] = []
        var outcome = BatchOutcome()
        /// The items dequeued for it.
        var items: [CommandQueue.Item] = []
        /// In units of `WorkBudget`, excluding bytes, which have their own limit.
        var work: Int64 = 0
        /// The part of `work` that no client requested.
        var backgroundWork: Int64 = 0

        mutating func note(_ result: ProcessingResult, bytes: Int) {
            work += Int64(result.work)
            outcome.allowances += result.allowances
            guard let payer = result.payer else { return }
            backgroundWork += Int64(result.work)
            if result.isFree { return }
            outcome.charges.append((payer, WorkBudget.cost(work: result.work, bytes: bytes)))
        }

        /// All client requests in it.
        var taken: [RequestID] {
            items.compactMap { if case .client(let request) = $0 { request.request.id } else { nil } }
        }
    }

    /// A command's events are too large for any entry.
    private struct OversizedEvents: Error {
        var byteCount: Int
        var description: String {
            "The command's effects take \(byteCount) bytes, and must take less than \(BatchEntry.byteLimit)"
        }
    }

    /// A command's events do not fit into the remainder of this entry.
    private struct BatchIsFull: Error {}

    private func execute(into batch: inout BatchInProgress) throws {
        let limit = time < isolatedUntil ? 1 : limits.commandsPerBatch
        while batch.outcome.commands < limit, batch.eventBytes.count < limits.bytesPerBatch,
            batch.work < limits.workPerBatch,
            let item = queue.next(takesBackground: batch.backgroundWork < limits.backgroundWorkPerBatch)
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
                queue.putBack(item)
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
            if result.isEmptyHanded, let until = submitted.waitsUntil,
                GroupTime(by: until) > batch.position.time
            {
                batch.outcome.parked.append(ParkedRequests.Entry(submitted, until: until, answer: answer))
            } else if submitted.waitsUntil != nil, !result.isEmptyHanded,
                let later = hints.postponement(of: request.command, leader: raft.id, now: time)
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
        switch try machine.repetition(of: request, state: state, now: batch.position.time) {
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
        guard request.id.lane == .client, try state.clientRequestCount() >= limits.rememberedKeys,
            try state.answeredRequest(request.id) == nil
        else { return true }
        let reason = """
            \(limits.rememberedKeys) idempotency keys are kept, each for a day, and there is room for no more; try \
            again later, or send the request without a key
            """
        batch.outcome.answers.append((request.id, .refused(reason: reason)))
        return false
    }

    private func execute(_ command: InternalCommand, into batch: inout BatchInProgress) throws {
        do {
            let next = try background.throttled(command, now: batch.position.time, in: state)
            _ = try process(.scheduled(next), into: &batch)
        } catch let rejection as Rejection {
            batch.work += Int64(machine.lastWork)
            if let last = command.content.refused(because: rejection.reason) {
                return queue.appendUrgent(.scheduled(last))
            }
            // Its instance may not run now. It is retried when that changes.
            background.suspend(command)
            if command.content.mayBeRejected { return }
            note(
                ExecutionFault(
                    "Expected a scheduled command to be carried out, but it was rejected: \(rejection.reason)"
                )
            )
        } catch let failure as OversizedEvents {
            try quarantine(command, ExecutionFault(failure.description + "."))
        } catch let fault as ExecutionFault {
            try quarantine(command, fault)
        }
    }

    func note(_ fault: ExecutionFault) {
        countFault()
        actions.append(.report(.fault(fault.description)))
    }

    /// Executes one input. Any error leaves the state unchanged.
    private func process(
        _ input: MachineInput,
        into batch: inout BatchInProgress
    ) throws -> ProcessingResult {
        try state.setSavepoint()
        marker.willExecute(ExecutionMark(input))
        defer { marker.didExecute() }
        do {
            var keyCounter = batch.position.keyCounter
            let result = try machine.process(
                input,
                state: state,
                now: batch.position.time,
                keyCounter: &keyCounter
            )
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

    /// - Returns: whether there is new work.
    private func propose(_ batch: BatchInProgress) throws -> Bool {
        guard batch.events.count > 0 else {
            // There is nothing to replicate, but the responses may depend on open batches.
            try state.rollback(to: openBatches.count)
            if let last = openBatches.indices.last {
                openBatches[last].outcome.add(batch.outcome)
                openBatches[last].taken += batch.taken
            } else {
                statistics.rejections += UInt64(batch.outcome.rejections)
                try release(batch.outcome)
            }
            return !queue.isEmpty || hasReady
        }
        var reached = batch.position
        reached.chain = BatchEntry.chain(after: reached.chain, batch.eventBytes[...])
        let payload = BatchEntry.encode(
            .init(time: reached.time, keyCounter: reached.keyCounter, chain: reached.chain),
            eventBytes: batch.eventBytes,
            by: limits.compressesEvents ? compressor : nil
        )
        do {
            let entry = try raft.propose(payload)
            reached.appliedIndex = entry.index
            reached.appliedTerm = entry.term
            openBatches.append(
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
            refuse(batch, reason: "the log takes no entries now: \(error)")
            try undoUncommitted()
            retryTime = time + 10
            return hasReady
        }
    }

    /// A leader's periodic housekeeping, between batches.
    private func doUpkeep() throws {
        try sendToGroups()
        for command in gateways.closeAll() { queue.appendUrgent(.scheduled(command)) }
        for lane in [RequestLane.client, .results] { try forgetRequests(lane, after: limits.rememberedMilliseconds) }
        for lane in [RequestLane.commands, .polls] { try forgetRequests(lane, after: limits.submissionMilliseconds) }
    }

    private func forgetRequests(_ lane: RequestLane, after milliseconds: Int64) throws {
        let limit = GroupTime(by: time + -milliseconds)
        guard let oldest = try state.oldestRequestTime(lane), oldest <= limit else { return }
        queue.appendUrgent(.scheduled(.forgetRequests(lane, through: limit)))
    }

    /// Resends the transfers that other groups have not acknowledged. If batches are open, the transfers may depend on
    /// them, and are sent once the newest is committed.
    func sendToGroups() throws {
        // Transfers waiting in an open batch already cover everything committed.
        guard openBatches.allSatisfy({ $0.outgoing.isEmpty }) else { return }
        let mark = ExecutionMark.sending(from: group)
        sleep.hasOutgoing = false
        guard !machine.isLeftOut(mark) else { return }
        marker.willExecute(mark)
        defer { marker.didExecute() }
        let outgoing = try machine.outgoing(state, limit: 16)
        sleep.hasOutgoing = !outgoing.isEmpty
        if let last = openBatches.indices.last { openBatches[last].outgoing = outgoing } else { forward(outgoing) }
    }

    func forward(_ outgoing: [(command: InternalCommand, to: GroupID)]) {
        for (command, target) in outgoing { actions.append(.forward(command, to: target)) }
    }
}

extension ExecutionMark {
    /// The mark for resending unacknowledged transfers.
    package static func sending(from group: GroupID) -> ExecutionMark {
        ExecutionMark(kind: .upkeep, id: Int64(group.rawValue), name: "sending again to other groups")
    }
}
