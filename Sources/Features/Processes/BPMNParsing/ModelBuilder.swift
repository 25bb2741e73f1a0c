import BPMNModel

/// Turns the XML tree into process models and collects all findings. It continues after an error, so that one run
/// reports every fault. Its result is valid only if there are no findings.
struct ModelBuilder {
    let tree: XMLTree
    let resourceName: String
    let limits: BPMNLimits
    /// See `BPMNParser.parse`.
    var isDeployed = false
    var ignoresLinkedForms = false
    var findings: FindingCollector
    var warnings: [String] = []
    /// Every expression that was read; nil unless they are wanted for a review.
    var sites: [ExpressionSite]?
    /// The XML nodes of the root elements (`message`, `error`, …), by name and id.
    private(set) var roots: [String: [String: Int]] = [:]
    /// The line in which each id of the file is first used.
    private(set) var linesByID: [String: Int] = [:]
    /// Caches messages and error codes, so that their faults are reported once.
    var readMessages: [Int: MessageDefinition?] = [:]
    var readCodes: [Int: ModelExpression?] = [:]
    var draft = ProcessDraft()
    private var elementCount = 0
    private var flowCount = 0

    init(tree: XMLTree, resourceName: String, limits: BPMNLimits) {
        self.tree = tree
        self.resourceName = resourceName
        self.limits = limits
        self.findings = FindingCollector(limit: limits.findingCount)
    }

    mutating func build() -> [ProcessModel] {
        self.readIDs()
        self.warnOfStrays()
        var processNodes: [Int] = []
        for node in self.tree[0].children where self.tree[node].namespace == .bpmn {
            let name = self.tree[node].name
            if name == "process" {
                if self.flag("isExecutable", of: node, default: false) { processNodes.append(node) }
            } else if let id = self.tree.attribute("id", of: node) {
                self.roots[name, default: [:]][id] = node
            }
        }
        if processNodes.isEmpty {
            self.report(
                .noExecutableProcess,
                at: 0,
                "The file has no executable process.",
                advice: "Set isExecutable=\"true\" on the process."
            )
        }
        var drafts: [ProcessDraft] = []
        for node in processNodes {
            self.draft = ProcessDraft()
            self.readProcess(node)
            self.readDataObjects()
            self.linkFlows()
            self.joinLinks()
            self.attachBoundaryEvents()
            self.linkCompensations()
            self.checkStructure()
            self.checkExclusions()
            self.checkNamedTasks(of: node)
            self.checkSecretsInSettings(below: node)
            drafts.append(self.draft)
        }
        let instant = Self.processesThatNeverWait(among: drafts)
        return drafts.map { draft in
            self.draft = draft
            self.checkStraightThroughLoops(instant: instant)
            return ProcessModel(
                elements: self.draft.elements,
                flows: self.draft.flows,
                versionTag: self.draft.versionTag,
                featureLevel: self.draft.featureLevel,
                hasConnectors: self.hasConnectors,
                namedTasks: self.namedTaskIDs
            )
        }
    }

    /// Reports something at an XML node.
    /// - Parameter position: a more exact place than the beginning of the node.
    mutating func report(
        _ rule: ValidationRule,
        at node: Int,
        position: XMLPosition? = nil,
        _ message: String,
        advice: String
    ) {
        let position = position ?? self.tree[node].position
        self.findings.add(
            ValidationFinding(
                resourceName: self.resourceName,
                line: position.line,
                column: position.column,
                elementID: self.tree.nearestID(of: node),
                rule: rule,
                message: message,
                advice: advice
            )
        )
    }

    mutating func reportUnsupported(_ what: String, at node: Int) {
        let id = self.tree.nearestID(of: node).map { " \(quoted($0))" } ?? ""
        self.report(
            .unsupportedElement,
            at: node,
            "The model has \(what)\(id), which is not supported yet by this version.",
            advice: "Remove it or model it in another way."
        )
    }

    /// An attribute that has a default. On a `zeebe` element an empty one is absent.
    func optional(_ name: String, of node: Int) -> String? {
        let text = self.tree.attribute(name, of: node)
        return text == "" && self.tree[node].namespace == .zeebe ? nil : text
    }

    /// An `xsd:boolean` attribute.
    mutating func flag(_ name: String, of node: Int, default fallback: Bool) -> Bool {
        switch self.optional(name, of: node) {
        case nil: return fallback
        case "true", "1": return true
        case "false", "0": return false
        case .some(let text):
            self.report(
                .invalidBoolean,
                at: node,
                "'\(name)' must be 'true' or 'false', not \(quoted(text)).",
                advice: "Correct the attribute."
            )
            return fallback
        }
    }

    /// Counts one more flow node against the limit of the file.
    mutating func admitsElement(at node: Int) -> Bool {
        self.elementCount += 1
        if self.elementCount == self.limits.elementCount + 1 {
            self.report(
                .modelTooLarge,
                at: node,
                "The file has more than \(self.limits.elementCount) flow nodes.",
                advice: "Split the model into several files."
            )
        }
        return self.elementCount <= self.limits.elementCount
    }

    /// Counts one more sequence flow against the limit of the file.
    mutating func admitsFlow(at node: Int) -> Bool {
        self.flowCount += 1
        if self.flowCount == self.limits.flowCount + 1 {
            self.report(
                .modelTooLarge,
                at: node,
                "The file has more than \(self.limits.flowCount) sequence flows.",
                advice: "Split the model into several files."
            )
        }
        return self.flowCount <= self.limits.flowCount
    }

    private mutating func readIDs() {
        for (node, content) in self.tree.nodes.enumerated() where content.namespace == .bpmn {
            guard let id = self.tree.attribute("id", of: node) else { continue }
            if let line = self.linesByID[id] {
                self.report(
                    .duplicateID,
                    at: node,
                    "The id \(quoted(id)) is used twice (first in line \(line)).",
                    advice: "Give one of the two elements another id."
                )
            } else {
                self.linesByID[id] = content.position.line
            }
        }
    }
}

/// One process while it is being read.
struct ProcessDraft {
    var elements: [Element] = []
    /// The XML node of each element.
    var elementNodes: [Int] = []
    var flows: [SequenceFlow] = []
    /// The XML node of each flow.
    var flowNodes: [Int] = []
    var elementIndexByID: [String: Int] = [:]
    var versionTag: String?
    /// The XML nodes of the embedded forms that were checked already.
    var checkedForms: Set<Int> = []
    /// Raised wherever something is accepted that the previous release refuses.
    /// Only rises, whatever is assigned.
    var featureLevel: UInt32 = 1 { didSet { featureLevel = max(featureLevel, oldValue) } }
    /// XML nodes of the sequence flows, to be linked when all elements are known.
    var unlinkedFlows: [Int] = []
    /// Ids of elements that were refused, so that references to them are not reported as well.
    var refusedIDs: Set<String> = []
    /// Elements of which a part was refused; rules that count or compare skip them.
    var incompleteElements: Set<Int> = []
    /// XML nodes of the associations, which link compensation events to their handlers.
    var associations: [Int] = []
    /// The XML nodes of the conditions, by flow.
    var conditionNodes: [Int: Int] = [:]
    /// The ids that calls of `completedBy` have as literals, each with the XML node of its expression.
    var namedTasks: [(id: String, node: Int)] = []
}
