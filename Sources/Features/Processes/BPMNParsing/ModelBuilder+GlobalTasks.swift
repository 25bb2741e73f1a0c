import BPMNModel

/// Tasks that stand beside the processes: whoever calls one does it in the place of the call.
extension ModelBuilder {
    /// Before the names that the same tasks have inside a process, which then begin with a capital letter.
    private static let prefix = "global"

    /// The global task that an element calls, and what it is inside a process. One that also names a process for
    /// Camunda calls that.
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
