import BPMNModel
import Records

/// How a kind of event definition is caught, is thrown, and starts instances. Common behaviour (mappings, leaving,
/// interrupting) is elsewhere. To add a kind: one file, one row in the table.
protocol EventBehavior: Sendable {
    /// Evaluates what the event at `element` waits for, as `active` sees it, before anything is written.
    ///
    /// - Returns: a closure that opens the subscription; nil for an event that is looked up when it is thrown.
    func prepare(
        _ element: Element,
        for active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedTrigger?

    /// Throws the event. Evaluates first, then emits.
    func throwEvent(_ active: ActiveElement, chain: [Key], in execution: Execution) throws

    /// Evaluates an additional event, thrown by an element instance that continues independently of it.
    ///
    /// - Returns: a closure that throws it; nil for an event that cannot be thrown this way.
    func prepareBeside(
        _ active: ActiveElement,
        bringing variables: VariableDocument,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedThrow?

    /// Ends the enclosing scope after the event has been left, for the kinds that do so.
    func endScope(of active: ActiveElement, in execution: Execution) throws

    /// Evaluates the start subscription of `element`, without any variables.
    func prepareStart(_ element: Element, of process: CompiledProcess, in execution: Execution) throws -> PreparedStart?
}

/// A kind of event that defers work to a later step.
protocol ResumableEvent: EventBehavior, Resumable {}

/// Work that is deferred to a later step.
protocol Resumable: Sendable {
    /// Identifies the kind in stored steps. It must never change.
    static var number: UInt8 { get }

    /// Continues the work with this key, which may no longer exist.
    static func resume(_ key: Key, in execution: Execution) throws

    /// The work's process instance; nil if it is gone or there is none.
    static func instance(ofResumed key: Key, in execution: Execution) throws -> Key?

    /// The root whose budget pays; nil for that of the instance.
    static func payer(ofResumed key: Key, in execution: Execution) throws -> Key?

    /// Whether the work is held while its instance is suspended.
    static var restsWithInstance: Bool { get }
}

extension Resumable {
    static var restsWithInstance: Bool { true }
    static func payer(ofResumed key: Key, in execution: Execution) throws -> Key? { nil }
}

/// Opens a subscription for an element instance.
typealias PreparedTrigger = (_ host: ActiveElement) throws -> Void

/// Throws an event whose name or code is known.
typealias PreparedThrow = () throws -> Void

/// Opens a start subscription of a definition. `known` has the keys of the previous version's subscriptions.
typealias PreparedStart = (_ definition: DefinitionRecord, _ known: [TextID: Key]) throws -> Void

extension EventBehavior {
    func prepare(
        _ element: Element,
        for active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedTrigger? { nil }

    /// By a job worker, if the element has a job.
    func throwEvent(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        try execution.triggers.throwByJob(active, chain: chain)
    }

    func prepareBeside(
        _ active: ActiveElement,
        bringing variables: VariableDocument,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedThrow? { nil }

    func endScope(of active: ActiveElement, in execution: Execution) throws {}

    func prepareStart(
        _ element: Element,
        of process: CompiledProcess,
        in execution: Execution
    ) throws -> PreparedStart? { nil }
}

enum EventBehaviors {
    /// One row per kind.
    static func behavior(of definition: EventDefinition) -> any EventBehavior {
        switch definition {
        case .message(let message): MessageEvent(definition: message)
        case .timer(let timer): TimerEvent(definition: timer)
        case .signal(let signal): SignalEvent(definition: signal)
        case .error(let error): ErrorEvent(definition: error)
        case .compensation(let compensation): CompensationEvent(definition: compensation)
        case .cancel: CancelEvent()
        case .escalation(let escalation): EscalationEvent(definition: escalation)
        case .link: LinkEvent()
        case .conditional(let condition): ConditionalEvent(definition: condition)
        case .multiple(let multiple): MultipleEvent(parts: multiple.parts.map { behavior(of: $0) })
        case .terminate: TerminateEvent()
        }
    }

    /// The kinds that subscribe, in the order in which their subscriptions are opened and closed.
    static let waiting: [any AwaitedEvent.Type] = [
        MessageEvent.self, SignalEvent.self, TimerEvent.self, ConditionalEvent.self, MultipleEvent.self,
    ]

    /// The other kinds of deferred work.
    private static let otherResumables: [any Resumable.Type] = [
        LoopBehavior.self, CompensationEvent.self, VariableChanges.self, KeptSignal.self, HeldReport.self,
    ]

    static let resumable = {
        let kinds = waiting.compactMap { $0 as? any Resumable.Type } + otherResumables
        precondition(Set(kinds.map { $0.number }) == Step.resumableEvents, "Update Step.resumableEvents")
        return Dictionary(uniqueKeysWithValues: kinds.map { ($0.number, $0) })
    }()
}

extension Element {
    /// What the element waits for or throws.
    var eventBehavior: (any EventBehavior)? {
        event.map { EventBehaviors.behavior(of: $0) } ?? message.map { MessageEvent(definition: $0) }
    }
}

extension CompiledProcess {
    /// The events that an element's instances of this kind subscribe to, including boundary events and event
    /// sub-processes.
    func awaitedEvents(of index: Int, as kind: ElementKind) -> [Int] {
        let element = self[index, as: kind]
        // A wrapper such as a loop body has the sub-process's index, but not its event sub-processes.
        let inside = kind.traits.role == .wrapper ? [] : eventSubProcessStarts[index] ?? []
        switch element.kind {
        case .intermediateCatchEvent, .receiveTask: return element.boundaryEvents + [index]
        // The timer of a service node's deadline or broker.
        case .serviceTask where element.event != nil, .multiInstanceBody where model.elements[index].event != nil:
            return element.boundaryEvents + [index]
        case .startEvent where element.parent == 0 && element.waitsForAll: return [index]
        case .eventBasedGateway: return element.boundaryEvents + element.outgoing.map { model.flows[$0].target }
        default: return element.boundaryEvents + inside
        }
    }
}

extension Triggers {
    /// Evaluates what the given events wait for, as `active` sees it.
    func prepareTriggers(_ events: [Int], for active: ActiveElement, chain: [Key]) throws -> [PreparedTrigger] {
        try events.compactMap { index in
            let element = active.model.elements[index]
            return try element.eventBehavior?.prepare(element, for: active, chain: chain, in: execution)
        }
    }

    /// Opens the prepared subscriptions for `active`.
    func openTriggers(_ triggers: [PreparedTrigger], for active: ActiveElement) throws {
        for trigger in triggers { try trigger(active) }
    }

    /// Closes an element instance's subscriptions.
    func closeTriggers(of active: ActiveElement) throws {
        let events = active.instance.process.awaitedEvents(of: active.index, as: active.record.kind)
        try closeTriggers(events, of: active) { _ in true }
    }

    /// Closes an element instance's subscriptions to these events.
    func closeTriggers(_ events: [Int], of active: ActiveElement) throws {
        let ids = events.map { active.model.elements[$0].id }
        try closeTriggers(events, of: active) { ids.contains($0) }
    }

    private func closeTriggers(_ events: [Int], of active: ActiveElement, _ isMeant: (String) -> Bool) throws {
        guard !events.isEmpty else { return }
        var kinds = Set(
            events.flatMap { active.model.elements[$0].eventBehaviors.map { ObjectIdentifier(type(of: $0)) } }
        )
        if events.contains(where: { active.model.elements[$0].waitsForAll }) {
            kinds.insert(ObjectIdentifier(MultipleEvent.self))
        }
        for kind in EventBehaviors.waiting where kinds.contains(ObjectIdentifier(kind)) {
            try kind.close(active.key, isMeant, in: execution)
        }
    }

    /// Activates the event's job if it has one, and otherwise completes the event.
    func throwByJob(_ active: ActiveElement, chain: [Key]) throws {
        if let job = active.element.job {
            try jobs.activateJob(active, definition: job, chain: chain)
        } else {
            try lifecycle.complete(active)
        }
    }
}
