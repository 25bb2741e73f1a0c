import JSON
import JobSchema

/// `strict` and `accept`. Runners get them in the headers of jobs, and the engine in an extension of the process.
struct WarningPlan {
    /// For the step that is being read.
    var policy = WarningPolicy()
    /// One for each step that accepts other warnings than the whole bundle.
    private var steps: [XMLElement] = []
    private var bundle = WarningPolicy()

    init() {}

    init(_ root: YAMLNode) {
        self.policy.isStrict = root["strict"]?.value?.boolValue ?? false
        self.accept(root["accept"])
        self.bundle = self.policy
    }

    /// A step also accepts what the groups around it do.
    mutating func enter(_ step: Step) {
        self.accept(step["accept"])
        guard self.policy.accepted != self.bundle.accepted else { return }
        self.steps.append(XMLElement("thalweg:accept", ["element": step.id, "names": self.policy.acceptedNames]))
    }

    private mutating func accept(_ node: YAMLNode?) {
        let names = (node?.items ?? []).compactMap { $0.scalar.flatMap(WarningName.init(rawValue:)) }
        self.policy.accepted = WarningName.allCases.filter { names.contains($0) || self.policy.accepted.contains($0) }
    }

    /// Nil for a bundle that uses neither key, so that its model needs no higher feature level.
    var element: XMLElement? {
        guard !self.bundle.headers.isEmpty || !self.steps.isEmpty else { return nil }
        let attributes: KeyValuePairs<String, String?> = [
            "strict": self.bundle.isStrict ? "true" : nil,
            "accept": self.bundle.accepted.isEmpty ? nil : self.bundle.acceptedNames,
        ]
        return XMLElement("thalweg:warnings", attributes, self.steps)
    }
}
