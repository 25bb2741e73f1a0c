import Basics
import Gateway
import InstanceRecords
import Records
import ReplicaCore
package import StateMachine
import StateStore
import Synchronization
import System

/// The deletions that a replica has applied but not yet carried out. Readers hide their subjects meanwhile
/// (`docs/internals/erasure.md`).
package final class PendingDeletions: Sendable {
    /// Of more deletions only the newest are hidden, since the oldest are carried out next.
    private static let limit = 10_000
    /// Half of the values that a query may have.
    private static let keyLimit = 100_000

    /// The subjects of the deletions up to a key.
    package struct Hidden: Sendable {
        package fileprivate(set) var keys: Set<Key> = []
        /// Those that have rows.
        fileprivate(set) var instances: [Key] = []
        fileprivate(set) var through = Key(0)
    }

    struct Progress {
        /// The last deletion in the state.
        var latest = Key(0)
        /// The last whose rows and events are overwritten, if only in a write-ahead file.
        var done = Key(0)
        /// See `HistoryEraser.unsettledSince`.
        var unsettledSince: ContinuousClock.Instant?
    }

    private struct State {
        var generation: UInt64 = 0
        var progress = Progress()
        var deletions: [Deletion] = []
        var hidden = Hidden()

        mutating func renewHidden() {
            deletions = deletions.filter { $0.key > progress.done }.suffix(PendingDeletions.limit)
            hidden.keys = Set(deletions.lazy.flatMap(\.keys))
            hidden.instances = deletions.flatMap(\.instances).suffix(PendingDeletions.keyLimit)
            hidden.through = max(hidden.through, progress.done)
        }
    }

    private let state = Mutex(State())

    var progress: Progress { state.withLock { $0.progress } }

    /// Whether the log may have values that the history's entries no longer have.
    package var hasAny: Bool { progress.latest > Key(0) }

    /// Begins again with another history.
    func reset(generation: UInt64) {
        state.withLock { $0 = State(generation: generation, progress: Progress(latest: $0.progress.latest)) }
    }

    func note(done: Key, unsettledSince: ContinuousClock.Instant?, generation: UInt64) {
        state.withLock { state in
            guard state.generation == generation else { return }
            state.progress.unsettledSince = unsettledSince
            guard done > state.progress.done else { return }
            state.progress.done = done
            state.renewHidden()
        }
    }

    /// Nil if the newest deletions have to be looked up first.
    var known: Hidden? { state.withLock { $0.hidden.through >= $0.progress.latest ? $0.hidden : nil } }

    /// Adds the deletions of the saved state. Blocks.
    func lookUp(in readers: ReaderPool) throws -> Hidden {
        let (generation, after) = state.withLock { ($0.generation, $0.hidden.through) }
        let found = try readers.deletions(after: after, limit: Self.limit, areNewest: true)
        return state.withLock { state in
            guard state.generation == generation, let last = found.last, last.key > state.hidden.through else {
                return state.hidden
            }
            let through = state.hidden.through
            state.deletions += found.filter { $0.key > through && $0.span != nil }
            state.hidden.through = last.key
            state.renewHidden()
            return state.hidden
        }
    }

    /// Follows the state on the group's thread. It reads nothing while nothing is deleted.
    final class Watch {
        private var seen: (generation: UInt64, saved: LogIndex, wasSaved: Bool)?

        func update(_ deletions: PendingDeletions, from files: GroupStorage) {
            let isSaved = files.state.isSaved(DeletedInstanceRecord.table)
            let now = (generation: files.generation, saved: files.state.position.appliedIndex, wasSaved: isSaved)
            if isSaved, let seen, seen == now { return }
            guard let last = try? files.state.rows(DeletedInstanceRecord.self).scan(isReversed: true, limit: 1) else {
                return
            }
            seen = now
            deletions.state.withLock { $0.progress.latest = last.first?.key ?? Key(0) }
        }
    }
}

extension GroupRunner {
    /// What readers must hide of the deletions that this replica has applied. Ask before reading.
    ///
    /// - Parameter isStrict: whether to fail if unsaved deletions cannot be waited for.
    package func hiddenKeys(isStrict: Bool) async throws -> PendingDeletions.Hidden {
        if let known = deletions.known { return known }
        guard let pool = readerPool else { return PendingDeletions.Hidden() }
        let latest = deletions.progress.latest
        let saved = try await offload { try self.deletions.lookUp(in: pool) }
        if saved.through >= latest { return saved }
        // Called instances are only found in the saved state.
        guard await requests.passReadBarrier(.saved, timeout: .seconds(isStrict ? 5 : 1)) || !isStrict else {
            throw QueryError(.unavailable, "group \(group) cannot confirm its deletions now")
        }
        return try await offload { try self.deletions.lookUp(in: pool) }
    }
}

extension PendingDeletions.Hidden {
    private func position(in view: View) -> Int? {
        guard !instances.isEmpty, view.hasInstances else { return nil }
        return view.fields.firstIndex { $0.name == "processInstanceKey" }
    }

    func narrowing(_ request: SearchRequest) -> SearchRequest {
        guard let field = position(in: request.view) else { return request }
        var request = request
        let isOther = SearchFilter.compare(field: field, .notIn, values: instances.map { .integer($0.rawValue) })
        request.filter = .all([request.filter, isOther])
        return request
    }

    func hides(_ row: ViewRow, of view: View) -> Bool {
        guard let field = position(in: view), case .integer(let key) = row.values[field] else { return false }
        return keys.contains(Key(key))
    }
}
