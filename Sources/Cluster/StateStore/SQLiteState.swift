package import Basics
package import InstanceRecords
package import Records
package import SQLite
import StateMachine

/// The state of one group: rows in memory over one SQLite database, `state.db` in the group's folder, with a
/// write-ahead log.
///
/// Used only by the group's thread, and not `Sendable`. Other threads read the last saved state through their own
/// connections (`file`, `openReader`).
///
/// **Changes** are made in memory (`RecordTable`), each with an undo record. They can be rolled back to a savepoint or
/// to the last committed batch without any SQL. Reads overlay them on SQLite's rows. Beyond
/// `StateOptions.unsavedLimit`, no more changes are accepted until some are saved.
///
/// **Saving** writes the rows as they were when the save started, together with the position, so the database is always
/// the exact state at one index. Another thread may run it (`saving`) while more changes are made. After a failure the
/// rows are still in memory, and it can be retried. Instances that start and end between two saves never reach the
/// database (`takeEnded`).
///
/// **Durability.** Commits run with `synchronous=NORMAL`, without a sync. A power cut may lose the newest of them, but
/// only whole transactions and in order; `position` says what is left, and the log supplies the rest. Periodically
/// (`requestDurableCommit`) one commit runs with `synchronous=FULL`. That syncs the write-ahead log, including all
/// earlier commits, so `durableAppliedIndex` becomes its index. A checkpoint after the commit would instead write the
/// pages twice, and would sync nothing while a reader holds the start of the log. Opening the state makes an earlier
/// process's commits durable (`Database.settle`), so `durableAppliedIndex` starts at the position.
///
/// **Checkpoints** never run inside a commit. Another thread may run them (`beginCheckpoint`) on its own connection,
/// while rows are read and written.
///
/// **Digest.** SQLite reports every row that a statement changes. The digest is updated at once and stored with the
/// position. The contribution of unsaved rows is computed on demand. See `StateDigest`.
///
/// **Errors** are `SQLiteError` for a full disk, a damaged file or a failed device, and `StateStoreError` for rows that
/// do not fit.
package final class SQLiteState: TransactionalState, ScheduleReader {
    /// The position of the last commit.
    package private(set) var position: StatePosition
    /// The members of the group as the last commit holds them.
    package private(set) var membership: [UInt8]
    /// The applied index that survives a power cut. The log is needed from there on.
    package private(set) var durableAppliedIndex: LogIndex
    /// The history step that contains all instances removed from this state (`HistoryArchiver.step`). The owner sets it
    /// once the history has the instances that are about to leave; it is stored with their removal.
    package var historyStep: Int64
    /// For connections of other threads; nil for a database in memory.
    package let file: StateFile?
    package let schema: Schema

    /// The writing connection, used by saves.
    let database: Database
    /// The group thread's connection to the last saved state, which a save does not block. For an in-memory database it
    /// is the writing connection, since no other thread saves.
    private let reader: Database
    let finished: Statement
    private let options: StateOptions
    let writer: StateWriter
    var tracker: ContentTracker { writer.tracker }
    let changes: OpenChanges
    let tables: [any AnyRecordTable]
    /// The tables whose rows belong to instances, and those whose rows belong to elements.
    let instanceTables: [any AnyRecordTable]
    let elementTables: [any AnyRecordTable]
    /// Positions in `tables`, by the numbers of their records.
    private let places: [Int?]
    /// Instances to delete with the next save; nil for none.
    var leaving: [Key]?
    /// Instances that have ended since the last save, and were never saved.
    package internal(set) var ended: [Key] = []
    /// All instances added to `ended` since the last save.
    var knownEnded: Set<Key> = []
    /// The digest contribution of rows that were archived without being saved, since the last save.
    var departed = ContentHash()
    /// The history step stored in SQLite.
    private var savedHistoryStep: Int64
    /// The feature level whose columns SQLite has.
    private var savedLevel: FeatureLevel
    /// As of the savepoint.
    private var leavingBefore: [Key]?

    /// A save in progress.
    private struct Begun {
        var saving: StateSaving
        var position: StatePosition
        var members: [UInt8]
        var isDurable: Bool
        /// The digest's parts before it.
        var content: ContentTracker.Content
        var departed: ContentHash
        var historyStep: Int64
        var featureLevel: FeatureLevel?
    }

    private var begun: Begun?
    /// The checkpoint in progress, for another thread to run.
    package private(set) var checkpointing: StateSaving?
    private var isDurableCommitRequested = false
    private var bytesSinceDurableCommit = 0
    private var lastWALPages = 0
    private var nextCheckpointPages: Int

    /// Opens the state in a folder that exists, creating the state if needed.
    ///
    /// - Throws: `StateStoreError` for the database of another version or program, `SQLiteError` otherwise.
    package convenience init(folder: String, schema: Schema, options: StateOptions = StateOptions()) throws {
        let file = StateFile(path: "\(folder)/\(StateFile.name)", schema: schema, vfs: options.vfs)
        let found = try WriteAheadRecovery.committedFrames(ofDatabase: file.path, vfs: options.vfs)
        let database = try Database(
            path: file.path,
            options: DatabaseOptions(
                journal: .wal,
                synchronous: .normal,
                pageBytes: options.pageBytes,
                // Snapshots take the write lock briefly, which may be long on a busy machine.
                busyTimeout: .seconds(60),
                cacheBytes: options.cacheBytes,
                autocheckpointPages: 0,
                vfs: options.vfs
            )
        )
        // The Raft log is compacted below what is durable here, so an earlier process's writes must be durable first.
        try database.settle(options.settling, found: found)
        // Truncate the write-ahead file after a burst, instead of keeping its largest size.
        try database.execute("PRAGMA journal_size_limit=\(4 * options.checkpointBytes)")
        try self.init(database, schema, file: file, options: options) {
            let options = DatabaseOptions(
                access: .readWrite,
                cacheBytes: options.readerCacheBytes,
                autocheckpointPages: 0,
                vfs: options.vfs
            )
            let reader = try Database(path: file.path, options: options)
            try reader.execute("PRAGMA query_only=ON; PRAGMA trusted_schema=OFF")
            return reader
        }
    }

    /// An in-memory state, for tests.
    ///
    /// - Parameter image: `Schema.emptyImage()`. Loading that is much faster than creating the tables.
    package static func inMemory(
        schema: Schema,
        image: [UInt8]? = nil,
        options: StateOptions = StateOptions()
    ) throws -> SQLiteState {
        let database = try Database(
            path: ":memory:",
            options: DatabaseOptions(journal: .memory, synchronous: .off, cacheBytes: options.cacheBytes)
        )
        if let image { try database.load(image: image) } else { try schema.prepare(database) }
        return try SQLiteState(database, schema, file: nil, options: options) { database }
    }

    /// - Parameter openReader: called once the tables exist.
    private init(
        _ database: Database,
        _ schema: Schema,
        file: StateFile?,
        options: StateOptions,
        openReader: () throws -> Database
    ) throws {
        // An instance may be deleted long after its rows have left, when nothing tells any more where they were.
        try database.execute("PRAGMA secure_delete=ON; PRAGMA trusted_schema=OFF")
        if file != nil { try schema.prepare(database, progress: options.progress) }
        self.savedLevel = Schema.featureLevel(at: try database.userVersion())
        self.schema = schema
        self.database = database
        self.file = file
        self.options = options
        let reader = try openReader()
        self.reader = reader
        self.finished = try reader.prepare(Self.finishedQuery)
        self.writer = try StateWriter(database, schema, progress: options.progress)
        self.changes = OpenChanges(limit: options.unsavedLimit, tableCount: schema.records.count)
        self.tables = try Self.tables(of: database, schema, reader: reader, changes)
        let owners = schema.records.map { $0.table.owner }
        self.instanceTables = zip(tables, owners).filter { $0.1.isInstance }.map(\.0)
        self.elementTables = zip(tables, owners).filter { !$0.1.isInstance && $0.1 != .none }.map(\.0)
        // So that dropping rows needs no query.
        for table in instanceTables + elementTables { try table.prepareOwners() }
        var places = [Int?](repeating: nil, count: 1 + Int(schema.records.last?.table.number ?? 0))
        for (place, record) in schema.records.enumerated() { places[Int(record.table.number)] = place }
        self.places = places
        self.nextCheckpointPages = options.checkpointBytes / options.pageBytes
        let (position, content) = try PositionStatements.load(database)
        self.position = position
        self.durableAppliedIndex =
            options.settling == .rewrites ? position.appliedIndex : try PositionStatements.loadDurable(database)
        self.historyStep = try PositionStatements.loadHistoryStep(database)
        self.savedHistoryStep = historyStep
        self.membership = try MembershipRecord.load(database)
        self.writer.tracker.content = content
    }

    /// Frees the connections' page caches, for an idle group.
    ///
    /// - Returns: false, and does nothing, while another thread saves.
    @discardableResult
    package func releaseMemory() -> Bool {
        guard begun == nil, checkpointing == nil else { return false }
        // Best effort: on failure the pages just stay cached.
        for connection in [database, reader] { try? connection.execute("PRAGMA shrink_memory") }
        return true
    }

    /// Also frees the parsed schema and compiled statements, for an idle group among many. They are rebuilt on demand.
    /// Nothing is written or closed.
    ///
    /// - Returns: like `releaseMemory`.
    @discardableResult
    package func unload() -> Bool {
        guard releaseMemory() else { return false }
        for table in tables { table.unloadStatements() }
        writer.unloadStatements()
        for connection in [database, reader] { try? connection.unloadSchema() }
        return true
    }

    deinit {
        begun?.saving.abandon()
        checkpointing?.abandon()
    }

    private static func tables(
        of database: Database,
        _ schema: Schema,
        reader: Database,
        _ changes: OpenChanges
    ) throws -> [any AnyRecordTable] {
        let layouts = try RowLayout.read(database, numbers: schema.replicatedTables)
        func make<Element: Record>(_ type: Element.Type, _ place: Int) throws -> any AnyRecordTable {
            guard let layout = layouts[Element.table.name] else {
                throw StateStoreError(.invalidRow, "Expected a table \(Element.table.name), but there is none")
            }
            return try RecordTable<Element>(reader, layout, changes, place: place, writer: database)
        }
        return try schema.records.enumerated().map { try make($1, $0) }
    }

    /// Opens a connection that only reads, for the calling thread. See `StateFile.openReader`.
    ///
    /// - Throws: `StateStoreError` (`noFile`) for a database in memory.
    package func openReader() throws -> Database {
        guard let file else { throw StateStoreError(.noFile, "Expected a state in a file, but got one in memory") }
        return try file.openReader()
    }

    /// The table of a kind of record.
    func table<Element: Record>(_ type: Element.Type) -> RecordTable<Element> {
        guard let place = places[Int(Element.table.number)] else {
            preconditionFailure("Expected a record of the catalogue, but got \(Element.table.name)")
        }
        return unsafeDowncast(tables[place] as AnyObject, to: RecordTable<Element>.self)
    }

    /// Whether the last save shows a table as it is now.
    package func isSaved(_ table: Table) -> Bool { places[Int(table.number)].map { tables[$0].isSaved } ?? false }

    // MARK: Changes

    package func begin() throws {
        changes.closeBatches()
        keep()
        changes.beginBatch()
    }

    package func beginNext() throws { changes.beginBatch() }

    package func keep() {
        let point = changes.keepOldest()
        noteEnded(before: point)
        visitChanged { $0.keep(before: point) }
        changes.advance()
    }

    package func setSavepoint() throws {
        changes.setSavepoint()
        leavingBefore = leaving
    }

    /// Nothing to do: the next savepoint replaces it.
    package func releaseSavepoint() throws {}

    package func rollBackToSavepoint() throws {
        visitChanged {
            $0.rollBackToSavepoint()
            return true
        }
        changes.advance()
        leaving = leavingBefore
    }

    package func rollback(to count: Int) throws {
        guard let point = changes.rollBack(to: count) else { return }
        visitChanged { $0.rollBack(to: point) }
        changes.advance()
        leaving = nil
    }

    /// - Parameter body: returns whether the table still has undo records.
    private func visitChanged(_ body: (any AnyRecordTable) -> Bool) {
        changes.visitTables { body(tables[$0]) }
    }

    package var needsSaving: Bool {
        changes.bytes >= options.unsavedBytes || changes.passedRows >= SQLiteState.mostPassedRows
    }

    package var needsSavingSoon: Bool { changes.bytes >= options.unsavedBytes / 4 * 3 }

    /// Once scans have skipped this many of SQLite's rows, it is cheaper to save.
    private static let mostPassedRows = 5_000

    package func setMembership(_ bytes: [UInt8]) throws {
        guard bytes.count <= StateLimits.membershipBytes else {
            throw StateStoreError(
                .tooLarge,
                "Expected at most \(StateLimits.membershipBytes) bytes of members, but got \(bytes.count)"
            )
        }
        try put(members: bytes)
    }

    package var digest: StateDigest {
        var content = savedContent
        content.movedOut = content.movedOut + departed
        for table in tables { content.rows = content.rows + table.countChanges() }
        return StateDigest(content)
    }

    package var savedDigest: StateDigest { StateDigest(savedContent) }

    private var savedContent: ContentTracker.Content { begun?.content ?? tracker.content }

    // MARK: Saving

    /// The save in progress, for another thread to run. If none does, `endSaving` runs it, as for an in-memory
    /// database.
    package var saving: StateSaving? { file == nil ? nil : begun?.saving }

    /// The feature level of the rows in memory, including open batches, capped at what this binary supports.
    func currentLevel() throws -> FeatureLevel {
        let supported = schema.catalogue.featureLevel
        guard savedLevel < supported else { return savedLevel }
        return min(try featureLevel() ?? .first, supported)
    }

    package func beginSaving(_ position: StatePosition) throws {
        // Only one save runs at a time.
        try endSaving()
        if lastWALPages > 4 * options.checkpointBytes / options.pageBytes { try checkpointIfNeeded() }
        let members = try members()
        changes.closeBatches()
        keep()
        let instances = table(ProcessInstanceRecord.self)
        let level = try currentLevel()
        let raised = level > savedLevel ? level : nil
        if let raised { for table in tables { table.writeColumns(of: raised) } }
        let stores = tables.compactMap { $0.freeze() }
        changes.freeze()
        ended.removeAll(keepingCapacity: true)
        knownEnded.removeAll(keepingCapacity: true)
        let order = StateWriter.Order(
            position: position,
            isDurable: isDurableCommitRequested && file != nil,
            tables: stores,
            ended: instances.frozen?.rows.compactMap { $0?.state == .active ? nil : $0?.key } ?? [],
            leaving: leaving ?? [],
            departed: departed,
            historyStep: historyStep == savedHistoryStep ? nil : historyStep,
            featureLevel: raised
        )
        leaving = nil
        begun = Begun(
            saving: StateSaving { [writer] in try writer.write(order) },
            position: position,
            members: members,
            isDurable: order.isDurable,
            content: tracker.content,
            departed: departed,
            historyStep: historyStep,
            featureLevel: raised
        )
    }

    package func endSaving() throws {
        guard let begun else { return }
        defer { changes.settle() }
        do {
            try begun.saving.finish()
        } catch {
            self.begun = nil
            for table in tables { table.thaw() }
            throw error
        }
        self.begun = nil
        if let level = begun.featureLevel {
            savedLevel = level
            for table in tables { table.readColumns(of: level) }
        }
        for table in tables { table.settle() }
        forgetMovedRows()
        departed = departed - begun.departed
        savedHistoryStep = begun.historyStep
        position = begun.position
        membership = begun.members
        noteWrittenPages()
        if begun.isDurable || file == nil { durableAppliedIndex = position.appliedIndex }
        guard begun.isDurable else { return }
        bytesSinceDurableCommit = 0
        isDurableCommitRequested = false
    }

    /// Invalidates the caches after SQLite's rows were changed directly.
    func forgetRecentRows() { for table in tables { table.forgetAll() } }

    /// Evicts the cached rows of removed instances.
    private func forgetMovedRows() {
        let moved = tracker.takeMovedRows()
        // Evicting very many one by one would stall the thread, and leave little in the caches anyway.
        guard moved.count < 10_000 else {
            for table in tables { table.forget(rowID: nil) }
            return
        }
        for row in moved {
            if let place = places[Int(row.table)] { tables[place].forget(rowID: row.key) }
        }
    }

    /// Makes the next save durable. The driver asks every five seconds; after `StateOptions.durableCommitBytes` it
    /// happens automatically.
    package func requestDurableCommit() { isDurableCommitRequested = true }

    // MARK: Checkpoints

    /// Bytes in the write-ahead log that a reader has to look through.
    package var walBytes: Int { walPages * options.pageBytes }

    /// The last known value during a save, which is adding pages.
    private var walPages: Int { begun == nil ? database.walPages : lastWALPages }

    /// Whether the write-ahead log has grown over the limit, and nobody is writing to it.
    package var isCheckpointDue: Bool { begun == nil && checkpointing == nil && walPages > nextCheckpointPages }

    /// Prepares a checkpoint of the write-ahead log, which the caller runs through `checkpointing`. Pages committed
    /// meanwhile are left for the next one.
    package func beginCheckpoint() {
        guard checkpointing == nil, let file else { return }
        checkpointing = StateSaving { try file.checkpoint() }
    }

    /// - Throws: the checkpoint's error, except for a full disk, after which a later checkpoint catches up.
    package func endCheckpoint() throws {
        guard let checkpointing else { return }
        self.checkpointing = nil
        putOffCheckpoint()
        do { try checkpointing.finish() } catch let error as SQLiteError where error.isDiskFull { return }
    }

    /// Checkpoints the write-ahead log if it has grown over the limit. Never blocks: pages that a reader still needs
    /// are left for a later call. Does nothing during a save or another checkpoint, or if the disk is full.
    ///
    /// - Returns: whether it did something.
    @discardableResult
    package func checkpointIfNeeded() throws -> Bool {
        guard isCheckpointDue else { return false }
        do {
            try database.checkpoint(.passive)
        } catch let error as SQLiteError where error.isDiskFull {
            putOffCheckpoint()
            return false
        }
        putOffCheckpoint()
        return true
    }

    /// The next commit resets the log unless a reader holds it. In that case, wait for more pages before trying again.
    private func putOffCheckpoint() {
        nextCheckpointPages = walPages + options.checkpointBytes / options.pageBytes / 4
    }

    private func noteWrittenPages() {
        let pages = database.walPages
        if pages < lastWALPages { nextCheckpointPages = options.checkpointBytes / options.pageBytes }
        bytesSinceDurableCommit += (pages < lastWALPages ? pages : pages - lastWALPages) * options.pageBytes
        lastWALPages = pages
        if bytesSinceDurableCommit >= options.durableCommitBytes { isDurableCommitRequested = true }
    }
}
