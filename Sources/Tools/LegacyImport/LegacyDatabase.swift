import Foundation
import JSON
import Records
import SQLite

/// Why a folder of format 1 cannot be imported.
struct ImportFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }

    static func damaged(_ path: String, _ cause: String) -> ImportFailure {
        ImportFailure("'\(path)' is damaged (\(cause)). Restore the folder from a backup, or replace the node.")
    }
}

/// A SQLite database of format 1, opened so that none of its files changes.
final class LegacyDatabase {
    let path: String
    let database: Database
    /// The index of the write-ahead file, if opening had to create it.
    private let createdIndex: String?

    init(_ path: String) throws {
        let files = FileManager.default
        guard files.fileExists(atPath: path) else { throw ImportFailure.damaged(path, "the file is missing") }
        let (hasLog, hasIndex) = (files.fileExists(atPath: path + "-wal"), files.fileExists(atPath: path + "-shm"))
        let absolute = URL(fileURLWithPath: path).path
        let escaped = absolute.addingPercentEncoding(withAllowedCharacters: .alphanumerics.union(["/"])) ?? absolute
        // Format 1 has no page checksums, so the file system that verifies them is bypassed.
        let parameters = "vfs=unix" + (!hasLog ? "&immutable=1" : hasIndex ? "&readonly_shm=1" : "")
        var options = DatabaseOptions(access: .readOnly)
        options.acceptsURI = true
        self.path = path
        createdIndex = hasLog && !hasIndex ? path + "-shm" : nil
        do {
            database = try Database(path: "file://\(escaped)?\(parameters)", options: options)
        } catch {
            if let createdIndex { unlink(createdIndex) }
            throw Self.explain(error, path)
        }
    }

    deinit { if let createdIndex { unlink(createdIndex) } }

    /// Runs code that reads this database, and names the file if its content is at fault.
    func reading<Value>(_ body: (Database) throws -> Value) throws -> Value {
        do { return try body(database) } catch { throw Self.explain(error, path) }
    }

    private static func explain(_ error: any Error, _ path: String) -> any Error {
        if let error = error as? SQLiteError, error.isCorrupt || error.primaryCode == 1 {
            return ImportFailure.damaged(path, error.message)
        }
        return error is DecodingFailure ? ImportFailure.damaged(path, "\(error)") : error
    }

    /// Verifies the structure of the file, and that every index agrees with its table.
    func checkIntegrity() throws {
        let verdict = try reading { try $0.text("PRAGMA integrity_check(1)") } ?? "no verdict"
        guard verdict == "ok" else { throw ImportFailure.damaged(path, verdict.replacing("\n", with: " ")) }
    }

    func forEach(_ sql: String, _ body: (Statement) throws -> Void) throws {
        try reading { database in
            let statement = try database.prepare(sql)
            while try statement.step() { try body(statement) }
        }
    }

    /// Reads a table into today's records. Columns are matched by name, and a field without one keeps its default.
    func forEach<Row: Record>(_ type: Row.Type, where condition: String = "1", _ body: (Row) throws -> Void) throws {
        var positions: [String: Int32] = [:]
        try forEach("SELECT name, cid FROM pragma_table_info('\(Row.table.name)')") {
            positions[$0.text(0)] = Int32($0.int64(1))
        }
        positions["messageSubscriptionKey"] = positions["subscriptionKey"]
        // The client that waited for the instance's result was disconnected when the old server stopped.
        positions["awaitingRequest"] = nil
        try forEach("SELECT * FROM \(Row.table.name) WHERE \(condition)") { statement in
            var reader = NamedColumns(statement: statement, positions: positions)
            var row = Row.blank
            try row.fields(&reader)
            try body(row)
        }
    }
}

/// Fills a record's fields from the columns of the same names.
private struct NamedColumns: FieldVisitor, ColumnReader {
    typealias Failure = any Error

    let statement: Statement
    let positions: [String: Int32]
    var column: Int32 = 0

    private mutating func seek(_ name: String) -> Bool {
        guard let position = positions[name] else { return false }
        column = position
        return true
    }

    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) throws {
        if seek(name) { value = try Value(column: &self) }
    }

    mutating func text(_ name: String, _ value: inout [UInt8]) { if seek(name) { value = bytes() } }
    mutating func blob(_ name: String, _ value: inout [UInt8]) { if seek(name) { value = bytes() } }
    mutating func list(_ name: String, _ texts: inout [String]) throws { if seek(name) { texts = try list() } }
    /// The only packed lists of format 1 are the steps of continuations, which are read separately.
    mutating func packed<Value: BinaryCodable>(_ name: String, _ values: inout [Value]) {}

    func integer() -> Int64 { statement.int64(column) }
    func text() -> String { statement.text(column) }
    func bytes() -> [UInt8] { statement.blob(column) }
    func passNull() -> Bool { statement.isNull(column) }

    func list() throws -> [String] {
        guard let items = (try? JSONParser.parse(bytes()))?.arrayValue else {
            throw failure(expected: "a list", found: String(text().prefix(64)))
        }
        return items.compactMap(\.stringValue)
    }

    func failure(expected: String, found: String) -> any Error {
        DecodingFailure(
            "The old database is damaged: column \(column) has \(found) instead of \(expected) in: \(statement.sql)"
        )
    }
}
