import BPMNParsing
import JobSchema

/// The bundle's time zone.
extension Compiler {
    mutating func readZone(_ node: YAMLNode?) {
        guard let node, let name = node.scalar else { return }
        if node.isComputed || name.isEmpty {
            let message = "The time zone must be a fixed name."
            self.findings.add(.bundleValue, at: node, message, advice: "Use one like Europe/Berlin.")
        }
        self.zone = BundleZone(name)
    }

    /// The same arguments with the zone in the expressions that the runner evaluates, and as the default of `timeZone`.
    func zoned(_ node: YAMLNode, as type: JobArgument.ValueType) -> YAMLNode {
        guard let zone = self.zone else { return node }
        var result = node
        switch (type, node.content) {
        case (.expression, .scalar(let source, let isPlain)) where !node.isComputed:
            result.content = .scalar(zone.applied(to: source), isPlain: isPlain)
        case (.list(let inner), .list(let items)): result.content = .list(items.map { self.zoned($0, as: inner) })
        case (.map(let inner), .mapping(let entries)):
            result.content = .mapping(entries.map { .init(key: $0.key, value: self.zoned($0.value, as: inner)) })
        case (.object(let members), .mapping(let given)):
            var entries = given.map { entry in
                let type = members.first { $0.name == entry.name }?.type ?? .any
                return YAMLNode.Entry(key: entry.key, value: self.zoned(entry.value, as: type))
            }
            let names = members.map(\.name)
            // Beside `formats`, a zone is refused if there are none.
            if names.contains("timeZone"), node["timeZone"] == nil, !names.contains("formats") || node["formats"] != nil
            {
                func text(_ text: String) -> YAMLNode {
                    YAMLNode(content: .scalar(text, isPlain: false), line: node.line, column: node.column)
                }
                entries.append(.init(key: text("timeZone"), value: text(zone.name)))
            }
            result.content = .mapping(entries)
        default: break
        }
        return result
    }
}
