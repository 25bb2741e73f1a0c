import BPMNModel
import ServiceDescriptions

/// What the model says about a service node (docs/reference/services.md).
struct ServiceNode {
    /// What happens when no provider is left, or a deadline passes.
    enum Handling: Equatable {
        case incident, rebind, skip
        case error(String)
        case escalation(String)

        init?(_ text: String?) {
            guard let text else { return nil }
            let code = String(text.drop { $0 != ":" }.dropFirst())
            switch text.prefix(while: { $0 != ":" }) {
            case "rebind": self = .rebind
            case "skip": self = .skip
            case "error": self = .error(code)
            case "escalation": self = .escalation(code)
            default: self = .incident
            }
        }
    }

    let element: Element
    private let node: ExtensionElement
    private let selection: ExtensionElement?

    init?(_ element: Element) {
        guard element.kind == .serviceTask, let node = element[extension: "serviceNode"] else { return nil }
        self.element = element
        self.node = node
        selection = node.child("selection")
    }

    var service: ModelExpression? { node.expression("description") }
    var pool: String? { element[extension: "genericNode"]?["pool"] }
    /// Whether it has a job type of its own, and discovers nothing.
    var isFixed: Bool { service == nil && pool == nil }
    var isSticky: Bool { node["binding"] == "sticky" }

    /// How many providers it calls, if it calls each.
    var providerCounts: (least: Int, most: Int)? {
        guard let activation = element[extension: "activation"], activation["mode"] == "by_providers" else {
            return nil
        }
        let least = activation.integer("min") ?? 1
        return (least, activation.integer("max") ?? max(least, 100))
    }

    var broker: String? { node["broker"].flatMap { $0 == "default" ? nil : $0 } }
    var brokerTimeout: Int64 { selection?.milliseconds("timeout") ?? 30_000 }
    var language: String? { selection?["language"] }
    var rule: String? { selection?.child("rule").flatMap { $0.text.isEmpty ? nil : $0.text } }
    var decision: String? { selection?["decision"] }
    /// How many providers are tried one after the other.
    var attempts: Int { selection?.integer("max") ?? 5 }
    var onEmpty: Handling { Handling(selection?["onEmpty"]) ?? .incident }

    /// What makes the next provider take over only if the model asks for it.
    enum Failover: String {
        case invalidAnswer, incident
    }

    func failsOver(after cause: Failover) -> Bool { selection?.names("failover").contains(cause.rawValue) ?? false }

    var deadline: ModelExpression? { node.child("deadline")?.expression("due") }
    var onExpire: Handling { Handling(node.child("deadline")?["onExpire"]) ?? .rebind }

    var requirements: [(name: String, value: ModelExpression)] {
        Self.named(node.children("requirement"), name: "name", value: "value")
    }

    /// The requirements, and the rule's further inputs.
    var parameters: [(name: String, value: ModelExpression)] {
        requirements + Self.named(selection?.children("in") ?? [], name: "target", value: "source")
    }

    /// The variables that are set when a provider is bound.
    var ruleOutputs: [(name: String, value: ModelExpression)] {
        Self.named(selection?.children("out") ?? [], name: "target", value: "source")
    }

    /// The descriptions that it has a mapping for.
    var mappedDescriptions: Set<String> {
        Set(node.children("mapping").map { $0["description"] ?? node["description"] ?? "" })
    }

    /// A mapping that names no description is for the one that is named like the service.
    func mapping(for description: String, of service: String) -> ServiceMapping? {
        guard let found = node.children("mapping").first(where: { ($0["description"] ?? service) == description })
        else { return nil }
        var mapping = ServiceMapping()
        for child in found.children {
            let pair = ServiceMapping.Pair(variable: child["case"] ?? "", port: child["service"] ?? "")
            if child["dir"] == "in" { mapping.inputs.append(pair) } else { mapping.outputs.append(pair) }
        }
        return mapping
    }

    private static func named(
        _ elements: [ExtensionElement],
        name: String,
        value: String
    ) -> [(name: String, value: ModelExpression)] {
        elements.compactMap { element in element.expression(value).map { (element[name] ?? "", $0) } }
    }
}

extension ProcessModel {
    /// The access lists of an element, or else those of the nearest scope around it that has some.
    func accessLists(of index: Int) -> (read: [String], write: [String], owner: Int)? {
        for owner in [index] + scopes(around: index) {
            if let lists = elements[owner].declaredAccess { return (lists.read, lists.write, owner) }
        }
        return nil
    }
}

extension ActiveElement {
    /// Also for the body of a multiservice or generic node.
    var serviceNode: ServiceNode? {
        record.kind == .serviceTask || record.kind == .multiInstanceBody ? ServiceNode(model.elements[index]) : nil
    }
}

extension StepFailure {
    /// Clients know a closed list of incident types, so the message begins with a code.
    static func service(_ code: String, _ message: String) -> StepFailure {
        let isAboutData = ["MAPPING_MISSING", "ACCESS_VIOLATION", "INVALID_INPUT", "INVALID_OUTPUT"].contains(code)
        return StepFailure(type: isAboutData ? .ioMapping : .calledElement, message: "\(code): \(message)")
    }
}

extension [String] {
    /// For messages.
    var quotedServiceNames: String {
        isEmpty ? "none" : prefix(30).map { "'\($0.prefix(100))'" }.joined(separator: ", ") + (count > 30 ? ", …" : "")
    }
}
