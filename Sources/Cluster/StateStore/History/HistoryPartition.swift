import Basics
import InstanceRecords
import Records
import SQLite

/// The partition of the history that is written to: one connection, with the live state attached for reading.
///
/// Transactions are deferred ones: an immediate one would ask for the write lock of the live state as well.
final class HistoryPartition {
    let partition: HistoryFolder.Partition
    private let database: Database
    private let insertEntry: Statement
    private let finished: Statement
    private let addToBatch: Statement
    private let stateIndex: Statement
    private let countStep: Statement
    private let inserter: HistoryInserter
    private let packer: PackWriter
    /// The smallest batch of instances that is packed.
    private let packedFrom: Int
    private let schema: Schema
    private let coverage: IndexCoverage
    /// For one `schema_version` of the live state.
    private var knownCopies: (version: Int64?, statements: [Statement])?
    /// The partition has everything of this feature level; nil before that was checked.
    private var knownLevel: FeatureLevel?

    /// Creates a partition atomically.
    static func create(
        _ partition: HistoryFolder.Partition,
        in folder: HistoryFolder,
        appliedIndex: LogIndex,
        stateIndex: Int64,
        step: Int64
    ) throws {
        // Leftovers of an earlier partition with this name would be mistaken for part of this one.
        try folder.removeFiles(of: partition.start)
        let database = try Database(
            path: folder.path(of: partition.start),
            options: DatabaseOptions(access: .create, synchronous: .full, cacheBytes: 1 << 20, vfs: folder.vfs)
        )
        try database.begin()
        for statement in HistorySchema.statements(folder.schema) { try database.execute(statement) }
        try database.execute("PRAGMA application_id=\(HistorySchema.applicationID)")
        try database.execute("PRAGMA user_version=\(Schema.firstLevel)")
        try HistorySchema.set(.group, Int64(folder.group.rawValue), in: database)
        try HistorySchema.set(.start, partition.start.rawValue, in: database)
        try HistorySchema.set(.end, partition.end.rawValue, in: database)
        try HistorySchema.set(.appliedIndex, Int64(clamping: appliedIndex.rawValue), in: database)
        try HistorySchema.set(.stateIndex, stateIndex, in: database)
        try HistorySchema.set(.step, step, in: database)
        for known in folder.partitions + [partition] {
            try database.execute("INSERT INTO known_partition VALUES(\(known.start.rawValue), \(known.end.rawValue))")
        }
        try database.commit()
        folder.add(partition)
    }

    init(
        _ partition: HistoryFolder.Partition,
        in folder: HistoryFolder,
        live: StateFile,
        packedFrom: Int
    ) throws {
        self.partition = partition
        self.packedFrom = packedFrom
        let database = try Database(
            path: folder.path(of: partition.start),
            options: DatabaseOptions(access: .readWrite, synchronous: .full, cacheBytes: 8 << 20, vfs: folder.vfs)
        )
        try Self.attach(live, to: database)
        try database.execute("PRAGMA main.secure_delete=ON; CREATE TEMP TABLE batch(key INTEGER PRIMARY KEY)")
        self.database = database
        self.insertEntry = try database.prepare("INSERT OR REPLACE INTO main.entry VALUES(?, ?, ?, ?)")
        self.finished = try database.prepare(
            "SELECT processInstanceKey FROM live.finished_instance ORDER BY processInstanceKey LIMIT ?"
        )
        self.addToBatch = try database.prepare("INSERT OR IGNORE INTO temp.batch VALUES(?)")
        self.stateIndex = try database.prepare("SELECT appliedIndex FROM live.engine_position")
        self.countStep = try database.prepare("UPDATE main.meta SET value = value + 1 WHERE name = 'step'")
        self.inserter = HistoryInserter(database)
        self.packer = try PackWriter(database)
        self.schema = folder.schema
        self.coverage = folder.coverage
    }

    /// Statements that copy the rows of the batch, with the columns that the live state has in this transaction.
    private func copies() throws -> [Statement] {
        let version = try self.database.int64("PRAGMA live.schema_version")
        if let known = self.knownCopies, known.version == version { return known.statements }
        let live = try StoredSchema(self.database, attachedAs: "live")
        let statements = try self.schema.tables(of: .history).compactMap { declared -> Statement? in
            let name = declared.table.name
            guard let columns = live.columns[name] else { return nil }
            let target = "main.\(name)(\(columns.joined(separator: ", ")))"
            let ofInstances = """
                INSERT OR REPLACE INTO \(target) SELECT source.* FROM temp.batch \
                CROSS JOIN live.\(name) AS source ON source.processInstanceKey = batch.key
                """
            let definitions = """
                INSERT OR IGNORE INTO \(target) SELECT * FROM live.\(name) \
                WHERE processDefinitionKey IN (SELECT source.processDefinitionKey FROM \
                temp.batch CROSS JOIN live.process_instance AS source ON source.processInstanceKey = batch.key)
                """
            return try self.database.prepare(declared.table.owner.isInstance ? ofInstances : definitions)
        }
        self.knownCopies = (version, statements)
        return statements
    }

    /// Adds what rows of a feature level need, inside the transaction that writes them.
    private func raise(to level: FeatureLevel) throws {
        if let known = self.knownLevel, known >= level { return }
        try self.schema.raise(self.database, .history, to: level)
        self.knownLevel = level
    }

    private static func attach(_ live: StateFile, to database: Database) throws {
        let attach = try database.prepare("ATTACH DATABASE ? AS live")
        try attach.bind(1, live.path)
        try attach.run()
    }

