import Basics
import SQLite
import StateMachine

/// Writes a save to the database: the changed rows, the removal of archived instances, and the new position.
///
/// Used by one saving thread at a time; the group's thread reads on its own connection.
final class StateWriter {
    /// The content of one save.
    struct Order {
        var position: StatePosition
        var isDurable: Bool
        /// Write the rows of one table each.
        var tables: [() throws -> Void]
        /// Instances that have ended.
        var ended: [Key]
        /// Instances whose rows are deleted.
        var leaving: [Key]
        /// The digest contribution of rows that were archived without ever being saved.
        var departed: ContentHash
        /// Nil if it is that of the last save.
        var historyStep: Int64?
        /// The feature level that the state has reached; nil if the file has it already.
        var featureLevel: FeatureLevel?
    }

    let database: Database
    private let schema: Schema
    private let progress: UpgradeProgress?
    let tracker: ContentTracker
    private let statements: PositionStatements
    let finished: LazyStatement
    private var archive: ArchiveStatements?

    init(_ database: Database, _ schema: Schema, progress: UpgradeProgress?) throws {
        self.progress = progress
        self.schema = schema
        self.database = database
        self.tracker = try database.trackContent(of: schema.trackedTables)
        self.statements = try PositionStatements(database)
        self.finished = LazyStatement(database) { StateWriter.noteFinished }
    }

    /// Frees the large statements until they are needed again.
    func unloadStatements() {
        finished.unload()
        archive = nil
    }

    /// Writes a save atomically.
    func write(_ order: Order) throws {
        let content = tracker.content
        // SQLite allows the switch only outside of transactions.
        if order.isDurable { try database.setSynchronous(.full) }
        do {
            try database.begin()
            if let level = order.featureLevel { try schema.raise(database, .state, to: level, progress: progress) }
            for store in order.tables { try store() }
            for key in order.ended { try note(ended: key) }
            if !order.leaving.isEmpty { try remove(instances: order.leaving) }
            try finish(order)
        } catch {
            // SQLite may have rolled back already. The first error is the one that matters.
            try? database.rollback()
            tracker.restore(content)
            if order.isDurable { try? database.setSynchronous(.normal) }
            throw error
        }
        if order.isDurable { try database.setSynchronous(.normal) }
    }

    private func finish(_ order: Order) throws {
        tracker.content.movedOut = tracker.content.movedOut + order.departed
        if let step = order.historyStep { try statements.storeHistoryStep(step) }
        if let failure = tracker.failure { throw failure }
        try statements.store(order.position, tracker.content)
        if order.isDurable { try statements.storeDurable(order.position.appliedIndex) }
        try database.commit()
    }

    /// Records the instances that may move to the history now that this one has ended.
    private func note(ended key: Key) throws {
        var parameters = ParameterWriter(try finished.prepared())
        try parameters.write(key)
        try parameters.run()
    }

    /// A called instance waits for its root; a missing root was archived earlier. A root takes its called instances
    /// along.
    private static let noteFinished = """
        INSERT OR IGNORE INTO finished_instance(processInstanceKey)
        SELECT processInstanceKey FROM process_instance AS instance
        WHERE processInstanceKey = ?1 AND state IN (1, 2) AND (rootProcessInstanceKey = ?1 OR NOT EXISTS(
            SELECT 1 FROM process_instance AS root
            WHERE root.processInstanceKey = instance.rootProcessInstanceKey AND root.state IN (0, 3)
        ))
        UNION ALL SELECT processInstanceKey FROM process_instance
        WHERE rootProcessInstanceKey = ?1 AND parentProcessInstanceKey IS NOT NULL AND state IN (1, 2)
        """

    /// Deletes all rows of instances that are safe in the history.
    private func remove(instances keys: [Key]) throws {
        let archive = try self.archive ?? ArchiveStatements(database, schema)
        self.archive = archive
        // Each node archives at its own pace, so the digest still counts these rows.
        tracker.isMovingOut = true
        defer { tracker.isMovingOut = false }
        for start in stride(from: 0, to: keys.count, by: ArchiveStatements.groupSize) {
            let group = keys[start..<min(start + ArchiveStatements.groupSize, keys.count)]
            // Leftovers are rare, and one lookup is cheaper than three deletions that find nothing.
            let hasLeftovers = try bind(group, to: archive.hasLeftovers).first { _ in true } ?? false
            for statement in (hasLeftovers ? archive.leftovers : []) + archive.removals {
                try bind(group, to: statement).run()
            }
        }
    }

    /// Pads a short batch by repeating the last key.
    private func bind(_ group: ArraySlice<Key>, to statement: Statement) throws -> ParameterWriter {
        var parameters = ParameterWriter(statement)
        for position in 0..<ArchiveStatements.groupSize {
            try parameters.write(group[min(group.startIndex + position, group.endIndex - 1)])
        }
        return parameters
    }
}
