import Gateway
import Identifiers
import NIOPosix
import RaftCore
import ReplicaCore
import SQLite
import StateMachine
import StateStore
import Synchronization

/// Answers queries from this node's own state of one group.
struct GroupQueries: Sendable {
    let runner: GroupRunner
    let node: NodeID
    /// Nil for a node that is alone.
    let link: ClusterLink?
    let readers: ReaderPool
    /// Queries block, so they run on threads of their own.
    let threads: NIOThreadPool
    let damages: DamageMonitor

    func search(_ request: SearchRequest, consistency: ReadConsistency) async throws -> SearchPage {
        if consistency == .linearizable, let selection = try Self.selection(request) {
            let page = try await queryCurrent({ .page(readers.sparing(selection)) }) {
                try $0.search(selection, over: $1)
            }
            if let page { return page }
        }
        return try await query(consistency) { try $0.search(request) }
    }

    func row(_ view: View, key: Key, consistency: ReadConsistency) async throws -> ViewRow? {
        if consistency == .linearizable, SQLiteState.viewsInMemory.contains(view) {
            let row = try await queryCurrent({ .row(view, key) }) { try $0.row(view, key: key, over: $1) }
            if let row { return row }
        }
        return try await query(consistency) { try $0.row(view, key: key) }
    }

    func definitionXML(_ key: Key, consistency: ReadConsistency) async throws -> [UInt8]? {
        try await query(consistency) { try $0.definitionXML(key) }
    }

    func usage(of tenantID: String, withFiles: Bool, consistency: ReadConsistency) async throws -> TenantUsage {
        try await query(consistency) { try $0.usage(of: tenantID, withFiles: withFiles) }
    }

    /// How long a query waits to be sure that it shows everything.
    private static let readPatience = Duration.seconds(5)
    private static let attemptsInMemory = 4

    private static func selection(_ request: SearchRequest) throws -> UnsavedSelection? {
        do { return try UnsavedSelection(request) } catch let error as SearchError { throw error.asQueryError }
    }

    /// Lays what is in memory over what is saved: nobody waits for a save, and no instance is saved for it.
    ///
    /// - Returns: nil where that does not do.
    private func queryCurrent<Value: Sendable>(
        _ wanted: () -> UnsavedRowsQueue.Wanted,
        _ body: @escaping @Sendable (ReaderPool, UnsavedRows) throws -> Value?
    ) async throws -> Value? {
        try checkServes()
        try await passReadBarrier(.current)
        // A save that ends in between makes the rows useless. Asking for another save would do that to other queries.
        for _ in 0..<Self.attemptsInMemory {
            guard let rows = await runner.glances.ask(wanted()) else { return nil }
            if let value = try await read({ try body($0, rows) }) { return value }
        }
        return nil
    }

    private func query<Value: Sendable>(
        _ consistency: ReadConsistency,
        _ body: @escaping @Sendable (ReaderPool) throws -> Value
    ) async throws -> Value {
        try checkServes()
        // A node that is alone waits, too: its database shows what was answered only after the next save.
        if consistency == .linearizable {
            try await passReadBarrier(.saved)
        } else {
            runner.noteSavedRead()
        }
        return try await read(body)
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

    private func read<Value: Sendable>(_ body: @escaping @Sendable (ReaderPool) throws -> Value) async throws -> Value {
        let pool = readers
        do {
            return try await threads.runIfActive { try body(pool) }
        } catch let error as SearchError {
            throw error.asQueryError
        } catch is CancellationError {
            throw QueryError(.unavailable, "the server is stopping")
        } catch {
            throw failedQuery(error)
        }
    }

    /// What a query met on disk.
    private func failedQuery(_ error: any Error) -> QueryError {
        guard damages.note(error, group: runner.group) else { return QueryError(.failed, "\(error)") }
        let remedy =
            link == nil
            ? "restore a backup" : "another member's files are fetched; ask another node meanwhile, or this one later"
        let code: QueryError.Code = link == nil ? .failed : .unavailable
        return QueryError(code, "what this query needs is damaged on this node's disk: \(error). \(remedy)")
    }

    /// Instances are read from their group's state alone, definitions included, which that group receives.
    private func passReadBarrier(_ source: ReadSource) async throws {
        guard await runner.requests.passReadBarrier(source, timeout: Self.readPatience) else {
            throw QueryError(
                .unavailable,
                "\(unconfirmedReason()); add ?consistency=stale to read what this node has"
            )
        }
    }

    /// Why a read could not be confirmed in time: with a quorum and a leader, this node is too far behind.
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
