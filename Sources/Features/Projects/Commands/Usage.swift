import JSONSchema

/// Follows what files and settings need, from one to the next.
struct Usage {
    /// Something that is there after the plan, or may be.
    struct User {
        /// Like "the schedule nightly needs it".
        let reason: String
        let needs: Needs
        var isInstance = false
        /// Whether the project no longer has it.
        var isLeftover = false
    }

    private struct Node {
        let id: ItemID
        var item: DeployedItem?
        var setting: Setting?
    }

    private struct Visit: Hashable {
        let node: Int
        let isPinned: Bool
        let isInstance: Bool
    }

    /// Why each item is needed, if it is.
    private(set) var reasons: [ItemID: String] = [:]
    /// The processes that a running instance may start by a signal or a message, with that event.
    private(set) var started: [ItemID: ItemID] = [:]
    private let inventory: Inventory
    private let wanted: Set<ItemID>
    private let leftovers: Set<ItemID>
    private var nodes: [Node] = []
    /// The nodes that a name stands for, and those of which it may mean an older version.
    private var named: [ItemID: [Int]] = [:]
    private var pinned: [ItemID: [Int]] = [:]
    /// The events that start processes which the project no longer has.
    private var listeners: [(event: ItemID, node: Int)] = []
    private var visits: Set<Visit> = []

    /// - Parameter services: those that the project's files offer.
    init(
        _ inventory: Inventory,
        settings: [Setting],
        wanted: Set<ItemID>,
        leftovers: Set<ItemID>,
        services: Set<ItemID>
    ) async throws {
        self.inventory = inventory
        self.wanted = wanted
        self.leftovers = leftovers
        for setting in settings {
            let isWord = setting.kind == .connection || setting.kind == .collection
            add(Node(id: setting.id, setting: setting), as: isWord ? [ItemID(Needs.word, setting.name)] : [setting.id])
        }
        var offers: [ItemID: Set<ItemID>] = [:]
        for item in inventory.items where item.id.kind == Needs.service && !wanted.contains(item.id) {
            offers[item.id] = Needs.services(in: try await inventory.source(of: item.latest), id: item.id)
        }
        // Deleting one of several descriptions of a service is how a provider is dropped.
        let stillOffered = offers.filter { !leftovers.contains($0.key) }.values.reduce(services) { $0.union($1) }
        let decisions = inventory.items.filter { $0.id.kind == ItemID.decision }
        for item in inventory.items where !Ledger.isLedger(item.id) {
            let node = Node(id: item.id, item: item)
            let every = ItemID(item.id.kind, Needs.every)
            switch item.id.kind {
            case Needs.service:
                let names = offers[item.id] ?? []
                let lost = Array(names.subtracting(stillOffered))
                add(node, as: names.isDisjoint(with: stillOffered) ? lost + [every] : lost)
            case ItemID.decision, ItemID.decisionFile: add(node, holding: decisions)
            case ItemID.file:
                let type = TypeName(fileName: item.id.name).map { [ItemID(Needs.word, $0.name)] } ?? []
                add(node, as: [item.id, every, ItemID(Needs.word, item.id.name)] + type, pinnedAs: [item.id] + type)
            default: add(node, as: [item.id, every], pinnedAs: [item.id])
            }
        }
    }

    private mutating func add(_ node: Node, as names: [ItemID], pinnedAs older: [ItemID] = []) {
        for name in names { named[name, default: []].append(nodes.count) }
        for name in older { pinned[name, default: []].append(nodes.count) }
        nodes.append(node)
    }

    /// Files of decisions go as a whole, so they stand for each decision whose latest version is in one of them.
    private mutating func add(_ node: Node, holding decisions: [DeployedItem]) {
        guard leftovers.contains(node.id) else { return }
        let files = Set(node.item?.versions.map(\.key) ?? [])
        let latest = decisions.filter { files.contains($0.latest.key) && !wanted.contains($0.id) }.map(\.id)
        let every = latest.isEmpty ? [] : [ItemID(ItemID.decision, Needs.every)]
        add(
            node,
            as: latest + latest.map { ItemID(Needs.word, $0.name) } + every,
            pinnedAs: decisions.filter { $0.versions.contains { files.contains($0.key) } }.map(\.id)
        )
    }

    /// Lets running instances keep a process that these events start.
    mutating func add(listener id: ItemID, of events: Set<ItemID>) {
        guard let node = nodes.firstIndex(where: { $0.id == id }) else { return }
        listeners += events.sorted().map { (event: $0, node: node) }
    }

    mutating func add(_ first: User) async throws {
        var users = [first]
        while let user = users.popLast() {
            let needs = user.isInstance || user.isLeftover ? user.needs.ofInstance : user.needs
            var reached: [(Int, Bool)] =
                needs.names.sorted().flatMap { named[$0] ?? [] }.map { ($0, false) }
                + needs.pinned.sorted().flatMap { pinned[$0] ?? [] }.map { ($0, true) }
            for (event, place) in listeners
            where user.isInstance && !needs.sent.isDisjoint(with: [event, ItemID(event.kind, Needs.every)]) {
                started[nodes[place].id] = event
                reached.append((place, false))
            }
            for (place, isPinned) in reached {
                let node = nodes[place]
                // A limit that leaves the folder is meant to be lifted, except for work that is left over with it.
                let isLimit = node.setting.map { $0.kind == .connectionLimit || $0.kind == .jobTypeLimit } ?? false
                guard !isLimit || user.isLeftover,
                    visits.insert(Visit(node: place, isPinned: isPinned, isInstance: user.isInstance)).inserted
                else { continue }
                reasons[node.id] = reasons[node.id] ?? user.reason
                users += try await self.users(in: node, isPinned: isPinned, for: user)
            }
        }
    }

    private func users(in node: Node, isPinned: Bool, for user: User) async throws -> [User] {
        // The project's own files and settings replace the latest ones.
        guard isPinned || !wanted.contains(node.id) else { return [] }
        var needs = node.setting.map { [Needs(of: $0)] } ?? []
        for version in node.item.map({ isPinned ? $0.versions : [$0.latest] }) ?? [] {
            needs.append(try await inventory.needs(of: version))
        }
        let reason = user.isInstance ? user.reason : "the \(node.id) needs it"
        return needs.map {
            User(reason: reason, needs: $0, isInstance: user.isInstance, isLeftover: leftovers.contains(node.id))
        }
    }
}
