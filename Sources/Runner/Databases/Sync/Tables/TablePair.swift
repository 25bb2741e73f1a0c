import JobKit

/// A source table and its target, with the definition's names resolved to their columns.
struct TablePair {
    /// A column that holds keys of a table whose sides number their rows differently.
    struct Reference {
        let place: Int
        let parentID: String
        let parentKey: Sides<[Column]>
    }

    let definition: Definition.Table
    let ends: Sides<Endpoint>
    /// Source columns that should be copied, but that the target lacks.
    let unmapped: [ColumnDescription]
    /// Whether `Links` says which rows belong together. Otherwise those with equal keys do.
    let isLinked: Bool
    /// From each side to the other. Only a two-way sync uses those from the target.
    let translations: Sides<(key: Translation, row: Translation)>
    /// The argument `where`, and the places of its inputs.
    let filter: (expression: RowExpression, places: [Int])?
    private let follows: [Parent.Reference]
    /// The tables of `follows`.
    private(set) var parents: [Parent] = []
    /// How many of `Endpoint.columns` are paired.
    private let pairedCount: Int
    /// The foreign keys of each side that may refer to rows which are written later.
    var late = Sides<[LateReference]>(source: [], target: [])
    /// Places in `Endpoint.columns`.
    private(set) var match: [Int] = []
    private(set) var references: [Reference] = []
    private(set) var watermark: Column?

    var id: String { definition.id }
    var hasOwnKeys: Bool { definition.generatedKey != nil }

    var hasLateReferences: Bool { !late.source.isEmpty || !late.target.isEmpty }

    /// In the order in which they are written.
    static func all(of definition: Definition, in sessions: Sessions) throws -> [TablePair] {
        let pairs = try definition.tables.map { try TablePair($0, of: definition, sessions) }
        let resolved = try pairs.map { try $0.withReferences(among: pairs).withParents(among: pairs) }
        return TableOrder(resolved, writing: definition.writtenSides).tables
    }

    private init(_ definition: Definition.Table, of sync: Definition, _ sessions: Sessions) throws {
        let pairing = try ColumnPairing(definition, of: sync, sessions)
        let (ends, isTwoWay) = (pairing.ends, sync.isTwoWay)
        (self.definition, self.ends, unmapped) = (definition, ends, pairing.unmapped)
        (translations, pairedCount) = (pairing.translations(zeroDatesAsNull: sync.zeroDatesAsNull), pairing.pairs.count)
        filter = pairing.filter.map { ($0, pairing.places(of: $0)) }
        follows = pairing.follows
        let keysSurvive = zip(ends.source.key, ends.target.key).allSatisfy { $0.survivesCopy(to: $1) }
        isLinked = isTwoWay || definition.generatedKey != nil || !keysSurvive || pairing.hasComputedKey
        let source = ends.source.table
        match = try definition.match.map { name in
            // A column that `map` fills has only the target's name.
            let mapped = ends.target.columns[pairedCount...].firstIndex {
                $0.name == ends.target.table.column(name)?.name
            }
            return try mapped ?? place(of: name)
        }
        watermark = try definition.watermark.map { Column(try source.existingColumn($0), sessions.source.dialect) }
        if isTwoWay, let watermark { _ = try place(of: watermark.name) }
        guard hasOwnKeys else { return }
        for side in isTwoWay ? Side.allCases : [.target] {
            let end = ends[side]
            guard end.key.count == 1, end.key[0].description.hasDefault, !end.columns.isEmpty else {
                throw JobFailure.invalid(
                    "With 'generatedKey', the \(side) table \(quoted(definition.names[side])) needs a key of one "
                        + "column that the database fills, and another column to copy"
                )
            }
        }
    }

    /// Where a source column is among those that are copied.
    func place(of name: String) throws -> Int {
        let column = try ends.source.table.existingColumn(name)
        guard let place = ends.source.columns[..<pairedCount].firstIndex(where: { $0.name == column.name }) else {
            throw JobFailure.invalid("The column \(quoted(name)) must be one of those that are copied, and not the key")
        }
        return place
    }

