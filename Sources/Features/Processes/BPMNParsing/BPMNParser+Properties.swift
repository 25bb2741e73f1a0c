package import BPMNModel

extension BPMNParser {
    /// The `zeebe:property` entries of a valid file, by the id of their element. The engine has no use for them.
    /// An element's template is among them, as `ConnectorNames.template`.
    package static func properties(in bytes: [UInt8]) -> [String: [TaskHeader]] {
        guard let tree = try? XMLTree(bytes, resourceName: "", limits: .default) else { return [:] }
        let builder = ModelBuilder(tree: tree, resourceName: "", limits: .default)
        var found: [String: [TaskHeader]] = [:]
        for node in tree.nodes where node.namespace == .zeebe && node.name == "properties" {
            guard let owner = node.parent.flatMap({ tree[$0].parent }), let id = tree.attribute("id", of: owner),
                found[id] == nil
            else { continue }
            found[id] = builder.notes(of: owner).properties
        }
        for node in tree.nodes.indices {
            guard let template = tree[node].template, let id = tree.attribute("id", of: node) else { continue }
            found[id, default: []].append(TaskHeader(key: ConnectorNames.template, value: template))
        }
        return found
    }
}

extension ModelBuilder {
    /// Whether the process that has been read has a connector.
    var hasConnectors: Bool {
        zip(self.draft.elements, self.draft.elementNodes).contains { element, node in
            switch element.job?.type {
            case .literal(let text)?, .feel(let text)?: text.firstRange(of: "io.camunda:") != nil
            case nil: self.notes(of: node).properties.contains { $0.key == "inbound.type" }
            }
        }
    }
}
