import BPMNModel

/// Ad-hoc sub-processes: elements that are activated by name, in any order.
extension ModelBuilder {
    mutating func readAdHoc(_ context: inout ElementContext) {
        if context.extensions[.taskDefinition] != nil { self.readJob(&context) }
        let ordering = self.tree.attribute("ordering", of: context.node) ?? "Parallel"
        if ordering != "Parallel", ordering != "Sequential" {
            self.report(
                .adHocElements,
                at: context.node,
                "'ordering' must be 'Parallel' or 'Sequential', not \(quoted(ordering)).",
                advice: "Choose one of the two."
            )
        }
        var definition = AdHocDefinition(
            completionCondition: self.readLoopExpression("completionCondition", of: context.node),
            cancelsRemaining: self.flag("cancelRemainingInstances", of: context.node, default: true),
            isSequential: ordering == "Sequential"
        )
        if let settings = context.extensions[.adHoc] {
            definition.activeElements = self.expression("activeElementsCollection", of: settings)
            definition.output = self.readLoopOutput(settings, callsTools: true)
            if case .literal(let text) = definition.activeElements {
                self.report(
                    .adHocElements,
                    at: settings,
                    "The collection of active elements must be a FEEL expression, not \(quoted(text)).",
                    advice: "Begin the expression with '='."
                )
            }
        }
        if context.element.job != nil, definition.activeElements != nil || definition.completionCondition != nil {
            self.report(
                .adHocElements,
                at: context.node,
                "Both a job worker and expressions choose the elements.",
                advice: "Remove 'zeebe:taskDefinition', or the active elements and the completion condition."
            )
        }
        context.element.adHoc = definition
    }

    /// The documentation and the properties of an element inside.
    func notes(of node: Int) -> ElementNotes {
        var notes = ElementNotes()
        notes.documentation = self.tree.children(of: node, .bpmn, "documentation").first
            .map { self.trimmedText(of: $0).text }
        let properties = self.tree.children(of: node, .bpmn, "extensionElements")
            .flatMap { self.tree.children(of: $0, .zeebe, "properties") }
            .flatMap { self.tree.children(of: $0, .zeebe, "property") }
        var names: Set<String> = []
        for property in properties {
            guard let name = self.tree.attribute("name", of: property), names.insert(name).inserted else { continue }
            notes.properties.append(TaskHeader(key: name, value: self.tree.attribute("value", of: property) ?? ""))
        }
        return notes
    }

    /// Requires at least one activity, and no start or end event.
    mutating func checkAdHoc(_ scope: Int) {
        if self.draft.incompleteElements.contains(scope) { return }
        let children = self.draft.elements[scope].children
        if !children.contains(where: { self.draft.elements[$0].kind.isActivity }) {
            self.report(
                .adHocElements,
                at: self.draft.elementNodes[scope],
                "The ad-hoc sub-process has no activity.",
                advice: "Add the activities to choose from."
            )
        }
        for child in children where [.startEvent, .endEvent].contains(self.draft.elements[child].kind) {
            self.report(
                .adHocElements,
                at: self.draft.elementNodes[child],
                "An ad-hoc sub-process cannot contain \(self.draft.elements[child].kind.phrase).",
                advice: "Remove it: elements are activated by their ids."
            )
        }
    }
}
