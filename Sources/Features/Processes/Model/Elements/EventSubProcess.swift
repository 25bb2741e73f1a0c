import BPMNModel

/// Event sub-processes. Their start event has happened when they are activated.
struct EventSubProcessBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        var active = active
        let triggers = try execution.triggers.prepareTriggers(active.attachedEvents, for: active, chain: chain)
        try execution.lifecycle.enterActivated(&active)
        try execution.triggers.openTriggers(triggers, for: active)
        let events = try execution.state.activeChildren(
            scope: active.key,
            processInstance: active.instance.key,
            limit: 1
        )
        for event in events { execution.enqueue(.complete(event.key)) }
    }
}

extension Triggers {
    /// Starts an event sub-process in `scope`. An interrupting one first terminates everything else in the scope, and
    /// is then the only thing that runs there.
    func startEventSubProcess(_ start: Int, in scope: ActiveElement, variables: VariableDocument) throws {
        guard scope.record.letsInsideGoOn else { return }
        guard let index = scope.model.elements[start].parent else {
            throw ExecutionFault("'\(scope.model.elements[start].id)' is not in an event sub-process")
        }
        var handler = lifecycle.newElement(index, scope: scope.key, instance: scope.instance, consumedFlows: 0)
        try emit(ElementEntered(record: handler.record, consumedFlows: 0, takenFlows: []))
        handler.isNew = false
        if let name = handler.reportedVariable { try self.variables.setLocal(name, Array("null".utf8), of: handler) }
        var event = lifecycle.newElement(start, scope: handler.key, instance: scope.instance, consumedFlows: 0)
        try lifecycle.enterActivated(&event)
        // The event's variables are local to the event sub-process, or to the event if it has mappings.
        let reader = event.element.outputMappings.isEmpty ? handler : event
        try self.variables.setAllLocal(variables, of: reader)
        guard event.element.isInterrupting else { return try lifecycle.activate(handler) }
        try closeTriggers(scope.eventSubProcessStarts, of: scope)
        try emit(ElementInterrupted(key: scope.key, interruptor: handler.key))
        if scope.record.kind == .adHocSubProcess { try lifecycle.dropWork(of: scope.record) }
        try lifecycle.dropFlows(of: scope.record, instance: scope.instance)
        enqueue(.terminateChildren(scope: scope.key))
    }

    /// Lets a scope that an event sub-process has interrupted run again, because a client activates something in it.
    func endInterruption(of key: Key) throws {
        guard let handlerKey = try state.elementInstance(key)?.interruptedBy else { return }
        let handler = try located(handlerKey)
        if handler.record.state == .activating, handler.record.incidentKey == nil, handler.record.waitsFor == nil {
            throw Rejection(
                .invalidState,
                "Event sub-process '\(handler.element.id)' is still terminating the other elements of its scope. Try "
                    + "again when it has started"
            )
        }
        try emit(InterruptionEnded(key: key))
        let scope = try located(key)
        // The timer or condition that caused the interruption would cause the next one at once.
        let starts = scope.eventSubProcessStarts.filter { start in
            let event = scope.model.elements[start]
            return event.parent != handler.index
                || !event.eventBehaviors.contains { $0 is TimerEvent || $0 is ConditionalEvent }
        }
        do {
            try openTriggers(prepareTriggers(starts, for: scope, chain: scopeChain(scope.record)), for: scope)
        } catch let failure as StepFailure {
            throw Rejection(
                .invalidArgument,
                "The event sub-processes of '\(scope.element.id)' cannot wait for their events again: "
                    + failure.message
            )
        }
    }
}
