import JobKit

/// Notices that the source's columns have changed.
enum SchemaDrift {
    /// What is remembered of a table.
    struct Schema: Codable, Equatable {
        /// The types of the source columns that are copied.
        var types: [String: String] = [:]
        var keys: Sides<[String]>
        /// In the order of `Endpoint.columns`.
        var columns: Sides<[String]>

        init(_ table: TablePair) {
            let ends = table.ends
            for column in ends.source.key + ends.source.columns { types[column.name] = column.description.type }
            // With another expression it is another key.
            let targetKey = ends.target.key.map { column in
                let mapped = table.definition.map.first { ends.target.table.column($0.name) == column.description }
                return column.name + (mapped.map { " = " + $0.value } ?? "")
            }
            keys = Sides(source: ends.source.key.names, target: targetKey)
            columns = Sides(source: ends.source.columns.names, target: ends.target.columns.names)
        }
    }

    /// - Parameter stored: by table; nil accepts every change that the target can take.
    static func check(_ tables: [TablePair], stored: [String: Schema]?, _ definition: Definition) throws {
        guard definition.drift == .fail else { return }
        var lines: [String] = []
        for table in tables {
            let name = table.definition.names.source
            lines += table.unmapped.map { "+ \(name).\($0.name) \($0.type): the target has no such column" }
            for (column, type) in (stored?[table.id]?.types ?? [:]).sorted(by: { $0.key < $1.key }) {
                switch table.ends.source.table.columns.first(where: { $0.name == column })?.type {
                case nil where table.definition.columns.isEmpty: lines.append("- \(name).\(column) \(type): dropped")
                case let new? where new != type: lines.append("~ \(name).\(column) \(new): was \(type)")
                default: break
                }
            }
        }
        guard !lines.isEmpty else { return }
        let advice =
            "Add new columns to the target, list the wanted ones in 'columns', or set 'drift'. "
            + "Accept other changes with 'thalweg syncs retry --all'"
        let text = (["The source's columns differ:"] + lines.prefix(50) + [advice]).joined(separator: "\n")
        throw JobFailure("SCHEMA_DRIFT", text, isFinal: true)
    }

    /// Gives the target the columns that it lacks. They are nullable.
    static func addColumns(of table: TablePair, in session: any DatabaseSession) throws {
        let target = table.ends.target.table.name
        let add: SQL = session.dialect == .sqlServer ? "add" : "add column"
        for column in table.unmapped {
            let type = type(for: column, from: table.ends.source.dialect, in: session.dialect)
            do {
                try session.altering {
                    try session.execute("alter table \(target) \(add) \(name: column.name) \(type)")
                }
            } catch let error as DatabaseError where error.kind == .statement {
                // Another job may have been faster.
                guard try session.describe(target)?.column(column.name) != nil else { throw error }
            }
            session.attempt.note("Added the column \(quoted(column.name)) to \(quoted(target.description)).")
        }
    }

    /// A type that holds every value of the column. The source's own text is not trusted as SQL.
    private static func type(for column: ColumnDescription, from source: Dialect, in dialect: Dialect) -> SQL {
        let choices: (postgres: SQL, sqlite: SQL, mysql: SQL, other: SQL)
        switch column.kind {
        case .boolean: choices = ("boolean", "boolean", "boolean", "smallint")
        case .integer: choices = ("bigint", "integer", "bigint", "bigint")
        case .decimal: choices = ("numeric", "text", "decimal(65,30)", "decimal(38,10)")
        case .float: choices = ("double precision", "real", "double", "double precision")
        case .blob: choices = ("bytea", "blob", "longblob", "varbinary(max)")
        case .date where source != .sqlite: choices = ("date", "date", "date", "date")
        case .timestamp where source != .sqlite: choices = ("timestamp", "timestamp", "datetime(6)", "datetime2")
        case .zonedTimestamp where source != .sqlite:
            choices = ("timestamptz", "timestamp", "datetime(6)", "datetimeoffset")
        case .json where dialect == .postgres: return "jsonb"
        default: return dialect.textType
        }
        return switch dialect {
        case .postgres: choices.postgres
        case .sqlite: choices.sqlite
        case .mysql: choices.mysql
        case .sqlServer, .standard: choices.other
        }
    }
}
