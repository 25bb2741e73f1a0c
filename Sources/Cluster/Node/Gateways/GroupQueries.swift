import Basics
import Gateway
import RaftCore
import Records
import ReplicaCore
import SQLite
import StateMachine
import StateStore
import Synchronization

/// Answers queries from this node's own state of one group.
struct GroupQueries: Sendable {
    let runner: GroupRunner
    let node: NodeID
    /// Nil for a single server.
    let link: ClusterLink?
    let readers: ReaderPool
    let lanes: QueryLanes
    let damages: DamageMonitor

    func search(_ request: SearchRequest, consistency: ReadConsistency) async throws -> SearchPage {
        try await hiding(in: request.view, consistency) { try await searchAll($0.narrowing(request), consistency) }
    }

    func tally(_ request: TallyRequest, consistency: ReadConsistency) async throws -> SearchPage {
        try await hiding(in: request.search.view, consistency) { hidden in
            let narrowed = TallyRequest(hidden.narrowing(request.search), fields: request.fields)
            return try await query(consistency) { try $0.tally(narrowed, effort: $1) }
        }
    }

    func row(_ view: View, key: Key, consistency: ReadConsistency) async throws -> ViewRow? {
        try await hiding(in: view, consistency) { hidden in
            try await anyRow(view, key: key, consistency).flatMap { hidden.hides($0, of: view) ? nil : $0 }
        }
    }

    /// Runs a query without the instances that are deleted but still stored. The query's own read barrier may reveal
    /// further deletions, so that it has to be repeated.
    private func hiding<Value>(
        in view: View,
        _ consistency: ReadConsistency,
        _ body: (PendingDeletions.Hidden) async throws -> Value
    ) async throws -> Value {
        guard view.hasInstances else { return try await body(PendingDeletions.Hidden()) }
        let hidden = try await hiddenKeys(consistency)
        let value = try await body(hidden)
        guard consistency == .linearizable, runner.deletions.progress.latest > hidden.through else { return value }
        return try await body(try await hiddenKeys(consistency))
    }

    private func hiddenKeys(_ consistency: ReadConsistency) async throws -> PendingDeletions.Hidden {
        do {
            return try await runner.hiddenKeys(isStrict: consistency == .linearizable)
        } catch {
            throw error as? QueryError ?? (error as? SearchError)?.asQueryError ?? failedQuery(error)
        }
    }

    private func searchAll(_ request: SearchRequest, _ consistency: ReadConsistency) async throws -> SearchPage {
        if consistency == .linearizable, let selection = try Self.selection(request) {
            let page = try await queryCurrent({ .page(readers.sparing(selection)) }) {
                try $0.search(selection, over: $1, effort: $2)
            }
            if let page { return page }
        }
        return try await query(consistency, of: request.onlyTable) { try $0.search(request, effort: $1) }
    }

    private func anyRow(_ view: View, key: Key, _ consistency: ReadConsistency) async throws -> ViewRow? {
        if consistency == .linearizable, SQLiteState.viewsInMemory.contains(view) {
            let row = try await queryCurrent({ .row(view, key) }) { pool, rows, _ in
                try pool.row(view, key: key, over: rows)
            }
            if let row { return row }
        }
        let table = SearchRequest(view: view).onlyTable
        return try await query(consistency, of: table) { pool, _ in try pool.row(view, key: key) }
    }

    func definitionXML(_ key: Key, consistency: ReadConsistency) async throws -> [UInt8]? {
        try await query(consistency) { pool, _ in try pool.definitionXML(key) }
    }

    func usage(of tenantID: String, withFiles: Bool, consistency: ReadConsistency) async throws -> TenantUsage {
        try await query(consistency) { try $0.usage(of: tenantID, withFiles: withFiles, effort: $1) }
    }

    /// How long a query waits for its read barrier.
    private static let readPatience = Duration.seconds(5)
    private static let attemptsInMemory = 4

    private static func selection(_ request: SearchRequest) throws -> UnsavedSelection? {
        do { return try UnsavedSelection(request) } catch let error as SearchError { throw error.asQueryError }
    }

