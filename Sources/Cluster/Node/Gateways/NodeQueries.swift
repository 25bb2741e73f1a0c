import Basics
package import Gateway
import InstanceRecords
import Records
package import StateMachine
import StateStore
import System

/// Answers queries from the group that owns the data, or from all groups of instances.
package struct NodeQueries: QueryGateway {
    let placed: PlacedQueries

    /// How many groups one query asks at the same time.
    private static let groupsAtOnce = 64

    private var groups: [GroupRunner] { placed.base.groups.instances }

    package func search(_ request: SearchRequest, consistency: ReadConsistency) async throws -> SearchPage {
        // Nodes of the previous release do not know a table of the next level, which is empty until the level rises.
        if request.view.table.since > placed.base.groups.clusterLevel.rawValue, groups.contains(where: \.isElsewhere) {
            return SearchPage(rows: [], totalItems: 0, hasMoreTotalItems: false)
        }
        guard groups.count > 1, !request.view.isAllInFirstGroup else {
            try await waitForDefinitions(consistency)
            return try await placed.read(.search(request), in: groups[0], consistency).page
        }
        if let key = request.keeper {
            return try await placed.read(.search(request), in: keeper(of: key), consistency).page
        }
        var merged: MergedSearch
        do { merged = try MergedSearch(request) } catch let error as SearchError { throw error.asQueryError }
        while true {
            let pages = try await pages(.search(merged.part), consistency)
            guard var page = merged.page(of: pages.compactMap { $0 }) else { continue }
            page.leaveOut(zip(groups, pages).filter { $0.1 == nil }.map { $0.0.group })
            return page
        }
    }

    package func tally(_ request: TallyRequest, consistency: ReadConsistency) async throws -> SearchPage {
        if groups.count == 1 || request.search.view.isAllInFirstGroup {
            return try await placed.read(.tally(request), in: groups[0], consistency).page
        }
        if let key = request.search.keeper {
            return try await placed.read(.tally(request), in: keeper(of: key), consistency).page
        }
        let pages = try await pages(.tally(request), consistency)
        var tally = RowTally()
        for case let part? in pages { tally.add(part) }
        var page = tally.page
        page.leaveOut(zip(groups, pages).filter { $0.1 == nil }.map { $0.0.group })
        return page
    }

    /// The page of each group of instances; nil for a group that is omitted.
    private func pages(_ part: GroupQuery, _ consistency: ReadConsistency) async throws -> [SearchPage?] {
        try await ask { runner -> SearchPage? in
            do {
                return try await placed.read(part, in: runner, consistency).page
            } catch let error as QueryError {
                guard error.code == .unavailable else { throw error }
                // A stale read omits a group that no reachable node hosts.
                if consistency == .stale, runner.isElsewhere { return nil }
                let name = "group \(runner.group) cannot be read"
                throw error.reason.hasPrefix(name) ? error : QueryError(.unavailable, "\(name): \(error.reason)")
            }
        }
    }

    package func row(_ view: View, key: Key, consistency: ReadConsistency) async throws -> ViewRow? {
        try await row(view, key: key, beside: key, consistency: consistency)
    }

    package func row(
        _ view: View,
        key: Key,
        beside neighbour: Key,
        consistency: ReadConsistency
    ) async throws -> ViewRow? {
        if neighbour.group == EngineGroups.cluster { try await waitForDefinitions(consistency) }
        return try await placed.read(.row(view, key), in: keeper(of: neighbour), consistency).page.rows.first
    }

    package func definitionXML(_ key: Key, consistency: ReadConsistency) async throws -> [UInt8]? {
        try await waitForDefinitions(consistency)
        return try await placed.read(.resource(key), in: keeper(of: key), consistency).resource
    }

    /// Definitions are read from group 1, so wait until it has received all deployments.
    private func waitForDefinitions(_ consistency: ReadConsistency) async throws {
        guard consistency == .linearizable else { return }
        let isCurrent = await waitUntil(pause: .milliseconds(20), deadline: .now + .seconds(5)) {
            !placed.base.groups.placement.isBehind(EngineGroups.instances)
        }
        guard isCurrent else {
            throw QueryError(
                .unavailable,
                "group 1 cannot be read: it lacks what was deployed while it had no leader; see "
                    + "'thalweg cluster plan', or add ?consistency=stale"
            )
        }
    }

    package func usage(of tenantID: String) async throws -> TenantUsage {
        try await ask { runner in
            let query = GroupQuery.usage(tenantID: tenantID, withFiles: runner.group == groups[0].group)
            return try await placed.read(query, in: runner, .linearizable).usage
        }.reduce(TenantUsage(), +)
    }

    /// The group that issued this key. Group 1 for data that all groups have, and for keys that no group issued.
    private func keeper(of key: Key) -> GroupRunner {
        groups.first { $0.group == key.group } ?? groups[0]
    }

    /// Queries all groups concurrently, and returns the results in group order.
    ///
    /// - Throws: the first error, since the result would be incomplete.
    private func ask<Value: Sendable>(
        _ query: @escaping @Sendable (GroupRunner) async throws -> Value
    ) async throws -> [Value] {
        try await withThrowingTaskGroup(of: (Int, Value).self) { tasks in
            var answers: [(place: Int, value: Value)] = []
            for (place, group) in groups.enumerated() {
                if place >= Self.groupsAtOnce, let answer = try await tasks.next() { answers.append(answer) }
                tasks.addTask { (place, try await query(group)) }
            }
            for try await answer in tasks { answers.append(answer) }
            return answers.sorted { $0.place < $1.place }.map(\.value)
        }
    }
}
