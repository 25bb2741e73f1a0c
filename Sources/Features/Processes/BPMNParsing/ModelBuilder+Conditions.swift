import BPMNModel
import Basics

/// Conditional events and complex gateways.
extension ModelBuilder {
    mutating func readComplexGateway(_ context: inout ElementContext) {
        // Whether it needs a condition is known once its flows are linked.
        guard self.hasActivationCondition(context.node) else { return }
        context.element.activationCondition = self.condition(
            "activationCondition",
            of: context.node,
            example: "=activationCount >= 2"
        )
    }

    /// Without an activation condition, a complex gateway can only split, as an inclusive gateway does.
    mutating func checkComplexGateway(_ index: Int) {
        let node = self.draft.elementNodes[index]
        guard !self.hasActivationCondition(node) else { return }
        let count = self.draft.elements[index].incoming.count
        guard count > 1 else { return }
        self.report(
            .conditionMissing,
            at: node,
            "The complex gateway joins \(count) flows, but has no activation condition.",
            advice: "Set the condition, for example '=activationCount >= 2'."
        )
    }

    private func hasActivationCondition(_ node: Int) -> Bool {
        self.tree.children(of: node, .bpmn, "activationCondition").contains { !self.trimmedText(of: $0).text.isEmpty }
    }

    /// The expression in a child element; nil if a finding was reported.
    mutating func condition(_ name: String, of node: Int, example: String) -> ModelExpression? {
        guard let condition = self.tree.children(of: node, .bpmn, name).first else {
            self.report(
                .conditionMissing,
                at: node,
                "The event has no condition to wait for.",
                advice: "Set the condition, for example '\(example)'."
            )
            return nil
        }
        let (text, position) = self.trimmedText(of: condition)
        let expression = self.expression(text, named: name, at: condition, position: position)
        if case .feel = expression { return expression }
        self.report(
            .conditionNotFEEL,
            at: condition,
            "The condition \(quoted(text)) is not a FEEL expression.",
            advice: "Begin the condition with '='."
        )
        return nil
    }

    mutating func readConditionalEvent(_ context: inout ElementContext, _ node: Int) {
        guard let expression = self.condition("condition", of: node, example: "=amount > 100") else { return }
        var definition = ConditionalDefinition(condition: expression)
        if let filter = self.readExtensions(of: node)[.conditionalFilter] {
            definition.variableNames = self.words(of: "variableNames", at: filter)
            if let changes = self.changes(at: filter) { definition.changes = changes }
        }
        context.element.event = .conditional(definition)
    }

    /// The items of a comma-separated attribute.
    private func words(of attribute: String, at node: Int) -> [String] {
        (self.tree.attribute(attribute, of: node) ?? "").split(separator: ",").map { String($0.trimmed) }.filter {
            !$0.isEmpty
        }
    }

    /// - Returns: nil for all.
    private mutating func changes(at filter: Int) -> Set<ConditionalDefinition.Change>? {
        let words = self.words(of: "variableEvents", at: filter)
        let changes = words.compactMap { ConditionalDefinition.Change(rawValue: $0) }
        if changes.count < words.count {
            let got = quoted(words.joined(separator: ", "))
            self.report(
                .conditionalFilter,
                at: filter,
                "'variableEvents' must have 'create', 'update' or both, but has \(got).",
                advice: "Correct the list, or leave it out for both."
            )
        }
        return changes.isEmpty ? nil : Set(changes)
    }

    /// Of two start events with one condition, each would start an instance.
    mutating func checkConditionsDiffer(among starts: [Int]) {
        var conditions: Set<ModelExpression> = []
        for (start, event) in self.parts(of: starts) {
            guard case .conditional(let definition) = event, !conditions.insert(definition.condition).inserted else {
                continue
            }
            self.report(
                .conditionDuplicate,
                at: self.draft.elementNodes[start],
                "Two start events of the process have the condition \(quoted(definition.condition.text)).",
                advice: "Use another condition or keep one of the start events."
            )
        }
    }
}