    /// Overlays the unsaved rows on the saved state, so that the query neither waits for a save nor forces one.
    ///
    /// - Returns: nil if the query has to wait for a save instead.
    private func queryCurrent<Value: Sendable>(
        _ wanted: () -> UnsavedRowsQueue.Wanted,
        _ body: @escaping @Sendable (ReaderPool, UnsavedRows, QueryEffort) throws -> Value?
    ) async throws -> Value? {
        try checkServes()
        try await passReadBarrier(.current)
        // A save in between invalidates the rows. Forcing another save would invalidate those of other queries.
        for _ in 0..<Self.attemptsInMemory {
            guard let rows = await runner.unsavedRows.ask(wanted()) else { return nil }
            if let value = try await read({ try body($0, rows, $1) }) { return value }
        }
        return nil
    }

    /// - Parameter table: the only one that `body` reads, if that is known.
    private func query<Value: Sendable>(
        _ consistency: ReadConsistency,
        of table: Table? = nil,
        _ body: @escaping @Sendable (ReaderPool, QueryEffort) throws -> Value
    ) async throws -> Value {
        try checkServes()
        // A single server waits too: its database shows acknowledged changes only after the next save.
        if consistency == .linearizable {
            if try await !isSaved(table) { try await passReadBarrier(.saved) }
        } else {
            runner.noteSavedRead()
        }
        return try await read(body)
    }

    /// Whether the database has all acknowledged changes of a table. Jobs read tables that rarely change, such as the
    /// connections, and would otherwise force a save each.
    private func isSaved(_ table: Table?) async throws -> Bool {
        guard let table else { return false }
        try await passReadBarrier(.current)
        return await runner.unsavedRows.isSaved(table)
    }

    private func checkServes() throws {
        if let conflict = link?.conflict.reason { throw QueryError(.unavailable, conflict) }
        if let damage = runner.view.withLock({ $0.damage }) {
            throw QueryError(
                .unavailable,
                "this node's state is wrong and is being replaced by another member's; ask another node (\(damage))"
            )
        }
    }

    private func read<Value: Sendable>(_ body: @escaping @Sendable (ReaderPool, QueryEffort) throws -> Value)
        async throws -> Value
    {
        let pool = readers
        do {
            return try await lanes.run { try body(pool, $0) }
        } catch let error as QueryError {
            throw error
        } catch let error as SearchError {
            throw error.asQueryError
        } catch is CancellationError {
            throw QueryError(.unavailable, "the server is stopping")
        } catch {
            throw failedQuery(error)
        }
    }

    /// Converts a storage error, and reports it if it is damage.
    private func failedQuery(_ error: any Error) -> QueryError {
        guard damages.note(error, group: runner.group) else { return QueryError(.failed, "\(error)") }
        let remedy =
            link == nil
            ? "restore a backup" : "another member's files are fetched; ask another node meanwhile, or this one later"
        let code: QueryError.Code = link == nil ? .failed : .unavailable
        return QueryError(code, "what this query needs is damaged on this node's disk: \(error). \(remedy)")
    }

    /// One barrier is enough: the group's state also holds its own copy of the definitions.
    private func passReadBarrier(_ source: ReadSource) async throws {
        guard await runner.requests.passReadBarrier(source, timeout: Self.readPatience) else {
            throw QueryError(.unavailable, "\(unconfirmedReason()); add ?consistency=stale to read what this node has")
        }
    }

    /// Explains why a read was not confirmed in time. With a quorum and a leader, this node is too far behind.
    private func unconfirmedReason() -> String {
        let (leader, members) = runner.view.withLock { ($0.leader, $0.membership.configuration) }
        let reach = link?.reach ?? MemberReach(node: node)
        guard leader != nil, reach.hasQuorum(members) else {
            return reach.noQuorumReason(group: runner.group, members)
        }
        let lag = runner.lag
        guard let reason = lag.reason(node: node.rawValue, group: runner.group) else {
            return "group \(runner.group) did not confirm the read in time"
        }
        return "\(reason); ask \(lag.leader.map { "node \($0)" } ?? "another node")"
    }
}
