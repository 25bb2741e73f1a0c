import BPMNModel

/// Structural rules, which run after the whole process is linked.
extension ModelBuilder {
    mutating func checkStructure() {
        for index in self.draft.elements.indices {
            self.checkFlowEnds(of: index)
            let kind = self.draft.elements[index].kind
            if kind == .adHocSubProcess {
                self.checkAdHoc(index)
            } else if kind.traits.hasChildren {
                self.checkStartEvents(of: index)
            }
            if kind.traits.hasChildren { self.checkEventSubProcesses(of: index) }
            if kind == .eventBasedGateway { self.checkEventBasedGateway(index) }
            if kind == .complexGateway { self.checkComplexGateway(index) }
            self.checkInstantiation(index)
            self.checkQuantity(index)
            self.checkBoundaryEvents(of: index)
        }
    }

    private mutating func checkFlowEnds(of index: Int) {
        let element = self.draft.elements[index]
        let node = self.draft.elementNodes[index]
        switch element.kind {
        case .startEvent where !element.incoming.isEmpty:
            self.reportFlow(.startEventIncoming, at: node, element, direction: "incoming")
        case .boundaryEvent where !element.incoming.isEmpty:
            self.reportFlow(.boundaryEventIncoming, at: node, element, direction: "incoming")
        case .endEvent where !element.outgoing.isEmpty:
            self.reportFlow(.endEventOutgoing, at: node, element, direction: "outgoing")
        case .eventSubProcess where !(element.incoming + element.outgoing).isEmpty:
            let direction = element.incoming.isEmpty ? "outgoing" : "incoming"
            self.reportFlow(.eventSubProcessFlow, at: node, element, direction: direction)
        default:
            break
        }
    }

    private mutating func reportFlow(_ rule: ValidationRule, at node: Int, _ element: Element, direction: String) {
        let flows = direction == "incoming" ? element.incoming : element.outgoing
        let ids = flows.prefix(3).map { quoted(self.draft.flows[$0].id) }.joined(separator: ", ")
        self.report(
            rule,
            at: node,
            "No \(direction) flow is allowed on \(element.kind.phrase), but it has \(ids).",
            advice: "Remove the flow."
        )
    }

    private mutating func checkStartEvents(of scope: Int) {
        if self.draft.elements[scope].kind == .eventSubProcess {
            return self.checkStartEvent(ofEventSubProcess: scope)
        }
        let starts = self.draft.elements[scope].children.filter { self.draft.elements[$0].kind == .startEvent }
        let complete = starts.filter { !self.draft.incompleteElements.contains($0) }
        let others = self.draft.elements[scope].children.filter { self.draft.elements[$0].instantiation != nil }
        if starts.isEmpty, others.isEmpty { self.reportMissingStart(of: scope) }
        for start in complete.filter({ self.draft.elements[$0].event == nil }).dropFirst() {
            self.report(
                .startEventDuplicate,
                at: self.draft.elementNodes[start],
                "The scope has more than one none start event.",
                advice: "Keep one of them."
            )
        }
        if scope > 0 {
            for start in complete where self.draft.elements[start].event != nil {
                self.report(
                    .startEventKind,
                    at: self.draft.elementNodes[start],
                    "The start event of a sub-process cannot have an event definition.",
                    advice: "Remove the definition; wait in an intermediate catch event."
                )
            }
        }
        // Each target of a gateway counts as a separate event.
        let further = others.flatMap { index in
            let element = self.draft.elements[index]
            return element.kind == .receiveTask ? [index] : element.outgoing.map { self.draft.flows[$0].target }
        }
        self.checkListeners(amongStarts: further)
        for start in complete where self.draft.elements[start].waitsForAll {
            if self.draft.elements[start].listeners.isEmpty { continue }
            self.reportUnsupported("a listener on parallel multiple start event", at: self.draft.elementNodes[start])
        }
        self.checkNamesDiffer(among: complete + further, in: "start events of a process")
        self.checkConditionsDiffer(among: complete)
    }

