import AlarmsFeature
import Authentication
import CommandParsing
import FeatureKit
import HTTPAPI
import Node
import StateMachine
import System

/// A request to change settings, with everything checked that needs no node.
struct SettingsChange {
    private static let valueBytes = 2_048
    private static let fileBytes = 128 << 10

    let site: String?
    private(set) var entries: [StoredSettings.Entry] = []
    private let removed: [String]
    private let layers: OptionLayers

    init(_ call: Call, layers: OptionLayers) throws {
        let body = try call.message(SettingsEdit.self)
        self.layers = layers
        site = body.site
        removed = body.unset ?? []
        for item in body.set ?? [] {
            let (name, value) = (item.name, item.value)
            try add(name, value, call)
            if name == AlarmDocument.setting {
                try AlarmDocument.checkPatterns(in: value, kinds: SettingsRoutes.keeper(of: call).alarmKinds)
            }
        }
        guard !entries.isEmpty || !removed.isEmpty else {
            throw Problem.invalid("The change is empty. Give it a list 'set' or 'unset'")
        }
        if let both = entries.first(where: { removed.contains($0.name) }) {
            throw Problem.invalid("'\(both.name)' is both set and unset. Choose one")
        }
    }

    /// Sets one value.
    init(_ name: String, to value: String, site: String?, _ call: Call, _ layers: OptionLayers) throws {
        self.layers = layers
        self.site = site
        removed = []
        try add(name, value, call)
    }

    private mutating func add(_ name: String, _ value: String, _ call: Call) throws {
        let declaration = try declaration(name)
        var entry = StoredSettings.Entry(name: name, site: site, values: [value])
        let limit = declaration.traits.form == .value ? Self.valueBytes : Self.fileBytes
        guard (1...limit).contains(value.utf8.count) else {
            throw Problem.invalid("The value of '\(name)' must have 1 to \(limit) bytes. To remove it, unset it")
        }
        try Self.requireLevel(for: value, of: declaration, call)
        switch declaration.traits.form {
        case .value:
            if let rule = Self.brokenRule(value, of: declaration) { throw Problem.invalid("'\(name)' \(rule)") }
        case .file:
            guard name.hasSuffix("ca-file") else { break }
            do {
                try PEMText(Array(value.utf8), named: "the file for '\(name)'").checkCertificates()
            } catch {
                throw Problem.invalid(error.description)
            }
        case .secretFile:
            entry.values = [try call.secretBox().seal(Array(value.utf8), context: entry.context, isRepeatable: true)]
        }
        guard let place = entries.firstIndex(where: { $0.name == name }) else { return entries.append(entry) }
        guard declaration.option.isRepeating else { throw Problem.invalid("'\(name)' takes one value. Give it once") }
        entries[place].values += entry.values
    }

    /// While the previous release may come back, only what that can start with is stored.
    private static func requireLevel(for value: String, of declaration: SettingDeclaration, _ call: Call) throws {
        let level = try SettingsRoutes.keeper(of: call).node.groups.clusterLevel
        let alarms = declaration.name == AlarmDocument.setting ? try? AlarmSettings(parsing: Array(value.utf8)) : nil
        guard level <= .floor, let addition = declaration.isAdded ? "'\(declaration.name)'" : alarms?.addition else {
            return
        }
        throw Problem(
            status: 409,
            title: "INVALID_STATE",
            detail: "\(addition) needs feature level \(FeatureLevel.floor.rawValue + 1), but the cluster is at level "
                + "\(level), and the previous release would not start with it. Finish the upgrade, then try again"
        )
    }

    private func declaration(_ name: String) throws -> SettingDeclaration {
        if let declaration = layers[name] { return declaration }
        guard layers.optionNames.contains(name) else {
            throw Problem.invalid(
                "There is no setting \(Problem.quoted(name)). List them with 'thalweg settings --all'"
            )
        }
        throw Problem.invalid(
            "'\(name)' belongs to each machine, and is never kept in the cluster. Give it to 'thalweg serve'"
        )
    }

    private static func brokenRule(_ value: String, of declaration: SettingDeclaration) -> String? {
        if declaration.option.isFlag, Bool(value) == nil { return "must be true or false" }
        if value.utf8.contains(where: { $0 < 0x20 }) { return "must be one line of text" }
        // No node might check it now, because none has its companion yet.
        if declaration.traits.companion != nil, Duration(option: value) == nil { return "must be a duration like 30d" }
        guard value.contains("://") else {
            let isRelative = declaration.option.completion != nil && !value.hasPrefix("/")
            return isRelative ? "must be an absolute path, because each node has its own working directory" : nil
        }
        return value.contains("@") ? "must not have credentials in its URL, because it is stored unencrypted" : nil
    }

    /// Of what is set or unset.
    var names: [String] { entries.map(\.name) + removed }
    var turnsOnTenants: Bool { entries.contains { $0.name == "multi-tenancy" && $0.values == ["true"] } }
    var asksForFiveVoters: Bool { entries.contains { $0.name == "survive-failures" && $0.values == ["2"] } }

    /// The next version of the settings.
    func applied(to current: StoredSettings) throws -> StoredSettings {
        var next = current
        next.version += 1
        for name in removed {
            // A name that only another release knows can still be removed.
            if current.entry(name, site: site) == nil { _ = try declaration(name) }
            next.remove(name, site: site)
        }
        for entry in entries { next.set(entry) }
        return next
    }

    /// For the audit log.
    var description: String {
        let parts =
            entries.map { "set \($0.name) to \(layers[$0.name]?.text(of: $0) ?? "")" } + removed.map { "unset \($0)" }
        return Problem.shortened((site.map { "for site \($0): " } ?? "") + parts.joined(separator: "; "), to: 1_000)
    }
}
