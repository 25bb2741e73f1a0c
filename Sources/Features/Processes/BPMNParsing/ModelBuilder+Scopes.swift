import BPMNModel

/// Reading of a process and its scopes. Nesting is walked with an explicit stack: its depth belongs to the file's
/// author.
extension ModelBuilder {
    private struct OpenScope {
        var element: Int
        var node: Int
        var nextChild = 0
    }

    /// Documentation elements, and parts of flow nodes that have no meaning at run time.
    static let ignoredElements: Set<String> = [
        "association", "auditing", "category", "completionCondition", "correlationSubscription",
        "dataInputAssociation", "dataObject",
        "dataObjectReference", "dataOutputAssociation", "dataStoreReference", "documentation", "extensionElements",
        "group", "humanPerformer", "incoming", "ioSpecification", "laneSet", "monitoring", "outgoing", "performer",
        "potentialOwner", "property", "resourceRole", "supportedInterfaceRef", "textAnnotation",
    ]

    /// Known elements that are refused, with the words a finding uses for them.
    static let refusedElements: [String: String] = [
        "callChoreography": "a choreography",
        "choreographyTask": "a choreography",
        "subChoreography": "a choreography",
    ]

    mutating func readProcess(_ node: Int) {
        var process = Element(id: "", kind: .process)
        process.id = self.identifier(of: node) ?? ""
        process.name = self.name(of: node)
        let extensions = self.readExtensions(of: node)
        if let tag = extensions[.versionTag] {
            self.draft.versionTag = self.readVersionTag(tag)
        }
        var context = ElementContext(node: node, element: process, place: .process, extensions: extensions)
        self.readRuledExtensions(of: &context)
        self.readListeners(of: &context)
        context.element.jobPriority = self.readJobPriority(context)
        self.readAdditions(of: &context)
        self.append(context.element, node: node)

        var scopes = [OpenScope(element: 0, node: node)]
        while var scope = scopes.popLast() {
            let children = self.tree[scope.node].children
            guard scope.nextChild < children.count else { continue }
            let child = children[scope.nextChild]
            scope.nextChild += 1
            scopes.append(scope)
            guard let element = self.readChild(child, of: scope.element) else { continue }
            if self.draft.elements[element].kind.traits.hasChildren {
                if scopes.count < self.limits.scopeDepth {
                    scopes.append(OpenScope(element: element, node: child))
                } else {
                    self.reportScopeDepth(at: child)
                }
            }
        }
    }

    /// - Returns: the element that was added, if the child is a flow node.
    private mutating func readChild(_ node: Int, of scope: Int) -> Int? {
        let name = self.tree[node].name
        if name == "association" { self.draft.associations.append(node) }
        guard self.tree[node].namespace == .bpmn, !Self.ignoredElements.contains(name) else { return nil }
        if name == "sequenceFlow" {
            self.draft.unlinkedFlows.append(node)
            return nil
        }
        // Markers of a sub-process are its own parts; they were read with it.
        if name.hasSuffix(Self.loopSuffix) { return nil }
        let called = self.globalTask(calledBy: node)
        if let row = Self.elementTable[called?.name ?? name] {
            return self.readElement(node, row: row, scope: scope, called: called?.node)
        }
        self.refuse(node, scope: scope, as: Self.refusedElements[name] ?? "the element \(quoted(name))")
        return nil
    }

    /// - Parameter called: the XML node of the global task that the element is.
    private mutating func readElement(_ node: Int, row: ElementRow, scope: Int, called: Int?) -> Int? {
        guard self.admitsElement(at: node) else {
            self.tree.attribute("id", of: node).map { _ = self.draft.refusedIDs.insert($0) }
            return nil
        }
        guard let id = self.identifier(of: node) else {
            self.draft.incompleteElements.insert(scope)
            return nil
        }
        let isTriggered = row.kind == .subProcess && self.flag("triggeredByEvent", of: node, default: false)
        var element = Element(id: id, kind: isTriggered ? .eventSubProcess : row.kind, parent: scope)
        element.name = self.name(of: node) ?? called.flatMap { self.name(of: $0) }
        let startsEventSubProcess = row.kind == .startEvent && self.draft.elements[scope].kind == .eventSubProcess
        var context = ElementContext(
            node: node,
            element: element,
            place: startsEventSubProcess ? .eventSubProcess : element.kind,
            extensions: self.readExtensions(of: node)
        )
        if let called { context.extensions.merge(self.readExtensions(of: called)) { own, _ in own } }
        self.dropLeftOvers(of: &context)
        self.readRuledExtensions(of: &context)
        self.readServiceProperties(of: &context)
        self.readRegionProperties(of: &context)
        self.readLoop(of: &context)
        if element.kind.isActivity { self.readQuantities(of: &context) }
        context.element.isForCompensation = self.flag("isForCompensation", of: node, default: false)
        self.readMappings(of: &context)
        row.read(&self, &context)
        self.readLinkedResources(of: &context)
        self.readStartForm(of: &context)
        if self.draft.elements[scope].kind == .adHocSubProcess { context.element.notes = self.notes(of: node) }
        self.readListeners(of: &context)
        context.element.jobPriority = self.readJobPriority(context)
        self.readAdditions(of: &context)
        let index = self.append(context.element, node: node)
        self.draft.elements[scope].children.append(index)
        if context.isIncomplete {
            self.draft.incompleteElements.insert(index)
        }
        return index
    }

    @discardableResult
    private mutating func append(_ element: Element, node: Int) -> Int {
        let index = self.draft.elements.count
        self.draft.elements.append(element)
        self.draft.elementNodes.append(node)
        if self.draft.elementIndexByID[element.id] == nil {
            self.draft.elementIndexByID[element.id] = index
        }
        return index
    }

    private mutating func refuse(_ node: Int, scope: Int, as words: String) {
        self.reportUnsupported(words, at: node)
        self.draft.incompleteElements.insert(scope)
        if let id = self.tree.attribute("id", of: node) {
            self.draft.refusedIDs.insert(id)
        }
    }

    private mutating func reportScopeDepth(at node: Int) {
        self.report(
            .modelTooLarge,
            at: node,
            "Sub-processes are nested more than \(self.limits.scopeDepth) deep.",
            advice: "Use a call activity."
        )
    }

    private mutating func readVersionTag(_ node: Int) -> String? {
        guard let value = self.tree.attribute("value", of: node), !value.isEmpty else {
            self.report(
                .versionTag,
                at: node,
                "The version tag has no value.",
                advice: "Fill in the value or remove the tag."
            )
            return nil
        }
        return value
    }
}

/// One flow node while it is being read.
struct ElementContext {
    let node: Int
    var element: Element
    /// The kind that decides which events it may have: its own, or `eventSubProcess` for the start event of one.
    let place: ElementKind
    /// The XML nodes of its extensions.
    var extensions: [ModelExtension: Int]
    /// Set when a part was refused, so that no rule complains about the gap.
    var isIncomplete = false
}