    /// Instantiating tasks and catch events do not wait for the process's start listeners.
    private mutating func checkListeners(amongStarts starts: [Int]) {
        guard self.draft.elements[0].listeners.contains(where: { $0.event == .start }) else { return }
        for start in starts where !self.draft.elements[start].listeners.isEmpty {
            self.reportUnsupported(
                "a listener, in a process with 'start' listeners, on \(self.draft.elements[start].kind.words)",
                at: self.draft.elementNodes[start]
            )
        }
    }

    mutating func reportMissingStart(of scope: Int) {
        if self.draft.incompleteElements.contains(scope) { return }
        self.report(
            .startEventMissing,
            at: self.draft.elementNodes[scope],
            "The \(self.draft.elements[scope].kind.words) has no start event.",
            advice: "Add a start event."
        )
    }

    /// Every definition of these events, with the element that has it.
    func parts(of events: [Int]) -> [(Int, EventDefinition)] {
        events.flatMap { index in self.draft.elements[index].eventParts.map { (index, $0) } }
    }

    /// Two waiting elements with the same message or signal could not be told apart.
    mutating func checkNamesDiffer(among indices: [Int], in words: String) {
        var names: [ValidationRule: Set<ModelExpression>] = [:]
        for (index, event) in self.parts(of: indices) {
            let (rule, kind, name): (ValidationRule, String, ModelExpression)
            switch event {
            case .message(let message): (rule, kind, name) = (.messageDuplicate, "message", message.name)
            case .signal(let signal): (rule, kind, name) = (.signalDuplicate, "signal", signal.name)
            default: continue
            }
            if !names[rule, default: []].insert(name).inserted {
                self.report(
                    rule,
                    at: self.draft.elementNodes[index],
                    "The \(kind) \(quoted(name.text)) occurs twice on the \(words).",
                    advice: "Use another \(kind) or join the two."
                )
            }
        }
    }

    private mutating func checkEventBasedGateway(_ index: Int) {
        if self.draft.incompleteElements.contains(index) { return }
        let gateway = self.draft.elements[index]
        if gateway.outgoing.count < 2 {
            self.report(
                .eventGatewayOutgoing,
                at: self.draft.elementNodes[index],
                "An event-based gateway needs at least two outgoing flows, but this one has \(gateway.outgoing.count).",
                advice: "Add a flow to another catch event."
            )
        }
        var targets: [Int] = []
        for flow in gateway.outgoing {
            let target = self.draft.flows[flow].target
            let element = self.draft.elements[target]
            if element.kind != .receiveTask, element.kind != .intermediateCatchEvent {
                self.reportGatewayTarget(flow, "an intermediate catch event or a receive task", element.kind.phrase)
            } else if element.incoming.count > 1 {
                self.reportGatewayTarget(flow, "a catch event with no other incoming flow", "\(element.incoming.count)")
            } else if element.waitsForAll, gateway.instantiation != nil {
                self.reportGatewayTarget(flow, "an event that happens at once", "a parallel multiple one")
            } else if let hindrance = self.hindrance(toHappeningAt: target) {
                self.reportGatewayTarget(flow, "an event that is all there is to wait for", hindrance)
            } else {
                targets.append(target)
            }
        }
        self.checkNamesDiffer(among: targets, in: "events behind an event-based gateway")
    }

    private mutating func reportGatewayTarget(_ flow: Int, _ expected: String, _ got: String) {
        self.report(
            .eventGatewayTarget,
            at: self.draft.flowNodes[flow],
            "An event-based gateway must be followed by \(expected), but here it is \(got).",
            advice: "Lead each flow to a catch event of its own."
        )
    }

    private mutating func checkBoundaryEvents(of index: Int) {
        let events = self.draft.elements[index].boundaryEvents.filter { !self.draft.incompleteElements.contains($0) }
        self.checkNamesDiffer(among: events, in: "boundary events of an activity")
        self.checkCodesDiffer(among: events, on: "an activity", of: "boundary events")
        self.checkEscalations(of: index, among: events)
    }
}

extension ModelExpression {
    /// As written in the file.
    var text: String {
        switch self {
        case .literal(let text): text
        case .feel(let source): "=" + source
        }
    }
}
