import Basics
import Records

/// Fetches buffered messages from another group, in the step in which one group would take them from its own buffer.
struct MessageLookups: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, UsesMessageDeliveries, UsesMessages,
    UsesMessageWaits, UsesReplies, UsesSlots, UsesTransfers
{
    /// For how long after its first publication a new leader keeps messages without a time to live, and for how long
    /// it keeps each, in milliseconds.
    private static let missedWindow: Int64 = 15_000
    static let missedLifetime: Int64 = 30_000
    /// A larger message might not fit into its entry twice.
    private static let missedBytes = 256 << 10

    let core: Core<Self>

    // MARK: In the instance's group

    /// It is a subscription's turn to take buffered messages.
    ///
    /// - Returns: false if they are in this group, so that the caller takes them.
    func lookUp(for subscription: SubscriptionRecord) throws -> Bool {
        if let known = try state.lookup(ofSubscription: subscription.key) {
            try close(known)
            if known.state != .open, known.oldestMessageKey == nil { return true }
        }
        let instance = try instance(subscription.processInstanceKey)
        if instance.isSuspended { return true }
        guard try ask(.take, for: subscription) else {
            try messageDeliveries.announce(subscription, isNew: false)
            return false
        }
        let root = instance.record.rootInstanceKey
        guard try messageWaits.holdsSteps(ofTree: root) else { return true }
        for case .resume(MessageEvent.number, let key) in pendingSteps {
            guard let next = try state.subscription(key), try messageWaits.root(of: next.processInstanceKey) == root,
                try state.lookup(ofSubscription: key) == nil
            else { continue }
            try ask(.peek, for: next)
        }
        return true
    }

    /// Asks which messages have arrived for a resumed instance, so that it takes them in the order of their arrival.
    func peek(afterSuspension subscriptions: [SubscriptionRecord]) throws {
        guard order != nil else { return }
        for subscription in subscriptions.sorted(by: { $0.key < $1.key }).prefix(environment.limits.stepsPerCommand) {
            if let known = try state.lookup(ofSubscription: subscription.key) {
                if known.state == .open { continue }
                try close(known)
            }
            try ask(.resumption, for: subscription)
        }
    }

    /// - Returns: false if the slot is served here.
    @discardableResult
    private func ask(_ purpose: MessageLookupRecord.Purpose, for subscription: SubscriptionRecord) throws -> Bool {
        let slot = Slot(of: subscription.correlationKey, tenantID: subscription.tenantID)
        guard let run = try slots.elsewhere(slot) else { return false }
        let root = try messageWaits.root(of: subscription.processInstanceKey)
        var lookup = MessageLookupRecord(
            key: newKey(),
            subscriptionKey: subscription.key,
            processInstanceKey: subscription.processInstanceKey,
            rootInstanceKey: root,
            elementID: subscription.elementID,
            messageName: subscription.messageName,
            correlationKey: subscription.correlationKey,
            tenantID: subscription.tenantID,
            processID: subscription.processID,
            isInterrupting: subscription.isInterrupting,
            purpose: purpose,
            group: run.group,
            since: now,
            isLate: try replies.isStalled(run.group)
        )
        if let previous = order?.answered[root] {
            lookup.rounds = min(previous.rounds, .max - 1) + 1
            if previous.isLate(at: now, environment.limits) {
                lookup.isLate = true
                lookup.since = previous.since
            }
        }
        try emit(MessageLookupOpened(lookup))
        messageWaits.noteLookups(ofTree: root)
        // What a modification has activated must not run past a buffered message either.
        order?.exempt.remove(root)
        try send(lookup, for: subscription, mayAct: true)
        return true
    }

    /// The stored row names the process, for searches. The slot needs the recipient.
    private func send(_ lookup: MessageLookupRecord, for subscription: SubscriptionRecord?, mayAct: Bool) throws {
        var question = lookup
        question.processID = subscription?.recipient ?? lookup.processID
        try slots.updateSlot(.asks(question), mayAct: mayAct)
    }

    /// Repeats a lookup whose slot has moved, or that a recovery has lost.
    ///
    /// - Returns: false if there is none with this key.
    @discardableResult
    func askAgain(_ key: Key, mayAct: Bool = true) throws -> Bool {
        guard let lookup = try state.rows(MessageLookupRecord.self).get(key) else { return false }
        guard lookup.state == .open else { return true }
        let owner = try slots.elsewhere(lookup.slot)?.group ?? group
        if lookup.purpose == .resumption, mayAct {
            // A move gives messages new keys, so the former group's answers cannot be ordered with the owner's.
            for earlier in try state.lookups(ofTree: lookup.rootInstanceKey, .arrived, limit: .max)
            where earlier.group != owner && earlier.slot == lookup.slot {
                try reopen(earlier, at: owner, mayAct: true)
            }
        }
        try reopen(lookup, at: owner, mayAct: mayAct)
        return true
    }

    private func reopen(_ lookup: MessageLookupRecord, at owner: GroupID, mayAct: Bool) throws {
        var lookup = lookup
        // A migration may have changed it.
        let subscription = try state.subscription(lookup.subscriptionKey)
        lookup.processID = subscription?.processID ?? lookup.processID
        lookup.group = owner
        lookup.state = .open
        lookup.oldestMessageKey = nil
        try emit(MessageLookupChanged(lookup))
        messageWaits.noteLookups(ofTree: lookup.rootInstanceKey)
        try send(lookup, for: subscription, mayAct: mayAct)
    }

    /// A subscription has ended, so its tree no longer waits for its lookup.
    func drop(ofSubscription key: Key) throws {
        guard order != nil, let lookup = try state.lookup(ofSubscription: key) else { return }
        try close(lookup)
    }

    private func close(_ lookup: MessageLookupRecord) throws {
        try emit(MessageLookupClosed(lookup.key))
        if lookup.state == .open { messageWaits.noteLookups(ofTree: lookup.rootInstanceKey) }
    }

    /// - Parameter mayAct: false if this crashed the server. The messages then go back, and the instance goes on later.
    func receive(_ result: LookupResult, mayAct: Bool) throws {
        guard let order, var lookup = try state.rows(MessageLookupRecord.self).get(result.lookupKey),
            lookup.state == .open, let subscription = try state.subscription(lookup.subscriptionKey)
        else { return try giveBack(result, mayAct: mayAct) }
        let root = lookup.rootInstanceKey
        if try !mayAct || messageWaits.isQuarantined(subscription.processInstanceKey) { order.isCareful = true }
        if !result.messages.isEmpty { lookup.rounds = 0 }
        order.answered[root] = lookup
        guard lookup.purpose == .take else {
            lookup.oldestMessageKey = result.oldestMessageKey
            lookup.state = lookup.purpose == .resumption && result.oldestMessageKey != nil ? .arrived : .answered
            try emit(MessageLookupChanged(lookup))
            return messageWaits.noteLookups(ofTree: root)
        }
        try close(lookup)
        guard !result.messages.isEmpty else { return }
        let again = Step.resume(event: MessageEvent.number, subscription.key)
        guard !order.isCareful else {
            try giveBack(result, mayAct: mayAct)
            if !mayAct { try messageDeliveries.announce(subscription, isNew: false) }
            try messageWaits.releaseSteps(ofTree: root, after: mayAct ? [again] : [])
            return
        }
        // The steps that the messages cause come after those that were queued before.
        try messageWaits.releaseSteps(ofTree: root)
        for message in result.messages { try messages.trigger(subscription, with: message) }
        guard !subscription.isInterrupting else { return }
        count(furtherSteps: result.messages.count)
        try allowWork(forInputs: result.messages.count, of: try instance(subscription.processInstanceKey))
        if result.hasMore { enqueue(again) }
    }

    private func giveBack(_ result: LookupResult, mayAct: Bool) throws {
        for message in result.messages {
            let delivery = MessageDeliveryRecord(message, processID: result.processID)
            try slots.updateSlot(.returned(delivery), mayAct: mayAct)
        }
    }

    // MARK: In the slot's group

    /// Answers at once, whatever is in transit: buffered messages are older than all of that. The subscription gets
    /// published messages from the moment that no buffered one is left for it.
    func answer(_ lookup: MessageLookupRecord, mayAct: Bool) throws {
        var result = LookupResult(lookupKey: lookup.key, processID: lookup.processID)
        if mayAct { try findMessages(for: lookup, &result) }
        guard let source = lookup.key.group, source != group else {
            if let subscription = try state.subscription(lookup.subscriptionKey) {
                try messageDeliveries.announce(subscription, isNew: false)
            }
            return try receive(result, mayAct: mayAct)
        }
        let waits = result.oldestMessageKey == nil || lookup.purpose == .take && !lookup.isInterrupting
        // A known one keeps its place among the subscriptions of its process.
        if try waits && state.remoteSubscription(of: lookup.subscriptionKey) == nil {
            try messageDeliveries.openRemote(RemoteSubscriptionRecord(lookup.subscription), isNew: false)
        }
        try transfers.send(source, .slots(.found(result)))
    }

    private func findMessages(for lookup: MessageLookupRecord, _ result: inout LookupResult) throws {
        var wanted = lookup.subscription
        if lookup.purpose != .take { wanted.isInterrupting = true }
        var (kept, hasMore) = try messages.keptMessages(for: wanted)
        let missed = try oldestMissed(for: lookup)
        if let missed {
            kept.removeAll { $0.key > missed.key }
            hasMore = true
        }
        result.oldestMessageKey = kept.first?.key ?? missed?.key
        guard lookup.purpose == .take else { return }
        result.hasMore = hasMore
        for message in kept {
            try messages.markTaken(message, by: lookup.processID)
            result.messages.append(MessageDeliveryRecord(message, processID: lookup.processID).message)
        }
        guard kept.isEmpty, var missed else { return }
        missed.processIDs.append(lookup.processID)
        try emit(MissedMessageTaken(missed))
        result.messages = [missed.message]
    }

    // MARK: After an outage

    /// Keeps a message without a time to live if this group may just have come back.
    ///
    /// - Parameter processIDs: those that have it.
    func keepIfMissed(_ message: MessageRecord, besides processIDs: [String]) throws {
        guard order != nil else { return }
        let engine = try transaction.runtime(Engine.self)
        let first = engine.firstPublication ?? now
        engine.firstPublication = first
        guard now - first < Self.missedWindow, message.variables.byteCount <= Self.missedBytes else { return }
        let missed = MissedMessageRecord(
            key: message.key,
            name: message.name,
            correlationKey: message.correlationKey,
            tenantID: message.tenantID,
            variables: message.variables,
            publishedAt: now,
            processIDs: processIDs
        )
        try emit(MissedMessageKept(missed))
    }

    private func oldestMissed(for lookup: MessageLookupRecord) throws -> MissedMessageRecord? {
        guard lookup.isLate(at: now, environment.limits) else { return nil }
        let values = MessageCursors.Address(lookup.subscription).values
        return try state.rows(MissedMessageRecord.self).scan(MissedMessageRecord.name, values).first { missed in
            missed.publishedAt >= lookup.since && !missed.processIDs.contains(where: lookup.processID.sharesMessages)
        }
    }

    func removeMissed(limit: Int) throws {
        for missed in try state.rows(MissedMessageRecord.self).scan(limit: limit)
        where missed.publishedAt + Self.missedLifetime <= now {
            try emit(MissedMessageRemoved(missed.key))
        }
    }
}
