import BPMNModel

/// How one kind of event definition becomes part of an event.
struct EventRow: Sendable {
    /// With an article, as findings name it.
    let words: String
    /// The elements that support it; empty if none does. `eventSubProcess` means the start event of one.
    let kinds: Set<ElementKind>
    /// Reads the definition at the node.
    let read: @Sendable (inout ModelBuilder, inout ElementContext, _ node: Int) -> Void

    init(
        _ words: String,
        on kinds: Set<ElementKind> = [],
        _ read: @escaping @Sendable (inout ModelBuilder, inout ElementContext, _ node: Int) -> Void = { _, _, _ in }
    ) {
        self.words = words
        self.kinds = kinds
        self.read = read
    }
}

/// Events: none events, and those with one of the supported definitions.
extension ModelBuilder {
    /// The event definitions of BPMN, by their names without `EventDefinition`. To add one, add a row and its function.
    static let eventTable: [String: EventRow] = [
        "cancel": EventRow("a cancel", on: [.boundaryEvent, .endEvent]) { builder, context, _ in
            context.element.event = .cancel
            if context.element.kind == .endEvent { builder.refuseOutputs(of: context) }
        },
        "compensate": EventRow("a compensation", on: throwingKinds.union([.boundaryEvent, .eventSubProcess])) {
            $0.readCompensationEvent(&$1, $2)
        },
        "conditional": EventRow("a conditional", on: catchingKinds) { $0.readConditionalEvent(&$1, $2) },
        "error": EventRow("an error", on: [.boundaryEvent, .eventSubProcess, .endEvent]) { $0.readErrorEvent(&$1, $2) },
        "escalation": EventRow(
            "an escalation",
            on: [.boundaryEvent, .eventSubProcess, .intermediateThrowEvent, .endEvent]
        ) { $0.readEscalationEvent(&$1, $2) },
        "link": EventRow("a link", on: [.intermediateCatchEvent, .intermediateThrowEvent]) {
            $0.readLinkEvent(&$1, $2)
        },
        "message": EventRow("a message", on: catchingKinds.union(throwingKinds)) { $0.readMessageEvent(&$1, $2) },
        "signal": EventRow("a signal", on: catchingKinds.union(throwingKinds)) { $0.readSignalEvent(&$1, $2) },
        "terminate": EventRow("a terminate", on: [.endEvent]) { builder, context, _ in
            context.element.event = .terminate
            builder.refuseOutputs(of: context)
        },
        "timer": EventRow("a timer", on: catchingKinds) { $0.readTimerEvent(&$1, $2) },
    ]

    static let catchingKinds = Set(ElementKind.allCases.filter(\.isCatching)).union([.eventSubProcess])
    static let throwingKinds = Set(ElementKind.allCases.filter(\.isThrowing))
    private static let suffix = "EventDefinition"
    /// Refers to a definition elsewhere in the file.
    private static let reference = "eventDefinitionRef"

    /// The definitions that a multiple event can combine.
    private static let multipleParts = ["conditional", "message", "signal", "timer"]
    /// These cannot be kept until other events have happened.
    private static let immediateParts = ["error", "escalation"]

    mutating func readEvent(_ context: inout ElementContext) {
        switch context.place {
        case .boundaryEvent:
            context.element.isInterrupting = self.flag("cancelActivity", of: context.node, default: true)
        case .eventSubProcess:
            context.element.isInterrupting = self.flag("isInterrupting", of: context.node, default: true)
        default: break
        }
        guard let definitions = self.eventDefinitions(in: context.node) else {
            context.isIncomplete = true
            return
        }
        switch definitions.count {
        case 0:
            let needsOne = context.element.kind.isCatching && context.place != .startEvent
            if needsOne { self.reportMissingDefinition(&context) }
        case 1: self.readDefinition(definitions[0], &context)
        default: self.readMultiple(definitions, &context)
        }
        // An event whose definition has faults must not be taken for a none event.
        if !definitions.isEmpty, context.element.kind.isCatching, context.element.event == nil {
            context.isIncomplete = true
        }
    }

    /// The XML nodes of the definitions in an event: its own, and the root-level ones that it refers to.
    ///
    /// - Returns: nil if one that it refers to does not exist.
    mutating func eventDefinitions(in node: Int) -> [Int]? {
        var definitions: [Int] = []
        var isComplete = true
        for child in self.tree[node].children where self.tree[child].namespace == .bpmn {
            if self.tree[child].name.hasSuffix(Self.suffix) {
                definitions.append(child)
            } else if self.tree[child].name == Self.reference {
                let text = self.trimmedText(of: child).text
                if let found = self.eventDefinition(text) {
                    definitions.append(found)
                } else {
                    isComplete = false
                    self.reportDangling(Self.reference, text, kind: "an event definition of this file", at: child)
                }
            }
        }
        return isComplete ? definitions : nil
    }

    /// The root-level definition with this id, which may have the prefix of an `xsd:QName`.
    func eventDefinition(_ reference: String) -> Int? {
        let id = reference.split(separator: ":").last.map(String.init) ?? reference
        return Self.eventTable.keys.lazy.compactMap { self.roots[$0 + Self.suffix]?[id] }.first
    }

