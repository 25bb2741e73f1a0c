package import ProcessEngine
import Records

/// How a search is done over rows in memory. Equal plans find the same rows of a table, in the same order.
struct UnsavedPlan: Equatable, Sendable {
    let order: SearchOrder
    let columnCount: Int
    /// A bit for each column it looks at.
    let wanted: UInt64
    private let filter: RecordFilter
    private let keyColumn: Int
    /// The columns it is ordered by, before the key.
    private let sorting: [Int]
    /// Which of those descend, and whether the key does.
    private let directions: [Bool]

    /// - Returns: nil if the filter or the order needs more than the columns of the view's own table.
    init?(_ request: SearchRequest, _ query: SearchQuery, columns: [Column]) {
        let keyColumn = columns.firstIndex { $0.name == query.table.keyColumn }
        guard let keyColumn, let filter = RecordFilter(request.filter, of: request.view, columns: columns) else {
            return nil
        }
        var wanted = filter.wanted | 1 << UInt64(keyColumn)
        var sorting: [Int] = []
        for criterion in query.order.sortedCriteria {
            let field = request.view.fields[criterion.field]
            guard case .own = field.source, let column = field.ownColumn(in: columns) else { return nil }
            sorting.append(column)
            wanted |= 1 << UInt64(column)
        }
        self.order = query.order
        self.columnCount = columns.count
        self.filter = filter
        self.keyColumn = keyColumn
        self.sorting = sorting
        self.directions = query.order.sortedCriteria.map(\.isDescending) + [query.order.isKeyDescending]
        self.wanted = wanted
    }

    /// - Parameter values: of a row, by column.
    /// - Returns: nil if the row does not pass the filter.
    func entry(_ values: [IndexValue?], source: Int) -> SearchEntry? {
        guard case .integer(let key)? = values[self.keyColumn], self.filter.passes(values) else { return nil }
        return SearchEntry(values: self.sorting.map { ViewValue(values[$0]) }, key: key, source: source)
    }

    static func == (left: UnsavedPlan, right: UnsavedPlan) -> Bool {
        left.sorting == right.sorting && left.directions == right.directions && left.filter == right.filter
    }
}

extension SQLiteState {
    /// Whether rows in memory may be laid over what is saved for a search (`unsavedRows`). All others need a save.
    package static func mayShowUnsaved(_ request: SearchRequest) -> Bool {
        guard let columns = columnsInMemory[request.view] else { return false }
        // Whoever asks for nonsense is told so by whoever searches.
        guard let query = try? SearchQuery(request) else { return true }
        return UnsavedPlan(request, query, columns: columns) != nil
    }
}

/// What a search finds of the rows that are in memory alone: ordered, and shown, as a database would do it. Used by one
/// thread.
final class UnsavedSearch {
    private let view: View
    private let table: DifferingTable
    /// Instances that are here: the history may have them as well, by now also those that were active.
    private let instances: DifferingTable
    private let order: SearchOrder
    /// Those that pass the filter, page by page.
    private let found: [(page: Int, entries: [SearchEntry])]
    /// For each field of the view, the column of its own table that it comes from.
    private let ownColumns: [Int?]
    /// Fields of saved definitions that were shown lately.
    private var definitions: [ViewValue: [String: ViewValue]] = [:]

    /// - Returns: nil if the filter or the order needs more than the columns of the view's own table.
    init?(_ rows: UnsavedRows, _ request: SearchRequest, _ query: SearchQuery) {
        guard let plan = UnsavedPlan(request, query, columns: rows.table.layout) else { return nil }
        self.view = rows.view
        self.table = DifferingTable(rows.table)
        self.instances = rows.view == .processInstance ? self.table : DifferingTable(rows.instances)
        self.order = query.order
        self.found = self.table.runs(plan)
        self.ownColumns = rows.view.fields.map { field in
            switch field.source {
            case .own: rows.table.position(of: field.name)
            case .words(let column, _): rows.table.position(of: column)
            case .instance, .definition, .kinds, .constant, .computed: nil
            }
        }
    }

    /// Saved rows that do not count.
    var hidden: [Int64] { self.table.hidden.map(\.rawValue) }
    var count: Int { self.found.reduce(0) { $0 + $1.entries.count } }
    var presentInstances: [Int64] { self.instances.keys.map(\.rawValue) }