    /// - Parameter children: the tables that have led here.
    private func withParents(among pairs: [TablePair], children: [String] = []) throws -> TablePair {
        guard !children.contains(id) else {
            throw JobFailure.invalid("\(quoted(id)) follows itself, perhaps through other tables. Correct 'follows'")
        }
        var pair = self
        for reference in follows {
            guard let parent = pairs.first(where: { $0.definition.names.source == reference.table }) else {
                throw JobFailure.invalid(
                    "'follows' names \(quoted(reference.table)), which is not a source table of this sync. "
                        + "Add it to 'tables'"
                )
            }
            let resolved = try parent.withParents(among: pairs, children: children + [id])
            pair.parents.append(try Parent(reference, from: ends.source, to: resolved))
        }
        return pair
    }

    private func withReferences(among pairs: [TablePair]) throws -> TablePair {
        var referenced = try definition.references.map { column, table in
            guard let parent = pairs.first(where: { $0.definition.names.source == table && $0.hasOwnKeys }),
                parent.ends.source.key.count == 1
            else {
                throw JobFailure.invalid(
                    "'references' names \(quoted(table)), which is not a source table of this sync with a "
                        + "'generatedKey' and a key of one column"
                )
            }
            return (column: column, parent: parent)
        }
        for foreign in ends.source.table.foreignKeys where foreign.columns.count == 1 {
            let column = foreign.columns[0]
            guard let parent = pairs.first(where: { $0.hasOwnKeys && $0.ends.source.table.name.isParent(in: foreign) }),
                parent.ends.source.key.names
                    == foreign.parentColumns.map({ parent.ends.source.table.column($0)?.name }),
                (ends.source.columns.names[..<pairedCount] + (hasOwnKeys ? [] : ends.source.key.names)).contains(column)
            else { continue }
            referenced.append((column, parent))
        }
        var pair = self
        for (column, parent) in referenced {
            guard hasOwnKeys || !ends.source.key.names.contains(column) else {
                throw JobFailure.invalid(
                    "The key of \(quoted(id)) refers to \(quoted(parent.id)), whose keys differ between the sides. "
                        + "Give this table a 'generatedKey' too"
                )
            }
            let place = try place(of: column)
            guard !pair.references.contains(where: { $0.place == place }) else { continue }
            let key = Sides(source: parent.ends.source.key, target: parent.ends.target.key)
            pair.references.append(Reference(place: place, parentID: parent.id, parentKey: key))
        }
        return pair
    }

    /// Reading in the order of a key that is empty or repeated would skip rows.
    func checkKeys(in session: any DatabaseSession) throws {
        let (table, key) = (ends.source.table, ends.source.key)
        let names = key.names.joined(separator: ", ")
        func refuse(_ problem: String, if query: SQL) throws {
            let first: SQL = "order by \(names: key.names) \(session.dialect.limit(1))"
            guard let row = try session.rows("select \(names: key.names) from \(table.name) \(query) \(first)").first
            else { return }
            throw JobFailure.invalid(
                "The key (\(names)) of \(quoted(definition.names.source)) is \(problem): \(quoted(key.key(row).text)). "
                    + "Correct the rows, or choose another key"
            )
        }
        for column in key where column.description.isNullable {
            try refuse("empty in a row", if: "where \(name: column.name) is null")
        }
        guard !table.uniqueKeys.contains(where: { $0.allSatisfy(key.names.contains) }) else { return }
        try refuse("not unique", if: "group by \(names: key.names) having count(*) > 1")
    }
}

extension TableDescription {
    /// The named columns, or else the primary key.
    func keyColumns(_ names: [String]?) throws -> [ColumnDescription] {
        let key = try (names ?? primaryKey).map(existingColumn)
        guard (1...16).contains(key.count), Set(key.map(\.name)).count == key.count else {
            throw JobFailure.invalid(
                "The table \(quoted(name.description)) needs a key. Set 'key' to 1 to 16 columns that identify a row"
            )
        }
        return key
    }
}

extension TableName {
    func isParent(in foreign: TableDescription.ForeignKey) -> Bool {
        let schemas = [schema, foreign.parent.schema].compactMap { $0 }
        return name.lowercased() == foreign.parent.name.lowercased() && schemas.first == schemas.last
    }
}
