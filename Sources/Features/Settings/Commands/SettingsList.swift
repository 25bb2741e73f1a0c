import CommandLineClient
import JSON

/// The response of `/settings`, for people.
struct SettingsList {
    private let items: [JSONValue]
    private let nodes: [JSONValue]

    init(_ answer: JSONValue) {
        items = answer.list("items")
        nodes = answer.list("nodes")
    }

    func takesFile(_ name: String) -> Bool { items.contains { $0.text("name") == name && $0.text("form") != "value" } }

    var needsRestart: Bool { items.flatMap { $0.list("nodes") }.contains { $0.isSet("needsRestart") } }

    func lines(all: Bool, width: Int?) -> [String] {
        var table = Table([
            .key("NAME"), .text("SETTING"), .text("NODES"), .text("IN FORCE"), .text("FROM"), .text("RESTART"),
        ])
        for item in items {
            let sites = item.list("sites").map { "\($0.text("site")): \($0.text("value"))" }
            let setting = ([item.text("value")] + sites).filter { !$0.isEmpty }.joined(separator: "; ")
            let own = item.list("nodes")
            guard all || !setting.isEmpty || own.contains(where: { $0.text("source") != "default" }) else { continue }
            var shown: [[String]] = []
            for cells in own.map(Self.cells) where !shown.contains(cells) {
                shown.append(cells)
                let alike = own.filter { Self.cells($0) == cells }.map { $0.digits("nodeId") }
                table.append([item.text("name"), setting, alike.joined(separator: ", ")] + cells)
            }
        }
        let empty = ["all settings have their defaults; list them with: thalweg settings --all"]
        return (table.rows.isEmpty ? empty : table.lines(fitting: width)) + troubles
    }

    private static func cells(_ node: JSONValue) -> [String] {
        let source = node.text("source")
        return [
            node.text("value"), source == "commandLine" ? "command line" : source,
            node.isSet("needsRestart") ? "needed" : "",
        ]
    }

    /// Says what a change has done, and what is left to do.
    func outcome(of verb: String, _ names: [String], site: String?) -> [String] {
        let changed = items.filter { names.contains($0.text("name")) }
        let concerned = nodes.filter { site == nil || $0.text("site") == site }.map { $0.digits("nodeId") }
        var lines = [Set(names).sorted().joined(separator: ", ") + " \(verb)" + (site.map { " for site \($0)" } ?? "")]
        for item in changed {
            let own = item.list("nodes").filter { concerned.contains($0.digits("nodeId")) }
            if let text = Self.naming(own.filter { $0.text("source") == "commandLine" }) {
                lines.append("--\(item.text("name")) on the command line overrides it on \(text)")
            }
        }
        if let text = Self.naming(changed.flatMap { $0.list("nodes") }.filter { $0.isSet("needsRestart") }) {
            lines.append("not in force yet: restart \(text)")
        }
        return lines.map { TerminalText.sanitized($0) } + troubles
    }

    /// Like `nodes 1, 3`; nil for none.
    private static func naming(_ nodes: [JSONValue]) -> String? {
        let ids = Set(nodes.compactMap { $0.member("nodeId")?.int64Value }).sorted().map { String($0) }
        return ids.isEmpty ? nil : (ids.count == 1 ? "node " : "nodes ") + ids.joined(separator: ", ")
    }

    private var troubles: [String] {
        nodes.compactMap { node in
            let name = "node \(node.digits("nodeId"))"
            guard node.isSet("isReachable") else {
                return "\(name) did not answer; it checks the settings when it returns"
            }
            let problem = TerminalText.sanitized(node.text("problem"))
            return problem.isEmpty ? nil : "\(name) cannot use the settings: \(problem)"
        }
    }
}

extension JSONValue {
    fileprivate func list(_ name: String) -> [JSONValue] { member(name)?.arrayValue ?? [] }
    fileprivate func isSet(_ name: String) -> Bool { member(name)?.boolValue == true }
}
