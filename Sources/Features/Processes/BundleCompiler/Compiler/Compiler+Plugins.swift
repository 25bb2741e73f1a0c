import BPMNParsing
import JSON
import JobSchema

/// Steps like `acme.hello`. They compile alike whatever is installed, so a bundle's model does not depend on it.
extension Compiler {
    mutating func pluginJob(_ node: YAMLNode, _ step: Step) -> Block {
        if node.entries == nil, node.value != .null, node.scalar?.hasPrefix("=") != true {
            let message = "\(quoted(step.action)) takes a mapping of arguments, not \(node.phrase)."
            self.findings.add(.bundleValue, at: node, message, advice: "Write keys with values, like {name: Ada}.")
        } else {
            self.check(node, of: step)
        }
        let arguments = node.isComputed ? self.value(node) : Formula(entries: self.entries(node))
        return self.builtIn(step.action, with: arguments, step, into: step.variable)
    }

    private mutating func check(_ node: YAMLNode, of step: Step) {
        guard let plugins = self.plugins else {
            if !self.uncheckedJobs.contains(step.action) { self.uncheckedJobs.append(step.action) }
            return
        }
        let jobs = plugins.flatMap(\.jobs)
        guard let job = jobs.first(where: { $0.fullName == step.action }) else {
            let id = PluginManifest.id(in: step.action) ?? ""
            let advice =
                plugins.contains { $0.id == id }
                ? "List its jobs with 'thalweg plugins show \(id)'."
                : "Install the plug-in, and run 'thalweg plugins enable \(id)'."
            let hint = self.findings.hint(for: step.action, among: jobs.map(\.fullName))
            let message = "No enabled plug-in has the job \(quoted(step.action))."
            return self.findings.add(.bundleKey, at: step.node, message, advice: hint ?? advice)
        }
        guard !node.isComputed else { return }
        var unknown: [[String]] = []
        let values = Self.json(node, at: [], unknown: &unknown).objectValue ?? JSONObject()
        guard let problem = job.problem(with: values, as: "arguments", unknown: unknown) else { return }
        self.findings.add(.bundleValue, at: node, problem + ".", advice: "Correct the arguments.")
    }

    /// - Parameter unknown: gets the paths of the computed values.
    static func json(_ node: YAMLNode, at path: [String], unknown: inout [[String]]) -> JSONValue {
        switch node.content {
        case .scalar:
            if node.isComputed { unknown.append(path) }
            return node.value ?? .null
        case .list(let items):
            return .array(items.indices.map { Self.json(items[$0], at: path + ["\($0)"], unknown: &unknown) })
        case .mapping(let entries):
            var object = JSONObject()
            for entry in entries {
                object.set(entry.name, Self.json(entry.value, at: path + [entry.name], unknown: &unknown))
            }
            return .object(object)
        }
    }
}
