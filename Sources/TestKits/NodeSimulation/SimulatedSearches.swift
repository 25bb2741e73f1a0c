import Basics
import ProcessEngine
import RaftCore
import ReplicaCore
import Simulation
import StateStore

/// Clients that search instances across all groups during the run, after a read index in each group, through the
/// production readers and `MergedSearch`.
///
/// Ended instances may leave a state at any time, and the simulation has no history files. So the events determine
/// which rows must and may be found, and the pages must be exactly the groups' rows, in order.
final class SimulatedSearches {
    private typealias Instances = [Key: EventModel.Instance]

    private static let readTime = 1_500
    /// They cover null values, values that many rows share, and values that correlate with the keys within one group.
    private static let orders: [[(field: String, isDescending: Bool)]] = [
        [("startDate", true)], [], [("businessId", false)], [("startDate", false)],
        [("state", false), ("endDate", true)], [("processDefinitionId", true), ("startDate", false)],
    ]

    private unowned let world: NodeWorld
    private var searches = 0

    init(_ world: NodeWorld) { self.world = world }

    func begin() {
        guard self.world.options.hasSearches else { return }
        self.world.plan(after: self.world.draw(200...600)) { [unowned self] in
            self.begin()
            self.ask(at: self.world.clients.someHost())
        }
    }

    /// The instances of all groups, according to their committed events.
    private var instances: Instances {
        var all: Instances = [:]
        for checker in self.world.instanceCheckers { all.merge(checker.events.instances) { $1 } }
        return all
    }

    /// Waits for a read index in every group that the node knows of.
    private func ask(at host: SimulatedHost) {
        let options = self.world.options
        let before = self.instances
        guard host.pausedUntil <= self.world.now, let visible = self.world.growth.visibleGroups(at: host),
            before.values.contains(where: { $0.state == .active })
        else { return }
        let numbers = GroupCounts.groups(options.has(.addedGroupsNotSearched) ? options.foundedGroups : visible)
        let groups = numbers.compactMap { host.group($0) }
        guard groups.count == numbers.count else { return }
        let generations = groups.map(\.generation)
        var missing = groups.count
        for group in groups {
            self.world.gateway.read(group, timeLimit: Self.readTime) { [unowned self] isReady in
                if isReady { missing -= 1 }
                guard missing == 0 else { return }
                self.world.plan(on: host, after: 0) { [unowned self] in
                    let present = numbers.compactMap { host.group($0) }
                    // The read indexes do not apply to a state that has been replaced since.
                    guard present.map(\.generation) == generations, present.allSatisfy({ self.isKnown($0) }) else {
                        return
                    }
                    self.world.attempt(on: host) { try self.search(present, before: before) }
                }
            }
        }
    }

    /// Whether the events tell what is in a state.
    private func isKnown(_ group: HostedGroup) -> Bool {
        guard let checker = self.world.checkers[group.number] else { return false }
        return !group.isRotten && !group.host.isFlipped && group.replica.damage == nil
            && group.replica.appliedIndex <= checker.highestApplied
    }

    /// - Parameter before: the instances when the client asked.
    private func search(_ groups: [HostedGroup], before: Instances) throws {
        // No run may depend on how fast its machine is.
        let pools = groups.compactMap(\.state.file).map {
            ReaderPool(live: $0, history: nil, readers: 1, timeLimit: .seconds(3_600))
        }
        defer { for pool in pools { pool.close() } }
        let rows = try pools.flatMap { try $0.search(SearchRequest(view: .processInstance, limit: 10_000)).rows }
        self.check(rows, before: before)
        let sort = Self.orders[self.searches % Self.orders.count].map {
            SearchSort(field: View.processInstance.position($0.field), isDescending: $0.isDescending)
        }
        self.searches += 1
        self.world.count(.search)
        let request = SearchRequest(view: .processInstance, sort: sort, limit: self.world.draw(2...6))
        try self.checkPages(of: request, in: pools, expected: rows.sorted { Self.precedes($0, $1, by: sort) })
    }

    // MARK: Rows against events

