import CommandLineClient
import JSON

/// The response of `/settings`, for people.
struct SettingsList {
    private let items: [ListedSetting]
    private let nodes: [SettingsNodeItem]

    init(_ answer: JSONValue) {
        let overview = answer.read(as: SettingsOverview.self)
        (items, nodes) = (overview.items, overview.nodes)
    }

    func takesFile(_ name: String) -> Bool { items.contains { $0.name == name && $0.takesFile } }

    var needsRestart: Bool { items.flatMap(\.nodes).contains { $0.needsRestart } }

    func lines(all: Bool, width: Int?) -> [String] {
        var table = Table([
            .key("NAME"), .text("SETTING"), .text("NODES"), .text("IN FORCE"), .text("FROM"), .text("RESTART"),
        ])
        for item in items {
            let sites = item.sites.map { "\($0.site): \($0.value)" }
            let setting = ([item.value ?? ""] + sites).filter { !$0.isEmpty }.joined(separator: "; ")
            let own = item.nodes
            guard all || !setting.isEmpty || own.contains(where: { $0.source != "default" }) else { continue }
            var shown: [[String]] = []
            for cells in own.map(Self.cells) where !shown.contains(cells) {
                shown.append(cells)
                let alike = own.filter { Self.cells($0) == cells }.map { String($0.nodeID) }
                table.append([item.name, setting, alike.joined(separator: ", ")] + cells)
            }
        }
        let empty = ["all settings have their defaults; list them with: thalweg settings --all"]
        return (table.rows.isEmpty ? empty : table.lines(fitting: width)) + troubles
    }

    private static func cells(_ node: SettingInForce) -> [String] {
        let source = node.source
        return [node.value ?? "", source == "commandLine" ? "command line" : source, node.needsRestart ? "needed" : ""]
    }

    /// Says what a change has done, and what is left to do.
    func outcome(of verb: String, _ names: [String], site: String?) -> [String] {
        let changed = items.filter { names.contains($0.name) }
        let concerned = nodes.filter { site == nil || ($0.site ?? "") == site }.map(\.nodeID)
        var lines = [Set(names).sorted().joined(separator: ", ") + " \(verb)" + (site.map { " for site \($0)" } ?? "")]
        for item in changed {
            let own = item.nodes.filter { concerned.contains($0.nodeID) }
            if let text = Self.naming(own.filter { $0.source == "commandLine" }) {
                lines.append("--\(item.name) on the command line overrides it on \(text)")
            }
        }
        if let text = Self.naming(changed.flatMap(\.nodes).filter(\.needsRestart)) {
            lines.append("not in force yet: restart \(text)")
        }
        return lines.map { TerminalText.sanitized($0) } + troubles
    }

    /// Like `nodes 1, 3`; nil for none.
    private static func naming(_ nodes: [SettingInForce]) -> String? {
        let ids = Set(nodes.map(\.nodeID)).sorted().map { String($0) }
        return ids.isEmpty ? nil : (ids.count == 1 ? "node " : "nodes ") + ids.joined(separator: ", ")
    }

    private var troubles: [String] {
        nodes.compactMap { node in
            let name = "node \(node.nodeID)"
            guard node.isReachable else {
                return "\(name) did not answer; it checks the settings when it returns"
            }
            let problem = TerminalText.sanitized(node.problem ?? "")
            return problem.isEmpty ? nil : "\(name) cannot use the settings: \(problem)"
        }
    }
}
