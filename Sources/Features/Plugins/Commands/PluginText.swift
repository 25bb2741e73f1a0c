import CommandLineClient
import JSON

/// Describes one package for a terminal.
struct PluginText {
    private let item: ListedPlugin
    private let manifest: JSONValue

    init(_ item: ListedPlugin) { (self.item, self.manifest) = (item, item.manifest ?? .null) }

    var name: String {
        TerminalText.sanitized(
            ["plug-in", item.id, item.version].filter { !$0.isEmpty }.joined(separator: " ")
        )
    }

    var all: [String] {
        guard !manifest.isNull else { return [name] + state }
        let facts = ["name", "description"].compactMap { key in
            manifest.member(key)?.stringValue.map { Self.line(key, [$0]) }
        }
        return [name] + facts + [Self.line("digest", [item.digest])] + brings + needs + state
    }

    private static func line(_ label: String, _ values: [String], or none: String = "none") -> String {
        TerminalText.sanitized(
            "  " + TerminalText.padded(label, to: 20) + (values.isEmpty ? none : values.joined(separator: ", "))
        )
    }

    private static func texts(_ value: JSONValue?) -> [String] { value?.arrayValue?.compactMap(\.stringValue) ?? [] }

    private func names(of kind: String) -> [String] {
        (manifest.member(kind)?.objectValue?.keys ?? []).map { "\(item.id).\($0)" }
    }

    var brings: [String] {
        let kinds = ["jobs", "triggers", "connectionTypes", "functions", "brokers", "pages"]
        return kinds.filter { !names(of: $0).isEmpty }.map {
            Self.line($0 == "connectionTypes" ? "connection types" : $0, names(of: $0))
        }
    }

    /// All that enabling it grants, and who vouches for it.
    var needs: [String] {
        let needs = manifest.member("needs") ?? .null
        let types = names(of: "connectionTypes") + Self.texts(needs.member("connections"))
        let hosts = Self.texts(needs.member("hosts")) + (types.isEmpty ? [] : ["those of its connections"])
        let pages = manifest.member("pages")?.objectValue?.members ?? []
        let operations = pages.flatMap { Self.texts($0.value.member("operations")) }
        return [
            Self.line("hosts", needs.member("network") == .bool(true) ? ["the whole network"] : hosts),
            Self.line("folders", Self.texts(needs.member("folders"))),
            Self.line("connections", types.map { "of type \($0)" }),
        ] + (pages.isEmpty ? [] : [Self.line("API calls of pages", operations)])
            + [Self.line("publisher", [item.publisher ?? ""].filter { !$0.isEmpty }, or: "not verified")]
    }

    var state: [String] {
        func described(_ state: String, _ reason: String?) -> String { state + (reason.map { ": \($0)" } ?? "") }
        return [Self.line("state", [described(item.state, item.runners.isEmpty ? item.reason : nil)])]
            + item.runners.map { one in
                let state = !one.isSandboxed && one.state == "running" ? "running without a sandbox" : one.state
                return Self.line("runner", ["\(one.runner): \(described(state, one.reason))"])
            }
    }
}
