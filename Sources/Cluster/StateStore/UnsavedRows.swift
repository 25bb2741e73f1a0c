import Basics
package import InstanceRecords
import Records
import Synchronization

/// A point-in-time copy of the committed, unsaved rows that a search needs: those of its view's table, and their
/// instances. With them, a search sees everything without a save.
package struct UnsavedRows: Sendable {
    let view: View
    /// The index of the last save. These rows are valid only on top of that state.
    let savedIndex: LogIndex
    let table: any DifferingTable
    let instances: DifferingRows<ProcessInstanceRecord>
}

/// What is known of the rows that pass the filter of a search.
enum MatchingRows {
    /// All of them were copied.
    case copied
    /// Only those up to the end of the page were.
    case counted(Int)
    case notCounted
}

/// The rows of one table that differ from the last save, or the subset that a search needs.
protocol DifferingTable: Sendable {
    var layout: [Column] { get }
    /// Saved rows that have since been changed or deleted.
    var hidden: [Key] { get }
    /// By position: whether a row may have been saved before.
    var isSaved: [Bool] { get }
    var passing: MatchingRows { get }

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
    /// The rows' keys, by position.
    let keys: [Key]
    /// All rows that were looked at, copied or not.
    private let all: [CommittedPlace]
    let hidden: [Key]
    let isSaved: [Bool]
    let passing: MatchingRows
    /// The rows never change, but visiting fields needs mutable access, and copying each row would cost more than the
    /// visit.
    private let rows: Mutex<[Element]>

    /// - Parameter chosen: the locations of the copied rows.
    fileprivate init(
        _ layout: [Column],
        _ rows: consuming [Element],
        _ chosen: [CommittedPlace],
        of all: CommittedPlaces,
        passing: MatchingRows
    ) {
        (self.layout, self.hidden, self.passing) = (layout, all.hidden, passing)
        (self.keys, self.isSaved, self.all) = (chosen.map(\.key), chosen.map(\.isSaved), all.places)
        self.rows = Mutex(rows)
    }

    /// The keys of all rows that were looked at.
    var present: [Key] { all.map(\.key) }

    /// The instances that the rows belong to, where they are not the rows themselves.
    var owners: [Key] { rows.withLock { $0.compactMap { ($0 as? UserTaskRecord)?.processInstanceKey } } }

