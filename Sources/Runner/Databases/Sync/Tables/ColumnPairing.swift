import JobKit

/// Works out which columns of a table are read, which are written, and where each value comes from.
struct ColumnPairing {
    private typealias Computed = (column: ColumnDescription, expression: RowExpression)

    let ends: Sides<Endpoint>
    let filter: RowExpression?
    let follows: [Parent.Reference]
    /// Without the target's key.
    let pairs: [Sides<ColumnDescription>]
    /// Source columns that should be copied, but that the target lacks.
    let unmapped: [ColumnDescription]
    private let computed: [Computed]
    /// The source column of each column of the target's key; nil if it is computed or generated.
    private let keyOrigins: [ColumnDescription?]

    var hasComputedKey: Bool { ends.target.key.contains { expression(for: $0) != nil } }

    init(_ definition: Definition.Table, of sync: Definition, _ sessions: Sessions) throws {
        let source = try sessions.source.existingTable(TableName(definition.names.source))
        let target = try sessions.target.existingTable(TableName(definition.names.target))
        let (sourceKey, context) = (try source.keyColumns(definition.key), sync.databases.source.context)
        let dialect = sessions.source.dialect
        let filter = try definition.filter.map { try RowExpression($0, on: source, in: dialect, context) }
        let computed: [Computed] = try definition.map.map {
            (try target.existingColumn($0.name), try RowExpression($0.value, on: source, in: dialect, context))
        }
        var pairs = try definition.columns.map {
            Sides(source: try source.existingColumn($0.source), target: try target.existingColumn($0.target))
        }
        var unmapped: [ColumnDescription] = []
        for column in source.columns where definition.columns.isEmpty {
            if let other = target.column(column.name) {
                let isComputed = other.isComputed || sync.isTwoWay && column.isComputed
                if !isComputed { pairs.append(Sides(source: column, target: other)) }
            } else if !sourceKey.contains(column) {
                unmapped.append(column)
            }
        }
        let key = try Self.targetKey(definition, target, sourceKey, pairs, computed)
        let (targetKey, filled) = (key.map(\.column), computed.map(\.column))
        for (column, expression) in computed { expression.isKey = sync.deletes && targetKey.contains(column) }
        pairs.removeAll { targetKey.contains($0.target) || filled.contains($0.target) }
        let follows = try definition.follows.map { try Parent.Reference($0, in: source) }
        let expressions = computed.map(\.expression) + [filter].compactMap { $0 }
        let inputs = expressions.flatMap(\.inputs) + follows.flatMap(\.columns)
        let paired = pairs.map(\.source)
        let extras = source.columns.filter { inputs.contains($0) && !sourceKey.contains($0) && !paired.contains($0) }
        func end(_ side: Side, _ table: TableDescription, _ key: [ColumnDescription], _ others: [ColumnDescription])
            -> Endpoint
        {
            let dialect = sessions[side].dialect
            let columns = (pairs.map { $0[side] } + others).map { Column($0, dialect) }
            return Endpoint(table: table, dialect: dialect, key: key.map { Column($0, dialect) }, columns: columns)
        }
        ends = Sides(
            source: end(.source, source, sourceKey, extras),
            target: end(.target, target, targetKey, filled.filter { !targetKey.contains($0) })
        )
        (self.filter, self.pairs, self.computed, keyOrigins) = (filter, pairs, computed, key.map(\.origin))
        self.follows = follows
        self.unmapped = unmapped.filter { !inputs.contains($0) }
    }

    private static func targetKey(
        _ definition: Definition.Table,
        _ target: TableDescription,
        _ sourceKey: [ColumnDescription],
        _ pairs: [Sides<ColumnDescription>],
        _ computed: [Computed]
    ) throws -> [(column: ColumnDescription, origin: ColumnDescription?)] {
        if let generated = try definition.generatedKey.map(target.existingColumn) {
            guard !computed.contains(where: { $0.column == generated }) else {
                throw JobFailure.invalid("'map' cannot fill the 'generatedKey' \(quoted(generated.name))")
            }
            return [(generated, nil)]
        }
        func partner(of column: ColumnDescription) -> ColumnDescription? {
            pairs.first { $0.source == column }?.target ?? target.column(column.name)
        }
        let isComputed = computed.contains { target.primaryKey.contains($0.column.name) }
        let key =
            try isComputed
            ? target.keyColumns(nil) : sourceKey.map { try partner(of: $0) ?? target.existingColumn($0.name) }
        return try key.map { column in
            let expression = computed.first { $0.column == column }?.expression
            let origin = expression == nil ? sourceKey.first { partner(of: $0) == column } : nil
            // Otherwise a row would need another key when it changes.
            guard origin != nil || expression?.inputs.allSatisfy(sourceKey.contains) == true else {
                throw JobFailure.invalid(
                    "The target's key column \(quoted(column.name)) may depend only on the source's key. "
                        + "Correct 'map', or name the columns that it needs in 'key'"
                )
            }
            return (column, origin)
        }
    }

    private func expression(for column: Column) -> RowExpression? {
        computed.first { $0.column == column.description }?.expression
    }

    /// Where the inputs of an expression are among the source's key and other columns.
    func places(of expression: RowExpression) -> [Int] {
        let names = ends.source.key.names + ends.source.columns.names
        return expression.inputs.compactMap { names.firstIndex(of: $0.name) }
    }

    func translations(zeroDatesAsNull: Bool) -> Sides<(key: Translation, row: Translation)> {
        func origin(of column: Column, else place: Int?) -> Translation.Origin? {
            expression(for: column).map { .expression($0, places: places(of: $0)) } ?? place.map { .column($0) }
        }
        func translation(from side: Side, _ origins: [Translation.Origin?], to outputs: [Column]) -> Translation {
            Translation(from: ends[side], origins.compactMap { $0 }, to: outputs, zeroDatesAsNull: zeroDatesAsNull)
        }
        let (source, target) = (ends.source, ends.target)
        let key = zip(target.key, keyOrigins).map { column, from in
            origin(of: column, else: source.key.firstIndex { $0.description == from })
        }
        let row = target.columns.enumerated().map { origin(of: $1, else: source.key.count + $0) }
        let keyBack = target.key.indices.map { Translation.Origin.column($0) }
        let rowBack = pairs.indices.map { Translation.Origin.column(target.key.count + $0) }
        return Sides(
            source: (
                translation(from: .source, key, to: target.key), translation(from: .source, row, to: target.columns)
            ),
            target: (
                translation(from: .target, keyBack, to: source.key),
                translation(from: .target, rowBack, to: source.columns)
            )
        )
    }
}
