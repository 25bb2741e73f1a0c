import BPMNModel
import FEEL
import Records

/// Waits for a message, or starts instances by one. It is thrown by a job worker.
struct MessageEvent: AwaitedEvent, ResumableEvent {
    typealias Subscription = SubscriptionRecord
    static let number: UInt8 = 1
    /// Buffered messages are looked for again when the instance is resumed.
    static let restsWithInstance = false

    let definition: MessageDefinition

    func prepare(
        _ element: Element,
        for active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedTrigger? {
        let name = try execution.expressions.evaluateString(
            definition.name,
            "the message name",
            in: active,
            chain: chain
        )
        guard let keyExpression = definition.correlationKey else {
            throw StepFailure(
                type: .extractValue,
                message: "'\(element.id)' has no correlation key. Add one to its message"
            )
        }
        let correlationKey = try execution.expressions.evaluateCorrelationKey(keyExpression, in: active, chain: chain)
        return { host in
            let key = execution.newKey()
            var subscription = SubscriptionRecord(
                key: key,
                messageName: name,
                correlationKey: correlationKey,
                processInstanceKey: host.instance.key,
                elementInstanceKey: host.key,
                tenantID: host.instance.record.tenantID
            )
            subscription.move(to: element, of: host)
            try execution.emit(SubscriptionOpened(subscription))
            execution.enqueue(.resume(event: Self.number, key))
        }
    }

    /// Checks whether a buffered message matches a new subscription. The key may also be that of a turn in a queue,
    /// of a lookup, or of a tree with postponed events.
    static func resume(_ key: Key, in execution: Execution) throws {
        if try !execution.messages.takeTurn(key) { try execution.messages.correlateBuffered(key) }
    }

    static func instance(ofResumed key: Key, in execution: Execution) throws -> Key? {
        try execution.state.subscription(key)?.processInstanceKey
    }

    /// A subscription to the same message as in the previous version, or in a renamed process, keeps its key. The key
    /// records since when this message starts the process, and so which buffered messages may start it.
    func prepareStart(
        _ element: Element,
        of process: CompiledProcess,
        in execution: Execution
    ) throws -> PreparedStart? {
        let name = try execution.expressions.evaluateStaticString(
            definition.name,
            "a message name",
            at: element,
            of: process
        )
        return { definition, known in
            // Two start events may evaluate to the same name, but only one gets the key.
            let former = try known[TextID(name)].flatMap { key in
                try execution.state.rows(StartSubscriptionRecord.self).get(key) == nil ? key : nil
            }
            try execution.liftQuarantines(endingWith: QuarantineText.newStart(name))
            try execution.emit(
                StartSubscriptionOpened(
                    StartSubscriptionRecord(
                        key: former ?? execution.newKey(),
                        messageName: name,
                        definitionKey: definition.key,
                        processID: definition.processID,
                        elementID: element.id,
                        tenantID: definition.tenantID,
                        inheritedRecipient: definition.inheritedRecipient
                    )
                )
            )
        }
    }

    static func closeStarts(of definition: Key, in execution: Execution) throws -> [TextID: Key] {
        var known: [TextID: Key] = [:]
        for subscription in try execution.state.startSubscriptions(definitionKey: definition) {
            known[TextID(subscription.messageName)] = subscription.key
            try execution.emit(StartSubscriptionClosed(subscription.key))
        }
        return known
    }
}

extension SubscriptionRecord: EventSubscription {
    typealias Opened = SubscriptionOpened

    var closed: any EventKind { SubscriptionClosed(key) }

    func hasEnded(in execution: Execution) throws {
        guard try execution.slots.hasSlots() else { return }
        try execution.messageLookups.drop(ofSubscription: key)
        try execution.slots.updateSlot(.waitsNoMore(key, Slot(of: correlationKey, tenantID: tenantID)))
    }

    func hasMoved(in execution: Execution) throws {
        // It keeps its key, but may belong to another process now.
        execution.messageCursors[MessageCursors.Address(self)].waiters = [:]
        try execution.messageDeliveries.announce(self, isNew: false)
    }

    mutating func move(to event: Element, of host: ActiveElement) {
        elementID = event.id
        processID = host.model.id
        recipient = host.instance.record.recipient(in: host.instance.process.definition)
        isInterrupting = event.isInterrupting
    }
}
