import InstanceRecords
import Records

/// The conditions of a filter that a partition's index can check. Every instance with a row that passes the filter
/// meets all of them. The filter itself is still applied to those instances.
struct IndexFilter: Sendable {
    private static let termLimit = 1_000

    /// The values that fields of the instance's kind must have.
    private(set) var kinds: [(field: String, values: [ViewValue])] = []
    /// The instance has one term of each list.
    private(set) var terms: [[ViewValue]] = []
    private(set) var dates: [String: (first: Int64, last: Int64)] = [:]

    var isEmpty: Bool { kinds.isEmpty && terms.isEmpty && dates.isEmpty }

    /// - Returns: nil if the filter names keys, for which the partition has better indexes.
    init?(_ filter: SearchFilter, on view: View) {
        guard add(filter, on: view) else { return nil }
    }

    private mutating func add(_ filter: SearchFilter, on view: View) -> Bool {
        var variable: [String: [ViewValue]] = [:]
        for part in filter.conjuncts {
            if case .related(let other, let inner) = part, other.table.owner.isInstance {
                guard add(inner, on: other) else { return false }
            }
            guard case .compare(let position, let comparison, let values) = part, !values.contains(.null) else {
                continue
            }
            let field = view.fields[position]
            if view == .processInstance, IndexFile.dateFields.contains(field.name), values.count == 1 {
                bound(field.name, comparison, values[0].rank)
            }
            guard comparison == .equal || comparison == .in else { continue }
            if view.showsOfInstance(field), IndexFile.kindFields.contains(field.name) {
                kinds.append((field.name, values))
            } else if view.showsOfInstance(field), field.name == "businessId" {
                addTerms(names: [.null], values)
            } else if view.showsOfInstance(field), field.name == "startedBy" {
                addTerms(names: [.text(field.name)], values)
            } else if view == .dataSubject, field.name == "digest" {
                addTerms(names: [.text(view.name)], values)
            } else if field.type == .key {
                return false
            } else if view == .variable {
                variable[field.name] = values
            }
        }
        // Equal objects can have different texts.
        if let names = variable["name"], let values = variable["value"], !values.contains(where: \.mayHoldObject),
            let spellings = values.storedSpellings
        {
            addTerms(names: names, spellings)
        }
        return true
    }

    private mutating func addTerms(names: [ViewValue], _ values: [ViewValue]) {
        guard names.count * values.count <= Self.termLimit else { return }
        terms.append(names.flatMap { name in values.map { .integer(IndexFile.term(name, $0)) } })
    }

    private mutating func bound(_ field: String, _ comparison: ComparisonOperator, _ date: Int64) {
        var range = dates[field] ?? (.min, .max)
        if [.equal, .greater, .greaterOrEqual].contains(comparison) { range.first = max(range.first, date) }
        if [.equal, .less, .lessOrEqual].contains(comparison) { range.last = min(range.last, date) }
        if range != (.min, .max) { dates[field] = range }
    }

    /// SQL of a column of the kinds that pass.
    func selectKinds(_ column: String = "id") -> SQLText {
        var sql = SQLText("SELECT \(column) FROM kind WHERE 1")
        for (field, values) in kinds { sql.append(" AND \(field) IN ", list: values) }
        return sql
    }
}

extension SearchFilter {
    /// The conditions that must all hold.
    var conjuncts: [SearchFilter] {
        switch self {
        case .all(let filters): filters.flatMap(\.conjuncts)
        case .any(let filters) where filters.count == 1: filters[0].conjuncts
        case .any, .compare, .related, .element, .noElement, .elementLike, .local, .inside, .tag: [self]
        }
    }

    /// Whether it gives the same answer for all rows of one counter.
    func fitsCounters(of view: View) -> Bool {
        switch self {
        case .all(let filters), .any(let filters): filters.allSatisfy { $0.fitsCounters(of: view) }
        case .compare(let field, _, _): view.isSameInCounter(view.fields[field])
        case .related(let other, let inner): other == .processInstance && inner.fitsCounters(of: other)
        case .element, .noElement, .elementLike, .local, .inside, .tag: false
        }
    }
}

extension View {
    /// Whether a field is the field of the same name of the row's process instance.
    fileprivate func showsOfInstance(_ field: ViewField) -> Bool {
        self == .processInstance || field.source == .instance() || field.source == .definition()
    }

    /// Whether all rows of one counter have the same value in a field.
    func isSameInCounter(_ field: ViewField) -> Bool {
        if case .definition = field.source { return true }
        // No ended instance has an incident.
        if self == .processInstance, field.name == "hasIncident" { return true }
        return showsOfInstance(field) && IndexFile.kindFields.contains(field.name)
            || IndexFile.countedFields[self]?.contains(field.name) ?? false
    }
}

extension ViewValue {
    fileprivate var mayHoldObject: Bool {
        if case .text(let text) = self { text.utf8.contains(UInt8(ascii: "{")) } else { false }
    }
}
