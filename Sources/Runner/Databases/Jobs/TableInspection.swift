package import JSON
package import JobKit

/// What the editor shows of a database: its tables, and one table's columns or else a statement that creates it.
package struct TableInspection {
    private static let tableLimit = 5_000

    private var tables: [String] = []
    private var table: TableDescription?
    private var statement: String?

    /// Blocks.
    ///
    /// - Parameter with: `connection`, `table`, and for a missing table its `columns`, each `{name, type, isKey}`.
    package init(_ with: JobArguments, _ context: JobContext) throws {
        let name = try with.text("table").map { TableName($0) }
        var dialect = Dialect.sqlite
        do {
            let session = try Database(in: with, context).copyingRows.open()
            dialect = session.dialect
            tables = try session.rows(dialect.tableNames + " order by 1 " + dialect.limit(Self.tableLimit))
                .compactMap { $0[0].text }.filter { !$0.lowercased().hasPrefix("thalweg_") }
            table = try name.flatMap(session.describe)
        } catch let failure as JobFailure where failure.code == "NOT_FOUND" {
            // The first job would create this SQLite file.
        }
        let columns = (with["columns"]?.arrayValue ?? []).compactMap(\.objectValue)
        if let name, table == nil, !columns.isEmpty { statement = try dialect.creation(of: name, columns) }
    }

    package var json: JSONValue {
        let columns = table?.columns.filter { !$0.isComputed }.map { column in
            JSONValue(members: [
                "name": .string(column.name), "type": .string(column.type), "kind": .string("\(column.kind)"),
                "isRequired": .bool(!column.isNullable && !column.hasDefault), "hasDefault": .bool(column.hasDefault),
            ])
        }
        return JSONValue(members: [
            "tables": .array(tables.map { .string($0) }), "columns": columns.map { .array($0) } ?? .null,
            "primaryKey": .array((table?.primaryKey ?? []).map { .string($0) }),
            "statement": statement.map { .string($0) } ?? .null,
        ])
    }
}

extension Dialect {
    /// A query for the tables and views that the user sees, named as a step names them.
    fileprivate var tableNames: SQL {
        switch self {
        case .postgres:
            """
            select case when pg_table_is_visible(c.oid) then c.relname::text else n.nspname || '.' || c.relname end \
            from pg_class c join pg_namespace n on n.oid = c.relnamespace \
            where c.relkind in ('r', 'p', 'v', 'm', 'f') and not c.relispartition and n.nspname !~ '^pg_' \
            and n.nspname <> 'information_schema' and c.relname !~ '^thalweg_' \
            and has_any_column_privilege(c.oid, 'select, insert')
            """
        case .sqlite:
            "select name from sqlite_master where type in ('table', 'view') and substr(name, 1, 7) <> 'sqlite_'"
        case .mysql: "select table_name from information_schema.tables where table_schema = database()"
        case .sqlServer: "select table_schema + '.' + table_name from information_schema.tables"
        case .standard: "select table_schema || '.' || table_name from information_schema.tables"
        }
    }

    /// It does nothing if the table exists, where the dialect can say so.
    fileprivate func creation(of table: TableName, _ columns: [JSONObject]) throws -> String {
        var (lines, key) = ([SQL](), [String]())
        for column in columns {
            let (name, isKey) = (column["name"]?.stringValue ?? "", column["isKey"] == .bool(true))
            let type = columnType(for: column["type"]?.stringValue ?? "", isKey: isKey)
            lines.append("\(name: name) \(type)\(raw: isKey ? " not null" : "")")
            if isKey { key.append(name) }
        }
        if !key.isEmpty { lines.append("primary key (\(names: key))") }
        let name: SQL = "\(table)"
        var start: SQL = self == .sqlServer || self == .standard ? "create table" : "create table if not exists"
        if self == .sqlServer {
            let literal = try name.rendered(in: self).0.replacing("'", with: "''")
            start = "if object_id(N'\(raw: literal)') is null \(start)"
        }
        let statement: SQL = "\(start) \(name) (\n  \(SQL(joining: lines, with: ",\n  "))\n)"
        return try statement.rendered(in: self).0
    }

    /// - Parameter type: that of a schema's field.
    private func columnType(for type: String, isKey: Bool) -> SQL {
        switch (type, self) {
        case ("integer", .sqlite): "int"
        case ("integer", _): "bigint"
        case ("number", .postgres), ("number", .sqlite): "numeric"
        case ("number", _): "decimal(38, 10)"
        case ("boolean", .sqlServer): "bit"
        case ("boolean", _): "boolean"
        case ("date", _): "date"
        case ("time", .mysql): "time(6)"
        case ("time", _): "time"
        case ("datetime", .mysql): "datetime(6)"
        case ("datetime", .sqlServer): "datetime2"
        case ("datetime", _): "timestamp"
        case ("any", .postgres), ("list", .postgres): "jsonb"
        default: isKey ? keyType(length: 190) : textType
        }
    }
}
