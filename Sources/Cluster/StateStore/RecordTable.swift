import Identifiers
import InstanceRecords
import Records
import SQLite

/// A table of records: what the state does with all of them alike.
protocol AnyRecordTable: AnyObject {
    /// Takes back what was changed since the savepoint (`OpenChanges`).
    func rollBackToSavepoint()
    /// Takes back what was changed since a point.
    ///
    /// - Returns: whether there is more that can be taken back.
    func rollBack(to point: UInt64) -> Bool
    /// What was changed before a point stays.
    ///
    /// - Returns: like `rollBack`.
    func keep(before point: UInt64) -> Bool
    /// What the digest counts of the rows here beyond what SQLite has of the table.
    func countChanges() -> ContentHash
    /// Gives what differs away to be saved; more may change meanwhile. Nobody goes back behind this.
    ///
    /// - Returns: what writes it, inside a transaction of the caller's, on any thread; nil if there is nothing.
    func freeze() -> (() throws -> Void)?
    /// The next save adds the columns of a feature level before it writes rows.
    func writeColumns(of level: FeatureLevel)
    /// SQLite has the columns of a feature level by now.
    func readColumns(of level: FeatureLevel)
    /// What was given away is in SQLite.
    func settle()
    /// What was given away is not in SQLite: everything is as before.
    func thaw()
    /// Makes the index by which the rows of an owner are found.
    func prepareOwners() throws
    /// Whether any are in memory.
    var hasRows: Bool { get }
    /// The rows that ended instances have here; nil if there are none.
    func packedRows(ofInstances keys: [Key]) throws -> PackedRowsWriter?
    /// The instances with rows that somebody may take back to what they were at a point.
    func instances(among keys: [Key], changedSince point: UInt64) throws -> [Key]
    /// Drops the rows of some instances, or elements, that nothing is below.
    ///
    /// - Returns: what the digest counts for them.
    func forget(ownedBy owners: [Key]) throws -> ContentHash
    /// SQLite has lost a row that did not pass here.
    ///
    /// - Parameter rowID: nil for a row without one.
    func forget(rowID: Int64?)
    /// Rows were changed in SQLite without passing here.
    func forgetAll()
    /// Gives back its compiled statements until they are needed again. Not while it is being saved.
    func unloadStatements()
}

/// The rows of one kind of record: those that differ from SQLite's are in memory, in a layer over SQLite's; while they
/// are being saved, what changes is in another layer over that. Statements follow from the declaration (`Record`).
///
/// What a method does with the rows of the records that change most is compiled for these
/// (`docs/internals/storage.md`).
final class RecordTable<Element: Record>: AnyRecordTable {
    /// Reads what was saved last.
    let database: Database
    let columns: [Column]
    let layout: RowLayout
    let changes: OpenChanges
    /// Among the state's tables.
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
    /// What is being saved.
    @exclusivity(unchecked) var frozen: RowLayer<Element>?
    /// In the order of the changes.
    @exclusivity(unchecked) var formers: [FormerRow] = []
    @exclusivity(unchecked) var formerRows: [Element] = []
    /// Places that may be empty, but are perhaps needed to go back.
    @exclusivity(unchecked) var emptied: [Int] = []

    /// Those that were asked for, and those that let no two rows have the same values.
    @exclusivity(unchecked) var indexes: [MemoryIndex] = []
    /// The columns that they need.
    @exclusivity(unchecked) var indexedColumns: UInt64 = 0
    private let hasUniqueIndex: Bool
    /// A row before a change and after it, and one that a scan looks at.
    @exclusivity(unchecked) private var before: RowInspector
    @exclusivity(unchecked) private var after: RowInspector
    @exclusivity(unchecked) var scanned: RowInspector

