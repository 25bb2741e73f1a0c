/// The statements that create a change table and its triggers.
///
/// A trigger must never fail the application's write. If the key no longer fits the change table, because a column has
/// been widened, renamed or dropped, it records a gap instead. SQLite has no sizes, and rewrites triggers itself.
extension ChangeLog {
    func trigger(_ event: String) -> TableName {
        TableName(schema: dialect == .postgres ? nil : table.schema, name: "\(table.name)_\(event)")
    }

    var dropTriggers: [SQL] {
        guard dialect != .postgres else { return ["drop function if exists \(table)() cascade"] }
        return Operation.allCases.map { "drop trigger if exists \(trigger($0.rawValue))" }
    }

    func createTable(_ watched: TableName, _ key: [Column]) -> SQL {
        let common: SQL = "thalweg_operation varchar(6), thalweg_batch varchar(40)"
        switch dialect {
        case .postgres:
            let columns = key.map { column -> SQL in "\(name: column.name) \(raw: column.description.type)" }
            return "create table \(table) (thalweg_sequence bigserial primary key, \(common), \(SQL(joining: columns)))"
        case .mysql:
            return """
                create table \(table) (thalweg_sequence bigint auto_increment primary key, \(common)) engine = InnoDB \
                select \(names: key.names) from \(watched) where false
                """
        default:
            let sequence: SQL = "thalweg_sequence integer primary key autoincrement"
            return "create table \(table) (\(sequence), \(common), \(names: key.names))"
        }
    }

    /// - Parameters:
    ///   - row: `old` or `new`, or the alias of a table in `source`.
    ///   - source: the rest of a query. In MariaDB, any query would lock the log's counter for the whole statement.
    private func record(_ operation: SQL, _ row: String, _ key: [String], _ source: SQL? = nil) -> SQL {
        // SQLite allows no schema inside a trigger.
        let log = dialect == .sqlite ? TableName(name: table.name) : table
        let values = SQL(joining: [operation] + key.map { "\(raw: row).\(name: $0)" })
        let rows: SQL = source.map { "select \(values) \($0)" } ?? "values (\(values))"
        return "insert into \(log) (thalweg_operation, \(names: key)) \(rows);"
    }

    /// The statements of a row trigger. A changed key is a delete and an insert.
    private func body(_ operation: Operation, _ key: [String]) -> SQL {
        let (old, new) = dialect == .postgres ? ("thalweg_old", "thalweg_new") : ("old", "new")
        guard operation == .update else {
            return record("'\(raw: operation.rawValue)'", operation == .insert ? new : old, key)
        }
        let comparisons = key.map { column -> SQL in
            switch dialect {
            case .postgres: "thalweg_old.\(name: column)::text is distinct from thalweg_new.\(name: column)::text"
            case .mysql: "not (cast(old.\(name: column) as binary) <=> cast(new.\(name: column) as binary))"
            default: "old.\(name: column) is not new.\(name: column) collate binary"
            }
        }
        let isMoved = SQL(joining: comparisons, with: " or ")
        let delete: SQL =
            dialect == .sqlite
            ? record("'delete'", old, key, "where \(isMoved)")
            : "if \(isMoved) then \(record("'delete'", old, key)) end if;"
        return "\(delete) \(record("case when \(isMoved) then 'insert' else 'update' end", new, key))"
    }

    /// MariaDB's key columns cannot be null, and get their types' defaults.
    var recordGap: SQL {
        let insert: SQL = dialect == .mysql ? "insert ignore" : "insert"
        return "\(insert) into \(table) (thalweg_operation) values ('\(raw: Self.gap)')"
    }

    func createTriggers(on watched: TableName, _ key: [String], notifies: Bool) -> [SQL] {
        guard dialect == .postgres else { return rowTriggers(watched, key).map { "create \($0)" } }
        let events = Operation.allCases.map { ($0.rawValue, "after", "row") } + [("truncate", "before", "statement")]
        let triggers = events.map { event, time, unit -> SQL in
            """
            create trigger \(trigger(event)) \(raw: time) \(raw: event) on \(watched) \
            for each \(raw: unit) execute function \(table)()
            """
        }
        let function: SQL = "create \(function(watched, key, notifies: notifies))"
        return [function, "revoke all on function \(table)() from public"] + triggers
    }

    func replaceTriggers(on watched: TableName, _ key: [String], notifies: Bool) -> [SQL] {
        let parts = dialect == .postgres ? [function(watched, key, notifies: notifies)] : rowTriggers(watched, key)
        return parts.map { "create or replace \($0)" }
    }

    private func rowTriggers(_ watched: TableName, _ key: [String]) -> [SQL] {
        // An unknown column, and the ways in which a value does not fit.
        let errors: SQL = "1054, 1048, 1264, 1265, 1292, 1366, 1406, 4078"
        let handler: SQL = dialect == .mysql ? "declare exit handler for \(errors) \(recordGap);" : ""
        return Operation.allCases.map {
            """
            trigger \(trigger($0.rawValue)) after \(raw: $0.rawValue) on \(watched) \
            for each row begin \(handler) \(body($0, key)) end
            """
        }
    }

    /// It runs as its owner, so the table's writers need no privilege on the log. For a row, the block that may fail
    /// writes nothing, or each row would use up a transaction id.
    private func function(_ watched: TableName, _ key: [String], notifies: Bool) -> SQL {
        // No name can contain a quote that is chosen at random.
        let quote = SQL(raw: "$q\(UInt64.random(in: 0 ... .max))$")
        func copy(_ row: SQL) -> SQL {
            SQL(joining: key.map { "thalweg_\(row).\(name: $0) := \(row).\(name: $0);" }, with: " ")
        }
        let branches = Operation.allCases.map { operation -> SQL in
            "when '\(raw: operation.rawValue.uppercased())' then \(body(operation, key))"
        }
        let notify: SQL = notifies ? "notify \(name: table.name);" : ""
        return """
            function \(table)() returns trigger language plpgsql security definer \
            set search_path = pg_catalog, pg_temp as \(quote)
            declare thalweg_old \(table)%rowtype; thalweg_new \(table)%rowtype; thalweg_event text := tg_op;
            begin
            begin
            if tg_op in ('UPDATE', 'DELETE') then \(copy("old")) end if;
            if tg_op in ('UPDATE', 'INSERT') then \(copy("new")) end if;
            if tg_op = 'TRUNCATE' then \(record("'delete'", "t", key, "from \(watched) t")) end if;
            exception when others then thalweg_event := null;
            end;
            case thalweg_event \(SQL(joining: branches, with: " "))
            when 'TRUNCATE' then null; else \(recordGap); end case;
            \(notify) return null;
            end \(quote)
            """
    }
}
