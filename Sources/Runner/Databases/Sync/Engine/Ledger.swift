import JSON
import JobKit

/// Commits the batches of one job, so that both databases agree on them after any crash.
///
/// `FencedTarget` shuts out the job's earlier attempts. Other jobs of the same sync may run at the same time; their
/// batches take turns.
final class Ledger {
    /// Where a later attempt of the job continues.
    struct Progress: Codable {
        /// How the rows are being compared, as of this generation of `SyncState`.
        struct Plan: Codable {
            let generation: Int
            var starts: [String: Key] = [:]
            var watermarks: [String: Watermark] = [:]
            var pass = 0
            var after: Key?
        }

        /// Release 0.2.0 stored a `plan` with other passes. Neither release must continue the other's.
        var comparison: Plan?
        var isPrepared = false
        /// The tables with rows that wait for the deletes, and are not in quarantine.
        var deferred: Set<String>?
        var tally = Tally()
    }

    struct Batch {
        var state: SyncState
        var progress: Progress
        /// Whether the source must know of this batch.
        var hasEffect = false
        var journal: [Link] = []
        /// Deleted from the source's log once the target has committed.
        var handled: (log: ChangeLog, entries: [ChangeLog.Entry])?
    }

    private let definition: Definition
    private let target: FencedTarget
    private var source: (any DatabaseSession)?

    init(_ definition: Definition) throws {
        self.definition = definition
        target = try FencedTarget(definition.databases.target, name: definition.job)
    }

    /// They are replaced after a lost connection.
    var sessions: Sessions {
        get throws {
            guard !definition.isOneDatabase else { return Sessions(source: target.session, target: target.session) }
            let session = try source ?? definition.databases.source.open()
            source = session
            return Sessions(source: session, target: target.session)
        }
    }

    /// Runs `body` in a transaction of the target, and in a two-way sync also of the source. It may run again.
    ///
    /// - Parameter acceptsRestore: whether to go on with a source that is older than the target.
    @discardableResult
    func commit(acceptsRestore: Bool = false, _ body: (Sessions, inout Batch) throws -> Void) throws -> Batch {
        var batch = Batch(state: SyncState(), progress: Progress())
        try target.commit { session in
            let stored = try SyncState.lock(definition.name, session)
            let progress = try target.progress.stringValue.map { try Stored.value($0) } ?? Progress()
            batch = Batch(state: stored, progress: progress)
            try withSource { sessions in
                guard definition.mode == .changes else { return try body(sessions, &batch) }
                guard definition.isTwoWay, !definition.isOneDatabase else {
                    return try numbering(&batch, sessions, acceptsRestore: acceptsRestore, body)
                }
                try sessions.source.transaction {
                    try numbering(&batch, sessions, acceptsRestore: acceptsRestore, body)
                }
            }
            if batch.state != stored { try batch.state.save(definition.name, session) }
            return .string(try Stored.text(batch.progress))
        }
        if definition.mode == .changes, batch.hasEffect { try acknowledge(batch) }
        return batch
    }

    /// Forgets the job. If it runs again after all, it finds nothing left to do.
    func close() {
        _ = try? target.session.execute("delete from \(FencedTarget.table) where name = \(.text(definition.job))")
    }

    private func withSource(_ body: (Sessions) throws -> Void) throws {
        do {
            try body(sessions)
        } catch let error as DatabaseError where error.kind == .connectionLost {
            source = nil
            throw error
        }
    }

    /// Follows the protocol of `SourceState` around `body`.
    private func numbering(
        _ batch: inout Batch,
        _ sessions: Sessions,
        acceptsRestore: Bool,
        _ body: (Sessions, inout Batch) throws -> Void
    ) throws {
        let source = try SourceState(definition.owner, locks: definition.isTwoWay, sessions.source)
        if source.begun < batch.state.batch {
            guard acceptsRestore else { throw Self.sourceRestored }
            batch.hasEffect = true
        } else if source.finished > batch.state.batch {
            definition.attempt.note("The target is older than at the last run, so all rows are compared.")
            batch.state.generation += 1
            batch.hasEffect = true
        } else if source.begun > batch.state.batch, !source.journal.isEmpty {
            for link in source.journal { try Links(definition).put([link], in: sessions.target) }
            (batch.journal, batch.hasEffect) = (source.journal, true)
        }
        try body(sessions, &batch)
        guard batch.hasEffect else { return }
        batch.state.batch = max(batch.state.batch, source.begun) + 1
        try SourceState.begin(batch.state.batch, journal: batch.journal, definition.owner, sessions.source)
    }

    private func acknowledge(_ batch: Batch) throws {
        do {
            try withSource { sessions in
                try sessions.source.transaction {
                    try SourceState.finish(batch.state.batch, definition.owner, sessions.source)
                    if let (log, entries) = batch.handled { try log.delete(entries, in: sessions.source) }
                }
            }
        } catch let error as DatabaseError where error.kind == .retryable || error.kind == .connectionLost {
            definition.attempt.note("The next run will check some rows again, after: \(error)")
        }
    }

    private static let sourceRestored = JobFailure(
        "SOURCE_RESTORED",
        "The source is older than at the last run; it may have been restored from a backup. "
            + "'thalweg syncs verify' shows the differences, and 'thalweg syncs retry --all' overwrites the target",
        isFinal: true
    )
}
