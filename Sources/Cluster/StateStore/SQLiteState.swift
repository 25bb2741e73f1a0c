import ClusterState
package import Identifiers
package import InstanceRecords
import Records
package import SQLite

/// The state of one group: rows in memory over one SQLite database, `state.db` in the group's folder, with a
/// write-ahead log.
///
/// Used by one thread, that of the group; it is no `Sendable`. Other threads read through connections of their own
/// (`file`, `openReader`), which see what was saved last.
///
/// **Changes** are in memory (`RecordTable`), where each notes the row before it: they can be taken back to a
/// savepoint, or to what was kept last, and no statement of SQL runs for it. Reads show them over what SQLite has.
/// Whoever lets them grow beyond `StateOptions.unsavedLimit` can change nothing more until some are saved.
///
/// **Saving** writes the rows as they were when it began, together with the position: the database is at any time the
/// exact state of one index. Another thread may do it (`saving`), while more changes are made. When it fails they are
/// in memory as before, and it may be tried again. Instances that come and go between two saves never get here
/// (`takeEnded`).
///
/// **Durability.** Commits run with `synchronous=NORMAL`: they cost no sync. A power cut may take the newest of them
/// away, whole transactions only and never an older one before a newer one; `position` says what is left, and the log
/// supplies the rest. Every so often (`requestDurableCommit`) one commit runs with `synchronous=FULL`: it syncs the
/// write-ahead log after its own pages, and with them all commits before it, so `durableAppliedIndex` becomes its
/// index. The other way, a checkpoint after the commit, would write the pages a second time within the same moment, and
/// would sync nothing at all while a reader holds the log's beginning. What an earlier process committed is made
/// durable when the state is opened, whatever that process knew of it (`Database.settle`), so `durableAppliedIndex`
/// begins with the position.
///
/// **Checkpoints** never run inside a commit. Another thread may do them (`beginCheckpoint`), on a connection of its
/// own: rows are read and written meanwhile.
///
/// **Digest.** SQLite tells of every row that a statement changes; what that does to the digest is counted at once and
/// stored with the position. What rows in memory add to that is counted when somebody asks. See `StateDigest`.
///
/// **Errors** are SQLite's (`SQLiteError`): full disk, damaged file, failed device; and `StateStoreError` for rows that
/// do not fit.
package final class SQLiteState: TransactionalState, ScheduleReader {
    /// What the last commit holds.
    package private(set) var position: StatePosition
    /// The members of the group as the last commit holds them.
    package private(set) var membership: [UInt8]
    /// The applied index that a power cut cannot take away any more. The log is needed from there on.
    package private(set) var durableAppliedIndex: LogIndex
    /// How far the history must be that holds what has left this state (`HistoryArchiver.step`). The owner sets it
    /// when the history has what is about to leave; it is stored along with the removal.
    package var historyStep: Int64
    /// For connections of other threads; nil for a database in memory.
    package let file: StateFile?
    package let schema: Schema

    /// Writes, for whoever saves.
    let database: Database
    /// Reads what was saved last, for the group's thread: a save does not keep it waiting. The same connection for a
    /// database in memory, where no other thread saves.
    private let reader: Database
    let finished: Statement
    private let options: StateOptions
    let writer: StateWriter
    var tracker: ContentTracker { writer.tracker }
    let changes: OpenChanges
    let tables: [any AnyRecordTable]
    /// Those whose rows belong to instances, and those whose rows hang on elements.
    let instanceTables: [any AnyRecordTable]
    let elementTables: [any AnyRecordTable]
    /// Positions in `tables`, by the numbers of their records.
    private let places: [Int?]
    /// Instances whose rows go with the next save; nil for none.
    var leaving: [Key]?
    /// Instances that have ended since the last save, and that SQLite has nothing of.
    package internal(set) var ended: [Key] = []
    /// Those that were among them since then.
    var knownEnded: Set<Key> = []
    /// What the digest counts of rows that went to the history without ever being saved, since the last save.
    var departed = ContentHash()
    /// The step that SQLite has.
    private var savedHistoryStep: Int64
    /// The feature level whose columns SQLite has.
    private var savedLevel: FeatureLevel
    /// As of the savepoint.
    private var leavingBefore: [Key]?

    /// What was begun and is not ended.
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
    /// The checkpoint that was begun and is not ended, for another thread to run.
    package private(set) var checkpointing: StateSaving?
    private var isDurableCommitRequested = false
    private var bytesSinceDurableCommit = 0
    private var lastWALPages = 0
    private var nextCheckpointPages: Int

    /// Opens the state in a folder that exists, and makes it if there is none.
    ///
    /// - Throws: `StateStoreError` for the database of another version or program, `SQLiteError` otherwise.
    package convenience init(folder: String, schema: Schema, options: StateOptions = StateOptions()) throws {
        let file = StateFile(path: "\(folder)/\(StateFile.name)", schema: schema, vfs: options.vfs)
        let found = try WriteAheadSettling.committedFrames(ofDatabase: file.path, vfs: options.vfs)
        let database = try Database(
            path: file.path,
            options: DatabaseOptions(
                journal: .wal,
                synchronous: .normal,
                pageBytes: options.pageBytes,
                // Snapshots hold the lock of writers for a moment, which may last on a busy machine.
                busyTimeout: .seconds(60),
                cacheBytes: options.cacheBytes,
                autocheckpointPages: 0,
                vfs: options.vfs
            )
        )
        // The log is cut below what is durable here, so what an earlier process wrote must be durable before it counts.
        try database.settle(options.settling, found: found)
        // The log's file is cut back after a burst instead of keeping its greatest size for ever.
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

    /// A state that is gone when it is released, for tests.
    package static func inMemory(schema: Schema, options: StateOptions = StateOptions()) throws -> SQLiteState {
        let database = try Database(
            path: ":memory:",
            options: DatabaseOptions(journal: .memory, synchronous: .off, cacheBytes: options.cacheBytes)
        )
        return try SQLiteState(database, schema, file: nil, options: options) { database }
    }

    /// - Parameter openReader: called when the tables are there.
    private init(
        _ database: Database,
        _ schema: Schema,
        file: StateFile?,
        options: StateOptions,
        openReader: () throws -> Database
    ) throws {
        // Overwriting deleted rows with zeros protects nothing here and costs page writes. Distributions turn it on.
        try database.execute("PRAGMA secure_delete=OFF; PRAGMA trusted_schema=OFF")
        try schema.prepare(database, progress: options.progress)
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
        // So that letting rows go needs nothing from SQLite.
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

    /// Gives back the pages that the connections have cached, for a group that is idle.
    ///
    /// - Returns: false, and does nothing, while another thread saves.
    @discardableResult
    package func releaseMemory() -> Bool {
        guard begun == nil, checkpointing == nil else { return false }
        // Without it the pages only stay.
        for connection in [database, reader] { try? connection.execute("PRAGMA shrink_memory") }
        return true
    }

    /// Gives back what SQLite has parsed and compiled as well, for an idle group among many. Whoever needs it next has
    /// it made again. Nothing is written or closed.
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

    /// There is nothing to be done: the next savepoint takes its place.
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

    /// - Parameter body: says whether the table still has something to go back to.
    private func visitChanged(_ body: (any AnyRecordTable) -> Bool) {
        changes.visitTables { body(tables[$0]) }
    }

    package var needsSaving: Bool {
        changes.bytes >= options.unsavedBytes || changes.passedRows >= SQLiteState.mostPassedRows
    }

    package var needsSavingSoon: Bool { changes.bytes >= options.unsavedBytes / 4 * 3 }

    /// Scans pass over so many rows of SQLite's before it is cheaper to save.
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

    /// The save that was begun, for another thread to run. If none has, `endSaving` does, as for a database in memory.
    package var saving: StateSaving? { file == nil ? nil : begun?.saving }

    /// The feature level that the rows in memory have, as far as this program supports it. What open batches have
    /// changed counts.
    func currentLevel() throws -> FeatureLevel {
        let supported = schema.catalogue.featureLevel
        guard savedLevel < supported else { return savedLevel }
        return min(try featureLevel() ?? .first, supported)
    }

    package func beginSaving(_ position: StatePosition) throws {
        // One after the other.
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

    /// SQLite's rows were changed without passing through their tables.
    func forgetRecentRows() { for table in tables { table.forgetAll() } }

    /// Rows that went with instances are no longer there.
    private func forgetMovedRows() {
        let moved = tracker.takeMovedRows()
        // To forget very many one by one keeps everybody waiting, and leaves little in the caches.
        guard moved.count < 10_000 else {
            for table in tables { table.forget(rowID: nil) }
            return
        }
        for row in moved {
            if let place = places[Int(row.table)] { tables[place].forget(rowID: row.key) }
        }
    }

    /// Makes the next save durable. The driver asks every five seconds; after `StateOptions.durableCommitBytes` it
    /// happens without.
    package func requestDurableCommit() { isDurableCommitRequested = true }

    // MARK: Checkpoints

    /// Bytes in the write-ahead log that a reader has to look through.
    package var walBytes: Int { walPages * options.pageBytes }

    /// Whoever saves is adding to them.
    private var walPages: Int { begun == nil ? database.walPages : lastWALPages }

    /// Whether the write-ahead log has grown over the limit, and nobody is writing to it.
    package var isCheckpointDue: Bool { begun == nil && checkpointing == nil && walPages > nextCheckpointPages }

    /// Has committed pages copied from the write-ahead log into the database by whoever runs `checkpointing`. What is
    /// committed meanwhile is left for the next one.
    package func beginCheckpoint() {
        guard checkpointing == nil, let file else { return }
        checkpointing = StateSaving { try file.checkpoint() }
    }

    /// - Throws: what kept it from being done, but for a full disk: then a later one makes it good.
    package func endCheckpoint() throws {
        guard let checkpointing else { return }
        self.checkpointing = nil
        putOffCheckpoint()
        do { try checkpointing.finish() } catch let error as SQLiteError where error.isDiskFull { return }
    }

    /// Copies committed pages from the write-ahead log into the database if the log has grown over the limit. Waits for
    /// nobody: pages that a reader still needs are left for a later call. Does nothing while something is being saved
    /// or copied, or the disk is full: a later call makes it good.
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

    /// The log starts anew with the next commit, unless a reader keeps it; then further attempts wait for more.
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