    /// Whether what a database has is not to be shown: a row that is another one here, or anything of an instance that
    /// has not left the state.
    func hides(_ key: Int64, inHistory: Bool) -> Bool {
        inHistory ? self.instances.contains(Key(key)) : self.table.hidden.contains(Key(key))
    }

    /// The first so many behind a place.
    func entries(after place: SearchEntry?, _ count: Int) -> [SearchEntry] {
        var runs = self.found.compactMap { page, entries -> (page: Int, entries: ArraySlice<SearchEntry>)? in
            let rest = place.map { place in entries.drop { !self.order.precedes(place, $0) } } ?? entries[...]
            return rest.isEmpty ? nil : (page, rest)
        }
        runs.sort { self.order.precedes($0.entries[$0.entries.startIndex], $1.entries[$1.entries.startIndex]) }
        var window: [SearchEntry] = []
        var worst: SearchEntry?
        for run in runs {
            let better = worst.map { worst in run.entries.prefix { self.order.precedes($0, worst) } } ?? run.entries
            // The runs behind it begin later still.
            if better.isEmpty { break }
            window += better.map { self.table.placed($0, onPage: run.page) }
            // Now and then: to do it for each page would take too long for a window of thousands.
            guard window.count >= (worst == nil ? count : 2 * count) else { continue }
            window = Array(window.sorted(by: self.order.precedes).prefix(count))
            worst = window.last
        }
        return Array(window.sorted(by: self.order.precedes).prefix(count))
    }

    // MARK: Rows as the view shows them

    /// - Parameter live: has what belongs to the row and is not in memory.
    func row(_ entry: SearchEntry, over live: SearchDatabase) throws -> ViewRow {
        let own = self.table.values(of: entry)
        let instance = try self.instance(of: own, live)
        let definition = try self.definition(instance("processDefinitionKey"), live)
        let values = try zip(self.view.fields, self.ownColumns).map { field, column -> ViewValue in
            switch field.source {
            case .own: return column.map { own[$0] } ?? .null
            case .words(_, let words):
                guard let column, case .integer(let number) = own[column] else { return .null }
                return words.first { $0.numbers.contains(number) }.map { .text($0.word) } ?? .null
            case .constant(let value): return value
            case .instance(let column): return instance(column ?? field.name) ?? .null
            case .definition(let column): return definition[column ?? field.name] ?? .null
            case .computed where field.name == "hasIncident":
                // No incident has changed since the state was saved.
                guard self.table.hidden.contains(Key(entry.key)) else { return .integer(0) }
                return try Self.row(self.view, .integer(entry.key), live)[field.name] ?? .integer(0)
            case .kinds, .computed: preconditionFailure("Expected a field that rows in memory have, but got \(field)")
            }
        }
        return ViewRow(values: values)
    }

    /// The fields of the instance that a row belongs to, by name.
    private func instance(of own: [ViewValue], _ live: SearchDatabase) throws -> (String) -> ViewValue? {
        let (table, instances) = (self.table, self.instances)
        guard self.view != .processInstance, let column = table.position(of: "processInstanceKey") else {
            return { table.position(of: $0).map { own[$0] } }
        }
        guard case .integer(let owner) = own[column], let values = instances.values(of: Key(owner)) else {
            let saved = try Self.row(.processInstance, own[column], live)
            return { saved[$0] }
        }
        return { instances.position(of: $0).map { values[$0] } }
    }

    /// Saved definitions do not change.
    private func definition(_ key: ViewValue?, _ live: SearchDatabase) throws -> [String: ViewValue] {
        guard let key else { return [:] }
        if let known = self.definitions[key] { return known }
        let fields = try Self.row(.processDefinition, key, live)
        self.definitions[key] = fields
        return fields
    }

    /// The fields of a saved row by their names.
    private static func row(_ view: View, _ key: ViewValue?, _ live: SearchDatabase) throws -> [String: ViewValue] {
        guard case .integer(let key)? = key, let row = try live.rows(ViewTable.of(view), keys: [key])[0] else {
            return [:]
        }
        return Dictionary(uniqueKeysWithValues: zip(view.fields.map(\.name), row.values))
    }
}
