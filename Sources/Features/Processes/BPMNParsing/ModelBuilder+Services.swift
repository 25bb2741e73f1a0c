import BPMNModel

extension ExtensionRule {
    static let serviceNode = ExtensionRule(
        name: "serviceNode",
        attributes: [
            "description": .expression, "binding": .word(["dynamic", "sticky"]), "broker": .text,
            "retries": .integer(1...1_000_000),
        ],
        children: [
            ExtensionRule(name: "access", attributes: ["read": .variables, "write": .variables]),
            ExtensionRule(
                name: "requirement",
                attributes: ["name": .variable, "value": .expression],
                required: ["name", "value"],
                isRepeatable: true
            ),
            ExtensionRule(
                name: "deadline",
                attributes: ["due": .expression, "onExpire": .word(["rebind", "incident", "error:", "escalation:"])],
                required: ["due"]
            ),
            .selection,
            ExtensionRule(name: "mapping", attributes: ["description": .text], children: [.pair], isRepeatable: true),
        ],
        applies: { $0.kind == .serviceTask }
    )

    static let genericNode = ExtensionRule(
        name: "genericNode",
        attributes: ["pool": .text, "selectionVar": .variable, "executionMode": .word(["sequential", "parallel"])],
        required: ["pool", "selectionVar"],
        applies: { $0.kind == .serviceTask }
    )

    static let activation = ExtensionRule(
        name: "activation",
        attributes: [
            "mode": .word(["by_variable", "by_providers"]), "min": .integer(0...1_000), "max": .integer(1...1_000),
        ],
        required: ["mode"],
        applies: { $0.isServiceNode }
    )

    private static let selection = ExtensionRule(
        name: "selection",
        attributes: [
            "language": .text, "decision": .text, "max": .integer(1...100), "timeout": .duration,
            "onEmpty": .word(["incident", "skip", "error:"]), "failover": .words(["invalidAnswer", "incident"]),
        ],
        children: [ExtensionRule(name: "rule"), .parameter("in"), .parameter("out")]
    )

    private static let pair = ExtensionRule(
        name: "pair",
        attributes: ["case": .variable, "service": .text, "dir": .word(["in", "out"])],
        required: ["case", "service", "dir"],
        isRepeatable: true
    )

    private static func parameter(_ name: String) -> ExtensionRule {
        ExtensionRule(
            name: name,
            attributes: ["source": .expression, "target": .variable],
            required: ["source", "target"],
            isRepeatable: true
        )
    }
}

extension Element {
    /// The collection of a loop whose items the engine supplies: the services of a generic node, or providers.
    var suppliedCollection: ModelExpression? {
        if let variable = self[extension: "genericNode"]?["selectionVar"] { return .feel(variable) }
        return self.isServiceNode && self[extension: "activation"]?["mode"] == "by_providers" ? .feel("[]") : nil
    }
}

/// Service nodes are service tasks, and multiservice and generic nodes are multi-instance service nodes.
extension ModelBuilder {
    mutating func readServiceTask(_ context: inout ElementContext) {
        if context.element[extension: "genericNode"] != nil, !context.element.isServiceNode {
            context.element.extensionElements.append(ExtensionElement(name: "serviceNode", attributes: [:]))
        }
        guard let node = context.element[extension: "serviceNode"] else { return self.readJobTask(&context) }
        let broker = node["broker"].flatMap { $0 == "default" ? nil : $0 }
        if context.extensions[.taskDefinition] != nil {
            self.readJob(&context)
        } else {
            // The type is that of the provider.
            let retries = ModelExpression.literal(node["retries"] ?? "1")
            context.element.job = JobDefinition(
                type: .literal(""),
                retries: retries,
                headers: self.readHeaders(context)
            )
        }
        self.checkChoice(of: node, hasBroker: broker != nil, context)
        self.checkSelection(of: node, hasBroker: broker != nil, context)
        self.readServiceLoop(&context)
        // As an event of the task, its timer is closed, held and migrated like any other.
        if let due = node.child("deadline")?.expression("due") ?? broker.map({ _ in .literal("PT30S") }) {
            let kind: TimerKind = due.text.hasPrefix("P") ? .duration : .date
            context.element.event = .timer(TimerDefinition(kind: kind, expression: due))
            if case .literal(let text) = due, TimerInterval(text) == nil, DurationText.milliseconds(text) == nil,
                !TimerDateSyntax.hasOffset(text)
            {
                self.reportService(
                    "The deadline must be a duration, or a date and time with an offset, not \(quoted(text)).",
                    "Write it like 'PT30M' or '2027-01-31T12:00:00Z', or begin an expression with '='.",
                    context
                )
            }
        }
    }

