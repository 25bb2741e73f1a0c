import Basics
import Records

/// Only one message per correlation key is in transit to a process at a time, so that none is overtaken. The order is:
/// the head of the queue, buffered messages, held ones.
extension Messages {
    // MARK: Joining a queue

    /// The processes for which a new message has to be held; one may be named twice.
    ///
    /// - Throws: a rejection, for all processes, if the queue of one is full.
    func queuedProcesses(for message: MessageRecord) throws -> [String] {
        guard try slots.hasSlots() else { return [] }
        var heads = try order == nil ? state.queueHeads(for: message) : state.queueHeads(ofKey: message)
        // The limit is for each name.
        for place in heads.indices { heads[place].messageName = message.name }
        let limit = environment.limits.heldMessages
        for head in heads where try state.heldCount(behind: head) >= limit {
            throw Rejection(
                .resourceExhausted,
                "The queue of message '\(message.name)' with correlation key '\(message.correlationKey)' for process "
                    + "'\(head.processID)' is full with \(limit) messages. Send it again later; if the queue stays "
                    + "full, see whether 'thalweg cluster status' shows a group that is down"
            )
        }
        return heads.map(\.processID)
    }

    /// Whether a subscription must not take a buffered message now. It gets one in its turn.
    func waitsForQueue(_ subscription: SubscriptionRecord) throws -> Bool {
        guard try slots.hasSlots() else { return false }
        let heads = try state.queueHeads(of: MessageDeliveryRecord(turnOf: subscription))
        for head in heads where head.keptAfter != Key(0) { try emit(KeptMessagesWanted(key: head.key)) }
        return !heads.isEmpty
    }

    /// A local subscription may have requested buffered messages from the slot's former group, and the request may not
    /// have bounced back yet. A queue is then started, so that those messages precede the one just published.
    func queueBehindKept(_ message: MessageRecord) throws {
        guard order == nil, let run = try slots.slotTable()?.run(of: message.slot), run.epoch > 0 else { return }
        let waiting = try oldestWaiters(SubscriptionRecord.self, for: message)
        guard !waiting.isEmpty else { return }
        let values: [IndexValue] = [.text(message.name), .text(message.correlationKey), .text(message.tenantID)]
        let newest = try state.rows(MessageRecord.self).scan(MessageRecord.name, values, isReversed: true, limit: 2)
        // A process that has had the previous message has had all of them.
        guard let before = newest.first(where: { $0.key != message.key }) else { return }
        for subscription in waiting where !before.isCorrelated(to: subscription.recipient) {
            let turn = MessageDeliveryRecord(turnOf: subscription).fromBeginning
            if try state.queueHeads(of: turn).isEmpty { try continueQueue(with: turn) }
        }
    }

    /// - Returns: the row's new key.
    @discardableResult
    func addToQueue(_ delivery: MessageDeliveryRecord) throws -> Key {
        var row = delivery
        row.key = newKey()
        if row.isHeld { row.place = try (state.lastHeld(behind: row)?.place ?? 0) + 1 }
        try emit(MessageSent(row))
        try mirrorDelivery(row, isThere: true)
        return row.key
    }

    func removeFromQueue(_ row: MessageDeliveryRecord) throws {
        try emit(MessageArrived(row.key))
        order?.note(message: row.messageKey)
        try mirrorDelivery(row, isThere: false)
    }

    // MARK: Advancing a queue

    /// A row has left its queue, here or in the slot's former group. Its message, if any, found no subscription.
    ///
    /// - Parameter mayAct: false if this crashed the server. The message is then dropped, and the queue continues
    ///   later.
    func takeBack(_ delivery: MessageDeliveryRecord, mayAct: Bool) throws {
        var row = delivery
        order?.note(message: row.messageKey)
        if row.isHeld {
            guard mayAct else { return }
            guard try (order == nil ? state.queueHeads(of: row) : state.queueHeads(ofKeyAndProcess: row)).isEmpty else {
                try addToQueue(row)
                return
            }
            row.isHeld = false
        }
        for head in try state.queueHeads(of: row) where head.isCopy {
            try removeFromQueue(head)
            row = row.fromBeginning
        }
        guard mayAct else { return try continueQueue(with: row.turn, isPutOff: true) }
        guard row.hasMessage else { return try continueQueue(with: row) }
        if let turn = try messageDeliveries.offerAgain(row) { try continueQueue(with: turn) }
    }

    /// Queues a step that delivers the next message, if there may be one. Steps keep an entry small however long the
    /// queue is.
    private func continueQueue(with turn: MessageDeliveryRecord, isPutOff: Bool = false) throws {
        if try nextHeld(after: turn) == nil {
            guard let after = turn.keptAfter else { return }
            let kept = try state.messages(
                name: turn.messageName,
                correlationKey: turn.correlationKey,
                tenantID: turn.tenantID,
                after: after,
                limit: 1
            )
            if kept.isEmpty { return }
        }
        let key = try addToQueue(turn)
        if isPutOff {
            try emit(ContinuationStored(ContinuationRecord(turn: key)))
        } else if let order {
            order.turns.append(key)
        } else {
            enqueue(.resume(event: MessageEvent.number, key))
        }
    }

