package import BPMNModel
import FEEL
import JSON

/// Finds the settings of service nodes and descriptions that have no effect.
package struct ServiceWarnings {
    private static let limit = 50

    private let descriptions: [ServiceDescription]
    private let decisionText: (String) throws -> [UInt8]?
    package private(set) var lines: [String] = []

    /// - Parameters:
    ///   - descriptions: all that are known.
    ///   - decisionText: the file of a decision; nil if it is not known.
    package init(descriptions: [ServiceDescription], decisionText: @escaping (String) throws -> [UInt8]?) {
        (self.descriptions, self.decisionText) = (descriptions, decisionText)
    }

    private mutating func add(_ file: String, _ text: String) {
        let line = "\(file): warning: \(text)."
        if lines.count < Self.limit, !lines.contains(line) { lines.append(line) }
    }

    // MARK: Models

    package mutating func check(_ model: ProcessModel, file: String) throws {
        for element in model.elements {
            guard let node = element[extension: "serviceNode"] else { continue }
            let isFixed = node["description"] == nil && element[extension: "genericNode"] == nil
            let offered = descriptions.filter { $0.serves(element) == true }
            for name in node.children("requirement").compactMap({ $0["name"] }) {
                let reason = try isFixed ? "the node has a fixed job type" : whyUnread(name, by: node, among: offered)
                guard let reason else { continue }
                add(file, "'\(element.id)': The requirement '\(name)' is ignored, because \(reason)")
            }
            for name in node.child("selection")?.children("in").compactMap({ $0["target"] }) ?? [] {
                guard let reason = try whyUnread(name, by: node, among: offered, isRequirement: false) else { continue }
                add(file, "'\(element.id)': The parameter '\(name)' is ignored, because \(reason)")
            }
            for mapping in node.children("mapping") {
                let fault =
                    isFixed
                    ? "is ignored, because the node has a fixed job type" : fault(of: mapping, in: node, offered)
                if let fault { add(file, "'\(element.id)': A mapping \(fault)") }
            }
        }
    }

    /// Nil if the parameter is read, or if that cannot be known.
    private func whyUnread(
        _ name: String,
        by node: ExtensionElement,
        among offered: [ServiceDescription],
        isRequirement: Bool = true
    ) throws -> String? {
        guard (node["broker"] ?? "default") == "default" else { return nil }
        let selection = node.child("selection")
        if let id = selection?["decision"] {
            guard let text = try decisionText(id), text.firstRange(of: name.utf8) == nil else { return nil }
            return "the decision '\(id.prefix(200))' does not read it. Use it there, or remove it"
        }
        // Without a rule, a requirement is compared with the attribute of its name.
        guard let rule = selection?.child("rule")?.text.drop(while: { $0 == "=" }), !rule.isEmpty else {
            return isRequirement ? nil : "the node has no rule. Add one, or remove it"
        }
        guard let names = (try? FEELExpression(String(rule)))?.variableNames else { return nil }
        guard names.contains(name) else { return "the rule does not read it. Use it in the rule, or remove it" }
        let isAttribute =
            ServiceOffer.ownNames.contains(name)
            || offered.contains { $0.offers.contains { $0.attributes[name] != nil } }
        guard isAttribute, rule.drop(while: \.isWhitespace).hasPrefix("services[") else { return nil }
        return "in the rule's filter that name means the provider's attribute. Give it another name"
    }

    private func fault(of mapping: ExtensionElement, in node: ExtensionElement, _ offered: [ServiceDescription])
        -> String?
    {
        guard (node["broker"] ?? "default") == "default", !offered.isEmpty,
            let id = mapping["description"] ?? node["description"]
        else { return nil }
        guard let description = offered.first(where: { $0.id == id }) else {
            let known = offered.prefix(10).map { "'\($0.id)'" }.joined(separator: ", ")
            return "is for the description '\(id.prefix(200))', which the node cannot choose. Name one of \(known)"
        }
        for pair in mapping.children where !description.offers.isEmpty {
            let (ports, noun) = pair["dir"] == "in" ? (description.inputs, "input") : (description.outputs, "output")
            guard let port = pair["service"], !ports.contains(where: { $0.name == port }) else { continue }
            return "names '\(port.prefix(200))', which is no \(noun) of '\(id)'. Correct the name"
        }
        return nil
    }

    // MARK: Descriptions

    /// - Parameters:
    ///   - models: those that an entry of `mappings` may be for.
    ///   - absence: says that a process is not among them, as in "is not deployed".
    package mutating func check(
        _ entry: ServiceDescription.NodeMapping,
        of description: ServiceDescription,
        against models: [ProcessModel],
        absence: String
    ) {
        guard entry.exactness > 0 else { return }
        let named = models.filter { $0.id == entry.process ?? $0.id }
        let users = named.flatMap(\.elements).filter { description.serves($0) != false }.map(\.id)
        guard !users.contains(where: { $0 == entry.node ?? $0 }) else { return }
        let subject = [entry.node.map { "the node '\($0)'" }, entry.process.map { "the process '\($0)'" }]
        let reason =
            if named.isEmpty, entry.process != nil {
                "that process \(absence)"
            } else if users.isEmpty {
                "no node calls '\(description.service)'"
            } else {
                "the nodes that call '\(description.service)' are "
                    + users.prefix(10).map { "'\($0)'" }.joined(separator: ", ")
            }
        add(
            description.id + ServiceDescription.suffix,
            "The mapping for \(subject.compactMap { $0 }.joined(separator: " of ")) matches no node: \(reason). "
                + "Correct the name, or remove the mapping"
        )
    }
}

extension ServiceDescription {
    /// Whether an element can choose one of its providers; nil if an expression or a broker decides that.
    fileprivate func serves(_ element: Element) -> Bool? {
        guard let node = element[extension: "serviceNode"] else { return false }
        guard (node["broker"] ?? "default") == "default" else { return nil }
        if let pool = element[extension: "genericNode"]?["pool"] { return pools.contains(pool) }
        guard let name = node["description"] else { return false }
        return name.hasPrefix("=") ? nil : name == service || name == id
    }
}
