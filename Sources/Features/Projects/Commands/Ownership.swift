import CommandLineClient

/// Which project has what: the ledgers of a tenant, as they are stored and as one `apply` will leave them.
struct Ownership {
    let stored: Ledger
    /// Includes what is about to be made.
    var own: Ledger
    private(set) var others: [Ledger]
    /// The other ledgers that have lost something to this project.
    private(set) var changedOthers: [Ledger] = []
    private(set) var adopted: [ItemID] = []

    /// - Parameter wanted: all that the project has now.
    init(of project: Project, wanted: Set<ItemID>, in inventory: Inventory) async throws {
        var all: [Ledger] = []
        let usualName = project.name + Ledger.suffix
        for item in inventory.items where Ledger.isLedger(item.id) {
            if let ledger = Ledger(try await inventory.source(of: item.latest), named: item.id.name) {
                all.append(ledger)
            } else if item.id.name == usualName {
                throw ClientFailure.refused("The resource \(usualName) is damaged. Delete it, and apply again")
            }
        }
        // A folder's name, such as `resources`, is not enough to tell two repositories apart.
        let namesakes = all.filter { $0.project == project.name }
        let known =
            namesakes.first { $0.origin == nil && project.isNamed } ?? namesakes.first { $0.origin == project.origin }
            ?? namesakes.first { !$0.isComplete && !$0.claims.isDisjoint(with: wanted) }
        let suffix = "~" + Ledger.digest(Array(project.origin.utf8)).prefix(8) + Ledger.suffix
        let freeName = all.contains { $0.fileName == usualName } ? project.name + suffix : usualName
        let stored = known ?? Ledger(fileName: freeName, project: project.name)
        self.stored = stored
        others = all.filter { $0.fileName != stored.fileName }
        own = stored
        own.origin = project.isNamed ? nil : project.origin
        own.claims = wanted
        own.generatedPaths = project.files.generated
        own.isComplete = true
    }

    /// Another project whose folder has it.
    func claimant(of id: ItemID) -> Ledger? { others.first { $0.claims.contains(id) } }

    /// What any project has made is the own of each project that has it too, so it can be pruned after it has moved.
    /// Marks of what is gone are dropped.
    mutating func inherit(_ settings: [Setting], in inventory: Inventory) {
        let current = Dictionary(settings.map { ($0.id, $0) }) { $1 }
        for id in own.claims.union(own.marks.keys) {
            if let setting = current[id] {
                own.marks[id] = (others + [stored]).contains { $0.hasMade(setting) } ? [setting.identity] : nil
            } else if inventory.item(id) != nil {
                for marks in others.compactMap({ $0.marks[id] }) { own.marks[id, default: []].formUnion(marks) }
            } else {
                own.marks[id] = nil
            }
            if !own.claims.contains(id), let heir = claimant(of: id), heir.marks[id] == own.marks[id] {
                own.marks[id] = nil
            }
        }
    }

    /// Treats what exists, and the folder has or had at the last `apply`, as if the project had made it.
    ///
    /// - Parameter fromOthers: whether other projects lose it. Otherwise what they have is left alone.
    mutating func adopt(_ settings: [Setting], in inventory: Inventory, fromOthers: Bool) async throws {
        let current = Dictionary(settings.map { ($0.id, $0) }) { $1 }
        for id in own.claims.union(stored.claims).sorted() where id.kind != ItemID.decision {
            let isShared = claimant(of: id) != nil
            guard !isShared || fromOthers && own.claims.contains(id) else { continue }
            var marks = Set([current[id]?.identity].compactMap { $0 })
            for version in inventory.item(id)?.versions ?? [] {
                marks.insert(Ledger.digest(try await inventory.source(of: version)))
            }
            guard !marks.isEmpty, isShared || !marks.isSubset(of: own.marks[id] ?? []) else { continue }
            own.marks[id, default: []].formUnion(marks)
            adopted.append(id)
        }
        guard fromOthers else { return }
        for place in others.indices where !others[place].claims.isDisjoint(with: own.claims) {
            others[place].claims.subtract(own.claims)
            for id in own.claims { others[place].marks[id] = nil }
            changedOthers.append(others[place])
        }
    }

    var warnings: [String] {
        others.flatMap { other -> [String] in
            let shared = other.claims.intersection(own.claims).sorted().map(\.description)
            var lines: [String] = []
            if other.project == own.project {
                lines.append(
                    "\(other.title) has the same name, and counts as another project. Give each project a 'name' of "
                        + "its own in \(Project.manifestName)"
                )
            }
            if !shared.isEmpty {
                lines.append(
                    "\(other.title) has these too, so each apply overwrites the other's: "
                        + shared.joined(separator: ", ")
                        + ". Remove them from one project. If that one is no longer applied, use --adopt"
                )
            }
            return lines
        }
    }
}
