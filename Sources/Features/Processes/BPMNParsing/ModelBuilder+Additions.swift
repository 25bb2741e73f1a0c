import BPMNModel

/// The extensions in Thalweg's own namespace. Bundles compile to them, and any model may use them.
extension ModelBuilder {
    /// Reads the extensions of a process or an element, after everything else about it.
    mutating func readAdditions(of context: inout ElementContext) {
        for holder in self.tree.children(of: context.node, .bpmn, "extensionElements") {
            for node in self.tree[holder].children where self.tree[node].namespace == .thalweg {
                self.readAddition(node, of: &context.element)
            }
        }
        guard context.element.isServiceNode else { return }
        var policy = context.element.job?.policy ?? JobPolicy()
        policy.isOfService = true
        context.element.job?.policy = policy
    }

    private mutating func readAddition(_ node: Int, of element: inout Element) {
        switch self.tree[node].name {
        case "jobPolicy" where element.job != nil && element.kind != .adHocSubProcess:
            element.job?.policy = self.readJobPolicy(node)
        case "concurrency" where element.loop?.isSequential == false:
            let limit = self.setting("limit", of: node, "a whole number from 1 on", isRequired: true) {
                Int32($0).flatMap { $0 > 0 ? $0 : nil }
            }
            element.loop?.concurrency = limit
        case "result" where Self.hasResult(element):
            element.resultVariable = self.variableName("variable", of: node)
        case "input" where element.kind == .process:
            guard let input = self.readInput(node) else { break }
            element.inputs.append(input)
            guard let type = self.tree.attribute("type", of: node) else { break }
            var object = DataObject(variable: input.name, type: type)
            (object.isOptional, object.needsType) = (!input.isRequired, true)
            element.dataObjects.append(object)
        case "undoInterrupted" where element.kind == .process: element.undoesInterrupted = true
        // What a model was compiled from. The engine needs to know only that it was.
        case "bundle" where element.kind == .process:
            element.extensionElements.append(ExtensionElement(name: "bundle", attributes: [:]))
        case let name where Self.rule(named: name)?.applies(element) == true: break
        case let name:
            self.report(
                .thalwegExtension,
                at: node,
                "\(quoted("thalweg:" + name)) is not allowed on \(element.kind.phrase).",
                advice: "Move it to an element that it applies to, or remove it."
            )
        }
    }

    private static func hasResult(_ element: Element) -> Bool {
        for case .error in element.eventParts { return element.kind.isCatching }
        return element.kind.isActivity && !element.kind.traits.hasChildren && element.script == nil
    }

    private mutating func readJobPolicy(_ node: Int) -> JobPolicy {
        func number(in range: ClosedRange<Double>) -> (String) -> Double? {
            { Double($0).flatMap { range.contains($0) ? $0 : nil } }
        }
        func codes(_ name: String) -> [String] {
            (self.tree.attribute(name, of: node) ?? "").split(separator: " ").map(String.init)
        }
        var policy = JobPolicy()
        policy.retryOn = codes("retryOn")
        policy.neverOn = codes("neverOn")
        policy.delay = self.duration("delay", of: node) ?? policy.delay
        policy.maxDelay = self.duration("maxDelay", of: node) ?? policy.maxDelay
        policy.maxDuration = self.duration("maxDuration", of: node)
        policy.timeout = self.duration("timeout", of: node)
        policy.factor = self.setting("factor", of: node, "a number from 1 to 100", number(in: 1...100)) ?? 1
        policy.jitter = self.setting("jitter", of: node, "a number from 0 to 1", number(in: 0...1)) ?? 0
        policy.isIsolated = self.flag("isolated", of: node, default: false)
        return policy
    }

    private mutating func readInput(_ node: Int) -> ProcessInput? {
        guard let name = self.variableName("name", of: node) else { return nil }
        var input = ProcessInput(name: name, expectation: self.tree.attribute("expected", of: node) ?? "a valid value")
        input.isRequired = self.flag("required", of: node, default: false)
        input.fallback = self.expression("default", of: node)
        input.check = self.expression("check", of: node)
        return input
    }

    private mutating func duration(_ name: String, of node: Int) -> Int64? {
        self.setting(name, of: node, "a duration such as '30s' or 'PT30S'", DurationText.milliseconds)
    }

    private mutating func variableName(_ name: String, of node: Int) -> String? {
        self.setting(name, of: node, "the name of a variable", isRequired: true) {
            Self.isVariableName($0[...]) ? $0 : nil
        }
    }

    /// An attribute as `read` understands it; nil if it is absent, or was reported.
    private mutating func setting<Value>(
        _ name: String,
        of node: Int,
        _ expected: String,
        isRequired: Bool = false,
        _ read: (String) -> Value?
    ) -> Value? {
        let text = self.tree.attribute(name, of: node)
        if let value = text.flatMap(read) { return value }
        guard text != nil || isRequired else { return nil }
        self.report(
            .thalwegExtension,
            at: node,
            "'\(name)' must be \(expected), but is \(text.map(quoted) ?? "missing").",
            advice: "Correct the attribute."
        )
        return nil
    }
}
