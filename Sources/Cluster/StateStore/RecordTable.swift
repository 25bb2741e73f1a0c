import Basics
import InstanceRecords
import Records
import SQLite

/// The operations that the state performs on every table, whatever its record type.
protocol AnyRecordTable: AnyObject {
    /// Rolls back the changes since the savepoint (`OpenChanges`).
    func rollBackToSavepoint()
    /// Rolls back the changes since a point.
    ///
    /// - Returns: whether undo records remain.
    func rollBack(to point: UInt64) -> Bool
    /// Commits the changes before a point, by dropping their undo records.
    ///
    /// - Returns: like `rollBack`.
    func keep(before point: UInt64) -> Bool
    /// The unsaved rows' contribution to the digest.
    func countChanges() -> ContentHash
    /// Freezes the changes for a save; new ones go to a fresh layer. No rollback may go back beyond this.
    ///
    /// - Returns: a closure that writes them, within the caller's transaction, on any thread; nil if there are none.
    func freeze() -> (() throws -> Void)?
    /// The next save adds the columns of a feature level before it writes rows.
    func writeColumns(of level: FeatureLevel)
    /// Called once SQLite has the columns of a feature level.
    func readColumns(of level: FeatureLevel)
    /// Drops the frozen rows after they were saved.
    func settle()
    /// Merges the frozen rows back after a failed save.
    func thaw()
    /// Builds the index that finds the rows of an owner.
    func prepareOwners() throws
    /// Whether any rows are in memory.
    var hasRows: Bool { get }
    /// Whether SQLite has every change, so that no save would alter the table.
    var isSaved: Bool { get }
    /// The rows that ended instances have here; nil if there are none.
    func packedRows(ofInstances keys: [Key]) throws -> PackedRowsWriter?
    /// The instances with rows that could still be rolled back to a point.
    func instances(among keys: [Key], changedSince point: UInt64) throws -> [Key]
    /// Drops the never-saved rows of some instances or elements.
    ///
    /// - Returns: their contribution to the digest.
    func forget(ownedBy owners: [Key]) throws -> ContentHash
    /// Invalidates the caches for a row that was deleted directly in SQLite.
    ///
    /// - Parameter rowID: nil for a row without one.
    func forget(rowID: Int64?)
    /// Invalidates all caches after rows were changed directly in SQLite.
    func forgetAll()
    /// Frees its compiled statements until they are needed again. Must not be called during a save.
    func unloadStatements()
}

/// The rows of one record type. Unsaved changes are a layer in memory over SQLite; during a save, new changes go to a
/// second layer above it. The statements are derived from the declaration (`Record`).
///
/// The methods are specialised for the records that change most (`docs/internals/storage.md`).
final class RecordTable<Element: Record>: AnyRecordTable {
    /// Reads the last saved state.
    let database: Database
    let columns: [Column]
    let layout: RowLayout
    let changes: OpenChanges
    /// Its position among the state's tables.
    let tablePlace: Int
    @exclusivity(unchecked) private(set) var sql: RecordSQL
    @exclusivity(unchecked) private(set) var byKey: LazyStatement
    private let writingDatabase: Database
    /// Made by the first save that has rows of this table.
    private var writer: RecordWriter<Element>?
    let ownerIndex = Element.table.ownerIndex
    /// Only for rows of instances.
    lazy var packedLayout = PackedLayout(Element.table, columns)
    @exclusivity(unchecked) var scans: [ScanShape: Statement] = [:]

    @exclusivity(unchecked) var layer = RowLayer<Element>()
    /// The rows being saved.
    @exclusivity(unchecked) var frozen: RowLayer<Element>?
    /// The undo records, in the order of the changes.
    @exclusivity(unchecked) var formers: [FormerRow] = []
    @exclusivity(unchecked) var formerRows: [Element] = []
    /// Slots that may be empty, but that a rollback may still need.
    @exclusivity(unchecked) var emptied: [Int] = []

