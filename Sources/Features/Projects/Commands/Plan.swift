import CommandLineClient
import CommandParsing
import JSON
import ProcessEngine

/// What `apply` may do beyond creating and updating.
struct PlanOptions: ParsableArguments {
    @Flag(name: .customLong("prune"), help: "Remove what this project made and no longer has, unless it is needed.")
    var prunes = false

    @Flag(
        name: .customLong("discard-unread"),
        help: "With --prune: also remove what has unread events or waiting messages."
    )
    var discardsUnread = false

    @Flag(name: .customLong("adopt"), help: "Make all that the folder has this project's own, whoever made it.")
    var adopts = false

    func validate() throws {
        guard prunes || !discardsUnread else { throw ValidationError("--discard-unread needs --prune.") }
    }
}

/// What has to change so that a tenant matches a project. Making it changes nothing.
struct Plan {
    let contents: ProjectContents
    let inventory: Inventory
    private(set) var ownership: Ownership
    /// In the order of execution.
    var changes: [Change] = []
    private(set) var unchangedCount = 0
    private(set) var warnings: [String] = []
    /// The tenant's settings of the kinds that the project has or had.
    private let current: [Setting]
    private let mode: Pruning.Mode

    var hasDifferences: Bool { changes.contains(where: \.changesTenant) }

    var pruning: Pruning {
        Pruning(inventory: inventory, ownership: ownership, contents: contents, current: current, mode: mode)
    }

    /// The processes that the deployment retires. That includes those to be deleted, so that no instance gets in first.
    var retiring: [String] {
        changes.compactMap { change -> String? in
            switch change.work {
            case .retire: change.id.name
            case .deleteVersions(let item) where item.id.kind == ItemID.process && !item.isRetired: item.id.name
            default: nil
            }
        }
    }

    /// All files and retirements go into one deployment, so that bindings hold, and a renamed process takes over from
    /// the old one at one moment. Unchanged files keep their versions.
    var deployment: MultipartForm? {
        let hasFiles = changes.contains { if case .deploy = $0.work { true } else { false } }
        guard hasFiles || !retiring.isEmpty else { return nil }
        let files = contents.resources.map { MultipartForm.File(name: $0.file.name, content: $0.file.content) }
        // A deployment needs a file, and the ledger is unchanged.
        var form = form(hasFiles ? files : [ownership.own.form])
        form.retiring = retiring
        return form
    }

    func form(_ files: [MultipartForm.File]) -> MultipartForm {
        MultipartForm(files: files, tenantID: inventory.tenant.session.connection.tenant)
    }

    init(_ project: Project, _ environment: EnvironmentOptions, _ options: PlanOptions, in tenant: Tenant) async throws
    {
        let contents = try ProjectContents(of: project, environment)
        let inventory = try await Inventory(of: tenant)
        let ownership = try await Ownership(of: project, wanted: contents.ids, in: inventory)
        let kinds = Set(contents.ids.union(ownership.stored.claims).union(ownership.stored.marks.keys).map(\.kind))
        var current: [Setting] = []
        for kind in SettingKind.allCases where kinds.contains(kind.rawValue) {
            current += try await inventory.settings(kind)
        }
        self.contents = contents
        self.inventory = inventory
        self.ownership = ownership
        self.current = Self.followedFirst(current)
        mode = options.discardsUnread ? .discardingUnread : options.prunes ? .pruning : .listing

        let choice = EnvironmentChoice(project: project, options: environment, stored: ownership.stored)
        self.ownership.own.environment = try choice.checked(contents.settings, current: current, warnings: &warnings)
        self.ownership.inherit(current, in: inventory)
        if options.adopts || project.adopts {
            try await self.ownership.adopt(current, in: inventory, fromOthers: options.adopts)
        }
        for setting in contents.settings where !setting.kind.needsResources { compare(setting) }
        for (resource, ids) in zip(contents.resources, contents.identities) { try await compare(resource, ids) }
        for setting in Self.followedFirst(contents.settings) where setting.kind.needsResources { compare(setting) }
        if options.prunes { try checkNothingIsSkipped(of: project) }
        changes += try await pruning.changes()
        warnings += changes.flatMap(\.warnings)
        warnings += self.ownership.warnings
        warnings += try await warningsOfStarts()
    }

