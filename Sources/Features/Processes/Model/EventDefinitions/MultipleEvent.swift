import BPMNModel
import Records

/// Waits for the first of several events, or for all of them.
struct MultipleEvent: AwaitedEvent {
    /// Its parts have subscriptions of their own; its rows say which of them have happened.
    typealias Subscription = EventPartRecord

    let parts: [any EventBehavior]

    func prepare(
        _ element: Element,
        for active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedTrigger? {
        let prepared = try parts.compactMap { try $0.prepare(element, for: active, chain: chain, in: execution) }
        return { host in for open in prepared { try open(host) } }
    }

    static func closeStarts(of definition: Key, in execution: Execution) throws -> [TextID: Key] { [:] }
}

extension EventPartRecord: EventSubscription {
    typealias Opened = EventPartKept

    var closed: any EventKind { EventPartRemoved(key) }

    mutating func move(to event: Element, of host: ActiveElement) { elementID = event.id }
}

extension Element {
    /// The behaviour of each of the element's event definitions.
    var eventBehaviors: [any EventBehavior] {
        event?.parts.map { EventBehaviors.behavior(of: $0) } ?? eventBehavior.map { [$0] } ?? []
    }
}

extension Triggers {
    /// Notes that one part of a parallel multiple event has happened. If it happens again before the others, it counts
    /// once, with its latest variables.
    ///
    /// - Returns: the variables of all parts when this was the last one missing; otherwise nil.
    func gather(_ part: Key, of event: Element, host: Key, variables: VariableDocument) throws -> VariableDocument? {
        let kept = try state.rows(EventPartRecord.self).scan(EventPartRecord.element, [.key(host)])
            .filter { $0.elementID.hasSameBytes(as: event.id) }
        let others = kept.filter { $0.partKey != part }
        let isLast = others.count + 1 >= event.eventParts.count
        for row in kept where isLast || row.partKey == part { try emit(EventPartRemoved(row.key)) }
        guard isLast else {
            let row = EventPartRecord(
                key: newKey(),
                elementInstanceKey: host,
                elementID: event.id,
                partKey: part,
                variables: variables
            )
            try emit(EventPartKept(row))
            return nil
        }
        var names: Set<TextID> = []
        let entries = others.flatMap(\.variables.entries) + variables.entries
        let latest = entries.reversed().filter { names.insert(TextID($0.name)).inserted }
        return VariableDocument(Array(latest.reversed()))
    }

    /// The first message of a parallel multiple start event has created an instance. It stays at that event until the
    /// other messages have come with the same correlation key.
    func awaitOtherMessages(at start: Int, in root: ActiveElement, after first: MessageRecord) throws {
        var event = lifecycle.newElement(start, scope: root.key, instance: root.instance, consumedFlows: 0)
        let element = event.element
        var names = try state.startSubscriptions(definitionKey: root.instance.record.definitionKey)
            .filter { $0.elementID.hasSameBytes(as: element.id) }.map(\.messageName)
        if let place = names.firstIndex(where: { $0.hasSameBytes(as: first.name) }) { names.remove(at: place) }
        try lifecycle.enterActivated(&event)
        for name in names {
            let message = MessageDefinition(name: .literal(name), correlationKey: .literal(first.correlationKey))
            try MessageEvent(definition: message).prepare(element, for: event, chain: [root.key], in: execution)?(event)
        }
        // Event sub-processes wait from now on, and may need these variables.
        if element.outputMappings.isEmpty {
            let fitting = try dataTypes.holdingMisfits(of: first.variables, at: event, chain: [root.key])
            try variables.setAllLocal(fitting, of: root)
        } else {
            try variables.setAllLocal(first.variables, of: event)
        }
        try trigger(start, host: event, variables: VariableDocument())
    }
}