    /// The indexes that scans have used, and the unique ones.
    @exclusivity(unchecked) var indexes: [MemoryIndex] = []
    /// Their names, which are cheaper to search; empty for the key's order.
    @exclusivity(unchecked) var indexNames: [String] = []
    /// The columns that they need.
    @exclusivity(unchecked) var indexedColumns: UInt64 = 0
    private let hasUniqueIndex: Bool
    /// Reusable inspectors: for a row before a change, after it, and in a scan.
    @exclusivity(unchecked) private var before: RowInspector
    @exclusivity(unchecked) private var after: RowInspector
    @exclusivity(unchecked) var scanned: RowInspector

    /// A cache of SQLite's rows.
    @exclusivity(unchecked) var recent = RowCache<Element>()
    /// The last id that SQLite had no row for. A failed lookup is usually followed by an insert.
    @exclusivity(unchecked) var absent: Element.ID?
    /// The number of the last row that was read by its id, or read ahead.
    @exclusivity(unchecked) var lastRead = Int64.max
    /// Reads a row and those after it.
    @exclusivity(unchecked) private(set) var following: LazyStatement
    /// Cached ranges of adjacent index rows.
    @exclusivity(unchecked) var stretches = RowRanges<Element>()
    /// The start of the last scan of an instance's rows that went to SQLite.
    @exclusivity(unchecked) var lastScope: (index: Int, instance: Int64, scope: Int64)?
    /// A superset of SQLite's ids, for a table without row ids; nil if there are too many. It saves a query for each
    /// insert, whose id is usually absent.
    @exclusivity(unchecked) var storedIDs: Set<Element.ID>?
    /// An upper bound of SQLite's row ids; any number if rows have none, and nil if SQLite has no rows.
    @exclusivity(unchecked) var highestStored: Int64?
    /// The same for the rows added to memory since the last save started.
    @exclusivity(unchecked) private var highestHere: Int64?
    /// Cached short results of SQLite, valid until the next save.
    @exclusivity(unchecked) var knownScans: [ScanRequest<Element>: KnownScan<Element>] = [:]
    /// How far each scan must skip SQLite's leading rows, because they are in memory. That holds until the next save,
    /// so they are not read twice.
    @exclusivity(unchecked) var passedRows: [ScanRequest<Element>: SkippedPlace<Element>] = [:]

    init(
        _ database: Database,
        _ layout: RowLayout,
        _ changes: OpenChanges,
        place: Int,
        writer: Database
    ) throws {
        self.database = database
        self.layout = layout
        self.changes = changes
        self.tablePlace = place
        self.columns = Element.columns
        precondition(columns.count <= 64, "Expected at most 64 columns of \(Element.table.name)")
        self.sql = RecordSQL(Element.table, columns, storedCount: layout.columns.count)
        self.byKey = LazyStatement(database) { [sql] in sql.byKey }
        self.following = LazyStatement(database) { [sql] in sql.following }
        self.writingDatabase = writer
        self.hasUniqueIndex = Element.table.indexes.contains(where: \.isUnique)
        // They share their memory until they are used.
        let look = RowInspector(columns: columns.count)
        self.before = look
        self.after = look
        self.scanned = look
        self.highestStored = try database.int64(sql.highestKey(hasRowID: layout.hasRowID))
        // A read error surfaces later, when the rows are needed.
        if !layout.hasRowID { self.storedIDs = (try? readStoredIDs()) ?? nil }
        // Tables that belong to no instance may grow large before their first scan, when building an index would be
        // slow.
        let isApart = Element.table.owner == .none
        for index in Element.table.indexes where index.isUnique || isApart { _ = try memoryIndex(index) }
    }

    // MARK: Rows by id

    func get(_ id: Element.ID) throws -> Element? {
        if let place = layer.places[id] { return layer.rows[place] }
        return try rowBelow(id)
    }

    /// - Throws: `StateStoreError` if it conflicts with existing rows (`misfit`), or memory is full (`full`). Nothing
    ///   has changed then.
    func insert(_ row: Element) throws {
        try changes.checkRoom()
        let id = row.id
        let known = layer.places[id]
        let isThere = try known.map { layer.slots[$0].hasRow } ?? (rowBelow(id) != nil)
        if isThere { throw misfit("a row that is not there yet, but got \(id) again") }
        if hasUniqueIndex {
            var row = row
            after.begin(indexedColumns)
            row.fields(&after)
            try checkUnique(id)
        }
        let place = known ?? addSlot(id)
        note(place)
        layer.put(row, at: place)
        if layout.hasRowID { highestHere = max(highestHere ?? .min, id.number) } else { highestHere = 1 }
        if hasUniqueIndex { enterAsSeen(place) } else { enter(place) }
    }

