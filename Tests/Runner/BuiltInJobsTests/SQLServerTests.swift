import JobKit
import Testing

@testable import Databases

/// The statements for SQL Server, as its documentation demands them. They have not run against a server.
struct SQLServerTests {
    private final class Recorder: DatabaseSession, RowCursor {
        let dialect = Dialect.sqlServer
        let product = "Microsoft SQL Server 16.00"
        let zone = ConnectionZone.utc
        let attempt = Attempt(jobKey: "1", number: 1, idempotencyKey: "1", leaseEnd: .max)
        let columns: [String] = []
        var statements: [String] = []
        var values: [SQLValue] = []

        func execute(_ sql: SQL) throws -> Int {
            let (text, bound) = try sql.adapted(to: dialect).rendered(in: dialect)
            statements.append(text)
            values += bound
            return 0
        }

        func query(_ sql: SQL) throws -> any RowCursor {
            _ = try execute(sql)
            return self
        }

        func stream(_ sql: SQL) throws -> any RowCursor { try query(sql) }
        func next() -> [SQLValue]? { nil }
        func describe(_ table: TableName) -> TableDescription? { nil }
        func begin(_ mode: TransactionMode) {}
        func commit() {}
        func rollback() {}
    }

    private let session = Recorder()
    private let table: TableDescription

    init() {
        let facts: [(String, ColumnDescription.Kind, String, isIdentity: Int64, isComputed: Int64)] = [
            ("id", .integer, "int", 1, 0), ("code", .text, "nvarchar", 0, 0), ("day", .date, "date", 0, 0),
            ("at", .timestamp, "datetime", 0, 0), ("scan", .blob, "varbinary", 0, 0),
            ("total", .decimal, "decimal", 0, 1), ("version", .blob, "timestamp", 0, 0),
        ]
        let columns = facts.map { name, kind, type, isIdentity, isComputed in
            var column = ColumnDescription(name: name, kind: kind, type: type, isNullable: true, hasDefault: false)
            let flags: [SQLValue] = [isIdentity, isComputed, 3, 8, 0].map { .integer($0) }
            column.addFacts(ofSQLServer: [.text(name), .text(type)] + flags)
            return column
        }
        table = TableDescription(name: TableName(schema: "dbo", name: "item"), columns: columns, zone: .utc)
    }

    @Test func `computed and rowversion columns are not written`() {
        #expect(table.columns.filter(\.isComputed).map(\.name) == ["total", "version"])
    }

    @Test func `an identity is inserted with IDENTITY_INSERT, and never updated`() throws {
        try TableWriter(table, columns: ["id", "code", "scan"], key: ["code"])
            .write([[.integer(7), .text("a"), .null]], in: session)
        let expected = """
            set identity_insert [dbo].[item] on; merge into [dbo].[item] with (holdlock) as t \
            using (values (?, ?, cast(null as [varbinary]))) as s ([id],[code],[scan]) on t.[code] = s.[code] \
            when matched then update set [scan] = s.[scan] \
            when not matched then insert ([id],[code],[scan]) values (s.[id], s.[code], s.[scan]); \
            set identity_insert [dbo].[item] off
            """
        #expect(session.statements == [expected])
    }

    @Test func `dates are bound as dates, whatever text they came as`() throws {
        let rows: [[SQLValue]] = [
            [.text("2026-04-03"), .text("2026-04-03")], [.text("3.4.2026"), .date("2026-04-03")],
        ]
        try TableWriter(table, columns: ["day", "at"], key: []).write(rows, in: session)
        let row: [SQLValue] = [.date("2026-04-03"), .timestamp("2026-04-03T00:00:00")]
        #expect(session.values == row + row)
        #expect(session.statements == ["insert into [dbo].[item] ([day],[at]) values (?, ?),(?, ?)"])
    }

    @Test func `a datetime is compared by the 300ths of a second that it has`() throws {
        for (given, kept) in [(".0019", ""), (".126", ".123"), (".9999", ".997")] {
            let stored = try table.columns[3].stored(.text("2026-04-03 08:30:00" + given), in: .sqlServer)
            #expect(stored == .timestamp("2026-04-03T08:30:00" + kept))
        }
    }

    @Test func `errors are classified by their number`() {
        let expected: [Int32: DatabaseError.Kind?] = [
            2_628: .data, 8_114: .data, 220: .data, 8_115: .data, 1_205: .retryable, 1_222: .retryable, 18_456: .login,
            208: nil,
        ]
        for (number, kind) in expected {
            #expect(DatabaseError.Kind(sqlServerError: number, dialect: .sqlServer, isLoggingIn: false) == kind)
            #expect(DatabaseError.Kind(sqlServerError: number, dialect: .standard, isLoggingIn: false) == nil)
        }
        #expect(DatabaseError.Kind(sqlServerError: 18_456, dialect: .standard, isLoggingIn: true) == .login)
    }

    @Test func `a generated key is read in a way that tables with triggers allow`() throws {
        let writer = try TableWriter(table, columns: ["code", "scan"], key: [])
        _ = try writer.insert([.text("a"), .null], returning: table.columns[0], in: session)
        let expected = """
            declare @keys table (k decimal(38,0)); insert into [dbo].[item] ([code],[scan]) \
            output inserted.[id] into @keys values (?,null); select k from @keys
            """
        #expect(session.statements == [expected])
    }
}
