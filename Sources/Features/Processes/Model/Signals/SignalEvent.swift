import BPMNModel
import Basics
import FEEL
import Records

/// Waits for a signal, starts instances by one, or broadcasts one to all current subscriptions. Nothing is buffered.
struct SignalEvent: AwaitedEvent, ResumableEvent {
    typealias Subscription = SignalSubscriptionRecord
    static let number: UInt8 = 2
    /// A thrown signal is delivered even if its thrower is suspended.
    static let restsWithInstance = false

    let definition: SignalDefinition

    private func signalName(at active: ActiveElement, chain: [Key], in execution: Execution) throws -> String {
        try execution.expressions.evaluateString(definition.name, "the signal name", in: active, chain: chain)
    }

    func prepare(
        _ element: Element,
        for active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedTrigger? {
        let name = try signalName(at: active, chain: chain, in: execution)
        return { host in
            try execution.emit(
                SignalSubscriptionOpened(
                    SignalSubscriptionRecord(
                        key: execution.newKey(),
                        signalName: name,
                        processInstanceKey: host.instance.key,
                        elementInstanceKey: host.key,
                        definitionKey: host.instance.record.definitionKey,
                        processID: host.model.id,
                        elementID: element.id,
                        isInterrupting: element.isInterrupting,
                        tenantID: host.instance.record.tenantID
                    )
                )
            )
        }
    }

    /// Sends the element's local variables, and continues without waiting for delivery.
    func throwEvent(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        let name = try signalName(at: active, chain: chain, in: execution)
        let instance = active.instance.record
        let variables = try execution.variables.visibleLocals(of: active)
        try execution.lifecycle.complete(active)
        _ = try execution.signals.broadcastSignal(name, variables, tenantID: instance.tenantID, from: instance.key)
    }

    func prepareBeside(
        _ active: ActiveElement,
        bringing variables: VariableDocument,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedThrow? {
        let name = try signalName(at: active, chain: chain, in: execution)
        let instance = active.instance.record
        return {
            _ = try execution.signals.broadcastSignal(name, variables, tenantID: instance.tenantID, from: instance.key)
        }
    }

    func prepareStart(
        _ element: Element,
        of process: CompiledProcess,
        in execution: Execution
    ) throws -> PreparedStart? {
        let name = try execution.expressions.evaluateStaticString(
            definition.name,
            "a signal name",
            at: element,
            of: process
        )
        return { definition, _ in
            try execution.emit(
                SignalSubscriptionOpened(
                    SignalSubscriptionRecord(
                        key: execution.newKey(),
                        signalName: name,
                        definitionKey: definition.key,
                        processID: definition.processID,
                        elementID: element.id,
                        tenantID: definition.tenantID
                    )
                )
            )
        }
    }

    static func closeStarts(of definition: Key, in execution: Execution) throws -> [TextID: Key] {
        for subscription in try execution.state.startSignalSubscriptions(definitionKey: definition) {
            try execution.emit(SignalSubscriptionClosed(subscription.key))
        }
        return [:]
    }

    static func resume(_ key: Key, in execution: Execution) throws { try execution.signals.deliverSignal(key) }

    static func instance(ofResumed key: Key, in execution: Execution) throws -> Key? {
        try execution.state.signal(key)?.instanceKey
    }

    static func payer(ofResumed key: Key, in execution: Execution) throws -> Key? {
        try execution.state.signal(key)?.originKey
    }
}

/// Broadcasts and delivers signals.
struct Signals: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, UsesLifecycle, UsesMessages, UsesMessageWaits,
    UsesRemoteStarts, UsesTransfers, UsesTriggers
{
    let core: Core<Self>

    /// Broadcasts a signal to the current subscriptions, in this command or in later batches.
    ///
    /// - Parameter instance: the thrower; nil for a client.
    func broadcastSignal(
        _ name: String,
        _ variables: VariableDocument,
        tenantID: String,
        from instance: Key?
    ) throws -> Key {
        let signal = SignalRecord(
            key: newKey(),
            name: name,
            variables: variables,
            tenantID: tenantID,
            instanceKey: instance,
            originKey: try instance.map { try origin(of: self.instance($0).record.rootInstanceKey) },
            sentBy: try instance.map { try self.instance($0).record.startedBy } ?? transaction.caller
        )
        try passOn(signal, from: group)
        return signal.key
    }

    /// Delivers a signal from another group to the subscriptions that exist when it arrives.
    func takeOver(_ signal: SignalRecord, from source: GroupID) throws {
        var signal = signal
        signal.key = newKey()
        signal.reached = Key(0)
        signal.instanceKey = nil
        if group != EngineGroups.instances { return try deliver(signal) }
        try passOn(signal, from: source)
    }

    /// Forwards a signal to all groups, through the first group of instances. The source group does not get it back, or
    /// the thrower would catch it if it next waited for the same signal.
    private func passOn(_ signal: SignalRecord, from source: GroupID) throws {
        let others = try group == EngineGroups.instances ? state.instanceGroups() : [EngineGroups.instances]
        for other in others where other != group && other != source { try transfers.send(other, .signal(signal)) }
        try deliver(signal)
    }

    private func deliver(_ signal: SignalRecord) throws {
        var signal = signal
        // An origin in another group cannot be charged here; its own group charges it.
        if signal.originKey?.group != group { signal.originKey = nil }
        try emit(SignalBroadcast(signal))
        enqueue(.resume(event: SignalEvent.number, signal.key))
    }

    /// Triggers some of the subscriptions that existed at the broadcast, and the rest in a further step. Keys only
    /// grow, so later subscriptions have a greater key than the signal.
    func deliverSignal(_ key: Key) throws {
        guard let signal = try state.signal(key) else { return }
        let limit = environment.limits.subscriptionsPerMessage
        let page = try state.signalSubscriptions(
            name: signal.name,
            tenantID: signal.tenantID,
            after: signal.reached,
            limit: limit
        )
        let waiting = page.prefix { $0.key < key }
        for subscription in waiting {
            // An earlier one may have closed it.
            guard try state.signalSubscription(subscription.key) != nil else { continue }
            try trigger(subscription, with: signal)
        }
        guard waiting.count == limit, let last = waiting.last else { return try emit(SignalDelivered(key)) }
        try emit(SignalReached(key: key, subscription: last.key))
        enqueue(.resume(event: SignalEvent.number, key))
    }

    private func trigger(_ subscription: SignalSubscriptionRecord, with signal: SignalRecord) throws {
        guard let elementInstance = subscription.elementInstanceKey, let instance = subscription.processInstanceKey
        else {
            return try remoteStarts.startAnywhere(subscription.definitionKey, at: subscription.elementID, with: signal)
        }
        let variables = signal.variables
        guard try messages.isRunnable(instance) else { return try keep(variables, for: subscription, of: instance) }
        if subscription.isInterrupting { try emit(SignalSubscriptionClosed(subscription.key)) }
        let (id, part) = (subscription.elementID, subscription.key)
        if try messageWaits.postponesTrigger(id, host: elementInstance, variables: variables, part: part) { return }
        try triggers.trigger(id, host: elementInstance, variables: variables, part: part)
    }

    /// Keeps a signal for a suspended instance, if the operator has asked for that.
    private func keep(_ variables: VariableDocument, for waiting: SignalSubscriptionRecord, of instance: Key) throws {
        guard var suspension = try state.rows(SuspensionRecord.self).get(instance), suspension.signalsLeft > 0 else {
            return
        }
        suspension.signalsLeft -= 1
        try emit(SuspensionChanged(suspension))
        let signal = SignalRecord(
            key: newKey(),
            name: waiting.signalName,
            variables: variables,
            tenantID: waiting.tenantID,
            reached: waiting.key
        )
        try emit(SignalKept(signal))
        let step = Step.resume(event: KeptSignal.number, signal.key)
        try emit(InputHeld(HeldInputRecord(key: newKey(), processInstanceKey: instance, steps: [step])))
    }

    fileprivate func deliverKeptSignal(_ key: Key) throws {
        guard let signal = try state.signal(key) else { return }
        try emit(SignalDelivered(key))
        guard let subscription = try state.signalSubscription(signal.reached),
            let host = subscription.elementInstanceKey,
            try !lifecycle.isEnding(try scopeChain(try located(host).record))
        else { return }
        try allowWork(forInputs: 1, of: try located(host).instance)
        try trigger(subscription, with: signal)
    }
}

/// A signal that came while an instance was suspended.
struct KeptSignal: Resumable {
    static let number: UInt8 = 91

    static func resume(_ key: Key, in execution: Execution) throws { try execution.signals.deliverKeptSignal(key) }

    static func instance(ofResumed key: Key, in execution: Execution) throws -> Key? {
        guard let signal = try execution.state.signal(key) else { return nil }
        return try execution.state.signalSubscription(signal.reached)?.processInstanceKey
    }
}

extension SignalSubscriptionRecord: EventSubscription {
    typealias Opened = SignalSubscriptionOpened

    var closed: any EventKind { SignalSubscriptionClosed(key) }

    mutating func move(to event: Element, of host: ActiveElement) {
        elementID = event.id
        definitionKey = host.instance.record.definitionKey
        processID = host.model.id
        isInterrupting = event.isInterrupting
    }
}
