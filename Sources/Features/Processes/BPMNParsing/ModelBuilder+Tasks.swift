import BPMNModel

/// Tasks and call activities.
extension ModelBuilder {
    /// Service and send tasks, and other tasks without a script or a decision.
    mutating func readJobTask(_ context: inout ElementContext) {
        self.readJob(&context)
    }

    /// `zeebe:taskDefinition` and `zeebe:taskHeaders`.
    mutating func readJob(_ context: inout ElementContext) {
        guard let node = context.extensions[.taskDefinition] else {
            self.report(
                .taskImplementation,
                at: context.node,
                "The \(context.element.kind.words) has no 'zeebe:taskDefinition'.",
                advice: "Set the job type of the element."
            )
            return
        }
        context.element.job = self.readJob(node, headers: self.readHeaders(context))
    }

    /// The `type` and `retries` of an extension that asks for a job.
    mutating func readJob(_ node: Int, headers: [TaskHeader]) -> JobDefinition? {
        let type = self.expression("type", of: node)
        if type == nil {
            self.report(
                .taskType,
                at: node,
                "The job type is missing.",
                advice: "Set 'type' to the name that workers ask for."
            )
        }
        guard let retries = self.readRetries(node, type: type), let type else { return nil }
        return JobDefinition(type: type, retries: retries, headers: headers)
    }

    /// Workers rely on Camunda's three attempts. A runner's job has one, as in a bundle: only its author may allow
    /// another after one that may have had its effect.
    private static func usualRetries(of type: ModelExpression?) -> String {
        switch type {
        case .literal(let text)? where text.hasPrefix("thalweg:"): "1"
        case .feel(let text)? where text.firstRange(of: "\"thalweg:") != nil: "1"
        default: "3"
        }
    }

    private mutating func readRetries(_ node: Int, type: ModelExpression?) -> ModelExpression? {
        guard let text = self.optional("retries", of: node) else { return .literal(Self.usualRetries(of: type)) }
        let retries = self.expression(text, named: "retries", at: node)
        if case .literal = retries, Int32(text).map({ $0 >= 0 }) != true {
            self.report(
                .taskRetries,
                at: node,
                "The retries must be a whole number from 0 to \(Int32.max), not \(quoted(text)).",
                advice: "Write a number, or an expression after '='."
            )
            return nil
        }
        return retries
    }

    /// `zeebe:jobPriorityDefinition`.
    mutating func readJobPriority(_ context: ElementContext) -> ModelExpression? {
        guard let node = context.extensions[.jobPriorityDefinition] else { return nil }
        guard let text = self.optional("priority", of: node) else { return nil }
        let priority = self.expression(text, named: "priority", at: node)
        guard case .literal = priority, Int32(text) == nil else { return priority }
        self.report(
            .jobPriority,
            at: node,
            "The job priority must be a whole number from \(Int32.min) to \(Int32.max), not \(quoted(text)).",
            advice: "Write a number, or an expression after '='."
        )
        return nil
    }

    /// `zeebe:taskHeaders` in file order.
    mutating func readHeaders(_ context: ElementContext) -> [TaskHeader] {
        context.extensions[.taskHeaders].map { self.readHeaders($0) } ?? []
    }

    mutating func readHeaders(_ node: Int) -> [TaskHeader] {
        var headers: [TaskHeader] = []
        var keys: Set<String> = []
        for child in self.tree.children(of: node, .zeebe, "header") {
            let key = self.tree.attribute("key", of: child) ?? ""
            if key.isEmpty || !keys.insert(key).inserted {
                self.report(
                    .taskHeader,
                    at: child,
                    "The header key \(quoted(key)) is empty or occurs twice.",
                    advice: "Rename or remove the header."
                )
                continue
            }
            headers.append(TaskHeader(key: key, value: self.tree.attribute("value", of: child) ?? ""))
        }
        return headers
    }