    /// Rows as SQLite has them.
    @exclusivity(unchecked) var recent = RowCache<Element>()
    /// The last id that SQLite had no row for: who finds none is likely to insert it.
    @exclusivity(unchecked) var absent: Element.ID?
    /// The number of the last row that was read by its id, or read along with one.
    @exclusivity(unchecked) var lastRead = Int64.max
    /// Reads a row and those behind it.
    @exclusivity(unchecked) private(set) var following: LazyStatement
    /// Rows that stand side by side in an index, read together.
    @exclusivity(unchecked) var stretches = RowRanges<Element>()
    /// Where the last scan of an instance's rows began that SQLite had to answer.
    @exclusivity(unchecked) var lastScope: (index: Int, instance: Int64, scope: Int64)?
    /// The ids of SQLite's rows, and perhaps some more, for a table whose rows have no row id; nil if they are too many
    /// to know. Most are asked for when they come, and are not there.
    @exclusivity(unchecked) var storedIDs: Set<Element.ID>?
    /// No row id of SQLite's is greater; any number if rows have none, and nil if SQLite has no rows.
    @exclusivity(unchecked) var highestStored: Int64?
    /// The same of rows that came to memory since the last save began.
    @exclusivity(unchecked) private var highestHere: Int64?
    /// Short answers of SQLite, which stay right until something is stored.
    @exclusivity(unchecked) var knownScans: [ScanRequest<Element>: KnownScan<Element>] = [:]
    /// Up to where a scan has to pass over SQLite's first rows, since they are in memory. They stay there until
    /// something is stored, so nobody looks at them a second time.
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
        // What cannot be read is found by whoever needs it.
        if !layout.hasRowID { self.storedIDs = (try? readStoredIDs()) ?? nil }
        // Rows that belong to no instance may be many before somebody asks for their order, and to make it then would
        // take long.
        let isApart = Element.table.owner == .none
        for index in Element.table.indexes where index.isUnique || isApart { _ = try memoryIndex(index) }
    }

    // MARK: Rows by id

    func get(_ id: Element.ID) throws -> Element? {
        if let place = layer.places[id] { return layer.rows[place] }
        return try rowBelow(id)
    }

    /// - Throws: `StateStoreError` if it does not fit the rows that are there (`misfit`), or into memory (`full`);
    ///   they are as before then.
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

    /// - Returns: whether the row is there.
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

    /// - Returns: nil if the row is not there.
    @inline(__always)
    private func placeToChange(_ id: Element.ID) throws -> Int? {
        guard let place = try layer.places[id] ?? takeStored(id) else { return nil }
        layer.rows.prefetch(place)
        return layer.slots[place].hasRow ? place : nil
    }

    /// Takes a row from below that is about to change.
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

    /// The row that `after` has seen is no longer looked for among those that are being saved.
    private func leaveFrozen() {
        for position in indexes.indices {
            if let key = indexes[position].order.key(after.values) { frozen?.orders[position].remove(key) }
        }
    }

    /// The form that a row has below is held as well.
    private func useStored(_ place: Int) {
        changes.bytes += MemoryLayout<Element>.stride + layer.slots[place].heldBytes
    }

    /// A row has come to a place.
    func enter(_ place: Int) {
        after.begin(indexedColumns)
        layer.withRow(at: place) { $0?.fields(&after) }
        enterAsSeen(place)
    }

    /// `after` has seen it.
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

    /// A row is about to go from a place.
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

    /// A row has changed from what `before` has seen to what `after` has.
    private func moveInIndexes(_ place: Int) {
        for position in indexes.indices {
            let (old, new) = (indexes[position].order.key(before.values), indexes[position].order.key(after.values))
            guard old != new else { continue }
            indexes[position].note(after.values)
            if let old { layer.orders[position].remove(old) }
            if let new { layer.orders[position].insert(new, place: place) }
        }
    }

    /// - Parameter bytes: that the row keeps outside of itself.
    @inline(__always)
    private func use(_ bytes: Int, at place: Int) {
        changes.bytes += bytes - layer.slots[place].heldBytes
        layer.slots[place].heldBytes = bytes
    }

    private func misfit(_ text: String) -> StateStoreError {
        StateStoreError(.misfit, "Expected \(text) in table \(Element.table.name)")
    }

    /// Whether the row that `after` has seen may be there beside all others.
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
        // Nobody waits until all of them were looked at: those changed last are enough.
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
                // What is below is another one now.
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

    /// What SQLite has said may be wrong.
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
