/// Two rows that belong together.
struct Link: Codable, Equatable {
    let table: String
    let keys: Sides<Key>
    /// Of both rows when they were last in step. Only a two-way sync has them.
    var hashes = Sides(source: "", target: "")
}

/// The cross-reference table in the target.
struct Links {
    static let table = TableName(name: "thalweg_sync_link")
    private static let columns = ["name", "table_name", "source_key", "target_key", "source_hash", "target_hash"]

    private let name: SQLValue
    private let exist: Bool

    /// - Parameter exist: false in a dry run before the first real one.
    init(_ definition: Definition, exist: Bool = true) { (name, self.exist) = (.text(definition.name), exist) }

    static func create(in session: any DatabaseSession) throws {
        let type = session.dialect.keyType
        try session.ensureTable(
            table,
            columns: """
                name \(type(Definition.nameLimit)) not null, table_name \(type(Definition.tableNameLimit)) not null, \
                source_key \(type(Key.lengthLimit)) not null, target_key \(type(Key.lengthLimit)) not null, \
                source_hash varchar(32), target_hash varchar(32), \
                primary key (name, table_name, source_key), unique (name, table_name, target_key)
                """
        )
    }

    func find(_ keys: [Key], of side: Side, table: String, in session: any DatabaseSession) throws -> [Key: Link] {
        var links: [Key: Link] = [:]
        for chunk in keys.chunks(of: 1_000) {
            for link in try select(table, Self.has(chunk, side), session) { links[link.keys[side]] = link }
        }
        return links
    }

    func scan(after last: Key?, limit: Int, table: String, in session: any DatabaseSession) throws -> [Link] {
        let after = SQLValue.text(last?.text ?? "")
        return try select(table, "source_key > \(after) order by source_key \(session.dialect.limit(limit))", session)
    }

    /// Replaces the earlier links of both rows. All are of one table.
    func put(_ links: [Link], in session: any DatabaseSession) throws {
        try drop(links, in: session)
        for chunk in links.chunks(of: 300) {
            let rows = chunk.map { link -> SQL in
                let texts = [
                    link.table, link.keys.source.text, link.keys.target.text, link.hashes.source, link.hashes.target,
                ]
                return "(\(name), \(values: texts.map { .text($0) }))"
            }
            try session.execute("insert into \(Self.table) (\(names: Self.columns)) values \(SQL(joining: rows))")
        }
    }

    func drop(_ links: [Link], in session: any DatabaseSession) throws {
        for chunk in links.chunks(of: 1_000) {
            for side in Side.allCases {
                let condition = Self.has(chunk.map { $0.keys[side] }, side)
                try session.execute("delete from \(Self.table) where \(scope(chunk[0].table)) and \(condition)")
            }
        }
    }

    private func scope(_ table: String) -> SQL { "name = \(name) and table_name = \(.text(table))" }

    private static func has(_ keys: [Key], _ side: Side) -> SQL {
        "\(name: side.rawValue + "_key") in (\(values: keys.map { .text($0.text) }))"
    }

    private func select(_ table: String, _ rest: SQL, _ session: any DatabaseSession) throws -> [Link] {
        guard exist else { return [] }
        let columns = Array(Self.columns.dropFirst(2))
        let rows = try session.rows("select \(names: columns) from \(Self.table) where \(scope(table)) and \(rest)")
        return rows.map { row in
            let texts = row.map { $0.text ?? "" }
            let keys = Sides(source: Key(text: texts[0]), target: Key(text: texts[1]))
            return Link(table: table, keys: keys, hashes: Sides(source: texts[2], target: texts[3]))
        }
    }
}