    /// The held message that follows a turn, whatever its name; nil if another head is left to go on with it.
    private func nextHeld(after turn: MessageDeliveryRecord) throws -> MessageDeliveryRecord? {
        if try state.queueHeads(ofKeyAndProcess: turn).isEmpty { return try state.firstHeld(ofKeyAndProcess: turn) }
        return order == nil ? try state.firstHeld(behind: turn) : nil
    }

    /// Delivers the next message of a queue.
    ///
    /// - Returns: false if the key is not that of a turn.
    func takeTurn(_ key: Key) throws -> Bool {
        guard try slots.hasSlots(), var turn = try state.rows(MessageDeliveryRecord.self).get(key) else { return false }
        try removeFromQueue(turn)
        if try slots.elsewhere(turn.slot) != nil {
            try messageDeliveries.returnToSlot(turn)
        } else if try state.queueHeads(of: turn).contains(where: \.isCopy) {
            try takeBack(turn, mayAct: true)
        } else if try !waitsForQueue(turn.waiter), try !offerBuffered(&turn) {
            try offerHeld(turn)
        }
        return true
    }

    /// - Returns: whether a buffered message was correlated, or sent to a remote subscription.
    private func offerBuffered(_ turn: inout MessageDeliveryRecord) throws -> Bool {
        guard let after = turn.keptAfter else { return false }
        guard let kept = try keptMessages(for: turn.waiter, after: after).messages.first else {
            turn.keptAfter = nil
            return false
        }
        var delivery = MessageDeliveryRecord(kept, processID: turn.processID)
        delivery.remoteSubscriptionKey = turn.remoteSubscriptionKey
        delivery.keptAfter = kept.key
        let offer = try messageDeliveries.offerToWaiting(delivery)
        guard offer != .declined else {
            turn.keptAfter = kept.key.predecessor
            // A lock may have been released meanwhile.
            try startNextBuffered(
                processID: turn.processID,
                tenantID: turn.tenantID,
                correlationKey: turn.correlationKey
            )
            return false
        }
        try markTaken(kept, by: turn.processID)
        if offer == .taken { try continueQueue(with: delivery.turn) }
        return true
    }

    /// A held message is offered even if it has expired since: it came in time.
    private func offerHeld(_ turn: MessageDeliveryRecord) throws {
        guard var held = try nextHeld(after: turn) else { return }
        try removeFromQueue(held)
        held.isHeld = false
        // What a turn knows of subscriptions and buffered messages holds for its own name only.
        let isSameName = held.messageName.hasSameBytes(as: turn.messageName)
        held.remoteSubscriptionKey = isSameName ? turn.remoteSubscriptionKey : Key(0)
        held.keptAfter = isSameName ? turn.keptAfter : nil
        if let next = try messageDeliveries.offerAgain(held) { try continueQueue(with: next) }
    }

    // MARK: While the slot moves

    private func mirrorDelivery(_ row: MessageDeliveryRecord, isThere: Bool) throws {
        guard try slots.copyingMove(of: row.slot) != nil, let change = row.change(isThere: isThere) else { return }
        if row.isHeld { try slots.mirror(change, row: (row.key, .copyingDeliveries)) } else { try slots.mirror(change) }
    }

    /// Adds or removes the copy of a row. Held ones arrive oldest first.
    func keep(_ row: MessageDeliveryRecord, isThere: Bool) throws {
        let known: MessageDeliveryRecord?
        if row.isHeld {
            known = try state.rows(MessageDeliveryRecord.self)
                .scan(MessageDeliveryRecord.message, [.key(row.messageKey)])
                .first { $0.isHeld && $0.processID.hasSameBytes(as: row.processID) }
        } else {
            known = try state.queueHeads(of: row).first { $0.isCopy }
        }
        if let known {
            if !isThere { try removeFromQueue(known) }
        } else if isThere {
            try addToQueue(row)
        }
    }
}

extension MessageDeliveryRecord {
    fileprivate init(turnOf subscription: SubscriptionRecord) {
        self.init(
            messageName: subscription.messageName,
            correlationKey: subscription.correlationKey,
            tenantID: subscription.tenantID,
            processID: subscription.recipient
        )
    }

    /// A stand-in for an interrupting subscription of its process.
    fileprivate var waiter: SubscriptionRecord {
        SubscriptionRecord(
            messageName: messageName,
            correlationKey: correlationKey,
            processID: processID,
            isInterrupting: true,
            tenantID: tenantID
        )
    }

    /// The change to send to the group that receives its slot. Nil for a held correlation, which the original group
    /// responds to.
    func change(isThere: Bool) -> SlotChange? {
        guard isHeld else {
            var head = turn.fromBeginning
            head.isCopy = true
            return .queued(head, isThere: isThere)
        }
        guard awaitingRequest == nil else { return nil }
        var row = self
        row.variables = VariableDocument()
        return .queued(row, isThere: isThere)
    }
}

extension ContinuationRecord {
    /// Takes a turn in a queue of messages, under the turn's own key.
    init(turn key: Key) { self.init(key: key, steps: [.resume(event: MessageEvent.number, key)]) }
}
