import Identifiers
import Records

/// Messages for instances in other groups (`docs/internals/groups.md`). The group of a slot keeps its messages and
/// knows who waits for one; the others tell it who does, and it tells them what has come.
extension Execution {
    /// Tells another group something: once, and in order with all else that it is told.
    func tell(_ target: GroupID, _ content: Transfer) throws {
        let sequence = try state.lastSequence(sentTo: target) + 1
        try emit(TransferQueued(OutboxRecord(targetGroup: target, sequence: sequence, content: content)))
        // What does not arrive is sent again out of the outbox.
        let sent = try content.withVariables(from: state)
        release(.forward(.receive(sent, sourceGroup: group, sequence: sequence), to: target))
    }

    // MARK: Where the instances are

    /// Tells the slot of a subscription who waits.
    ///
    /// - Parameter isNew: whether it takes the oldest message that is kept and fits.
    /// - Returns: whether another group serves the slot.
    @discardableResult
    func announce(_ subscription: SubscriptionRecord, isNew: Bool) throws -> Bool {
        guard try hasSlots() else { return false }
        let change = SlotChange.waits(RemoteSubscriptionRecord(subscription), isNew: isNew)
        if try sendToSlot(change) { return true }
        try mirror(change, row: (subscription.key, .copyingSubscriptions))
        return false
    }

    /// A message has come for a subscription of this group, which may have ended meanwhile.
    ///
    /// - Parameter mayTake: false for one that ended the server when it was taken.
    func takeMessage(_ sent: MessageTransfer, from keeper: GroupID, mayTake: Bool) throws {
        guard mayTake, let subscription = try state.subscription(sent.subscriptionKey),
            try isRunnable(subscription.processInstanceKey)
        else { return try tell(keeper, .messageTaken(sent.deliveryKey, by: nil, ended: nil)) }
        let message = MessageRecord(
            key: sent.messageKey,
            name: subscription.messageName,
            correlationKey: subscription.correlationKey,
            variables: sent.variables,
            tenantID: subscription.tenantID
        )
        // One transfer says both, unless all else about the subscription takes another link.
        let endsByAnswer = try subscription.isInterrupting && elsewhere(message.slot)?.group == keeper
        try trigger(subscription, with: message, tellsSlot: !endsByAnswer)
        let ended: Key? = endsByAnswer ? subscription.key : nil
        try tell(keeper, .messageTaken(sent.deliveryKey, by: subscription.processInstanceKey, ended: ended))
        if sent.hasMore { enqueue(.resume(event: MessageEvent.number, subscription.key)) }
    }

    // MARK: Where the messages are

    /// Somebody in another group waits for a message.
    ///
    /// - Parameter isNew: whether it takes the oldest that is kept and fits.
    func openRemote(_ waiter: RemoteSubscriptionRecord, isNew: Bool) throws {
        try closeRemote(waiter.subscriptionKey)
        var record = waiter
        record.key = newKey()
        try emit(RemoteSubscriptionOpened(record))
        try mirror(.waits(record, isNew: false), row: (record.key, .copyingRemoteSubscriptions))
        if isNew { try sendKept(to: record) }
    }

    /// Sends as many kept messages as fit into one entry, and at least one.
    private func sendKept(to record: RemoteSubscriptionRecord) throws {
        let wanted = SubscriptionRecord(
            messageName: record.messageName,
            correlationKey: record.correlationKey,
            processID: record.processID,
            isInterrupting: record.isInterrupting,
            tenantID: record.tenantID
        )
        let (kept, hasMore) = try keptMessages(for: wanted)
        for (place, message) in kept.enumerated() {
            try markTaken(message, by: record.processID)
            try send(message, to: record, for: nil, hasMore: hasMore && place == kept.count - 1)
        }
    }

    func closeRemote(_ subscription: Key) throws {
        guard let known = try state.remoteSubscription(of: subscription) else { return }
        try emit(RemoteSubscriptionClosed(known.key))
    }

    private func send(
        _ message: MessageRecord,
        to subscription: RemoteSubscriptionRecord,
        for request: RequestID?,
        hasMore: Bool = false
    ) throws {
        guard let target = subscription.subscriptionKey.group else {
            throw ExecutionFault("Expected a subscription with a group, but got \(subscription.subscriptionKey)")
        }
        let delivery = MessageDeliveryRecord(
            key: newKey(),
            messageKey: message.firstKey,
            messageName: message.name,
            correlationKey: message.correlationKey,
            tenantID: message.tenantID,
            variables: message.variables,
            processID: subscription.processID,
            remoteSubscriptionKey: subscription.key,
            awaitingRequest: request
        )
        try emit(MessageSent(delivery))
        let transfer = MessageTransfer(
            deliveryKey: delivery.key,
            subscriptionKey: subscription.subscriptionKey,
            messageKey: delivery.messageKey,
            variables: VariableDocument(),
            hasMore: hasMore
        )
        try tell(target, .message(transfer))
    }

