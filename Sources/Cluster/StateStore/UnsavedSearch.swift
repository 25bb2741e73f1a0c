import InstanceRecords
import Records

/// A search's matches among the unsaved rows, ordered and presented as a database would. Used by one thread.
final class UnsavedSearch {
    private let rows: UnsavedRows
    private let order: SearchOrder
    /// The rows up to the end of the page, in order. Their source is the complement of their position.
    private let found: [SearchEntry]
    /// How many pass the filter; nil if they were not counted.
    private let passing: Int?
    /// Whether the search has asked for the count.
    private(set) var needsCount = false
    /// Built when the first saved or archived row needs them.
    private lazy var hiddenSet = Set(self.rows.table.hidden)
    private lazy var instanceSet = Set(self.rows.instances.present)
    /// For each field of the view, the column that it comes from: of the view's own table, or of the instance.
    private let columns: [Int?]
    private let instanceColumn: Int?
    private let definitionColumn: Int?
    /// A cache of the fields that the view takes from each definition.
    private var definitions: [ViewValue: [ViewValue]] = [:]

    init(_ rows: UnsavedRows, _ selection: UnsavedSelection) {
        self.rows = rows
        self.order = selection.query.order
        var ranking = UnsavedSelection.Ranking(selection)
        rows.table.visit(selection.wanted) { ranking.add($1, source: ~$0) }
        self.found = ranking.first()
        self.passing =
            switch rows.table.passing {
            case .copied: ranking.count
            case .counted(let count): count
            case .notCounted: nil
            }
        self.columns = rows.view.fields.map { field in
            switch field.source {
            case .own: rows.table.position(of: field.name)
            case .words(let column, _): rows.table.position(of: column)
            case .instance(let column): rows.instances.position(of: column ?? field.name)
            case .definition, .kinds, .constant, .computed: nil
            }
        }
        self.instanceColumn = rows.view == .processInstance ? nil : rows.table.position(of: "processInstanceKey")
        let definitionsTable: any DifferingTable = self.instanceColumn == nil ? rows.table : rows.instances
        self.definitionColumn = definitionsTable.position(of: "processDefinitionKey")
    }

    /// Whether the search needs a count that was not taken, which makes its total wrong.
    var lacksCount: Bool { self.needsCount && self.passing == nil }

    /// How many pass the filter.
    func count() -> Int {
        self.needsCount = true
        return self.passing ?? 0
    }

    /// Saved rows that are superseded.
    var hidden: [Int64] { self.rows.table.hidden.map(\.rawValue) }
    /// Instances in memory. The history may have them too by now, even those that were active.
    var presentInstances: [Int64] { self.rows.instances.present.map(\.rawValue) }

    /// Whether to hide a database's row: it is superseded in memory, or belongs to an instance that has not left the
    /// state.
    func hides(_ key: Int64, inHistory: Bool) -> Bool {
        inHistory ? self.instanceSet.contains(Key(key)) : self.hiddenSet.contains(Key(key))
    }

    func entries(after place: SearchEntry?, _ count: Int) -> [SearchEntry] {
        guard let place else { return Array(self.found.prefix(count)) }
        return Array(self.found.lazy.drop { !self.order.precedes(place, $0) }.prefix(count))
    }

    // MARK: Rows as the view shows them

    /// - Parameter live: supplies the related rows that are not in memory.
    func row(_ entry: SearchEntry, over live: SearchDatabase) throws -> ViewRow {
        let own = self.rows.table.values(~entry.source)
        let instance = try self.instance(of: own, live)
        let fields = self.rows.view.fields
        var values = try self.fromDefinition(self.definitionColumn.map { instance[$0] } ?? .null, live)
        for position in fields.indices {
            let column = self.columns[position]
            switch fields[position].source {
            case .own: values[position] = column.map { own[$0] } ?? .null
            case .words(_, let words):
                guard let column, case .integer(let number) = own[column] else { continue }
                values[position] = words.first { $0.numbers.contains(number) }.map { .text($0.word) } ?? .null
            case .constant(let value): values[position] = value
            case .instance: values[position] = column.map { instance[$0] } ?? .null
            case .definition: continue
            case .computed where fields[position].name == "hasIncident":
                // No incident has changed since the state was saved.
                let key: ViewValue? = self.rows.table.isSaved[~entry.source] ? .integer(entry.key) : nil
                values[position] = try Self.row(self.rows.view, key, live)["hasIncident"] ?? .integer(0)
            case .kinds, .computed:
                preconditionFailure("Expected a field that rows in memory have, but got \(fields[position])")
            }
        }
        return ViewRow(values: values)
    }

    /// The columns of the instance that a row belongs to; the row itself if it belongs to none.
    private func instance(of own: [ViewValue], _ live: SearchDatabase) throws -> [ViewValue] {
        guard let column = self.instanceColumn else { return own }
        let instances = self.rows.instances
        if let place = instances.keys.firstIndex(where: { .integer($0.rawValue) == own[column] }) {
            return instances.values(place)
        }
        let saved = try Self.row(.processInstance, own[column], live)
        return instances.layout.map { saved[$0.name] ?? .null }
    }

    /// A row of the view with nothing but what it takes from a definition. Saved definitions do not change.
    private func fromDefinition(_ key: ViewValue, _ live: SearchDatabase) throws -> [ViewValue] {
        if let known = self.definitions[key] { return known }
        let definition = try Self.row(.processDefinition, key, live)
        let values = self.rows.view.fields.map { field -> ViewValue in
            guard case .definition(let column) = field.source else { return .null }
            return definition[column ?? field.name] ?? .null
        }
        self.definitions[key] = values
        return values
    }

    /// The fields of a saved row by their names.
    private static func row(_ view: View, _ key: ViewValue?, _ live: SearchDatabase) throws -> [String: ViewValue] {
        guard case .integer(let key)? = key, let row = try live.rows(ViewTable.of(view), keys: [key])[0] else {
            return [:]
        }
        return Dictionary(uniqueKeysWithValues: zip(view.fields.map(\.name), row.values))
    }
}

extension DifferingTable {
    func position(of column: String) -> Int? { self.layout.firstIndex { $0.name == column } }
}
