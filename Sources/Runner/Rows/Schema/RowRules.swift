package import FEEL
import Glibc
import JSON
package import JobKit

/// What becomes of a row between reading and writing: its schema, lookups, `where`, `decide` and `map`.
package final class RowRules {
    /// Gives expressions the cells that they name, converted on demand.
    private final class Scope: FEELScope {
        private enum Place {
            case row, index, nowhere
            case constant(FEELValue)
            case cell(Int)
        }

        private static let reservedNames = Set(FEELFunction.builtinNames + ["item"])

        var row = Row()
        var index = 0
        /// The result of `decide`, once the row has one.
        var decided: FEELValue?
        var variables: FEELContext
        var view: (any ColumnView)?
        var isSecondReading = false
        var lookups: [Lookup] = []
        /// The layout as it was read, before the schema respelled its names.
        private var original = Layout.scalar
        private var places: [(name: String, place: Place)] = []

        init(_ variables: FEELContext) { self.variables = variables }

        func show(_ row: Row, original: Layout, index: Int) {
            if original !== self.original { places.removeAll(keepingCapacity: true) }
            (self.row, self.original, self.index) = (row, original, index)
        }

        func value(of name: String) -> FEELValue? {
            if let decided, name == RowDecision.variable { return decided }
            for lookup in lookups where lookup.name == name {
                if let match = lookup.value(isSecondReading: isSecondReading) { return match }
            }
            return switch places.first(where: { $0.name == name })?.place ?? find(name) {
            case .row where view != nil && row.layout.isObject:
                .context(FEELContext(zip(row.layout.names, row.cells.indices.map(cell))))
            case .row: row.feel
            case .index: .number(Decimal(Int64(index)))
            case .nowhere: nil
            case .constant(let value): value
            case .cell(let position): cell(position)
            }
        }

        private func cell(_ position: Int) -> FEELValue {
            guard let view, position < original.names.count else { return row.feel(position) }
            return view.value(row.feel(position), of: original.names[position], isSecondReading: isSecondReading)
        }

        /// What the author named comes first: a file cannot hide it with a column.
        private func find(_ name: String) -> Place {
            var place = Place.nowhere
            if name == "row" {
                place = .row
            } else if let value = variables[name] {
                place = .constant(value)
            } else if let cell = row.layout.names.firstIndex(of: name) ?? original.names.firstIndex(of: name) {
                place = .cell(cell)
            } else if name == "index" {
                place = .index
            } else if !Self.reservedNames.contains(name) {
                for form in [Layout.looseForm, Layout.joinedForm] {
                    let wanted = form(name)
                    let cells = original.names.indices.filter { form(original.names[$0]) == wanted }
                    if cells.count == 1 { place = .cell(cells[0]) }
                    if !cells.isEmpty { break }
                }
            }
            places.append((name, place))
            return place
        }
    }

    package let schema: RowSchema
    /// What the rows must fit after all other rules.
    package var type: RowType?
    /// For rows from a database.
    package var view: (any ColumnView)? {
        didSet {
            scope.view = view
            environment.localZone = view?.zone
        }
    }
    private let checks: [(field: Field, expression: FEELExpression)]
    private let condition: FEELExpression?
    private let mapping: FEELExpression?
    /// Whether `mapping` gives a list of rows.
    private let isFlat: Bool
    /// With `flatMap`: the rows that follow the one that `apply` has returned.
    private(set) var furtherRows: [Row] = []
    /// Like a decision, a lookup is spared for a row that `where` leaves out, unless `where` needs it.
    private var looksUpFirst = false
    private let decision: RowDecision?
    /// A row that `where` leaves out is not decided, unless `where` needs the result.
    private let decidesFirst: Bool
    private let scope: Scope
    private var environment: FEELEnvironment
    private var binding: RowSchema.Binding?
    /// The cell of each checked field.
    private var checkedCells: [Int] = []
    private let functions = AddedFunctions()
    private(set) var doubts: RowDoubts?
    private let typed = Row()
    private let mapped = Row()

    package init(_ with: JobArguments, zones: any TimeZoneRules, decision: RowDecision? = nil) throws {
        schema = try RowSchema(with)
        checks = schema.fields.compactMap { field in field.check.map { (field, $0) } }
        condition = try with.expression("where")
        mapping = try with.expression("map") ?? with.expression("flatMap") ?? with.expression("expression")
        isFlat = with["flatMap"] != nil
        guard !isFlat || with["map"] == nil else { throw JobFailure.invalid("Give 'map' or 'flatMap', not both") }
        self.decision = decision
        decidesFirst = condition?.variableNames.contains(RowDecision.variable) == true
        let variables = with["variables"]?.objectValue?.members ?? []
        scope = Scope(FEELContext(variables.map { ($0.key, FEELValue(json: $0.value)) }))
        environment = FEELEnvironment(nowEpochMilliseconds: Int64(time(nil)) * 1_000, timeZoneRules: zones)
    }

    package var lookups: [Lookup] { scope.lookups }

    /// An error that an expression has turned into a value for the last row, as `if` does.
    package var hiddenError: String? { doubts?.error }

    /// From now on, expressions that do not fit the rows give warnings.
    ///
    /// - Parameter countsRows: false if rows have no numbers, or are evaluated repeatedly.
    package func warn(in attempt: Attempt, countsRows: Bool = true) {
        doubts = RowDoubts(attempt)
        doubts?.countsRows = countsRows
        environment.findsDoubts = true
    }

    /// - Parameter lookup: has its rows.
    package func add(_ lookup: Lookup) throws {
        guard scope.variables[lookup.name] == nil else {
            throw JobFailure.invalid("\(quoted(lookup.name)) is both a lookup and a variable. Rename one")
        }
        try lookup.prepare(for: schema.usage)
        scope.lookups.append(lookup)
        looksUpFirst = looksUpFirst || decidesFirst || condition?.variableNames.contains(lookup.name) == true
    }

    /// Lets the expressions call the runner's `FunctionLibrary`. A variable hides a group of the same name.
    package func addFunctions(_ context: JobContext) throws {
        let expressions =
            checks.map(\.expression) + ([condition, mapping] + lookups.map(\.expression)).compactMap { $0 }
        let added = try functions.groups(for: expressions, beside: scope.variables, context)
        scope.variables = FEELContext(scope.variables.entries.map { ($0.key, $0.value) } + added)
    }

    /// The names that rows with these columns get, as far as that is known without any row.
    func columns(for input: [String]) -> [String] {
        let layout = (try? schema.bind(Layout(input)).output) ?? Layout(input)
        guard let mapping else {
            let results = decision?.columns ?? []
            return lookups.reduce(layout.names) { $1.names(after: $0) }.filter { !results.contains($0) } + results
        }
        // FEEL tolerates nulls, so a row of them shows the names. It sees no variables, and so calls no plug-in.
        let (blank, scope) = (Row(), Scope(FEELContext()))
        blank.layout = layout
        for _ in layout.names { blank.endCell(.null) }
        scope.show(blank, original: layout, index: 0)
        guard case .context(let context)? = try? mapping.evaluate(scope, environment: environment).value else {
            return []
        }
        return context.entries.map(\.key)
    }

    /// After a `RowFault`: throws if it was not the row's fault, because a function or a lookup has failed.
    package func checkFunctions() throws {
        try functions.check()
        for lookup in lookups { try lookup.checkStore() }
    }

    /// - Returns: a row that is valid until the next call; nil for one that `where` leaves out.
    package func apply(to input: Row, index: Int, _ warn: (String) -> Void) throws(RowFault) -> Row? {
        for lookup in lookups { lookup.reset() }
        if isFlat { furtherRows = [] }
        doubts?.beginRow()
        guard let row = try shape(input, index: index, warn) else { return nil }
        guard let type, !isFlat else { return row }
        return try type.check(row)
    }

    private func shape(_ input: Row, index: Int, _ warn: (String) -> Void) throws(RowFault) -> Row? {
        if let damage = input.damage { throw RowFault(damage, code: "BAD_CONTENT") }
        let row = schema.fields.isEmpty ? input : try convert(input)
        scope.show(row, original: input.layout, index: index)
        scope.decided = nil
        for (check, cell) in zip(checks, checkedCells) where row.cells[cell].kind != .null {
            guard case .boolean(true) = try evaluate(check.expression, warn) else {
                throw RowFault("\(quoted(check.field.name)) does not pass \(quoted(check.expression.source))")
            }
        }
        if looksUpFirst, try !lookUp(row, warn) { return nil }
        if let decision, decidesFirst { scope.decided = try decision.evaluate(scope, environment, warn) }
        if let condition, try !condition.holds(evaluate(condition, isCondition: true, warn)) { return nil }
        if !looksUpFirst, try !lookUp(row, warn) { return nil }
        if let decision, !decidesFirst { scope.decided = try decision.evaluate(scope, environment, warn) }
        guard let mapping else {
            let row = lookups.reduce(row) { $1.join(to: $0) }
            guard let decision, let result = scope.decided else { return row }
            decision.join(row, result, into: mapped)
            return mapped
        }
        if isFlat { return try flatten(evaluate(mapping, warn)) }
        mapped.set(feel: try evaluate(mapping, warn))
        return mapped
    }

    /// - Returns: false if the row is left out.
    private func lookUp(_ row: Row, _ warn: (String) -> Void) throws(RowFault) -> Bool {
        for lookup in lookups {
            var key: FEELValue?
            if let expression = lookup.expression { key = try evaluate(expression, warn) }
            guard try lookup.find(row, seenAs: view, computed: key) else { return false }
        }
        return true
    }

    /// Checks all rows before the first is written.
    private func flatten(_ value: FEELValue) throws(RowFault) -> Row? {
        if case .null = value { return nil }
        guard case .list(let items) = value else {
            throw RowFault("'flatMap' must give a list of rows, not a value of the type \(value.typeName)")
        }
        var rows: [Row] = []
        for item in items {
            mapped.set(feel: item)
            let checked = try type?.check(mapped)
            rows.append((checked ?? mapped).duplicate())
        }
        furtherRows = Array(rows.dropFirst())
        return rows.first
    }

    private func convert(_ input: Row) throws(RowFault) -> Row {
        guard input.layout.isObject else { throw RowFault("A row must be an object, not \(input.json.kindName)") }
        let binding = try bind(input.layout)
        typed.reset()
        typed.layout = binding.output
        for column in binding.fields.indices {
            if let position = binding.fields[column] {
                try schema.fields[position].convert(input[column], of: input.cells[column].kind, into: typed)
            } else {
                typed.add(input.cells[column].kind, input[column])
            }
        }
        for position in binding.missing { try schema.fields[position].addNull(to: typed) }
        return typed
    }

    private func bind(_ layout: Layout) throws(RowFault) -> RowSchema.Binding {
        if let binding, binding.input === layout { return binding }
        let new = try schema.bind(layout)
        (binding, checkedCells) = (new, checks.compactMap { new.output.names.firstIndex(of: $0.field.name) })
        return new
    }

    private func evaluate(
        _ expression: FEELExpression,
        isCondition: Bool = false,
        _ warn: (String) -> Void
    ) throws(RowFault) -> FEELValue {
        func mistakes(_ result: FEELResult) -> Int {
            // A search in a list of another type is no error.
            let errors = max(result.errorCount, result.doubts.count { $0.kind == .typeMismatch })
            return errors + (isCondition && (try? expression.holds(result.value)) == nil ? 1 : 0)
        }
        var result = try expression.result(onRow: scope, environment)
        if mistakes(result) > 0, ([view] + lookups.map(\.view)).contains(where: { $0?.hasSecondReading == true }) {
            scope.isSecondReading = true
            defer { scope.isSecondReading = false }
            let second = try expression.result(onRow: scope, environment)
            if mistakes(second) < mistakes(result) { result = second }
        }
        let value = try result.rowValue(warn)
        doubts?.add(result, of: expression, row: scope.index)
        return value
    }
}
