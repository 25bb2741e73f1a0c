import Identifiers
package import ProcessEngine
import Records
import Synchronization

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
    /// - Parameters:
    ///   - wanted: a bit for each column.
    ///   - take: must not ask this table for anything.
    func visit(_ wanted: UInt64, _ take: (_ place: Int, _ values: [IndexValue?]) -> Void)

    /// All columns of a row, in the order of `layout`.
    func values(_ place: Int) -> [ViewValue]
}

final class DifferingRows<Element: Record>: DifferingTable {
    let layout: [Column]
    /// Of the rows, by place.
    let keys: [Key]
    let hidden: Set<Key>
    /// They never change. But fields can only be visited as if they might, and to copy each row for that takes longer
    /// than the visit.
    private let rows: Mutex<[Element]>

    init(layout: [Column], rows: consuming [Element], keys: [Key], hidden: Set<Key>) {
        (self.layout, self.keys, self.hidden) = (layout, keys, hidden)
        self.rows = Mutex(rows)
    }

    var first: Element? { rows.withLock { $0.first } }

    @_specialize(where Element == ProcessInstanceRecord)
    func visit(_ wanted: UInt64, _ take: (Int, [IndexValue?]) -> Void) {
        var look = RowLook(columns: layout.count)
        rows.withLock { rows in
            for place in rows.indices {
                look.begin(wanted)
                rows[place].fields(&look)
                take(place, look.values)
            }
        }
    }

    @_specialize(where Element == ProcessInstanceRecord)
    func values(_ place: Int) -> [ViewValue] {
        var collector = ValueCollector()
        rows.withLock { $0[place].fields(&collector) }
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
        var (rows, keys, hidden) = ([Element](), [Key](), Set<Key>())
        let committed = committedRows()
        let open = changes.begins.first ?? .max
        func take(_ place: Int) {
            let slot = layer.slots[place]
            if slot.isStored, frozen?.places[slot.id] == nil { hidden.insert(Key(slot.id.number)) }
            guard let row = (slot.notedAt >= open ? committed[place] : nil) ?? layer.rows[place] else { return }
            rows.append(row)
            keys.append(Key(slot.id.number))
        }
        func takeFrozen(_ place: Int, _ frozen: RowLayer<Element>) {
            let slot = frozen.slots[place]
            if slot.isStored { hidden.insert(Key(slot.id.number)) }
            // What has changed since then is in the layer over it.
            guard layer.places[slot.id] == nil, let row = frozen.rows[place] else { return }
            rows.append(row)
            keys.append(Key(slot.id.number))
        }
        if let id {
            if let frozen, let place = frozen.places[id] { takeFrozen(place, frozen) }
            if let place = layer.places[id] { take(place) }
        } else {
            rows.reserveCapacity(differingCount)
            keys.reserveCapacity(differingCount)
            if let frozen {
                for place in frozen.slots.indices where frozen.slots[place].isUsed { takeFrozen(place, frozen) }
            }
            for place in layer.slots.indices where layer.slots[place].isUsed { take(place) }
        }
        return DifferingRows(layout: columns, rows: exchange(&rows, with: []), keys: keys, hidden: hidden)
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
            let owner = key == nil ? nil : (found.first as? UserTaskRecord)?.processInstanceKey ?? Key(0)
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
