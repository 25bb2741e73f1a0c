import BPMNModel

/// Compensation events, their handlers, and transactions.
extension ModelBuilder {
    mutating func readCompensationEvent(_ context: inout ElementContext, _ node: Int) {
        var definition = CompensationDefinition()
        if context.element.kind.isThrowing {
            self.refuseOutputs(of: context)
            definition.activityID = self.reference("activityRef", of: node)
            if !self.flag("waitForCompletion", of: node, default: true) {
                self.report(
                    .compensationWait,
                    at: node,
                    "A compensation event must wait for its handlers, but this one has waitForCompletion=\"false\".",
                    advice: "Remove the attribute."
                )
            }
        }
        context.element.event = .compensation(definition)
    }

    /// Finds the handlers of compensation events, and checks what they and transactions need. Runs when flows and
    /// boundary events are linked.
    mutating func linkCompensations() {
        for index in self.draft.elements.indices {
            switch (self.draft.elements[index].event, self.draft.elements[index].kind) {
            case (.compensation, .boundaryEvent): self.linkHandler(of: index)
            case (.compensation, .startEvent): self.checkCompensationStart(index)
            case (.cancel, .boundaryEvent): self.checkCancelBoundary(index)
            case (.cancel, _): self.checkCancelEnd(index)
            default: break
            }
        }
        for index in self.draft.elements.indices where self.draft.elements[index].kind != .boundaryEvent {
            guard case .compensation(let definition) = self.draft.elements[index].event else { continue }
            if let activity = definition.activityID { self.checkCompensated(activity, by: index) }
        }
        for index in self.draft.elements.indices where self.draft.elements[index].isForCompensation {
            self.checkHandler(index)
        }
    }

    private mutating func linkHandler(of event: Int) {
        let element = self.draft.elements[event]
        let targets = self.draft.associations.filter { self.reference("sourceRef", of: $0) == element.id }
            .compactMap { self.reference("targetRef", of: $0) }
        let handlers = targets.filter { id in
            guard let index = self.draft.elementIndexByID[id] else { return false }
            let handler = self.draft.elements[index]
            return handler.isForCompensation && handler.parent == element.parent
        }
        if targets.contains(where: { self.draft.refusedIDs.contains($0) }) { return }
        let others = element.attachedTo.map { self.draft.elements[$0].boundaryEvents.filter { $0 < event } } ?? []
        let isSecond = others.contains { if case .compensation = self.draft.elements[$0].event { true } else { false } }
        if handlers.count == 1, element.outgoing.isEmpty, !isSecond {
            self.draft.elements[event].event = .compensation(CompensationDefinition(handlerID: handlers[0]))
            return
        }
        let got =
            isSecond
            ? "a second event" : element.outgoing.isEmpty ? "\(handlers.count) handlers" : "an outgoing sequence flow"
        self.report(
            .compensationHandler,
            at: self.draft.elementNodes[event],
            "An activity takes one compensation event, with an association to one activity of the same scope that is "
                + "for compensation. This has \(got).",
            advice: "Connect the event with the activity that undoes the work."
        )
    }

    /// A handler must be an activity without incoming or outgoing flows.
    private mutating func checkHandler(_ index: Int) {
        let element = self.draft.elements[index]
        if element.kind.isActivity, element.incoming.isEmpty, element.outgoing.isEmpty { return }
        self.report(
            .compensationHandler,
            at: self.draft.elementNodes[index],
            "A compensation handler must be an activity without sequence flows, but this is \(element.kind.phrase) "
                + "with \(element.incoming.count + element.outgoing.count).",
            advice: "Connect it with the compensation event by an association only."
        )
    }

    private mutating func checkCompensated(_ id: String, by event: Int) {
        if self.draft.refusedIDs.contains(id) { return }
        var scope = self.draft.elements[event].parent
        // An event sub-process compensates the scope around it.
        if let index = scope, self.draft.elements[index].kind == .eventSubProcess {
            scope = self.draft.elements[index].parent
        }
        let activity = self.draft.elementIndexByID[id]
        let isCompensable = activity.map { !self.compensationEvents(of: $0).isEmpty } ?? false
        if isCompensable, activity.map({ self.draft.elements[$0].parent }) == scope { return }
        self.report(
            .compensationActivity,
            at: self.draft.elementNodes[event],
            "'activityRef' names \(quoted(id)), which is not an activity of the same scope with a compensation event.",
            advice: "Choose such an activity, or none to undo everything in the scope."
        )
    }

    /// An activity's compensation events: boundary events, and start events of its event sub-processes.
    private func compensationEvents(of activity: Int) -> [Int] {
        let elements = self.draft.elements
        let inside = elements[activity].children.filter { elements[$0].kind == .eventSubProcess }
            .flatMap { elements[$0].children }.filter { elements[$0].kind == .startEvent }
        return (elements[activity].boundaryEvents + inside).filter {
            if case .compensation? = elements[$0].event { true } else { false }
        }
    }

    /// A compensation start event compensates the enclosing sub-process after that has completed.
    private mutating func checkCompensationStart(_ index: Int) {
        let handler = self.draft.elements[index].parent ?? 0
        let scope = self.draft.elements[handler].parent ?? 0
        let kind = self.draft.elements[scope].kind
        let got: String
        if !kind.isActivity {
            got = "one in \(kind.phrase)"
        } else if self.compensationEvents(of: scope).first != index {
            got = "another event that undoes \(quoted(self.draft.elements[scope].id))"
        } else {
            return
        }
        self.report(
            .compensationHandler,
            at: self.draft.elementNodes[index],
            "An event sub-process for compensation must be the only one, and inside a sub-process. This is \(got).",
            advice: "Undo activities one by one, with a compensation event on each."
        )
    }

    private mutating func checkCancelBoundary(_ index: Int) {
        let element = self.draft.elements[index]
        guard let host = element.attachedTo else { return }
        if self.draft.elements[host].isTransaction, element.isInterrupting { return }
        self.report(
            .cancelOutsideTransaction,
            at: self.draft.elementNodes[index],
            "A cancel boundary event must interrupt and be on a transaction, but this one is on "
                + "\(self.draft.elements[host].kind.phrase) with cancelActivity=\"\(element.isInterrupting)\".",
            advice: "Attach it to a transaction sub-process, or choose another kind of event."
        )
    }

    private mutating func checkCancelEnd(_ index: Int) {
        let scope = self.draft.elements[index].parent ?? 0
        guard self.draft.elements[scope].isTransaction else {
            return self.report(
                .cancelOutsideTransaction,
                at: self.draft.elementNodes[index],
                "A cancel end event must be directly inside a transaction, but this one is in "
                    + "\(self.draft.elements[scope].kind.phrase).",
                advice: "Make the sub-process a transaction, or choose another kind of end event."
            )
        }
        let events = self.draft.elements[scope].boundaryEvents
        if events.filter({ self.draft.elements[$0].event == .cancel }).count == 1 { return }
        self.report(
            .cancelNotCaught,
            at: self.draft.elementNodes[index],
            "The transaction \(quoted(self.draft.elements[scope].id)) needs one cancel boundary event, but has "
                + "\(events.filter { self.draft.elements[$0].event == .cancel }.count).",
            advice: "Attach a cancel event to the transaction: there the process goes on when it is undone."
        )
    }
}