    mutating func readScriptTask(_ context: inout ElementContext) {
        guard let node = context.extensions[.script] else {
            self.readJob(&context)
            return
        }
        if let other = context.extensions[.taskDefinition] {
            self.report(
                .taskImplementation,
                at: other,
                "The script task has both 'zeebe:script' and 'zeebe:taskDefinition'.",
                advice: "Remove one of the two."
            )
        }
        let expression = self.expression("expression", of: node)
        if case .feel? = expression {
        } else {
            self.report(
                .scriptExpression,
                at: node,
                "The script must be a FEEL expression after '=', not "
                    + "\(quoted(self.tree.attribute("expression", of: node) ?? "")).",
                advice: "Begin the script with '='."
            )
        }
        let variable = self.tree.attribute("resultVariable", of: node) ?? ""
        guard let path = self.variablePath(variable) else {
            self.report(
                .resultVariable,
                at: node,
                "The result variable must be a variable name or a path such as 'order.total', not \(quoted(variable)).",
                advice: "Use letters, digits and '_', and at most \(self.limits.pathParts) parts."
            )
            return
        }
        if let expression {
            context.element.script = ScriptDefinition(expression: expression, resultVariable: path)
        }
    }

    mutating func readReceiveTask(_ context: inout ElementContext) {
        self.readInstantiation(of: &context)
        let begins = context.element.instantiation != nil
        context.element.message = self.messageDefinition(of: context.node, needsCorrelationKey: !begins)
        if begins { self.checkReadsNoVariables(context.element.message?.name, at: context.node) }
    }

    mutating func readCallActivity(_ context: inout ElementContext) {
        guard let node = context.extensions[.calledElement], let processID = self.expression("processId", of: node)
        else {
            self.report(
                .calledElement,
                at: context.extensions[.calledElement] ?? context.node,
                "The call activity has no 'zeebe:calledElement' with a process id.",
                advice: "Set the id of the process to call."
            )
            return
        }
        var called = CalledElementDefinition(processID: processID)
        called.propagateAllChildVariables = self.flag("propagateAllChildVariables", of: node, default: true)
        called.propagateAllParentVariables = self.flag("propagateAllParentVariables", of: node, default: true)
        called.versionTag = self.expression("versionTag", of: node)
        called.businessID = self.expression("businessId", of: node)
        called.bindingType = self.readBinding(of: node, hasTag: called.versionTag != nil, .calledElement)
        context.element.calledElement = called
    }

    /// `zeebe:linkedResources`. Only workers receive them, so they have no effect on an element without a job.
    mutating func readLinkedResources(of context: inout ElementContext) {
        guard let list = context.extensions[.linkedResources] else { return }
        var links: [LinkedResource] = []
        for node in self.tree.children(of: list, .zeebe, "linkedResource") {
            for name in ["resourceId", "resourceType"] where (self.tree.attribute(name, of: node) ?? "").isEmpty {
                self.report(
                    .linkedResource,
                    at: node,
                    "The linked resource has no '\(name)'.",
                    advice: "Fill it in, or remove the link."
                )
            }
            let tag = self.tree.attribute("versionTag", of: node)
            links.append(
                LinkedResource(
                    resourceID: self.tree.attribute("resourceId", of: node) ?? "",
                    resourceType: self.tree.attribute("resourceType", of: node) ?? "",
                    linkName: self.tree.attribute("linkName", of: node) ?? "",
                    bindingType: self.readBinding(of: node, hasTag: !(tag ?? "").isEmpty, .linkedResource),
                    versionTag: tag
                )
            )
        }
        if links.isEmpty { return }
        let setting = JobSetting(key: "linkedResources", value: .literal(""), form: .links(links))
        context.element.job?.headers.removeAll { $0.key == setting.key }
        context.element.job?.settings.append(setting)
    }

    mutating func readBinding(of node: Int, hasTag: Bool, _ rule: ValidationRule) -> BindingType {
        let binding = self.optional("bindingType", of: node) ?? BindingType.latest.rawValue
        guard let type = BindingType(rawValue: binding) else {
            self.report(
                rule,
                at: node,
                "The binding must be 'latest', 'deployment' or 'versionTag', not \(quoted(binding)).",
                advice: "Choose one of the three."
            )
            return .latest
        }
        if type == .versionTag, !hasTag {
            self.report(
                rule,
                at: node,
                "The binding 'versionTag' needs a version tag.",
                advice: "Set 'versionTag' or choose another binding."
            )
        }
        return type
    }
}
