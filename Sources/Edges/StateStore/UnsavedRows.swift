import Identifiers
package import ProcessEngine
import Records

/// What a search has to know of rows that are in memory alone, as they were committed at one moment: those of its
/// view's table, and the instances they belong to. Whoever has this needs no save to see everything.
package struct UnsavedRows: Sendable {
    let view: View
    /// How far the state is that was saved last. These rows lie over that one, and over no other.
    let savedIndex: LogIndex
    let table: any DifferingTable
    let instances: DifferingRows<ProcessInstanceRecord>
}

/// The rows of one table that differ from those that were saved last.
protocol DifferingTable: Sendable {
    var layout: [Column] { get }
    /// Saved rows that are others by now, or gone.
    var hidden: Set<Key> { get }

    /// Visits every row with the values of some columns.
    ///
    /// - Parameter wanted: a bit for each column.
    func visit(_ wanted: UInt64, _ take: (_ place: Int, _ values: [IndexValue?]) -> Void)

    /// All columns of a row, in the order of `layout`.
    func values(_ place: Int) -> [ViewValue]
}

struct DifferingRows<Element: Record>: DifferingTable {
    let layout: [Column]
    var rows: [Element] = []
    var hidden: Set<Key> = []

    @_specialize(where Element == ProcessInstanceRecord)
    func visit(_ wanted: UInt64, _ take: (Int, [IndexValue?]) -> Void) {
        var look = RowLook(columns: layout.count)
        for place in rows.indices {
            var row = rows[place]
            look.begin(wanted)
            row.fields(&look)
            take(place, look.values)
        }
    }

    @_specialize(where Element == ProcessInstanceRecord)
    func values(_ place: Int) -> [ViewValue] {
        var row = rows[place]
        var collector = ValueCollector()
        row.fields(&collector)
        return collector.values.map(ViewValue.init)
    }
}

extension ViewValue {
    fileprivate init(_ value: ColumnValue) {
        switch value {
        case .null: self = .null
        case .integer(let number): self = .integer(number)
        case .text(let text): self = .text(text)
        case .textBytes(let bytes), .blob(let bytes): self = .text(String(decoding: bytes, as: UTF8.self))
        }
    }

    init(_ value: IndexValue?) {
        switch value {
        case .integer(let number): self = .integer(number)
        case .text(let text): self = .text(text)
        case nil: self = .null
        }
    }
}

extension RecordTable {
    /// - Parameter id: of the only row that is asked for; nil for all of them.
    @_specialize(where Element == ProcessInstanceRecord)
    func differingRows(_ id: Element.ID? = nil) -> DifferingRows<Element> {
        var found = DifferingRows<Element>(layout: columns)
        let committed = committedRows()
        let open = changes.begins.first ?? .max
        func take(_ place: Int) {
            let slot = layer.slots[place]
            if slot.isStored, frozen?.places[slot.id] == nil { found.hidden.insert(Key(slot.id.number)) }
            if let row = (slot.notedAt >= open ? committed[place] : nil) ?? layer.rows[place] { found.rows.append(row) }
        }
        func takeFrozen(_ place: Int, _ frozen: RowLayer<Element>) {
            let slot = frozen.slots[place]
            if slot.isStored { found.hidden.insert(Key(slot.id.number)) }
            // What has changed since then is in the layer over it.
            if layer.places[slot.id] == nil, let row = frozen.rows[place] { found.rows.append(row) }
        }
        if let id {
            if let frozen, let place = frozen.places[id] { takeFrozen(place, frozen) }
            if let place = layer.places[id] { take(place) }
            return found
        }
        if let frozen { for (place, slot) in frozen.slots.enumerated() where slot.isUsed { takeFrozen(place, frozen) } }
        found.rows.reserveCapacity(found.rows.count + layer.slots.count)
        for (place, slot) in layer.slots.enumerated() where slot.isUsed { take(place) }
        return found
    }

    /// By place, rows as they were before open batches changed them; nil where there was none.
    private func committedRows() -> [Int: Element?] {
        guard let open = changes.begins.first else { return [:] }
        var committed: [Int: Element?] = [:]
        var row = formerRows.count
        for former in formers.reversed() {
            if former.hadRow { row -= 1 }
            guard former.point >= open else { break }
            committed.updateValue(former.hadRow ? formerRows[row] : nil, forKey: former.place)
        }
        return committed
    }

    /// How many rows may differ.
    var differingCount: Int { layer.places.count + (frozen?.places.count ?? 0) }
}

extension RecordTable where Element == ProcessInstanceRecord {
    /// Whether a saved instance has something else by now that rows of other tables show along with their own.
    fileprivate var hasMovedInstances: Bool {
        [layer, frozen].compactMap { $0 }.contains { layer in
            layer.storedCount > 0
                && layer.rows.indices.contains { place in
                    guard let stored = layer.storedRow(at: place), let row = layer.rows[place] else { return false }
                    return row.definitionKey != stored.row.definitionKey || row.businessID != stored.row.businessID
                        || row.tags != stored.row.tags
                }
        }
    }
}

extension SQLiteState {
    /// More rows than this are sooner saved than copied.
    private static let mostDifferingRows = 20_000

    /// Those for which `unsavedRows` has an answer. The rows of others change with every instance, in several tables.
    package static let viewsInMemory: Set<View> = Set(columnsInMemory.keys)

    /// With the columns of their own tables.
    static let columnsInMemory: [View: [Column]] = [
        .processInstance: ProcessInstanceRecord.columns, .userTask: UserTaskRecord.columns,
        .incident: IncidentRecord.columns, .processDefinition: DefinitionRecord.columns,
    ]

    /// The rows of a view that a search has to add to what is saved.
    ///
    /// - Parameter key: of the only row that is asked for; nil for all of them.
    /// - Returns: nil if what is saved can't be completed by them: then it has to be saved first.
    package func unsavedRows(of view: View, key: Key? = nil) -> UnsavedRows? {
        // What these change shows in rows that do not change themselves.
        guard table(DefinitionRecord.self).differingCount == 0, table(IncidentRecord.self).differingCount == 0
        else { return nil }
        let instances = table(ProcessInstanceRecord.self)
        func rows<Element: Record>(_ type: Element.Type) -> UnsavedRows? where Element.ID == Key {
            let table = self.table(type)
            guard table.differingCount + instances.differingCount <= Self.mostDifferingRows,
                !instances.hasMovedInstances
            else { return nil }
            let found = table.differingRows(key)
            // One row shows nothing but its own instance.
            let owner = key == nil ? nil : (found.rows.first as? UserTaskRecord)?.processInstanceKey ?? Key(0)
            return UnsavedRows(
                view: view,
                savedIndex: position.appliedIndex,
                table: found,
                instances: instances.differingRows(owner)
            )
        }
        switch view {
        case .processInstance:
            guard instances.differingCount <= Self.mostDifferingRows else { return nil }
            let found = instances.differingRows(key)
            return UnsavedRows(view: view, savedIndex: position.appliedIndex, table: found, instances: found)
        case .userTask: return rows(UserTaskRecord.self)
        case .incident: return rows(IncidentRecord.self)
        case .processDefinition: return rows(DefinitionRecord.self)
        default: return nil
        }
    }
}
