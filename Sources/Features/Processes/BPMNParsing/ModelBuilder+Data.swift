import BPMNModel

/// Data objects whose item definition names a type. All others mean nothing at run time.
extension ModelBuilder {
    /// Reads them for the whole process, once its elements are known.
    mutating func readDataObjects() {
        guard self.roots["itemDefinition"] != nil else { return }
        // By the id of a data object, and of each reference to it.
        var objects: [String: DataObject] = [:]
        let tree = self.tree
        let references = self.draft.elementNodes.flatMap { tree.children(of: $0, .bpmn, "dataObjectReference") }
        let referencesByObject = Dictionary(grouping: references) { tree.attribute("dataObjectRef", of: $0) ?? "" }
        for (index, scope) in self.draft.elementNodes.enumerated() {
            for node in tree.children(of: scope, .bpmn, "dataObject") {
                // Modelers put the name on the reference, which is what they draw.
                let nodes = [node] + (tree.attribute("id", of: node).flatMap { referencesByObject[$0] } ?? [])
                guard let object = self.dataObject(nodes) else { continue }
                self.draft.elements[index].dataObjects.append(object)
                for id in nodes.compactMap({ tree.attribute("id", of: $0) }) { objects[id] = object }
            }
        }
        for (index, node) in self.draft.elementNodes.enumerated() {
            let element = self.draft.elements[index]
            guard element.userTask != nil || element.kind == .startEvent && element.event == nil else { continue }
            let data = self.formData(of: node, objects)
            if !data.isEmpty { self.draft.elements[index].formData = data }
        }
    }

    /// The data objects that an element writes, followed by those that it only reads.
    private func formData(of node: Int, _ objects: [String: DataObject]) -> [DataObject] {
        let tree = self.tree
        func ends(_ association: String, _ end: String) -> [String] {
            tree.children(of: node, .bpmn, association).flatMap { tree.children(of: $0, .bpmn, end) }
                .map { self.trimmedText(of: $0).text }
        }
        var data = ends("dataOutputAssociation", "targetRef").compactMap { objects[$0] }
        let associated = Set(ends("dataOutputAssociation", "sourceRef"))
        for holder in [node] + tree.children(of: node, .bpmn, "ioSpecification") {
            for output in tree.children(of: holder, .bpmn, "dataOutput")
            where !associated.contains(tree.attribute("id", of: output) ?? "") {
                if let object = self.dataObject([output]) { data.append(object) }
            }
        }
        for var object in ends("dataInputAssociation", "sourceRef").compactMap({ objects[$0] }) {
            object.isReadOnly = true
            data.append(object)
        }
        var seen: Set<String> = []
        return data.filter { seen.insert($0.variable).inserted }
    }

    /// - Parameter nodes: the first of them that has an attribute decides.
    private func dataObject(_ nodes: [Int]) -> DataObject? {
        func attribute(_ name: String, of nodes: [Int]) -> String? {
            nodes.compactMap { self.tree.attribute(name, of: $0) }.first { !$0.isEmpty }
        }
        // A structure with a prefix, such as `xsd:string`, belongs to another type system.
        guard let id = attribute("itemSubjectRef", of: nodes)?.split(separator: ":").last,
            let item = self.roots["itemDefinition"]?[String(id)],
            let type = attribute("structureRef", of: [item]), !type.contains(":"),
            let variable = attribute("name", of: nodes) ?? attribute("id", of: nodes)
        else { return nil }
        var object = DataObject(variable: variable, type: type)
        object.isList = (nodes + [item]).contains { ["true", "1"].contains(attribute("isCollection", of: [$0])) }
        return object
    }
}
