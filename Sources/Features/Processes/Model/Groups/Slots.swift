import Basics
import Records

/// Routes correlation keys and business ids to the group that owns their slot, and moves slots
/// (`docs/internals/groups.md`).
struct Slots: EnginePart, EmitsEvents, UsesTransaction, UsesInstances, UsesMessageCursors, UsesMessageDeliveries,
    UsesMessageLookups, UsesMessages, UsesRemoteStarts, UsesReplies, UsesSlotCache, UsesTransfers
{
    let core: Core<Self>

    /// Nil where there is one group of instances, which serves everything.
    func slotTable() throws -> SlotTable? { try slotCache.contents(of: state).table?.slots }

    func hasSlots() throws -> Bool { try slotTable() != nil }

    /// Where a slot is, as far as this group knows; nil if it is served here.
    func elsewhere(_ slot: @autoclosure () -> Slot) throws -> SlotRun? {
        guard let run = try slotTable()?.run(of: slot()), run.group != group else { return nil }
        return run
    }

    /// Emits an event that changes what `SlotCache` holds.
    func changeSlots(by event: some EventKind) throws {
        slotCache.noteChange()
        try emit(event)
    }

    // MARK: Requests

    /// Executes a request if its slot is served here, and redirects it if not. The receipt of an idempotency key
    /// records the slot that it moves with.
    func execute(
        _ command: some CommandKind,
        as request: RequestID,
        in slot: @autoclosure () -> Slot,
        _ body: () throws -> Answer?
    ) throws -> Answer? {
        if let run = try elsewhere(slot()) { return redirect(request, to: run.group) }
        let answer = try body()
        guard request.lane == .client, let plain = transaction.receipt ?? answer?.receipt else { return answer }
        let home = slot()
        let receipt = plain.following(home)
        transaction.receipt = receipt
        if try copyingMove(of: home) != nil {
            let hash = CommandHash.of(Command(command))
            let answered = AnsweredRequest(id: request, commandHash: hash, receipt: receipt, answeredAt: now)
            try mirror(.receipt(RequestAnswered(answered), home))
        }
        return answer
    }

    /// A creation belongs to the slot of its business id, or else of its idempotency key.
    func create(_ command: Command.CreateInstance, as request: RequestID) throws -> Answer? {
        let isSpread = try hasSlots()
        // Schedules have chosen the group already. Their lane is also that of all clients of a single server.
        guard transaction.request == request, isSpread || request.lane == .client else {
            return try instances.process(command, request: request)
        }
        let slot = command.slot ?? (isSpread ? request.slot : nil)
        if let slot {
            return try execute(command, as: request, in: slot) { try instances.process(command, request: request) }
        }
        if try slotCache.contents(of: state).table?.isRetired ?? false {
            return redirect(request, to: EngineGroups.instances)
        }
        return try instances.process(command, request: request)
    }

    /// The gateway gives a redirected request a new number, so the old one gets a receipt: a duplicate that is still in
    /// transit must not be executed if the slot has arrived by then. An idempotency key does not change.
    func redirect(_ request: RequestID, to target: GroupID) -> Answer {
        if request.lane != .client { transaction.receipt = .redirection(to: target) }
        return .content(Answer.Redirection(to: target))
    }

    // MARK: Sending to a slot

    /// - Returns: false if the slot is served here, so that nothing was sent.
    func sendToSlot(_ change: SlotChange) throws -> Bool {
        guard let run = try elsewhere(change.slot) else { return false }
        try transfers.send(run.group, .slots(.change(change, epoch: run.epoch)))
        return true
    }

    /// Makes a change in its slot, wherever that is.
    func updateSlot(_ change: SlotChange, mayAct: Bool = true) throws {
        if try !sendToSlot(change) { try take(change, mayAct: mayAct) }
    }

    /// Applies another group's transfer about slots.
    ///
    /// - Parameter mayAct: false if it crashed the server; it then starts or advances no instance.
    /// - Returns: false if it has overtaken the handover of its slot to this group. It will be resent.
    func takeOver(_ transfer: SlotTransfer, from source: GroupID, mayAct: Bool) throws -> Bool {
        func known(_ change: SlotChange) throws -> SlotRun {
            try (slotTable() ?? SlotTableRecord.blank.slots).run(of: change.slot)
        }
        switch transfer {
        case .change(let change, let epoch):
            let run = try known(change)
            guard epoch <= run.epoch else { return false }
            if epoch == run.epoch, run.group == group {
                guard try remoteStarts.hasDefinition(for: change) else { return false }
                try take(change, mayAct: mayAct)
            } else {
                try transfers.send(source, .slots(.bounce(change, run)))
            }
        case .bounce(let change, let run):
            if try run.epoch > known(change).epoch {
                // Only a hand-over gives this group slots.
                guard run.group != group else { return false }
                try changeSlots(by: SlotsAssigned(run))
            }
            try resend(change, mayAct: mayAct)
        case .copy(let changes): for change in changes { try keep(change) }
        case .handOver(let run), .moved(let run): try changeSlots(by: SlotsAssigned(run))
        case .watch(let hashes): for hash in hashes { try messages.watch(hash) }
        case .found(let result): try messageLookups.receive(result, mayAct: mayAct)
        case .published(let message):
            if mayAct { try environment.observer?.messagePublished(message, in: transaction) }
        case .expired(let message):
            if mayAct { try environment.observer?.messageReturned(message, in: transaction) }
        }
        return true
    }

    /// Later changes may have reached the slot meanwhile, so this sends the current state instead of the bounced one.
    private func resend(_ change: SlotChange, mayAct: Bool) throws {
        switch change {
        case .waits(let waiter, let isNew):
            // Its end is sent as a separate change.
            guard let subscription = try state.subscription(waiter.subscriptionKey),
                try !messageDeliveries.announce(subscription, isNew: isNew), isNew, mayAct,
                try messages.isRunnable(subscription.processInstanceKey)
            else { return }
            try messages.correlateBuffered(subscription.key)
        case .lock(let lock, _):
            let held = try state.processInstance(lock.holder).map { try heldLocks(of: $0) } ?? []
            try updateSlot(.lock(lock, isHeld: held.contains { $0.isSameLock(as: lock) }), mayAct: mayAct)
        case .waitsNoMore(let key, _):
            // The change was sent for a suspended instance, which has since been resumed.
            if let subscription = try state.subscription(key), try !messageDeliveries.isSuspended(subscription) {
                return
            }
            try updateSlot(change, mayAct: mayAct)
        case .asks(let lookup): try messageLookups.askAgain(lookup.key, mayAct: mayAct)
        case .message, .receipt, .returned, .queued, .start: try updateSlot(change, mayAct: mayAct)
        }
    }

    /// Makes a change in a slot that is served here.
    private func take(_ change: SlotChange, mayAct: Bool) throws {
        switch change {
        case .waits(let waiter, let isNew): try messageDeliveries.openRemote(waiter, isNew: isNew && mayAct)
        case .waitsNoMore(let key, _):
            if key.group != group { try messageDeliveries.closeRemote(key) }
            try mirror(change)
        case .lock(let lock, let isHeld):
            try keep(lock, isHeld: isHeld)
            try mirror(change)
            guard lock.kind == .start, !isHeld, mayAct else { return }
            try messages.startNextBuffered(
                processID: lock.processID,
                tenantID: lock.tenantID,
                correlationKey: lock.name
            )
        case .receipt(let event, let slot):
            // It settles a correlation, unless the request has been executed anew since.
            let known = try state.answeredRequest(event.request.id)?.receipt.correlation?.message
            guard known == event.request.receipt.correlation?.message else { return }
            try keep(event.request)
            try mirror(.receipt(event, slot))
        case .returned(let delivery): try messages.takeBack(delivery, mayAct: mayAct)
        case .start(let start): try remoteStarts.take(start, mayAct: mayAct)
        case .asks(let lookup): try messageLookups.answer(lookup, mayAct: mayAct)
        // These arrive only as copies.
        case .message, .queued: break
        }
    }
}

extension RequestID {
    /// The slot of an idempotency key; nil for a request without one.
    var slot: Slot? {
        guard case .client(let tenantID, let key) = self else { return nil }
        return Slot(of: key, tenantID: tenantID)
    }
}