    @_specialize(where Element == ProcessInstanceRecord)
    func visit(_ wanted: UInt64, _ take: (Int, [IndexValue?]) -> Void) {
        var look = RowInspector(columns: layout.count)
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

/// Where a committed row is in memory.
private struct CommittedPlace {
    enum Layer {
        case frozen
        case changed
        /// An open batch has changed it since.
        case former
    }

    let key: Key
    let place: Int
    let layer: Layer
    let isSaved: Bool
}

private struct CommittedPlaces {
    var places: [CommittedPlace] = []
    var hidden: [Key] = []
}

/// Which of the rows that differ are copied.
enum RowChoice {
    case all
    /// Only this row; the others are not reported.
    case row(Key)
    /// These rows, and the keys of the others.
    case rows([Key])
    /// The same, for those up to the end of a search's page.
    case page(UnsavedSelection)
}

extension RecordTable {
    @_specialize(where Element == ProcessInstanceRecord)
    @_specialize(where Element == UserTaskRecord)
    func differingRows(_ choice: RowChoice) -> DifferingRows<Element> {
        let formers = committedRows()
        let all = committedPlaces(choice, formers)
        func row(_ found: CommittedPlace) -> Element? {
            switch found.layer {
            case .frozen: frozen.flatMap { $0.rows[found.place] }
            case .changed: layer.rows[found.place]
            case .former: formers[found.place].flatMap { $0 }
            }
        }
        var (chosen, passing) = (all.places, MatchingRows.copied)
        switch choice {
        case .all, .row: break
        case .rows(let keys):
            let wanted = Set(keys)
            chosen = wanted.isEmpty ? [] : chosen.filter { wanted.contains($0.key) }
        case .page(let selection):
            var (ranking, look) = (UnsavedSelection.Ranking(selection), RowInspector(columns: columns.count))
            // Keys mostly ascend, so starting at the page's end of them soon excludes the others.
            let isReversed = selection.query.order.isKeyDescending
            for step in all.places.indices {
                let position = isReversed ? all.places.count - 1 - step : step
                let found = all.places[position]
                guard ranking.needs(found.key) else { continue }
                look.begin(selection.wanted)
                if found.layer == .changed {
                    layer.withRow(at: found.place) { $0?.fields(&look) }
                } else if var copy = row(found) {
                    copy.fields(&look)
                }
                ranking.add(look.values, source: position)
            }
            chosen = ranking.first().map { all.places[$0.source] }
            passing = selection.counts ? .counted(ranking.count) : .notCounted
        }
        var rows: [Element] = []
        rows.reserveCapacity(chosen.count)
        for found in chosen { if let row = row(found) { rows.append(row) } }
        return DifferingRows(columns, exchange(&rows, with: []), chosen, of: all, passing: passing)
    }

    /// - Parameter formers: see `committedRows`.
    @inline(__always)
    private func committedPlaces(_ choice: RowChoice, _ formers: [Int: Element?]) -> CommittedPlaces {
        var all = CommittedPlaces()
        let open = changes.begins.first ?? .max
        func take(_ place: Int) {
            let slot = layer.slots[place]
            let key = Key(slot.id.number)
            if slot.isStored, frozen?.places[slot.id] == nil { all.hidden.append(key) }
            let hadRow = slot.notedAt >= open ? formers[place].map { $0 != nil } : nil
            guard hadRow ?? slot.hasRow else { return }
            let layer: CommittedPlace.Layer = hadRow == nil ? .changed : .former
            all.places.append(CommittedPlace(key: key, place: place, layer: layer, isSaved: slot.isStored))
        }
        func takeFrozen(_ place: Int, _ frozen: RowLayer<Element>) {
            let slot = frozen.slots[place]
            let key = Key(slot.id.number)
            if slot.isStored { all.hidden.append(key) }
            // A row that has changed since is in the layer above.
            guard slot.hasRow, layer.places[slot.id] == nil else { return }
            all.places.append(CommittedPlace(key: key, place: place, layer: .frozen, isSaved: slot.isStored))
        }
        if case .row(let key) = choice {
            guard let id = Element.ID(rowID: key.rawValue) else { return all }
            if let frozen, let place = frozen.places[id] { takeFrozen(place, frozen) }
            if let place = layer.places[id] { take(place) }
            return all
        }
        all.places.reserveCapacity(differingCount)
        if let frozen {
            for place in frozen.slots.indices where frozen.slots[place].isUsed { takeFrozen(place, frozen) }
        }
        for place in layer.slots.indices where layer.slots[place].isUsed { take(place) }
        return all
    }

    /// By slot, the rows as they were before open batches changed them; nil where there was none.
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

    var isSaved: Bool { layer.slots.isEmpty && frozen == nil }

    /// How many rows may differ.
    var differingCount: Int { layer.places.count + (frozen?.places.count ?? 0) }
}

extension RecordTable where Element == ProcessInstanceRecord {
    /// Whether a saved instance has changed a field that rows of other tables show through a join.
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
    /// Saving more rows than this is faster than copying them.
    private static let mostDifferingRows = 20_000

    /// The views that `unsavedRows` supports. The rows of other views change with every instance, in several tables.
    package static let viewsInMemory: Set<View> = Set(columnsInMemory.keys)

    /// With the columns of their own tables.
    static let columnsInMemory: [View: [Column]] = [
        .processInstance: ProcessInstanceRecord.columns, .userTask: UserTaskRecord.columns,
        .incident: IncidentRecord.columns, .processDefinition: DefinitionRecord.columns,
    ]

    /// The rows of a view that a search has to add to what is saved.
    ///
    /// - Parameter key: of the only row that is asked for; nil for all of them.
    /// - Returns: nil if the search needs a save instead.
    package func unsavedRows(of view: View, key: Key? = nil) -> UnsavedRows? {
        unsavedRows(of: view, key.map { .row($0) } ?? .all)
    }

    /// The same for one search alone: only the rows up to the end of its page are copied. Ask `picksQuickly` first.
    package func unsavedRows(for selection: UnsavedSelection) -> UnsavedRows? {
        unsavedRows(of: selection.view, .page(selection))
    }

    /// Whether picking the page of a search takes a few milliseconds at most.
    package func picksQuickly(_ selection: UnsavedSelection) -> Bool {
        switch selection.view {
        case .processInstance: selection.isQuick(among: table(ProcessInstanceRecord.self).differingCount)
        case .userTask: selection.isQuick(among: table(UserTaskRecord.self).differingCount)
        // Incidents and definitions that differ are saved, not picked.
        default: true
        }
    }

    private func unsavedRows(of view: View, _ choice: RowChoice) -> UnsavedRows? {
        // Changes to these affect what unchanged rows show.
        guard table(DefinitionRecord.self).differingCount == 0, table(IncidentRecord.self).differingCount == 0
        else { return nil }
        let instances = table(ProcessInstanceRecord.self)
        func rows<Element: Record>(_ type: Element.Type) -> UnsavedRows? where Element.ID == Key {
            let table = self.table(type)
            guard table.differingCount + instances.differingCount <= Self.mostDifferingRows,
                !instances.hasMovedInstances
            else { return nil }
            let found = table.differingRows(choice)
            // One row shows nothing but its own instance.
            let owners: RowChoice =
                if case .row = choice { .row(found.owners.first ?? Key(0)) } else { .rows(found.owners) }
            return UnsavedRows(
                view: view,
                savedIndex: position.appliedIndex,
                table: found,
                instances: instances.differingRows(owners)
            )
        }
        switch view {
        case .processInstance:
            guard instances.differingCount <= Self.mostDifferingRows else { return nil }
            let found = instances.differingRows(choice)
            return UnsavedRows(view: view, savedIndex: position.appliedIndex, table: found, instances: found)
        case .userTask: return rows(UserTaskRecord.self)
        case .incident: return rows(IncidentRecord.self)
        case .processDefinition: return rows(DefinitionRecord.self)
        default: return nil
        }
    }
}