    /// - Returns: whether the row exists.
    /// - Throws: like `insert`.
    func update(_ id: Element.ID, _ change: (inout Element) -> Void) throws -> Bool {
        try changes.checkRoom()
        guard let place = try placeToChange(id) else { return false }
        note(place)
        before.begin(indexedColumns)
        after.begin(indexedColumns)
        let former = hasUniqueIndex ? layer.rows[place] : nil
        layer.withRow(at: place) { row in
            row?.fields(&before)
            row?.keepingKey(change)
            row?.fields(&after)
        }
        if !indexes.isEmpty, before.values != after.values {
            do {
                if hasUniqueIndex { try checkUnique(id) }
            } catch {
                if let former { layer.put(former, at: place) }
                throw error
            }
            moveInIndexes(place)
        }
        layer.noteChange(place)
        use(after.heldBytes, at: place)
        return true
    }

    func remove(_ id: Element.ID) throws {
        try changes.checkRoom()
        guard let place = try placeToChange(id) else { return }
        note(place)
        leave(place)
        layer.clear(place)
    }

    // MARK: In memory

    private func addSlot(_ id: Element.ID) -> Int {
        changes.bytes += RowLayer<Element>.slotBytes
        return layer.addSlot(id)
    }

    /// - Returns: nil if the row does not exist.
    @inline(__always)
    private func placeToChange(_ id: Element.ID) throws -> Int? {
        guard let place = try layer.places[id] ?? takeStored(id) else { return nil }
        layer.rows.prefetch(place)
        return layer.slots[place].hasRow ? place : nil
    }

    /// Copies a row from the layer below, before it is changed.
    private func takeStored(_ id: Element.ID) throws -> Int? {
        guard let row = try rowBelow(id) else { return nil }
        let place = addSlot(id)
        layer.put(row, at: place)
        layer.setStored(RowLayer<Element>.StoredRow(row: row), at: place)
        enter(place)
        useStored(place)
        if frozen?.places[id] != nil { leaveFrozen() }
        return place
    }

    /// Removes the row that `after` has inspected from the indexes of the rows being saved.
    private func leaveFrozen() {
        for position in indexes.indices {
            if let key = indexes[position].order.key(after.values) { frozen?.orders[position].remove(key) }
        }
    }

    /// Accounts for the memory of the row's copy from below.
    private func useStored(_ place: Int) {
        changes.bytes += MemoryLayout<Element>.stride + layer.slots[place].heldBytes
    }

    /// Indexes and accounts for a row that was put into a slot.
    func enter(_ place: Int) {
        after.begin(indexedColumns)
        layer.withRow(at: place) { $0?.fields(&after) }
        enterAsSeen(place)
    }

    /// The same for a row that `after` has already inspected.
    @inline(__always)
    private func enterAsSeen(_ place: Int) {
        layer.noteChange(place)
        use(after.heldBytes, at: place)
        for position in indexes.indices {
            indexes[position].note(after.values)
            guard let key = indexes[position].order.key(after.values) else { continue }
            layer.orders[position].insert(key, place: place)
        }
    }

    /// Removes a slot's row from the indexes and the memory account.
    func leave(_ place: Int) {
        layer.noteChange(place)
        use(0, at: place)
        guard !indexes.isEmpty else { return }
        before.begin(indexedColumns)
        layer.withRow(at: place) { $0?.fields(&before) }
        for position in indexes.indices {
            if let key = indexes[position].order.key(before.values) { layer.orders[position].remove(key) }
        }
    }

    /// Updates the indexes for a row that changed from `before` to `after`.
    private func moveInIndexes(_ place: Int) {
        for position in indexes.indices {
            let (old, new) = (indexes[position].order.key(before.values), indexes[position].order.key(after.values))
            guard old != new else { continue }
            indexes[position].note(after.values)
            if let old { layer.orders[position].remove(old) }
            if let new { layer.orders[position].insert(new, place: place) }
        }
    }