    /// Reads a multiple throw event: signals, and at most one definition of another kind.
    private mutating func readThrown(_ definitions: [Int], _ context: inout ElementContext) {
        var signals: [EventDefinition] = []
        var other: EventDefinition?
        var hasOther = false
        for node in definitions {
            let name = self.tree[node].name
            let isSignal = name == "signal" + Self.suffix
            guard isSignal || !hasOther && name != "link" + Self.suffix else {
                self.report(
                    .eventDefinitionNotAllowed,
                    at: node,
                    "\(quoted(name)) cannot be thrown here: an event with several definitions takes signals and at "
                        + "most one other event, but no link.",
                    advice: "Throw it with an event of its own."
                )
                continue
            }
            context.element.event = nil
            self.readDefinition(node, &context)
            if !isSignal {
                // A message is thrown by a job, and is no event of the element.
                (other, hasOther) = (context.element.event, true)
            } else if let signal = context.element.event {
                signals.append(signal)
            }
        }
        context.element.event = other
        if !hasOther, !signals.isEmpty { context.element.event = signals.removeFirst() }
        context.element.furtherEvents = signals
    }

    /// Reads an event with several definitions.
    private mutating func readMultiple(_ definitions: [Int], _ context: inout ElementContext) {
        let kind = context.element.kind
        guard kind.isCatching else { return self.readThrown(definitions, &context) }
        let isParallel = self.flag("parallelMultiple", of: context.node, default: false)
        // Before there is an instance, only a correlation key can tell which events belong together.
        let allowed =
            isParallel && context.place == .startEvent
            ? ["message"] : Self.multipleParts + (isParallel ? [] : Self.immediateParts)
        var parts: [EventDefinition] = []
        for node in definitions {
            let name = self.tree[node].name
            guard allowed.contains(String(name.dropLast(Self.suffix.count))) else {
                self.report(
                    .eventDefinitionNotAllowed,
                    at: node,
                    "This event takes only the definitions \(allowed.joined(separator: ", ")), not \(quoted(name)).",
                    advice: "Catch it with an event of its own."
                )
                continue
            }
            context.element.event = nil
            self.readDefinition(node, &context)
            if let event = context.element.event { parts.append(event) }
        }
        self.checkRepeated(parts, of: context, isParallel: isParallel)
        let isComplete = parts.count == definitions.count
        context.element.event =
            isComplete ? .multiple(MultipleDefinition(parts: parts, isParallel: isParallel)) : nil
    }

    /// Refuses the parts that the engine could not tell apart when they happen.
    private mutating func checkRepeated(_ parts: [EventDefinition], of context: ElementContext, isParallel: Bool) {
        let repeats = !context.element.isInterrupting
        let conditions = parts.count { if case .conditional = $0 { true } else { false } }
        if conditions > 1, isParallel || repeats {
            self.report(
                .eventDefinitionNotAllowed,
                at: context.node,
                "A parallel or non-interrupting event takes at most one condition, not \(conditions).",
                advice: "Combine the conditions with '\(isParallel ? "and" : "or")'."
            )
        }
        let timers = parts.count { if case .timer = $0 { true } else { false } }
        if timers > 1, isParallel, repeats {
            self.report(
                .eventDefinitionNotAllowed,
                at: context.node,
                "A parallel event that does not interrupt takes at most one timer, not \(timers).",
                advice: "Keep the later one."
            )
        }
    }

    private mutating func readDefinition(_ node: Int, _ context: inout ElementContext) {
        let kind = context.element.kind
        let name = self.tree[node].name
        let row = Self.eventTable[String(name.dropLast(Self.suffix.count))]
        if let row, row.kinds.isEmpty {
            context.isIncomplete = true
            return self.reportUnsupported("\(row.words) \(kind.words)", at: context.node)
        }
        guard let row, row.kinds.contains(context.place) else {
            context.isIncomplete = true
            let allowed = Self.eventTable.filter { $0.value.kinds.contains(context.place) }.keys.sorted()
            return self.report(
                .eventDefinitionNotAllowed,
                at: node,
                "\(quoted(name)) is not allowed on \(context.place.phrase), which takes one of "
                    + "\(allowed.joined(separator: ", ")).",
                advice: "Choose another kind of event."
            )
        }
        row.read(&self, &context, node)
    }

    private mutating func reportMissingDefinition(_ context: inout ElementContext) {
        context.isIncomplete = true
        self.report(
            .eventDefinitionMissing,
            at: context.node,
            "The \(context.element.kind.words) has no event definition.",
            advice: "Choose what the event waits for."
        )
    }

    mutating func refuseOutputs(of context: ElementContext) {
        if !context.element.outputMappings.isEmpty {
            self.report(
                .mappingNotAllowed,
                at: context.node,
                "An event that ends its scope or compensates cannot have an output mapping.",
                advice: "Use an input mapping, or map on the event that catches the error."
            )
        }
    }
}
