/// Edits one process of a BPMN file, with its diagram. All else in the file stays as it is.
package struct ModelEditor {
    private static let zeebe = (uri: "http://camunda.org/schema/zeebe/1.0", prefix: "zeebe")
    private static let thalweg = (uri: "urn:thalweg:bpmn:1", prefix: "thalweg")
    private static let scopes: Set<Substring> = ["subProcess", "transaction", "adHocSubProcess"]

    private let file: Markup
    private let root: Markup
    private let process: Markup
    private let processID: String

    /// - Parameter content: a file that the BPMN parser accepts.
    package init(_ content: [UInt8], processID: String) throws(EditError) {
        file = Markup.file(content)
        guard let root = file.children.first,
            let process = root.children("process").first(where: { $0["id"] == processID })
        else { throw EditError("The model has no process '\(processID)'") }
        (self.root, self.process, self.processID) = (root, process, processID)
    }

    package var content: [UInt8] { file.bytes }

    package func apply(_ edit: ModelEdit) throws(EditError) {
        switch edit.operation {
        case .insert: try insert(edit)
        case .remove: try remove(try element(edit.elementID))
        case .replace: try replace(try element(edit.elementID), by: edit)
        }
    }

    /// Leaves this process as the only one that a deployment of the file makes a version of.
    package func isolateProcess() {
        for other in root.children("process") where other !== process { other["isExecutable"] = "false" }
    }

    // MARK: Operations

    /// The flow keeps its id and condition, and now leads to the new element.
    private func insert(_ edit: ModelEdit) throws(EditError) {
        let id = edit.elementID
        var ids = Set(file.descendants.compactMap { $0["id"] })
        guard ids.insert(id).inserted else {
            throw EditError("The model has an element \(quoted(id)) already. Choose another id, or replace it")
        }
        func unusedID(_ wanted: String) -> String {
            var (id, number) = (wanted, 1)
            while !ids.insert(id).inserted {
                number += 1
                id = "\(wanted)_\(number)"
            }
            return id
        }
        let anchor = try element(edit.after ?? "")
        let flow =
            try anchor.localName == "sequenceFlow" ? anchor : onlyFlow(leaving: anchor, "Name one of them instead")
        let (flowID, nextID, prefix) = (flow["id"] ?? "", unusedID("\(id)_flow"), flow.prefix)
        let (source, successor) = (try element(flow["sourceRef"] ?? ""), try element(flow["targetRef"] ?? ""))
        let references = [Markup(prefix + "incoming", text: flowID), Markup(prefix + "outgoing", text: nextID)]
        let task = Markup(prefix + "task", ["id": id, "name": edit.name ?? id], references)
        implement(task, as: edit)
        flow.add(sibling: Markup(flow.name, ["id": nextID, "sourceRef": id, "targetRef": successor["id"]]))
        flow.add(sibling: task)
        flow["targetRef"] = id
        for reference in successor.children("incoming") where reference.refers(to: flowID) { reference.text = nextID }
        for reference in laneReferences(to: source["id"]) { reference.add(sibling: Markup(reference.name, text: id)) }
        Diagram(root).insert(
            id,
            into: flowID,
            continuedBy: nextID,
            ids: (unusedID("\(id)_di"), unusedID("\(nextID)_di"))
        )
    }

    /// The flows that led to the element lead to its successor.
    private func remove(_ node: Markup) throws(EditError) {
        let id = node["id"] ?? ""
        let siblings = node.parent?.children ?? []
        let incoming = siblings.filter { $0.localName == "sequenceFlow" && $0["targetRef"] == id }
        let advice = "Make this change in a modeller, and pass the whole model"
        guard !incoming.isEmpty, !node.localName.hasSuffix("Gateway"), node.localName != "endEvent" else {
            throw EditError("Only an activity or event between two flows can be removed, not \(quoted(id)). \(advice)")
        }
        if let event = siblings.first(where: { $0["attachedToRef"] == id }) {
            throw EditError("\(quoted(id)) has the boundary event \(quoted(event["id"] ?? "")). \(advice)")
        }
        let outgoing = try onlyFlow(leaving: node, advice)
        guard outgoing.children("conditionExpression").isEmpty else {
            throw EditError("The flow that leaves \(quoted(id)) has a condition. \(advice)")
        }
        let successor = try element(outgoing["targetRef"] ?? "")
        for reference in successor.children("incoming") where reference.refers(to: outgoing["id"] ?? "") {
            for flow in incoming { reference.add(sibling: Markup(reference.name, text: flow["id"] ?? "")) }
            reference.remove()
        }
        for flow in incoming { flow["targetRef"] = successor["id"] }
        Diagram(root).join(incoming.compactMap { $0["id"] }, with: outgoing["id"] ?? "", across: id)
        let ends = [id, outgoing["id"] ?? id]
        let associations = root.descendants.filter { link in
            guard link.localName == "association" || link.localName == "messageFlow" else { return false }
            return ends.contains { $0 == link["sourceRef"] || $0 == link["targetRef"] }
        }
        discard([node, outgoing] + associations)
    }

    /// Keeps the id, flows, boundary events, loop marker, exclusions, and which variables it reads and writes.
    private func replace(_ node: Markup, by edit: ModelEdit) throws(EditError) {
        guard node.localName.lowercased().hasSuffix("task") || node.localName == "callActivity" else {
            throw EditError("Only a task or call activity can be replaced, not \(quoted(edit.elementID))")
        }
        let extensions = node.children("extensionElements").flatMap(\.children)
        let lists = accessLists(among: extensions)
        let wasServiceNode =
            extensions.contains { $0.localName == "serviceNode" || $0.localName == "genericNode" }
            || node.localName == "serviceTask"
                && (["service", "read", "write"].contains { property($0, among: extensions) != nil })
        let kept: [Substring] =
            ["ioMapping", "executionListeners", "result"] + (edit.isUserTask ? ["approval", "exclude"] : [])
        discard(extensions.filter { !kept.contains($0.localName) } + node.children("script"))
        for attribute in [
            "implementation", "messageRef", "operationRef", "instantiate", "scriptFormat", "calledElement",
        ] {
            node[attribute] = nil
        }
        if let name = edit.name { node["name"] = name }
        if let lists {
            extend(node, with: setting("access", of: Self.thalweg, ["read": lists.read, "write": lists.write]))
        }
        // Only service nodes are held to access lists, their own or those of a scope around them.
        if wasServiceNode, edit.jobType != nil { extend(node, with: setting("serviceNode", of: Self.thalweg)) }
        implement(node, as: edit)
    }

    // MARK: Parts

    /// The attributes `read` and `write` of a task's access lists, in any of their spellings; nil if it has none.
    private func accessLists(among extensions: [Markup]) -> (read: String?, write: String?)? {
        let inner = extensions.filter { $0.localName == "serviceNode" }.flatMap(\.children)
        if let access = (extensions + inner).first(where: { $0.localName == "access" }) {
            return (access["read"], access["write"])
        }
        let (read, write) = (property("read", among: extensions), property("write", among: extensions))
        return read == nil && write == nil ? nil : (read, write)
    }

    private func property(_ name: String, among extensions: [Markup]) -> String? {
        extensions.filter { $0.localName == "properties" }.flatMap(\.children)
            .first { $0["name"] == "thalweg:" + name && $0["value"]?.isEmpty == false }?["value"]
    }

    /// An element of an extension's namespace, which it declares itself unless the process has a prefix for it.
    private func setting(
        _ name: String,
        of namespace: (uri: String, prefix: String),
        _ attributes: KeyValuePairs<String, String?> = [:]
    ) -> Markup {
        let known = process.prefix(of: namespace.uri)
        let element = Markup((known ?? namespace.prefix + ":") + name, attributes)
        if known == nil { element["xmlns:" + namespace.prefix] = namespace.uri }
        return element
    }

    private func implement(_ task: Markup, as edit: ModelEdit) {
        var kind = "serviceTask"
        if edit.isUserTask {
            kind = "userTask"
            extend(task, with: setting("userTask", of: Self.zeebe))
        } else if let called = edit.calledProcess {
            kind = "callActivity"
            extend(task, with: setting("calledElement", of: Self.zeebe, ["processId": called]))
        } else if let service = edit.service {
            let node = setting("serviceNode", of: Self.thalweg, ["description": service])
            if let rule = edit.rule {
                node.append(Markup(node.prefix + "selection", [:], [Markup(node.prefix + "rule", text: rule)]))
            }
            extend(task, with: node)
        } else {
            extend(task, with: setting("taskDefinition", of: Self.zeebe, ["type": edit.jobType ?? edit.elementID]))
        }
        task.name = task.prefix + kind
    }

    private func extend(_ task: Markup, with setting: Markup) {
        if let extensions = task.children("extensionElements").first { return extensions.insert(setting, at: 0) }
        let place = task.nodes.lastIndex { $0.localName == "documentation" }.map { $0 + 1 } ?? 0
        task.insert(Markup(task.prefix + "extensionElements", [:], [setting]), at: place)
    }

    private func element(_ id: String) throws(EditError) -> Markup {
        var open = process.children
        while let node = open.popLast() {
            if node["id"] == id { return node }
            if Self.scopes.contains(node.localName) { open += node.children }
        }
        throw EditError("Process '\(processID)' has no element \(quoted(id))")
    }

    private func onlyFlow(leaving node: Markup, _ advice: String) throws(EditError) -> Markup {
        let flows = node.parent?.children("sequenceFlow").filter { $0["sourceRef"] == node["id"] } ?? []
        if flows.count == 1 { return flows[0] }
        let id = quoted(node["id"] ?? "")
        guard !flows.isEmpty else { throw EditError("No sequence flow leaves \(id). Choose an element before it") }
        let ids = flows.prefix(10).map { quoted($0["id"] ?? "") }.joined(separator: ", ")
        throw EditError("Several sequence flows leave \(id): \(ids). \(advice)")
    }

    private func laneReferences(to id: String?) -> [Markup] {
        process.descendants.filter { $0.localName == "flowNodeRef" && $0.text == id }
    }

    /// Removes nodes with all that lists or draws them.
    private func discard(_ nodes: [Markup]) {
        let ids = Set(nodes.flatMap { [$0] + $0.descendants }.compactMap { $0["id"] })
        for node in nodes { node.remove() }
        for node in root.descendants {
            let isListed = node.localName == "flowNodeRef" && ids.contains(node.text)
            guard isListed || node["bpmnElement"].map(ids.contains) == true else { continue }
            (node.localName == "BPMNPlane" ? node.parent : node)?.remove()
        }
    }
}

private func quoted(_ id: String) -> String { "'\(id.prefix(200))'" }