    /// - Parameter bytes: the row's heap allocations.
    @inline(__always)
    private func use(_ bytes: Int, at place: Int) {
        changes.bytes += bytes - layer.slots[place].heldBytes
        layer.slots[place].heldBytes = bytes
    }

    private func misfit(_ text: String) -> StateStoreError {
        StateStoreError(.misfit, "Expected \(text) in table \(Element.table.name)")
    }

    /// Checks the row that `after` has inspected against the unique indexes.
    private func checkUnique(_ id: Element.ID) throws {
        for position in indexes.indices where indexes[position].isUnique {
            guard let values = indexes[position].order.declaredValues(after.values) else { continue }
            var other: Element.ID?
            let scan = Scan<Element>(index: indexes[position].index, prefix: values, limit: 2)
            try visit(scan) { if $0.id != id { other = $0.id } }
            guard let other else { continue }
            throw misfit("values of \(values) that no other row has, but \(other) has those of \(id)")
        }
    }

    // MARK: Saving

    func freeze() -> (() throws -> Void)? {
        guard !layer.slots.isEmpty else { return nil }
        if let highestHere { highestStored = max(highestStored ?? .min, highestHere) }
        highestHere = nil
        for position in indexes.indices { indexes[position].freeze() }
        let rows = layer.take()
        frozen = rows
        let writer = self.writer ?? RecordWriter<Element>(writingDatabase, sql)
        self.writer = writer
        return { try writer.store(rows) }
    }

    func writeColumns(of level: FeatureLevel) {
        writer = RecordWriter<Element>(writingDatabase, sql.widened(to: level))
    }

    func readColumns(of level: FeatureLevel) {
        sql = sql.widened(to: level)
        byKey = LazyStatement(database) { [sql] in sql.byKey }
        following = LazyStatement(database) { [sql] in sql.following }
        scans = [:]
    }

    func unloadStatements() {
        writer = nil
        byKey.unload()
        scans = [:]
        following.unload()
    }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    func settle() {
        guard let saved = frozen.take() else { return }
        noteStoredIDs(saved)
        // Cache only the most recently changed rows, since visiting all would take too long.
        recent.forget { saved.places[$0] != nil }
        for place in saved.slots.indices.suffix(RowCache<Element>.places) where saved.slots[place].isUsed {
            if let row = saved.rows[place] { recent.keep(row, bytes: saved.slots[place].heldBytes) }
        }
        forgetAnswers()
        DiscardedRows.discard(consume saved)
    }

    func thaw() {
        forgetAnswers()
        guard let unsaved = frozen else { return }
        frozen = nil
        for (former, slot) in unsaved.slots.enumerated() where slot.isUsed {
            let place: Int
            if let known = layer.places[slot.id] {
                place = known
                // The row below has changed.
                layer.noteChange(place)
            } else {
                place = addSlot(slot.id)
                if let row = unsaved.rows[former] {
                    layer.put(row, at: place)
                    enter(place)
                }
            }
            layer.setStored(unsaved.storedRow(at: former), at: place)
            if slot.isStored { useStored(place) }
        }
    }

    /// Invalidates SQLite's cached results.
    private func forgetAnswers() {
        absent = nil
        stretches.forget()
        if !knownScans.isEmpty { knownScans.removeAll(keepingCapacity: true) }
        if !passedRows.isEmpty { passedRows.removeAll(keepingCapacity: true) }
    }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    func countChanges() -> ContentHash {
        let changed = layer.count(layout)
        return frozen.map { changed + $0.counted(layout) } ?? changed
    }

    @_specialize(where Element == ElementInstanceRecord)
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == JobRecord)
    @_specialize(where Element == VariableRecord)
    @_specialize(where Element == SubmissionReceiptRecord)
    func forget(rowID: Int64?) {
        if let rowID, let id = Element.ID(rowID: rowID) { recent.forget(id) } else { recent.forgetAll() }
        forgetAnswers()
    }

    func forgetAll() {
        recent.forgetAll()
        storedIDs = nil
        forgetAnswers()
        highestStored = .max
        for position in indexes.indices { indexes[position].forget() }
    }
}

extension Record {
    fileprivate mutating func keepingKey(_ change: (inout Self) -> Void) {
        let id = self.id
        change(&self)
        precondition(self.id == id, "Expected a row that keeps its key \(id), but got \(self.id)")
    }
}
