import Identifiers
import SQLite
import StateMachine

/// Writes a state into its database: changed rows, what leaves for the history, and the position that it is then at.
///
/// Used by one thread at a time, that which saves; the group's thread reads on a connection of its own.
final class StateWriter {
    /// What is to be written.
    struct Order {
        var position: StatePosition
        var isDurable: Bool
        /// Write the rows of one table each.
        var tables: [() throws -> Void]
        /// Instances that have ended.
        var ended: [Key]
        /// Instances whose rows go.
        var leaving: [Key]
        /// What the digest counts of rows that have left before they were ever written.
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

    /// Gives back the large statements until they are needed again.
    func unloadStatements() {
        finished.unload()
        archive = nil
    }

    /// All or nothing.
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
            // SQLite may have done so already. What failed first is what matters.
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

    /// Notes which instances may move to the history once this one has ended.
    private func note(ended key: Key) throws {
        var parameters = ParameterWriter(try finished.prepared())
        try parameters.write(key)
        try parameters.run()
    }

    /// An instance waits for its root: a root that is gone was moved before. With a root go those below it.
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
        // Each node archives in its own time: for the digest the rows are still there.
        tracker.isMovingOut = true
        defer { tracker.isMovingOut = false }
        for start in stride(from: 0, to: keys.count, by: ArchiveStatements.groupSize) {
            let group = keys[start..<min(start + ArchiveStatements.groupSize, keys.count)]
            // Hardly ever any: one look is cheaper than three deletions that find nothing.
            let hasLeftovers = try bind(group, to: archive.hasLeftovers).first { _ in true } ?? false
            for statement in (hasLeftovers ? archive.leftovers : []) + archive.removals {
                try bind(group, to: statement).run()
            }
        }
    }

    /// Parameters that are too many get the last key again.
    private func bind(_ group: ArraySlice<Key>, to statement: Statement) throws -> ParameterWriter {
        var parameters = ParameterWriter(statement)
        for position in 0..<ArchiveStatements.groupSize {
            try parameters.write(group[min(group.startIndex + position, group.endIndex - 1)])
        }
        return parameters
    }
}