    /// Ended instances of the live state that are in a partition as well: copied, but not yet deleted from the state.
    static func copied(_ path: String, vfs: String?, live: StateFile) throws -> [Int64] {
        let database = try HistorySchema.openReader(path, vfs: vfs)
        try Self.attach(live, to: database)
        let keys = try Self.copied(database, of: "main.process_instance")
        guard let packs = try PackStorage.laid(over: database, live.schema) else { return keys }
        return try withExtendedLifetime(packs) { keys + (try Self.copied(database, of: "temp.process_instance")) }
    }

    private static func copied(_ database: Database, of table: String) throws -> [Int64] {
        let statement = try database.prepare(
            """
            SELECT finished.processInstanceKey FROM live.finished_instance AS finished \
            CROSS JOIN \(table) AS copy ON copy.processInstanceKey = finished.processInstanceKey
            """
        )
        var keys: [Int64] = []
        while try statement.step() { keys.append(statement.int64(0)) }
        return keys
    }

    func value(_ property: HistorySchema.Property) throws -> Int64 {
        try HistorySchema.value(property, in: self.database)
    }

    /// Applied index of the live state.
    func liveIndex() throws -> Int64 {
        defer { self.stateIndex.reset() }
        return try self.stateIndex.step() ? self.stateIndex.int64(0) : 0
    }

    /// Copies ended instances of the saved state, in one durable transaction.
    ///
    /// - Parameters:
    ///   - limit: number of instances.
    ///   - others: instances to skip.
    ///   - isNew: whether an instance is not in the history yet.
    /// - Returns: the first ones by key; they are in the history now.
    func copy(limit: Int, besides others: Set<Int64>, isNew: (Int64) -> Bool) throws -> [Int64] {
        func first() throws -> [Int64] {
            Array(try self.finishedInstances(limit + others.count).filter { !others.contains($0) }.prefix(limit))
        }
        var keys = try first()
        guard !keys.isEmpty else { return [] }
        // Select them again inside the copying transaction. It counts as a step even if all are already copied, because
        // archived instances are tracked by step.
        try self.transaction {
            keys = try first()
            try self.copyRows(of: keys.filter(isNew))
        }
        return keys
    }

    /// Adds instances that come from memory, in one durable transaction.
    ///
    /// - Parameter stateIndex: the applied index of the state that they come from.
    func insert(_ ended: [EndedInstances], stateIndex: LogIndex) throws {
        self.coverage.expect(ended.flatMap { $0.keys.map(\.rawValue) }, in: self.partition.start)
        try self.transaction {
            let level = ended.map(\.featureLevel).max() ?? .first
            try self.raise(to: level)
            let isPacked = ended.reduce(0) { $0 + $1.keys.count } >= self.packedFrom
            var definitions: Set<Key> = []
            for definition in ended.lazy.flatMap(\.definitions) where definitions.insert(definition.key).inserted {
                try self.inserter.insert(definition, at: level)
            }
            for rows in EndedInstances.tables(of: ended) {
                if isPacked { try self.packer.insert(rows) } else { try self.inserter.insert(rows, at: level) }
            }
            try self.noteState(Int64(clamping: stateIndex.rawValue))
        }
    }

    /// Keeps the maximum, because instances from memory are ahead of those from the saved state.
    private func noteState(_ index: Int64) throws {
        let known = try self.value(.stateIndex)
        if index > known { try HistorySchema.set(.stateIndex, index, in: self.database) }
    }

    private func copyRows(of instances: [Int64]) throws {
        self.coverage.expect(instances, in: self.partition.start)
        try self.database.execute("DELETE FROM temp.batch")
        for key in instances {
            try self.addToBatch.bind(1, key)
            try self.addToBatch.run()
        }
        try self.raise(to: Schema.featureLevel(at: try self.database.int64("PRAGMA live.user_version") ?? 0))
        for statement in try self.copies() { try statement.run() }
        try self.noteState(try self.liveIndex())
    }

    private func finishedInstances(_ limit: Int) throws -> [Int64] {
        try self.finished.bind(1, limit)
        defer { self.finished.reset() }
        var keys: [Int64] = []
        while try self.finished.step() { keys.append(self.finished.int64(0)) }
        return keys
    }

    /// Adds entries to the event stream, in one durable transaction.
    func append(_ entries: ArraySlice<HistoryEntry>) throws {
        guard let last = entries.last else { return }
        try self.transaction {
            for entry in entries {
                try self.insertEntry.bind(1, Int64(clamping: entry.index.rawValue))
                try self.insertEntry.bind(2, Int64(clamping: entry.term.rawValue))
                try self.insertEntry.bind(3, entry.time.rawValue)
                try self.insertEntry.run(4, borrowing: entry.payload)
            }
            try HistorySchema.set(.appliedIndex, Int64(clamping: last.index.rawValue), in: self.database)
        }
    }

    /// Removes partitions from the list of required ones, durably.
    func forget(_ partitions: [HistoryFolder.Partition]) throws {
        try self.transaction {
            for partition in partitions {
                try self.database.execute(
                    "DELETE FROM main.known_partition WHERE startTime = \(partition.start.rawValue)"
                )
            }
        }
    }

    private func transaction(_ body: () throws -> Void) throws {
        try self.database.begin(.deferred)
        do {
            try body()
            try self.countStep.run()
            try self.database.commit()
        } catch {
            // The first error is the one that matters. If the rollback fails, closing the connection ends the
            // transaction.
            try? self.database.rollback()
            self.knownLevel = nil
            throw error
        }
    }

    /// Checkpoints a closed partition.
    static func seal(_ path: String, vfs: String?) throws {
        let database = try Database(
            path: path,
            options: DatabaseOptions(access: .readWrite, busyTimeout: .milliseconds(100), vfs: vfs)
        )
        // If a reader blocks it, nothing is lost: the write-ahead log stays and is read with the file.
        try database.checkpoint(.truncate)
    }
}