    private func check(_ rows: [ViewRow], before: Instances) {
        let after = self.instances
        let view = View.processInstance
        var found: Set<Key> = []
        for row in rows {
            guard case .integer(let number) = row.values[0], let instance = after[Key(number)] else {
                return self.world.violation("a search finds only what was committed: \(row.values) was not")
            }
            let key = Key(number)
            found.insert(key)
            // It may have ended, or begun, while the client waited.
            let states = [before[key]?.state ?? .active, instance.state].flatMap { Self.words(for: $0) }
            let name = instance.businessID.map { ViewValue.text($0) } ?? .null
            if !states.contains(row.values[view.position("state")]) || row.values[view.position("businessId")] != name {
                self.world.violation("a search finds only what was committed: \(key) is not \(row.values)")
            }
        }
        let lost = before.keys.filter { after[$0]?.state == .active && !found.contains($0) }.sorted()
        if !lost.isEmpty { self.world.violation("a search finds the instances of all groups: \(lost) are missing") }
        let founded = self.world.options.foundedGroups
        if found.contains(where: { Int($0.group?.rawValue ?? 0) > founded }) { self.world.count(.foundInAddedGroup) }
    }

    private static func words(for state: InstanceState) -> [ViewValue] {
        switch state {
        case .active: [.text("ACTIVE"), .text("SUSPENDED")]
        case .completed: [.text("COMPLETED")]
        case .terminated: [.text("TERMINATED")]
        }
    }

    // MARK: Pages against rows

    /// Pages forwards and backwards with cursors, and requests one page by offset.
    private func checkPages(of first: SearchRequest, in pools: [ReaderPool], expected: [ViewRow]) throws {
        var request = first
        func isRight(_ position: SearchPosition, _ rows: ArraySlice<ViewRow>) throws -> Bool {
            request.position = position
            let page = try self.merge(request, pools)
            if page?.rows == Array(rows), page?.totalItems == expected.count { return true }
            let found: [ViewValue] = (page?.rows ?? []).map { $0.values[0] }
            let wanted: [ViewValue] = rows.map { $0.values[0] }
            let total: Int = page?.totalItems ?? 0
            self.world.violation(
                "a search is the union of its groups: by \(first.sort) at \(position) it has \(found) of \(total), "
                    + "not \(wanted) of \(expected.count)"
            )
            return false
        }
        let limit = first.limit
        for start in stride(from: 0, through: expected.count, by: limit) {
            let position: SearchPosition = start == 0 ? .offset(0) : .after(first.cursor(of: expected[start - 1]))
            guard try isRight(position, expected.dropFirst(start).prefix(limit)) else { return }
        }
        for end in stride(from: expected.count - 1, through: 0, by: -limit) {
            let rows = expected.prefix(end).suffix(limit)
            guard try isRight(.before(first.cursor(of: expected[end])), rows) else { return }
        }
        let offset = self.world.draw(0...expected.count)
        _ = try isRight(.offset(offset), expected.dropFirst(offset).prefix(limit))
    }

    /// Nil would request another round, which only truncated results need.
    private func merge(_ request: SearchRequest, _ pools: [ReaderPool]) throws -> SearchPage? {
        var merged = try MergedSearch(request)
        var part = merged.part
        if self.world.options.has(.cursorsOfOneGroup) { part.isOneOfSeveral = false }
        let pages = try pools.map { try $0.search(part) }
        return merged.page(of: pages)
    }

    /// The order that clients are promised, written without the code under test.
    private static func precedes(_ left: ViewRow, _ right: ViewRow, by sort: [SearchSort]) -> Bool {
        let byKey = SearchSort(field: 0, isDescending: sort.last?.isDescending ?? false)
        for criterion in sort + [byKey] where left.values[criterion.field] != right.values[criterion.field] {
            return Self.isLess(left.values[criterion.field], right.values[criterion.field]) != criterion.isDescending
        }
        return false
    }

    private static func isLess(_ left: ViewValue, _ right: ViewValue) -> Bool {
        switch (left, right) {
        case (.integer(let first), .integer(let second)): first < second
        case (.text(let first), .text(let second)): first.utf8.lexicographicallyPrecedes(second.utf8)
        default: left == .null
        }
    }
}