    /// A generated file that is broken must not look as if it had been deleted.
    private func checkNothingIsSkipped(of project: Project) throws {
        let used = ownership.stored.generatedPaths
        guard let skipped = project.files.skipped.first(where: { used.contains($0.path) }) else { return }
        throw ClientFailure.usage(
            "Nothing was changed, because the last apply took files from \(skipped.path), which now cannot be used: "
                + skipped.reason
        )
    }

    /// About what has just left the folder, and goes on starting instances beside its successor.
    private func warningsOfStarts() async throws -> [String] {
        var lines: [String] = []
        for id in ownership.stored.claims.subtracting(contents.ids).sorted() where ownership.claimant(of: id) == nil {
            var starts = id.kind == SettingKind.schedule.rawValue && current.contains { $0.id == id }
            if let item = inventory.item(id), id.kind == ItemID.process, !item.isRetired {
                starts = try await inventory.needs(of: item.latest).hasStartEvents
            }
            let isOwn = ownership.own.marks[id] != nil
            guard starts, !isOwn || mode == .listing else { continue }
            let remedy =
                isOwn ? "Use --prune" : "The project did not make it, so it takes --adopt with --prune to remove it"
            lines.append("the \(id) has left the project, but goes on starting instances. \(remedy)")
        }
        return lines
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

    private mutating func compare(_ resource: ProjectResource, _ ids: [ItemID]) async throws {
        let source = Tenant.source(of: resource.stored.content, named: resource.file.name)
        let deployed = ids.compactMap(inventory.item)
        var details: [String] = []
        // The name of a file does not count, so an export may rename files that have the same one.
        for item in deployed {
            if try await inventory.source(of: item.latest) == source {
                if item.isRetired { details.append("\(item.id.name) is retired, and gets a new version") }
            } else if item.id.kind != ItemID.decision {
                details.append("\(item.id.name) gets a new version")
            } else if item.latest.key != inventory.item(ids[0])?.latest.key {
                details.append("the \(item.id) was replaced by \(item.latest.fileName), and gets a new version")
            }
        }
        guard deployed.count < ids.count || !details.isEmpty else {
            unchangedCount += 1
            return
        }
        for id in ids where id.kind != ItemID.decision {
            ownership.own.marks[id, default: []].insert(Ledger.digest(source))
        }
        let action: Change.Action = deployed.isEmpty ? .create : .update
        changes.append(
            Change(action: action, id: ItemID(ItemID.file, resource.path), details: details, work: .deploy(resource))
        )
    }

    private mutating func compare(_ setting: Setting) {
        guard let found = current.first(where: { $0.id == setting.id }) else {
            ownership.own.marks[setting.id] = []
            return changes.append(Change(action: .create, id: setting.id, work: .save(setting, replacing: nil)))
        }
        let details = setting.differences(from: found)
        guard !details.isEmpty else {
            unchangedCount += 1
            return
        }
        let work = Change.Work.save(setting.keepingUnnamed(of: found), replacing: found)
        changes.append(Change(action: .update, id: setting.id, details: details, work: work))
    }
}

extension Setting {
    /// Saving replaces all of a connection, and must not drop secrets or a zone that the project is silent about.
    fileprivate func keepingUnnamed(of current: Setting) -> Setting {
        guard kind == .connection, var wanted = definition.objectValue else { return self }
        if wanted["secrets"] == nil, let secrets = current.definition.member("secrets") {
            wanted.set("secrets", secrets)
        }
        if definition.isDatabaseServer, current.definition.isDatabaseServer {
            wanted.setDefaultZone(current.definition.member("settings")?.member("timeZone"))
        }
        return Setting(kind: kind, name: name, definition: .object(wanted))
    }

    /// What saving it would change.
    func differences(from current: Setting) -> [String] {
        guard kind == .subscription, var wanted = definition.objectValue, var found = current.definition.objectValue
        else { return Self.differences(current.definition, keepingUnnamed(of: current).definition, at: []) }
        // Only a new subscription has a start, and any owner will do unless the project names one.
        _ = wanted.remove("from")
        if wanted["owner"] != nil, let owner = current.item.member("owner") { found.set("owner", owner) }
        return Self.differences(.object(found), .object(wanted), at: [])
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
