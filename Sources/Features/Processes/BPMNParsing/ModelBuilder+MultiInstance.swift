import BPMNModel

/// Multi-instance and standard loop markers.
extension ModelBuilder {
    static let loopSuffix = "LoopCharacteristics"

    mutating func readLoop(of context: inout ElementContext) {
        let markers = self.tree[context.node].children.filter {
            self.tree[$0].namespace == .bpmn && self.tree[$0].name.hasSuffix(Self.loopSuffix)
        }
        guard let marker = markers.first else { return }
        guard context.element.kind.isActivity, markers.count == 1 else {
            return self.report(
                .loopMarker,
                at: marker,
                "Only an activity can have a loop marker, and only one. There are \(markers.count) on "
                    + "\(context.element.kind.phrase).",
                advice: "Keep one, on a task, a sub-process or a call activity."
            )
        }
        switch self.tree[marker].name {
        case "multiInstanceLoopCharacteristics":
            context.element.loop = self.readMultiInstance(marker, of: context.element)
        case "standardLoopCharacteristics": context.element.loop = self.readStandardLoop(marker)
        default: self.reportUnsupported("an unknown loop marker on", at: marker)
        }
    }

    private mutating func readStandardLoop(_ node: Int) -> LoopDefinition? {
        let isTestedBefore = self.flag("testBefore", of: node, default: false)
        let condition = self.readLoopExpression("loopCondition", of: node)
        let text = self.tree.attribute("loopMaximum", of: node)
        let maximum = text.flatMap { Int32($0) }
        if let text, maximum.map({ $0 > 0 }) != true {
            self.report(
                .loopCondition,
                at: node,
                "'loopMaximum' must be a whole number from 1 to \(Int32.max), not \(quoted(text)).",
                advice: "Correct the number or remove it."
            )
        } else if condition == nil, maximum == nil {
            self.report(
                .loopCondition,
                at: node,
                "The loop has neither a condition nor a maximum.",
                advice: "Say how long the activity is repeated, for example '=loopCounter < 3'."
            )
        }
        return LoopDefinition(
            .condition(condition, isTestedBefore: isTestedBefore, maximum: maximum),
            isSequential: true
        )
    }

    private mutating func readMultiInstance(_ node: Int, of element: Element) -> LoopDefinition? {
        let events = self.readLoopEvents(node)
        let isSequential = self.flag("isSequential", of: node, default: false)
        let condition = self.readLoopExpression("completionCondition", of: node)
        let settings = self.readExtensions(of: node)[.loopCharacteristics]
        guard let repetition = self.readRepetition(node, settings, supplied: element.suppliedCollection) else {
            return nil
        }
        var loop = LoopDefinition(
            repetition,
            isSequential: isSequential,
            completionCondition: condition,
            events: events
        )
        if let settings {
            loop.inputElement = self.loopVariable("inputElement", of: settings, .loopInput)
            let callsTools = element.kind == .adHocSubProcess || loop.inputElement == "toolCall"
            loop.output = self.readLoopOutput(settings, callsTools: callsTools)
        }
        return loop
    }

    private mutating func readRepetition(
        _ node: Int,
        _ settings: Int?,
        supplied: ModelExpression?
    ) -> LoopDefinition.Repetition? {
        let cardinality = self.tree.children(of: node, .bpmn, "loopCardinality").first
        let collection = settings.flatMap { self.expression("inputCollection", of: $0) } ?? supplied
        switch (collection, cardinality) {
        case (.feel?, nil): return collection.map { .collection($0) }
        case (nil, let cardinality?): return self.readCardinality(cardinality)
        case (.literal(let text)?, nil): self.reportLoopInput(at: settings ?? node, got: quoted(text))
        case (nil, nil): self.reportLoopInput(at: settings ?? node, got: "missing")
        case (_?, _?): self.reportLoopInput(at: node, got: "combined with 'loopCardinality'")
        }
        return nil
    }

    private mutating func reportLoopInput(at node: Int, got: String) {
        self.report(
            .loopInput,
            at: node,
            "The input collection of the multi-instance marker must be a FEEL expression, but is \(got).",
            advice: "Set 'inputCollection' to the list to go through, for example '=items'."
        )
    }

    private mutating func readCardinality(_ node: Int) -> LoopDefinition.Repetition? {
        let (text, position) = self.trimmedText(of: node)
        let expression = self.expression(text, named: "loopCardinality", at: node, position: position)
        if case .literal = expression, Int32(text).map({ $0 >= 0 }) != true {
            self.report(
                .loopInput,
                at: node,
                "The loop cardinality must be a whole number or a FEEL expression, not \(quoted(text)).",
                advice: "Write a number, or an expression after '='."
            )
            return nil
        }
        return .cardinality(expression)
    }

    /// A condition inside a loop marker.
    mutating func readLoopExpression(_ name: String, of node: Int) -> ModelExpression? {
        guard let child = self.tree.children(of: node, .bpmn, name).first else { return nil }
        let (text, position) = self.trimmedText(of: child)
        let expression = self.expression(text, named: name, at: child, position: position)
        if case .literal = expression {
            self.report(
                .loopCondition,
                at: child,
                "'\(name)' must be a FEEL expression, not \(quoted(text)).",
                advice: "Begin the condition with '='."
            )
        }
        return expression
    }

    private mutating func loopVariable(_ name: String, of node: Int, _ rule: ValidationRule) -> String? {
        guard let text = self.tree.attribute(name, of: node), !text.isEmpty else { return nil }
        if !Self.isVariableName(text[...]) {
            self.report(
                rule,
                at: node,
                "'\(name)' must be the name of a variable, not \(quoted(text)).",
                advice: "Use letters, digits and '_'."
            )
        }
        return text
    }

    /// - Parameter callsTools: whether an inner instance may be the call of an agent's tool. Each then has its own
    ///   `toolCallResult`, or a tool that sets none would report that of the previous one.
    mutating func readLoopOutput(_ node: Int, callsTools: Bool) -> LoopOutput? {
        let collection = self.loopVariable("outputCollection", of: node, .loopOutput)
        let element = self.expression("outputElement", of: node)
        if collection == nil, element == nil { return nil }
        guard let collection, let element, case .feel(let source) = element else {
            self.report(
                .loopOutput,
                at: node,
                "'outputCollection' and a FEEL expression in 'outputElement' must be given together, but they are "
                    + "\(quoted(collection ?? "")) and \(quoted(element?.text ?? "")).",
                advice: "Name the list of results, and say what each instance adds to it, for example '=result'."
            )
            return nil
        }
        let words = source.split(whereSeparator: \.isWhitespace)
        let path = words.count == 1 ? self.variablePath(String(words[0])) : nil
        let toolResult = callsTools ? Self.variables(of: source).first { $0 == "toolCallResult" } : nil
        return LoopOutput(collection: collection, element: element, variable: path?.first ?? toolResult)
    }
}
