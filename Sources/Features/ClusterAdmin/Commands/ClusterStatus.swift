import CommandLineClient
import JSON

/// The page of `thalweg status`.
struct ClusterStatus: Equatable, Sendable {
    /// How many of something there are; nil where the server did not say.
    struct Count: Equatable, Sendable {
        let title: String
        let name: String
        let value: Int?
        /// The command that shows more.
        let hint: String
        /// Whether any at all needs attention.
        let isTrouble: Bool
    }

    let address: String
    let verdict: ServerVerdict
    let topology: JSONValue
    let counts: [Count]

    private var nodes: [JSONValue] { self.topology.member("brokers")?.arrayValue ?? [] }

    private struct Replica {
        let id: Int
        let role: String
        let health: String
        let state: String
    }

    private static func replicas(of node: JSONValue) -> [Replica] {
        (node.member("partitions")?.arrayValue ?? []).map { item in
            Replica(
                id: item.member("partitionId")?.integerValue ?? 0,
                role: item.text("role"),
                health: item.text("health"),
                state: item.text("state")
            )
        }
    }

    private static func name(of node: JSONValue) -> String {
        let name = node.text("brokerId")
        return TerminalText.sanitized(name.isEmpty ? node.digits("nodeId") : name)
    }

    /// The whole answer as one JSON document.
    var document: JSONValue {
        var counts = JSONFields()
        for count in self.counts { counts[count.name] = count.value.map { .integer($0) } ?? .null }
        var fields = JSONFields()
        fields["url"] = .string(self.address)
        self.verdict.write(to: &fields)
        fields["counts"] = counts.value
        fields["topology"] = self.topology
        return fields.value
    }

    /// The human-readable output. The verdict and findings come first, since an on-call operator looks for those.
    func lines(width: Int?, style: TextStyle) -> [String] {
        var lines = ["\(self.verdict.heading(style))  \(self.address)\(self.versionText)"]
        lines += self.verdict.findings.map { "  - " + $0 }
        lines += self.nodeLines(width: width, style: style)
        lines.append("")
        let titleWidth = self.counts.map { TerminalText.width(of: $0.title) }.max() ?? 0
        let values = self.counts.map { $0.value.map { TerminalText.grouped($0) } ?? "unknown" }
        let valueWidth = values.map { $0.count }.max() ?? 0
        for (count, value) in zip(self.counts, values) {
            let isTrouble = count.isTrouble && (count.value ?? 0) > 0
            let cell = TerminalText.padded(value, to: valueWidth, isRight: true)
            let title = TerminalText.padded(count.title, to: titleWidth)
            lines.append("\(title)  \(isTrouble ? style.bad(cell) : cell)\(isTrouble ? "  \(count.hint)" : "")")
        }
        return lines
    }

    private var versionText: String {
        let version = self.topology.text("gatewayVersion")
        return version.isEmpty ? "" : TerminalText.sanitized(", API of Camunda \(version)")
    }

    private func nodeLines(width: Int?, style: TextStyle) -> [String] {
        var table = Table([
            .key("NODE"), .text("ADDRESS"), .text("VERSION"), .number("GROUP"), .text("ROLE"), .text("HEALTH"),
            .text("STATE"),
        ])
        for node in self.nodes {
            let address = "\(node.text("host")):\(node.digits("port"))"
            let facts = [Self.name(of: node), address, node.text("version")]
            let replicas = Self.replicas(of: node)
            if replicas.isEmpty { table.append(facts + ["-"]) }
            for (index, replica) in replicas.enumerated() {
                let left = index == 0 ? facts : ["", "", ""]
                table.append(left + [String(replica.id), replica.role, replica.health, replica.state])
            }
        }
        let lines = table.lines(fitting: width)
        guard let heading = lines.first else { return [] }
        return ["", style.strong(heading)] + lines.dropFirst()
    }
}
