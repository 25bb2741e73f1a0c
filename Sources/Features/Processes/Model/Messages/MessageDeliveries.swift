import Basics
import Records

/// Correlates messages with instances in other groups (`docs/internals/groups.md`). A slot's group buffers its messages
/// and tracks its subscriptions. Other groups announce their subscriptions to it, and it sends them matching messages.
struct MessageDeliveries: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, CallsBehaviors, UsesMessageCursors,
    UsesMessages, UsesMessageWaits, UsesReplies, UsesSlots, UsesTransfers
{
    let core: Core<Self>

    // MARK: In the instance's group

    /// Announces a subscription to its slot.
    ///
    /// - Parameter isNew: whether it takes the oldest matching buffered message.
    /// - Returns: whether another group serves the slot.
    @discardableResult
    func announce(_ subscription: SubscriptionRecord, isNew: Bool) throws -> Bool {
        guard try slots.hasSlots() else { return false }
        let change = SlotChange.waits(RemoteSubscriptionRecord(subscription), isNew: isNew)
        if try slots.sendToSlot(change) { return true }
        try slots.mirror(change, row: (subscription.key, .copyingSubscriptions))
        return false
    }

    /// A message has arrived for a subscription of this group, which may have ended meanwhile.
    ///
    /// - Parameter mayTake: false for one that crashed the server when it was taken.
    func takeMessage(_ sent: MessageTransfer, from keeper: GroupID, mayTake: Bool, mayPostpone: Bool = true) throws {
        let known = try state.subscription(sent.subscriptionKey)
        guard mayTake, let subscription = known, try messages.isRunnable(subscription.processInstanceKey) else {
            // It subscribes again when it is resumed, and must not be sent a newer message before that.
            if let known, try isSuspended(known) { try known.hasEnded(in: execution) }
            return try report(to: keeper, sent.deliveryKey, takenBy: nil, ended: nil)
        }
        if mayPostpone, try messageWaits.postpones(message: sent.messageKey, for: subscription) {
            return try messageWaits.postpone(sent, from: keeper)
        }
        if try messages.hasTaken(sent.messageKey, subscription) {
            return try report(to: keeper, sent.deliveryKey, takenBy: subscription.processInstanceKey, ended: nil)
        }
        let message = MessageRecord(
            key: sent.messageKey,
            name: subscription.messageName,
            correlationKey: subscription.correlationKey,
            variables: sent.variables,
            tenantID: subscription.tenantID
        )
        // One transfer reports both, unless the subscription's other changes go to a different group.
        let endsByAnswer = try subscription.isInterrupting && slots.elsewhere(message.slot)?.group == keeper
        try messages.trigger(subscription, with: message, updatesSlot: !endsByAnswer)
        let ended: Key? = endsByAnswer ? subscription.key : nil
        let taker = subscription.processInstanceKey
        // The reply releases the next message, so the slot must know by then whether the instance has subscribed again.
        if let order {
            order.replies.append(.taken(keeper: keeper, delivery: sent.deliveryKey, by: taker, ended: ended))
        } else {
            sendLast(keeper, .messageTaken(sent.deliveryKey, by: taker, ended: ended))
        }
    }

    /// Ends a delivery, which this group may keep itself.
    func report(to keeper: GroupID, _ delivery: Key, takenBy taker: Key?, ended: Key?) throws {
        guard keeper != group else { return try messageTaken(delivery, by: taker, ended: ended, mayOffer: true) }
        try transfers.send(keeper, .messageTaken(delivery, by: taker, ended: ended))
    }

    func isSuspended(_ subscription: SubscriptionRecord) throws -> Bool {
        try state.processInstance(subscription.processInstanceKey)?.suspendedAt != nil
    }

    // MARK: In the slot's group

    /// Opens a subscription of another group.
    ///
    /// - Parameter isNew: whether it takes the oldest matching buffered message.
    func openRemote(_ waiter: RemoteSubscriptionRecord, isNew: Bool) throws {
        let known = try state.remoteSubscription(of: waiter.subscriptionKey)
        var record = waiter
        if let known { try emit(RemoteSubscriptionClosed(known.key)) }
        if let known, !isNew {
            // A migrated subscription keeps its place, as it does in its own group.
            record.key = known.key
            let (name, key) = (known.messageName, known.correlationKey)
            messageCursors[.init(name: name, correlationKey: key, tenantID: known.tenantID)].waiters = [:]
        } else {
            record.key = newKey()
        }
        try emit(RemoteSubscriptionOpened(record))
        try slots.mirror(.waits(record, isNew: false), row: (record.key, .copyingRemoteSubscriptions))
        if isNew { try sendKept(to: record) }
    }

    /// Sends the oldest buffered message. The next one follows when that has been taken.
    private func sendKept(to record: RemoteSubscriptionRecord) throws {
        let wanted = SubscriptionRecord(
            messageName: record.messageName,
            correlationKey: record.correlationKey,
            processID: record.processID,
            isInterrupting: true,
            tenantID: record.tenantID
        )
        guard try !messages.waitsForQueue(wanted), let message = try messages.keptMessages(for: wanted).messages.first
        else { return }
        try messages.markTaken(message, by: record.processID)
        var delivery = MessageDeliveryRecord(message, processID: record.processID)
        delivery.keptAfter = message.key
        try send(delivery, to: record)
    }

    func closeRemote(_ subscription: Key) throws {
        guard let known = try state.remoteSubscription(of: subscription) else { return }
        try emit(RemoteSubscriptionClosed(known.key))
    }

    private func send(_ row: MessageDeliveryRecord, to subscription: RemoteSubscriptionRecord) throws {
        guard let target = subscription.subscriptionKey.group else {
            throw ExecutionFault("The subscription \(subscription.subscriptionKey) belongs to no group")
        }
        var delivery = row
        delivery.remoteSubscriptionKey = subscription.key
        let transfer = MessageTransfer(
            deliveryKey: try messages.addToQueue(delivery),
            subscriptionKey: subscription.subscriptionKey,
            messageKey: delivery.messageKey,
            variables: VariableDocument()
        )
        try target == group ? messageWaits.postpone(transfer, from: group) : transfers.send(target, .message(transfer))
    }

    /// Whether a local subscription does not take a message at once: its tree waits, or an older one of its process is
    /// in another group.
    func yields(_ subscription: SubscriptionRecord, _ message: MessageRecord, declinedThrough: Key) throws -> Bool {
        guard order != nil else { return false }
        if try messageWaits.postpones(message: message.firstKey, for: subscription) { return true }
        let remote = try waiters(for: message, of: subscription.recipient, declinedThrough: declinedThrough).first
        guard let remote, remote.key < subscription.key, let other = remote.subscriptionKey.group else { return false }
        return try !replies.isStalled(other)
    }

    /// The subscriptions that a message has to be sent to, oldest first: those of other groups, and local ones whose
    /// tree waits.
    private func waiters(
        for message: MessageRecord,
        of processID: String? = nil,
        declinedThrough declined: Key = Key(0)
    ) throws -> [RemoteSubscriptionRecord] {
        let isWanted = { (other: String) in processID?.sharesMessages(with: other) != false }
        var found = try messages.oldestWaiters(RemoteSubscriptionRecord.self, for: message, ofProcesses: isWanted) {
            $0.key > declined
        }
        guard order != nil else { return found }
        let local = try messages.oldestWaiters(SubscriptionRecord.self, for: message, ofProcesses: isWanted) {
            try messages.isRunnable($0.processInstanceKey)
        }
        for subscription in local where try messageWaits.postpones(message: message.firstKey, for: subscription) {
            var waiter = RemoteSubscriptionRecord(subscription)
            waiter.key = subscription.key
            found.append(waiter)
        }
        return found.sorted { $0.key < $1.key }
    }

    /// Sends a message to subscriptions in other groups, for each process that has not had it.
    ///
    /// - Parameter queued: processes with a queue, in which it is held instead.
    /// - Returns: the process ids.
    func correlateToOthers(
        _ message: MessageRecord,
        besides reached: [String],
        queued: [String],
        for request: RequestID?
    ) throws -> [String] {
        var sent: [String] = []
        func delivery(to processID: String) -> MessageDeliveryRecord? {
            guard !(reached + sent).contains(where: processID.sharesMessages) else { return nil }
            sent.append(processID)
            var row = MessageDeliveryRecord(message, processID: processID)
            row.awaitingRequest = request
            return row
        }
        for processID in queued {
            guard var row = delivery(to: processID) else { continue }
            row.isHeld = true
            try messages.addToQueue(row)
        }
        for subscription in try waiters(for: message) {
            if let row = delivery(to: subscription.processID) { try send(row, to: subscription) }
        }
        if !sent.isEmpty { order?.note(message: message.firstKey) }
        return sent
    }

    /// Handles the other group's report on whether it had a subscriber. The report goes to the group that sent the
    /// message, even if the slot has moved since.
    ///
    /// - Parameter mayOffer: false if offering it to another subscription crashed the server.
    func messageTaken(_ key: Key, by taker: Key?, ended: Key?, mayOffer: Bool) throws {
        guard let delivery = try state.rows(MessageDeliveryRecord.self).get(key), !delivery.isHeld, delivery.hasMessage
        else { return }
        try messages.removeFromQueue(delivery)
        if let ended { try slots.updateSlot(.waitsNoMore(ended, delivery.slot)) }
        var rest = delivery
        if let taker {
            try answerCorrelation(delivery, with: taker)
            rest = delivery.turn
            rest.remoteSubscriptionKey = Key(0)
        } else if !mayOffer {
            try giveUpCorrelation(delivery, answering: .rejected(.nobodyWaits(for: delivery.message)))
            rest = delivery.turn
        }
        guard try slots.elsewhere(delivery.slot) == nil else { return try returnToSlot(rest) }
        try messages.takeBack(rest, mayAct: mayOffer)
    }

    /// Forwards a row that has left its queue after the slot has left this group.
    func returnToSlot(_ delivery: MessageDeliveryRecord) throws {
        var returned = delivery.fromBeginning
        returned.awaitingRequest = nil
        if let request = delivery.awaitingRequest, try isAwaited(request), let run = try slots.elsewhere(delivery.slot)
        {
            // No instance has received it, so the whole request can be retried in the slot's group.
            try giveUpCorrelation(delivery, answering: .content(Answer.Redirection(to: run.group)))
            if delivery.isHeld { return }
            returned = returned.turn
        }
        try slots.updateSlot(.returned(returned))
    }

    /// The outcome of offering a message to the subscriptions of one process.
    enum Offer {
        case taken
        case sent
        case declined
    }

    /// Correlates a message to a local subscription, or else sends it to the next remote one.
    func offerToWaiting(_ delivery: MessageDeliveryRecord) throws -> Offer {
        if let instance = try messages.correlateHere(delivery) {
            try answerCorrelation(delivery, with: instance)
            return .taken
        }
        let declined = delivery.remoteSubscriptionKey
        let waiting = try waiters(for: delivery.message, of: delivery.processID, declinedThrough: declined)
        guard let subscription = waiting.first else { return .declined }
        try send(delivery, to: subscription)
        return .sent
    }

    /// Offers a returned or held message to the next subscription. Without one it starts an instance, or is buffered.
    ///
    /// - Returns: the turn that follows; nil if the message is in transit.
    func offerAgain(_ delivery: MessageDeliveryRecord) throws -> MessageDeliveryRecord? {
        var turn = delivery.turn
        switch try offerToWaiting(delivery) {
        case .taken: return turn
        case .sent: return nil
        case .declined: break
        }
        let message = delivery.message
        if let instance = try messages.startInstance(of: delivery.processID, with: message) {
            try answerCorrelation(delivery, with: instance)
            return turn
        }
        if let kept = try state.message(publishedAs: message.key) {
            try emit(MessageReturned(key: kept.key, processID: delivery.processID))
            messageCursors.rewind(to: kept)
            try slots.mirrorMessage(kept)
            let before = kept.key.predecessor
            turn.keptAfter = min(turn.keptAfter ?? before, before)
        }
        try giveUpCorrelation(delivery, answering: .rejected(.nobodyWaits(for: message)))
        return turn
    }

    /// Ends a correlation that found no instance, unless other deliveries are still in transit.
    private func giveUpCorrelation(_ delivery: MessageDeliveryRecord, answering answer: Answer) throws {
        guard let request = delivery.awaitingRequest, try !state.isInProgress(delivery.messageKey),
            try isAwaited(request)
        else { return }
        var receipt = Receipt.correlation(message: delivery.messageKey, processInstance: Receipt.nobody)
        if request.lane != .client, let target = answer.as(Answer.Redirection.self)?.group {
            receipt = .redirection(to: target)
        }
        try settle(request, as: receipt, answering: answer)
    }

    /// Responds with the first instance that takes a message. A retry gets the same result.
    private func answerCorrelation(_ delivery: MessageDeliveryRecord, with instance: Key) throws {
        guard let request = delivery.awaitingRequest, try isAwaited(request) else { return }
        let answer = Answer.messageCorrelated(
            key: delivery.messageKey,
            tenantID: delivery.tenantID,
            processInstanceKey: instance
        )
        let receipt = Receipt.correlation(message: delivery.messageKey, processInstance: instance)
        try settle(request, as: receipt, answering: answer)
    }

    /// Answers a correlation. The receipt of an idempotency key may have gone ahead with its slot.
    private func settle(_ request: RequestID, as receipt: Receipt, answering answer: Answer) throws {
        release(.answer(request, answer))
        guard var known = try state.answeredRequest(request) else { return }
        let slot = known.receipt.slot
        known.receipt = slot.map { receipt.following($0) } ?? receipt
        try emit(RequestAnswered(known))
        if let slot { try slots.updateSlot(.receipt(RequestAnswered(known), slot)) }
    }

    /// Whether a correlation has no result yet. A single server keeps no receipts, because its requests are not retried
    /// internally; responding to a request that no longer waits is harmless.
    private func isAwaited(_ request: RequestID) throws -> Bool {
        guard let known = try state.answeredRequest(request) else { return request.lane == .local }
        return known.receipt.correlation?.processInstance == Receipt.undecided
    }
}

extension Rejection {
    static func nobodyWaits(for message: MessageRecord) -> Rejection {
        Rejection(
            .notFound,
            "Nothing is waiting for message '\(message.name)' with correlation key "
                + "'\(message.correlationKey)'. To buffer it, publish it with a time to live"
        )
    }
}
