import BPMNModel

/// Sequence flows and boundary events.
extension ModelBuilder {
    mutating func linkFlows() {
        for node in self.draft.unlinkedFlows where self.admitsFlow(at: node) {
            self.linkFlow(node)
        }
        for index in self.draft.elements.indices {
            self.linkDefaultFlow(of: index)
            if !self.isDeployed { self.checkListedFlows(of: index) }
        }
        for flow in self.draft.flows.indices {
            self.checkCondition(of: flow)
        }
        for index in self.draft.elements.indices where self.draft.elements[index].kind.isDeciding {
            if self.draft.elements[index].kind == .complexGateway { continue }
            self.checkConditions(ofGateway: index)
        }
    }

    private mutating func linkFlow(_ node: Int) {
        let id = self.identifier(of: node)
        let source = self.flowEnd("sourceRef", of: node)
        let condition = self.dropsCondition(of: node, from: source) ? nil : self.readCondition(of: node)
        let target = self.flowEnd("targetRef", of: node)
        guard let id, let source, let target else {
            for end in [source, target].compactMap({ $0 }) {
                self.draft.incompleteElements.insert(end)
            }
            id.map { _ = self.draft.refusedIDs.insert($0) }
            return
        }
        let flow = self.draft.flows.count
        self.draft.flows.append(SequenceFlow(id: id, source: source, target: target, condition: condition?.expression))
        self.draft.flowNodes.append(node)
        self.draft.conditionNodes[flow] = condition?.node
        self.draft.elements[source].outgoing.append(flow)
        self.draft.elements[target].incoming.append(flow)
        if self.draft.elements[source].parent != self.draft.elements[target].parent {
            self.report(
                .flowCrossesScope,
                at: node,
                "The flow from \(quoted(self.draft.elements[source].id)) to \(quoted(self.draft.elements[target].id)) "
                    + "crosses the border of a sub-process.",
                advice: "Leave a sub-process by its end or a boundary event."
            )
        }
    }

    private mutating func flowEnd(_ attribute: String, of node: Int) -> Int? {
        let reference = self.reference(attribute, of: node) ?? ""
        if let index = self.draft.elementIndexByID[reference], index > 0 { return index }
        if !self.draft.refusedIDs.contains(reference) {
            self.reportDangling(attribute, reference, kind: "a flow node of the same process", at: node)
        }
        return nil
    }

    /// The lists themselves have no meaning, but one that names nothing shows that a flow was lost, as in a merge.
    private mutating func checkListedFlows(of index: Int) {
        for side in ["incoming", "outgoing"] {
            for node in self.tree.children(of: self.draft.elementNodes[index], .bpmn, side) {
                let text = self.trimmedText(of: node).text
                guard let id = text.split(separator: ":").last.map(String.init), self.linesByID[id] == nil,
                    self.linesByID[text] == nil
                else { continue }
                self.report(
                    .danglingReference,
                    at: node,
                    "The \(side) flow \(quoted(id)) does not exist.",
                    advice: "Draw the flow again, or remove this '\(side)'."
                )
            }
        }
    }

    private mutating func readCondition(of node: Int) -> (expression: ModelExpression, node: Int)? {
        guard let child = self.tree.children(of: node, .bpmn, "conditionExpression").first else { return nil }
        let (text, position) = self.trimmedText(of: child)
        let expression = self.expression(text, named: "conditionExpression", at: child, position: position)
        if case .literal = expression {
            self.report(
                .conditionNotFEEL,
                at: child,
                "The condition \(quoted(text)) is not a FEEL expression.",
                advice: "Begin the condition with '='."
            )
        }
        return (expression, child)
    }

    private mutating func linkDefaultFlow(of index: Int) {
        let node = self.draft.elementNodes[index]
        guard index > 0, let reference = self.reference("default", of: node) else { return }
        let kind = self.draft.elements[index].kind
        if kind.ignoresConditions { return self.dropDefaultFlow(of: index) }
        let flow = self.draft.elements[index].outgoing.first { self.draft.flows[$0].id == reference }
        guard let flow, kind.isDeciding || kind.isActivity else {
            if !self.draft.refusedIDs.contains(reference) {
                self.report(
                    .defaultFlow,
                    at: node,
                    "The default flow \(quoted(reference)) is not an outgoing flow of this gateway or activity.",
                    advice: "Choose one of its own outgoing flows."
                )
            }
            return
        }
        self.draft.elements[index].defaultFlow = flow
        // A default flow needs no condition.
        self.draft.flows[flow].condition = nil
        self.draft.conditionNodes[flow] = nil
    }

    private mutating func checkCondition(of flow: Int) {
        guard let node = self.draft.conditionNodes[flow] else { return }
        let kind = self.draft.elements[self.draft.flows[flow].source].kind
        if kind.isDeciding || kind.isActivity { return }
        self.report(
            .conditionNotAllowed,
            at: node,
            "A flow from \(kind.phrase) cannot have a condition.",
            advice: "Decide with an exclusive or inclusive gateway."
        )
    }

    private mutating func checkConditions(ofGateway index: Int) {
        let gateway = self.draft.elements[index]
        if gateway.outgoing.count < 2 || self.draft.incompleteElements.contains(index) { return }
        for flow in gateway.outgoing where flow != gateway.defaultFlow && self.draft.flows[flow].condition == nil {
            self.report(
                .conditionMissing,
                at: self.draft.flowNodes[flow],
                "This flow from the \(gateway.kind.words) \(quoted(gateway.id)) has no condition, and is not its "
                    + "default.",
                advice: "Set a condition or make it the default flow."
            )
        }
    }

    mutating func attachBoundaryEvents() {
        for index in self.draft.elements.indices where self.draft.elements[index].kind == .boundaryEvent {
            let node = self.draft.elementNodes[index]
            let reference = self.reference("attachedToRef", of: node) ?? ""
            if self.draft.refusedIDs.contains(reference) { continue }
            guard let host = self.draft.elementIndexByID[reference] else {
                self.reportDangling("attachedToRef", reference, kind: "an activity of the same process", at: node)
                continue
            }
            let isActivity = self.draft.elements[host].kind.isActivity
            guard isActivity, self.draft.elements[host].parent == self.draft.elements[index].parent else {
                self.report(
                    .boundaryEventAttachment,
                    at: node,
                    "'attachedToRef' must name an activity of the same scope, but \(quoted(reference)) is "
                        + "\(self.draft.elements[host].kind.phrase).",
                    advice: "Attach the event to a task, a sub-process or a call activity beside it."
                )
                continue
            }
            self.draft.elements[index].attachedTo = host
            self.draft.elements[host].boundaryEvents.append(index)
        }
    }
}
