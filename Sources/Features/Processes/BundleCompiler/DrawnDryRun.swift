import BPMNModel
package import BPMNParsing
import FEEL
package import JobSchema
import XMLReading

/// Rewrites the first process of a drawn model for a dry run, by the rules for a bundle's steps
/// (`docs/guides/dry-runs.md`).
package struct DrawnDryRun {
    private static let prefixes = [
        "http://www.omg.org/spec/BPMN/20100524/MODEL": "", "http://camunda.org/schema/zeebe/1.0": "zeebe:",
        "urn:thalweg:bpmn:1": "thalweg:",
    ]
    /// These act outside the run, or need something that is deployed with the model.
    private static let dropped: Set = [
        "collaboration", "zeebe:executionListeners", "zeebe:properties", "zeebe:formDefinition", "zeebe:userTaskForm",
        "zeebe:linkedResources", "zeebe:versionTag", "thalweg:authorization", "thalweg:jobPolicy",
    ]
    private static let senders: Set = ["messageEventDefinition", "signalEventDefinition", "zeebe:taskDefinition"]

    private let document: XMLDocument
    private let model: ProcessModel
    private let jobs: [JobDeclaration]
    /// The variables that the run starts with. They stand in for the results of skipped steps.
    private let given: Set<String>
    /// What the executed elements read and the run was not given; empty in the first pass.
    private var wanted: Set<String> = []
    /// Those of them that no element declares, so that any step without output mappings may set them.
    private var undeclared: Set<String> = []

    /// - Returns: a model whose only jobs have the type `thalweg:dry-run`; nil if the file does not allow that.
    package static func model(of file: [UInt8], fileName: String, jobs: [JobDeclaration], given: Set<String>)
        throws(BPMNError) -> [UInt8]?
    {
        var format = XMLFormat.bpmn
        format.keepsText = { _, _ in true }
        guard let model = try BPMNParser.parse(file, resourceName: fileName).processes.first,
            let document = try? XMLReader.read(file, format: format)
        else { return nil }
        var plan = DrawnDryRun(document: document, model: model, jobs: jobs, given: given)
        plan.wanted = Self.names(readIn: plan.root).subtracting(given).subtracting(["camunda", "loopCounter"])
        plan.undeclared = plan.wanted.subtracting(model.elements.flatMap(plan.declaredNames))
        var bytes: [UInt8] = []
        plan.root.write(to: &bytes)
        // The engine's own reading decides whether nothing was missed.
        let result = try? BPMNParser.parse(bytes, resourceName: fileName).processes
        return result?.count == 1 && result?[0].elements.allSatisfy(Self.isHarmless) == true ? bytes : nil
    }

    private static func isHarmless(_ element: Element) -> Bool {
        guard element.listeners.isEmpty, element.calledElement == nil, element.kind != .userTask, !element.isServiceNode
        else { return false }
        guard let job = element.job else { return true }
        guard case .literal(let type) = job.type else { return false }
        return type.prefix { $0 != "@" } == JobDeclaration.typePrefix + JobDeclaration.dryRunKind
    }

    // MARK: Variables

    private static func names(readIn node: XMLElement) -> Set<String> {
        let texts = node.attributes.map(\.value) + [node.text ?? ""]
        var names = Set(
            texts.map { $0.drop(while: \.isWhitespace) }.filter { $0.hasPrefix("=") }
                .flatMap { (try? FEELExpression(String($0.dropFirst())))?.variableNames ?? [] }
        )
        // There, these are the step's own.
        if node.name == "zeebe:output" { names.subtract(["result", DryRunReport.variable]) }
        return node.children.reduce(names) { $0.union(Self.names(readIn: $1)) }
    }

    private func declaredNames(of element: Element) -> [String] {
        var names = (element.inputMappings + element.outputMappings).map { $0.target[0] }
        names += [element.script?.resultVariable[0], element.resultVariable, element.loop?.inputElement].compactMap {
            $0
        }
        names += [element.calledDecision?.resultVariable.first, element.loop?.output?.collection].compactMap { $0 }
        return names + (self.builtIn(element) == nil ? [] : ["result"])
    }

    /// Whether the run cannot go on without the element: its result is read, or the run would circle without a pause.
    private func isNeeded(_ index: Int) -> Bool {
        let element = self.model.elements[index]
        var (open, reached) = ([index], Set<Int>())
        while let next = open.popLast() {
            open += self.model.elements[next].outgoing.map { self.model.flows[$0].target }.filter {
                reached.insert($0).inserted
            }
        }
        if reached.contains(index) { return true }
        guard element.outputMappings.isEmpty else {
            return element.outputMappings.contains { self.wanted.contains($0.target[0]) }
        }
        if self.builtIn(element) != nil { return self.wanted.contains(element.resultVariable ?? "result") }
        if case .timer? = element.event { return false }
        return element.kind != .intermediateThrowEvent && !self.undeclared.isEmpty
    }

    // MARK: Elements

    private var root: XMLElement {
        var root = self.rewritten(0) ?? XMLElement("definitions")
        root.attributes += Self.prefixes.map { ($1.isEmpty ? "xmlns" : "xmlns:\($1.dropLast())", $0) }.sorted {
            $0.0 < $1.0
        }
        return root
    }

    /// An element with its rewritten children. The diagram and other tools' extensions are left out.
    private func copy(_ place: Int) -> XMLElement? {
        let source = self.document[place]
        guard let prefix = Self.prefixes[source.namespace], !Self.dropped.contains(prefix + source.name) else {
            return nil
        }
        let children = source.children.compactMap(self.rewritten)
        let text = source.children.isEmpty && !source.text.isEmpty ? source.text : nil
        var node = XMLElement(prefix + source.name, [:], children, text: text)
        node.attributes = source.attributes.filter { !$0.name.contains("\n") }.map { ($0.name, $0.value) }
        return node
    }

    private func rewritten(_ place: Int) -> XMLElement? {
        guard var node = self.copy(place) else { return nil }
        switch node.name {
        case "process": return node["id"] == self.model.id ? node : nil
        // So the run takes no real message or signal.
        case "message", "signal": node["name"] = "dry run of \(node["id"] ?? "")"
        case "zeebe:calledDecision" where node["bindingType"] == "deployment": node["bindingType"] = nil
        default: break
        }
        guard !node.name.contains(":"), let index = node["id"].flatMap(self.model.index(of:)) else { return node }
        let element = self.model.elements[index]
        if let job = self.builtIn(element), job.declaration.hasDryRun, element.resultVariable == nil {
            return self.previewing(node, index, kind: job.declaration.name, suffix: job.suffix)
        }
        if let (reason, mayDecide) = self.skip(element) {
            return Self.skipping(node, reason: reason, stops: mayDecide || self.isNeeded(index))
        }
        if element.kind == .endEvent { node.remove(Self.senders) }
        if element.kind == .startEvent, index == self.start {
            node.children.removeAll { $0.name.hasSuffix("EventDefinition") }
        }
        return node
    }

    /// The run begins at the plain start event, or else at the first.
    private var start: Int? {
        let starts = self.model.elements[0].children.filter { self.model.elements[$0].kind == .startEvent }
        return starts.first { self.model.elements[$0].event == nil } ?? starts.first
    }

    private func builtIn(_ element: Element) -> (declaration: JobDeclaration, suffix: String)? {
        guard [.serviceTask, .sendTask, .scriptTask].contains(element.kind),
            case .literal(let type)? = element.job?.type
        else { return nil }
        let name = type.prefix { $0 != "@" }
        return self.jobs.first { JobDeclaration.typePrefix + $0.name == name }.map {
            ($0, String(type.dropFirst(name.count)))
        }
    }

    /// Why an element is not executed, and whether it chooses the way; nil if it is executed.
    private func skip(_ element: Element) -> (reason: String, mayDecide: Bool)? {
        let waits = "a dry run does not wait"
        switch element.kind {
        case .eventBasedGateway: return (waits, true)
        case .adHocSubProcess: return (JobDeclaration.noDryRun, true)
        case .userTask: return (waits, element[extension: "approval"] != nil && !self.given.contains("approved"))
        case .receiveTask: return (waits, false)
        case .callActivity, .serviceTask, .sendTask: return (JobDeclaration.noDryRun, false)
        case .intermediateCatchEvent:
            if case .link? = element.event { return nil }
            return (waits, false)
        case .intermediateThrowEvent:
            let sends = ([element.event] + element.furtherEvents).contains {
                switch $0 {
                case .message?, .signal?: true
                default: false
                }
            }
            return sends || element.job != nil ? (JobDeclaration.noDryRun, false) : nil
        case .endEvent: return nil
        default: return element.job == nil ? nil : (JobDeclaration.noDryRun, false)
        }
    }

    private static func flag(skipped condition: String, stops: Bool) -> String {
        stops ? "=assert(false, not(\(condition)), \(Formula(text: DryRunReport.stopCause).source))" : "=" + condition
    }

    /// A script in the element's place, which leaves its preview.
    private static func skipping(_ node: XMLElement, reason: String, stops: Bool) -> XMLElement {
        let preview = Formula(entries: [("action", Formula(text: node.name)), ("reason", Formula(text: reason))])
        let input = XMLElement("zeebe:input", ["source": preview.attribute, "target": DryRunReport.variable])
        let script = XMLElement(
            "zeebe:script",
            ["expression": Self.flag(skipped: "true", stops: stops), "resultVariable": "_skipped"]
        )
        let extensions = XMLElement("extensionElements", [:], [script, XMLElement("zeebe:ioMapping", [:], [input])])
        let loops = node.children.filter { $0.name.hasSuffix("LoopCharacteristics") }
        var task = XMLElement("scriptTask", [:], [extensions] + loops)
        task.attributes = node.attributes.filter { ["id", "name", "default", "isForCompensation"].contains($0.name) }
        return task
    }

    /// A built-in job, which the runner previews or skips. It is attempted once.
    private func previewing(_ node: XMLElement, _ index: Int, kind: String, suffix: String) -> XMLElement {
        var node = node
        let flag = Self.flag(skipped: DryRunReport.variable + ".reason != null", stops: self.isNeeded(index))
        var mappings = [
            XMLElement("zeebe:input", ["source": "=null", "target": DryRunReport.variable]),
            XMLElement("zeebe:output", ["source": flag, "target": "_skipped"]),
        ]
        if self.model.elements[index].outputMappings.isEmpty {
            mappings.append(XMLElement("zeebe:output", ["source": "=result", "target": "result"]))
        }
        node.change("extensionElements") { extensions in
            extensions.change("zeebe:taskDefinition") {
                ($0["type"], $0["retries"]) = (JobDeclaration.typePrefix + JobDeclaration.dryRunKind + suffix, "1")
            }
            extensions.change("zeebe:taskHeaders") { headers in
                headers.children.removeAll { $0["key"] == JobDeclaration.dryRunHeader }
                headers.children.append(
                    XMLElement("zeebe:header", ["key": JobDeclaration.dryRunHeader, "value": kind])
                )
            }
            extensions.change("zeebe:ioMapping") { $0.children += mappings }
        }
        return node
    }
}

extension XMLElement {
    fileprivate subscript(attribute: String) -> String? {
        get { self.attributes.first { $0.name == attribute }?.value }
        set {
            self.attributes =
                self.attributes.filter { $0.name != attribute } + (newValue.map { [(attribute, $0)] } ?? [])
        }
    }

    /// Changes the first child with a name, which is added if there is none.
    fileprivate mutating func change(_ name: String, _ body: (inout XMLElement) -> Void) {
        let place = self.children.firstIndex { $0.name == name } ?? self.children.count
        if place == self.children.count { self.children.append(XMLElement(name)) }
        self.children[place].text = nil
        body(&self.children[place])
    }

    fileprivate mutating func remove(_ names: Set<String>) {
        self.children.removeAll { names.contains($0.name) }
        for place in self.children.indices { self.children[place].remove(names) }
    }
}
