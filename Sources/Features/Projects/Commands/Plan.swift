import BPMNModel
import BPMNParsing
import CommandLineClient
import JSON
import ProcessEngine
import ProjectTesting

/// One line of a plan.
struct Change {
    enum Action: String {
        case create, update, delete
        /// The project no longer has it, but it stays.
        case keep
    }

    enum Work {
        case deploy(ProjectResource)
        case save(Setting, replacing: Setting?)
        case deleteSetting(Setting)
        case deleteVersions(DeployedItem)
    }

    var action: Action
    let kind: String
    let name: String
    var details: [String] = []
    let work: Work

    var lines: [String] { ["\(action.rawValue) \(kind) \(name)"] + details.map { "    " + $0 } }

    var json: JSONValue {
        JSONValue(members: [
            "action": .string(action.rawValue), "kind": .string(kind), "name": .string(name),
            "details": .array(details.map { .string($0) }),
        ])
    }
}

/// What has to change so that a tenant matches a project. Making it changes nothing.
struct Plan {
    let resources: [ProjectResource]
    let storedLedger: Ledger
    /// Includes what is about to be made.
    private(set) var ledger: Ledger
    /// In the order of execution.
    var changes: [Change] = []
    private(set) var unchangedCount = 0

    var hasDifferences: Bool { changes.contains { $0.action != .keep } }

    init(_ project: Project, _ options: EnvironmentOptions, prunes: Bool, in tenant: Tenant) async throws {
        let resources = try project.resources()
        let (settings, identities) = (try project.settings(options), try Self.identities(of: resources))
        let items = try await tenant.deployedItems()
        self.resources = resources
        storedLedger = try await Ledger(of: project, among: items, in: tenant)
        ledger = storedLedger
        var current: [Setting] = []
        for kind in SettingKind.allCases {
            let isUsed = settings.contains { $0.kind == kind } || ledger.marks.keys.contains { $0[0] == kind.rawValue }
            if isUsed { current += try await tenant.settings(kind) }
        }
        for setting in settings where !setting.kind.needsResources { compare(setting, with: current) }
        for (resource, names) in zip(resources, identities) {
            try await compare(resource, names, with: items, in: tenant)
        }
        for setting in Self.followedFirst(settings) where setting.kind.needsResources {
            compare(setting, with: current)
        }

        let wanted = Set(identities.joined() + settings.map { [$0.kind.rawValue, $0.name] })
        let made = Self.followedFirst(current).filter(storedLedger.hasMade)
        let present = Set(items.map { [$0.kind, $0.id] } + made.map { [$0.kind.rawValue, $0.name] })
        ledger.marks = ledger.marks.filter { present.contains($0.key) || wanted.contains($0.key) }
        let pruning = Pruning(
            settings: made.filter { !wanted.contains([$0.kind.rawValue, $0.name]) },
            items: items.filter { ledger.marks[[$0.kind, $0.id]] != nil && !wanted.contains([$0.kind, $0.id]) },
            ledger: ledger
        )
        changes += try await pruning.changes(isWanted: prunes, in: tenant)
    }

    /// For each file, the kinds and ids under which the server versions it.
    private static func identities(of resources: [ProjectResource]) throws -> [[[String]]] {
        let files = resources.map(\.stored)
        var owners: [[String]: String] = [:]
        return try resources.map { resource in
            let names =
                try resource.stored.identity(beside: files).map { [[$0.kind?.rawValue ?? "resource", $0.id]] }
                ?? BPMNParser.parse(resource.stored.content, resourceName: resource.path).processes.map {
                    [DeployedItem.process, $0.id]
                }
            for name in names {
                guard let other = owners.updateValue(resource.path, forKey: name) else { continue }
                throw ClientFailure.usage("\(other) and \(resource.path) both define '\(name[1])'. Keep one")
            }
            return names
        }
    }

    /// Puts each schedule behind the one that it runs after.
    private static func followedFirst(_ settings: [Setting]) -> [Setting] {
        let schedules = settings.filter { $0.kind == .schedule }
        let followed = Dictionary(schedules.map { ($0.name, $0.definition.member("after")?.text("schedule")) }) { $1 }
        let depths = schedules.map {
            sequence(first: $0.name) { followed[$0] ?? nil }.prefix(schedules.count).count { _ in true }
        }
        return settings.filter { $0.kind != .schedule } + zip(schedules, depths).sorted { $0.1 < $1.1 }.map(\.0)
    }

    private mutating func compare(
        _ resource: ProjectResource,
        _ names: [[String]],
        with items: [DeployedItem],
        in tenant: Tenant
    )
        async throws
    {
        let source = Tenant.source(of: resource.stored.content, named: resource.file.name)
        let deployed = items.filter { names.contains([$0.kind, $0.id]) }
        var details: [String] = []
        // The name of a file does not count, so an export may rename files that have the same one.
        for item in deployed where try await tenant.source(of: item.latest, kind: item.kind) != source {
            details.append("\(item.id) gets a new version")
        }
        guard deployed.count < names.count || !details.isEmpty else {
            unchangedCount += 1
            return
        }
        for name in names { ledger.marks[name, default: []].insert(Ledger.digest(source)) }
        let action: Change.Action = deployed.isEmpty ? .create : .update
        changes.append(
            Change(action: action, kind: "resource", name: resource.path, details: details, work: .deploy(resource))
        )
    }

    private mutating func compare(_ setting: Setting, with all: [Setting]) {
        var setting = setting
        let current = all.first { $0.kind == setting.kind && $0.name == setting.name }
        var (wanted, found) = (setting.definition.objectValue, current?.definition.objectValue)
        if setting.kind == .connection, wanted?["secrets"] == nil, let secrets = found?["secrets"] {
            // Saving replaces all of a connection, and must not drop secrets that the project is silent about.
            wanted?.set("secrets", secrets)
            setting.definition = wanted.map { .object($0) } ?? .null
        } else if setting.kind == .subscription {
            // Only a new subscription has a start, and any owner will do unless the project names one.
            _ = wanted?.remove("from")
            if wanted?["owner"] != nil, let owner = current?.item.member("owner") { found?.set("owner", owner) }
        }
        var change = Change(
            action: .create,
            kind: setting.kind.rawValue,
            name: setting.name,
            work: .save(setting, replacing: current)
        )
        let key = [setting.kind.rawValue, setting.name]
        guard let current else {
            ledger.marks[key] = []
            return changes.append(change)
        }
        ledger.marks[key] = ledger.hasMade(current) ? [current.identity] : nil
        change.action = .update
        change.details = Self.differences(
            found.map { .object($0) } ?? current.definition,
            wanted.map { .object($0) } ?? setting.definition,
            at: []
        )
        if change.details.isEmpty { unchangedCount += 1 } else { changes.append(change) }
    }

    private static func differences(_ old: JSONValue?, _ new: JSONValue?, at path: [String]) -> [String] {
        if let old, let new, old.isEquivalent(to: new) { return [] }
        guard let before = old?.objectValue, let after = new?.objectValue else {
            let name = path.isEmpty ? "value" : path.joined(separator: ".")
            return ["\(name): \(old?.excerpt ?? "not set") → \(new?.excerpt ?? "not set")"]
        }
        let keys = after.keys + before.keys.filter { after[$0] == nil }
        return keys.flatMap { differences(before[$0], after[$0], at: path + [$0]) }
    }
}
