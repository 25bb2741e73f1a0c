import BPMNModel

/// Global tasks. A call activity that calls one executes it in place.
extension ModelBuilder {
    /// Precedes the capitalized name of the ordinary task, as in `globalUserTask`.
    private static let prefix = "global"

    /// The global task that an element calls, and the name of the equivalent ordinary task. An element that also names
    /// a process for Camunda calls the process instead.
    func globalTask(calledBy node: Int) -> (node: Int, name: String)? {
        guard self.tree[node].name == "callActivity", let id = self.reference("calledElement", of: node) else {
            return nil
        }
        let callsProcess = self.tree.children(of: node, .bpmn, "extensionElements").contains {
            !self.tree.children(of: $0, .zeebe, ModelExtension.calledElement.rawValue).isEmpty
        }
        guard !callsProcess else { return nil }
        for (name, nodes) in self.roots where name.hasPrefix(Self.prefix) {
            let task = name.dropFirst(Self.prefix.count)
            if let found = nodes[id] { return (found, task.prefix(1).lowercased() + task.dropFirst()) }
        }
        return nil
    }
}
