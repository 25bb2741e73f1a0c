import Bundles
import JSON
import JSONSchema

/// Decides which of the things that a project has made, and no longer has, can go.
struct Pruning {
    let settings: [Setting]
    let items: [DeployedItem]
    let ledger: Ledger

    /// A candidate, and what decides whether a running instance needs it.
    private struct Candidate {
        var change: Change
        /// The names by which models refer to it.
        let names: [String]
        /// Its files, which may refer to others in turn.
        var contents: [[UInt8]] = []

        mutating func keep(because reason: String) { (change.action, change.details) = (.keep, [reason]) }
    }

    /// - Parameter isWanted: false lists the candidates, and keeps them all.
    func changes(isWanted: Bool, in tenant: Tenant) async throws -> [Change] {
        guard !settings.isEmpty || !items.isEmpty else { return [] }
        let running = isWanted ? try await tenant.runningDefinitions() : []
        var candidates = settings.reversed().map { setting in
            let change = Change(
                action: .delete,
                kind: setting.kind.rawValue,
                name: setting.name,
                work: .deleteSetting(setting)
            )
            var candidate = Candidate(
                change: change,
                names: [.schedule, .calendar].contains(setting.kind) ? [] : [setting.name]
            )
            if let reason = setting.heldData { candidate.keep(because: reason) }
            return candidate
        }
        for item in items { candidates.append(try await candidate(item, running: running, in: tenant)) }
        var users: [[UInt8]] = []
        for key in running { users.append(try await tenant.content(key, kind: DeployedItem.process)) }
        users += candidates.filter { $0.change.action == .keep }.flatMap(\.contents)
        users += settings.filter { $0.heldData != nil }.map { $0.definition.serialized() }
        while let user = users.popLast() {
            for place in candidates.indices where candidates[place].change.action == .delete {
                guard candidates[place].names.contains(where: { Self.mentions($0, in: user) }) else { continue }
                candidates[place].keep(because: "a running instance, or something else that is kept, may need it")
                users += candidates[place].contents
            }
        }
        for place in candidates.indices where !isWanted && candidates[place].change.action == .delete {
            candidates[place].keep(because: "the project no longer has it; --prune removes it")
        }
        return candidates.map(\.change)
    }

    /// A resource goes with all its versions or not at all, since an older version would take over.
    private func candidate(_ item: DeployedItem, running: [String], in tenant: Tenant) async throws -> Candidate {
        var (contents, isOwn) = ([[UInt8]](), true)
        for version in item.versions {
            contents.append(try await tenant.content(version.key, kind: item.kind))
            let digest = Ledger.digest(Tenant.source(of: contents[contents.count - 1], named: version.fileName))
            if ledger.marks[[item.kind, item.id]]?.contains(digest) != true { isOwn = false }
        }
        let kind = item.kind == "decisionRequirements" ? "decisions" : item.kind
        let change = Change(action: .delete, kind: kind, name: item.id, work: .deleteVersions(item))
        var candidate = Candidate(change: change, names: [item.id] + contents.flatMap { Self.names(in: $0, of: item) })
        candidate.contents = contents
        if item.versions.contains(where: { running.contains($0.key) }) {
            candidate.keep(because: "it has running instances")
        } else if !isOwn {
            candidate.keep(because: "it has a version that this project did not deploy")
        }
        return candidate
    }

    private static func names(in content: [UInt8], of item: DeployedItem) -> [String] {
        switch item.kind {
        case "decisionRequirements":
            let text = String(decoding: content, as: UTF8.self)
            return text.matches(of: /<(?:\w+:)?decision\s[^>]*?\bid=["']([^"']+)/).map { String($0.1) }
        case "service":
            let document = try? YAMLDocument.json(content, byteLimit: content.count, valueLimit: content.count)
            return [document?.objectValue?["service"]?.stringValue].compactMap { $0 }
        default: return [TypeName(fileName: item.id)?.name].compactMap { $0 }
        }
    }

    /// Models name what they use in attributes and expressions, so a whole quoted name counts. A name that is computed
    /// is missed.
    private static func mentions(_ name: String, in content: [UInt8]) -> Bool {
        ["\"\(name)\"", "'\(name)'", "&quot;\(name)&quot;", "&#34;\(name)&#34;", "\"\(name)@", "env.\(name)"]
            .contains { content.contains($0.utf8) }
    }
}