    /// Sends a message to those who wait in other groups, for each process that has not had it.
    ///
    /// - Returns: the process ids.
    func correlateToOthers(
        _ message: MessageRecord,
        besides reached: [String],
        for request: RequestID?
    ) throws -> [String] {
        var sent: [String] = []
        try eachRemote(message, after: Key(0)) { subscription in
            guard !(reached + sent).contains(where: { $0.hasSameBytes(as: subscription.processID) }) else {
                return true
            }
            sent.append(subscription.processID)
            try send(message, to: subscription, for: request)
            return true
        }
        return sent
    }

    /// Looks at those who wait in other groups, in pages like those who wait here.
    private func eachRemote(
        _ message: MessageRecord,
        after first: Key,
        _ body: (RemoteSubscriptionRecord) throws -> Bool
    ) throws {
        let limit = environment.limits.subscriptionsPerMessage
        var last = first
        for _ in 0..<Execution.subscriptionPages {
            let page = try state.remoteSubscriptions(message, after: last, limit: limit)
            for subscription in page where try !body(subscription) { return }
            guard page.count == limit, let next = page.last else { return }
            last = next.key
        }
    }

    /// The other group says whether somebody was there. It tells the group that sent the message, even if the slot has
    /// moved since.
    ///
    /// - Parameter mayOffer: false if offering it to somebody else ended the server.
    func messageTaken(_ key: Key, by taker: Key?, ended: Key?, mayOffer: Bool) throws {
        guard let delivery = try state.rows(MessageDeliveryRecord.self).get(key) else { return }
        try emit(MessageArrived(key))
        if let ended { try tellSlot(.waitsNoMore(ended, delivery.message.slot)) }
        if let taker { return try answerCorrelation(delivery, with: taker) }
        let refusal = Answer.rejected(.nobodyWaits(for: delivery.message))
        guard mayOffer else { return try giveUpCorrelation(delivery, answering: refusal) }
        guard let run = try elsewhere(delivery.message.slot) else { return try offerAgain(delivery) }
        if let request = delivery.awaitingRequest, try isAwaited(request) {
            // Nobody has had it, so the whole request can begin anew where the slot is.
            return try giveUpCorrelation(delivery, answering: .content(Answer.Redirection(to: run.group)))
        }
        var returned = delivery
        returned.remoteSubscriptionKey = Key(0)
        returned.awaitingRequest = nil
        try tellSlot(.returned(returned))
    }

    /// A message has found nobody: the next one gets it. Without one it starts an instance, or is kept as before.
    func offerAgain(_ delivery: MessageDeliveryRecord) throws {
        let message = delivery.message
        if let instance = try correlateHere(message, to: delivery.processID) {
            return try answerCorrelation(delivery, with: instance)
        }
        var isSent = false
        try eachRemote(message, after: delivery.remoteSubscriptionKey) { subscription in
            guard subscription.processID.hasSameBytes(as: delivery.processID) else { return true }
            try send(message, to: subscription, for: delivery.awaitingRequest)
            isSent = true
            return false
        }
        if isSent { return }
        if let instance = try startInstance(of: delivery.processID, with: message) {
            return try answerCorrelation(delivery, with: instance)
        }
        if let kept = try state.message(publishedAs: message.key) {
            try emit(MessageReturned(key: kept.key, processID: delivery.processID))
            try mirrorMessage(kept)
        }
        try giveUpCorrelation(delivery, answering: .rejected(.nobodyWaits(for: message)))
    }

    /// Nobody has taken the message, unless others are still asked.
    private func giveUpCorrelation(_ delivery: MessageDeliveryRecord, answering answer: Answer) throws {
        guard let request = delivery.awaitingRequest, try !state.isUnderWay(delivery.messageKey), try isAwaited(request)
        else { return }
        var receipt = Receipt.correlation(message: delivery.messageKey, processInstance: Receipt.nobody)
        if request.lane != .client, let target = answer.as(Answer.Redirection.self)?.group {
            receipt = .redirection(to: target)
        }
        try settle(request, as: receipt, answering: answer)
    }

    /// The first who takes a message is the answer; a repetition of the request gets the same.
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
        if let slot { try tellSlot(.receipt(RequestAnswered(known), slot)) }
    }

    /// Whether a correlation has no answer yet. Of a server alone nobody repeats a request, so it keeps no receipts; an
    /// answer that nobody waits for any more does no harm.
    private func isAwaited(_ request: RequestID) throws -> Bool {
        guard let known = try state.answeredRequest(request) else { return request.lane == .local }
        return known.receipt.correlation?.processInstance == Receipt.undecided
    }
}

extension MessageDeliveryRecord {
    /// As far as it is needed to give it to somebody.
    fileprivate var message: MessageRecord {
        MessageRecord(
            key: messageKey,
            name: messageName,
            correlationKey: correlationKey,
            variables: variables,
            tenantID: tenantID
        )
    }
}

extension Rejection {
    static func nobodyWaits(for message: MessageRecord) -> Rejection {
        Rejection(
            .notFound,
            "Expected something that waits for message '\(message.name)' with correlation key "
                + "'\(message.correlationKey)', but there is nothing"
        )
    }
}
