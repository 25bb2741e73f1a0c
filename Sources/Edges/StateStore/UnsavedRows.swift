import Identifiers
package import ProcessEngine
import Records

/// What a search has to know of rows that are in memory alone, as they were committed at one moment: those of its
/// view's table, and the instances they belong to. Whoever has this needs no save to see everything.
package struct UnsavedRows: Sendable {
    let view: View
    /// How far the state is that was saved last. These rows lie over that one, and over no other.
    let savedIndex: LogIndex
    let table: DifferingRows
    let instances: DifferingRows
}

/// The rows of one table that differ from those that were saved last.
struct DifferingRows: Sendable {
    let layout: [Column]
    /// What is being saved.
    var frozen: [any AnyRowPage] = []
    /// What has changed since. A row that is replaced here does not count among the frozen ones.
    var changed: [any AnyRowPage] = []

    func position(of column: String) -> Int? { layout.firstIndex { $0.name == column } }
}

extension ViewValue {
    init(_ value: ColumnValue) {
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
    /// Copies only the pages in which something has changed since the last call (decision 213).
    ///
    /// - Parameter id: of the only row that is asked for; nil for all of them.
    @_specialize(where Element == ProcessInstanceRecord)
    func differingRows(_ id: Element.ID? = nil) -> DifferingRows {
        let open = OpenRows(since: changes.begins.first ?? .max, committed: committedRows())
        // No batch that is open has changed what is being saved.
        let none = OpenRows<Element>(since: .max, committed: [:])
        guard let id else {
            return DifferingRows(layout: columns, frozen: frozen?.allPages(none) ?? [], changed: layer.allPages(open))
        }
        return DifferingRows(
            layout: columns,
            frozen: frozen?.page(of: id, none) ?? [],
            changed: layer.page(of: id, open)
        )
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
            let owner = key.flatMap { DifferingTable(found).instance(ofRow: $0) ?? Key(0) }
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