    /// A node names a job type, a service or a pool.
    private mutating func checkChoice(of node: ExtensionElement, hasBroker: Bool, _ context: ElementContext) {
        let isFixed = context.extensions[.taskDefinition] != nil
        let isGeneric = context.element[extension: "genericNode"] != nil
        let count = [isFixed, isGeneric, node["description"] != nil].count { $0 }
        if count != 1 {
            self.reportService(
                "A service node needs exactly one of 'description', 'thalweg:genericNode' and 'zeebe:taskDefinition', "
                    + "but has \(count).",
                "Name the service to discover, the pool to choose from, or a fixed job type.",
                context
            )
        }
        let isByProviders = context.element[extension: "activation"]?["mode"] == "by_providers"
        let selection = node.child("selection")
        let selects = hasBroker || selection?.child("rule") != nil || selection?["decision"] != nil
        if isFixed && (selects || selection?["failover"] != nil || isByProviders) || isGeneric && isByProviders {
            self.reportService(
                "This selection or activation has no service to discover.",
                "Name the service in 'description', in place of the job type or pool.",
                context
            )
        }
    }

    private mutating func checkSelection(of node: ExtensionElement, hasBroker: Bool, _ context: ElementContext) {
        guard let selection = node.child("selection") else { return }
        let rule = selection.child("rule")?.text ?? ""
        if selection["decision"] != nil, hasBroker || !rule.isEmpty {
            return self.reportService(
                "A decision cannot be combined with a rule or broker.",
                "Remove one of the two.",
                context
            )
        }
        // A broker's rule is opaque.
        guard !hasBroker else { return }
        if let language = selection["language"], language != (selection["decision"] == nil ? "feel" : "dmn") {
            self.reportService(
                "The language \(quoted(language)) is not supported. Use a rule in 'feel' or a decision in 'dmn'.",
                "Name the worker that knows this language in 'broker', or the decision in 'decision'.",
                context
            )
        } else if !rule.isEmpty {
            _ = self.expression(rule.hasPrefix("=") ? rule : "=" + rule, named: "thalweg:rule", at: context.node)
        }
    }

    private mutating func readServiceLoop(_ context: inout ElementContext) {
        guard let collection = context.element.suppliedCollection else {
            guard context.element[extension: "activation"] != nil, context.element.loop == nil else { return }
            return self.reportService(
                "The activation 'by_variable' needs a multi-instance marker.",
                "Add one whose input collection is the variable.",
                context
            )
        }
        var loop = context.element.loop ?? LoopDefinition(.collection(collection))
        if loop.repetition != .collection(collection) {
            self.reportService(
                "The node supplies its own items, so it takes no collection, cardinality or loop condition.",
                "Remove it from the loop marker.",
                context
            )
        }
        let generic = context.element[extension: "genericNode"]
        if let mode = generic?["executionMode"] { loop.isSequential = mode == "sequential" }
        loop.inputElement = loop.inputElement ?? (generic == nil ? "selectedProvider" : "selectedService")
        context.element.loop = loop
    }

    private mutating func reportService(_ message: String, _ advice: String, _ context: ElementContext) {
        self.report(.thalwegExtension, at: context.node, message, advice: advice)
    }
}
