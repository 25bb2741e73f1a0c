import Foundation
import JSON
import JobKit

/// What the target remembers of a sync between runs. Its row is also the lock that each batch holds.
struct SyncState: Codable, Equatable {
    static let table = TableName(name: "thalweg_sync")

    /// The last batch that the target has committed; see `SourceState`.
    var batch: Int64 = 0
    /// Raised by everything that may have hidden changes. All rows are compared until `compared` has caught up.
    var generation = 1
    var compared = 0
    /// The arguments that decide which rows are written.
    var settings = ""
    var schemas: [String: SchemaDrift.Schema] = [:]
    var watermarks: [String: Watermark] = [:]
    var captures: [Capture] = []
    /// By `Clock`: when `compared` last caught up.
    var comparedAt: Int64?
    /// What `ChangeLog.layout` has last said of each table.
    var layouts: [String: String]?
    var lastRun: Int64?
    var lastTally: Tally?

    static func create(_ name: String, _ session: any DatabaseSession) throws {
        let dialect = session.dialect
        let key = dialect.keyType(length: Definition.nameLimit)
        try session.ensureTable(table, columns: "name \(key) not null primary key, state \(dialect.textType)")
        try session.ensureRow(name, in: table)
    }

    /// Nil if the sync has never run.
    static func read(_ name: String, _ session: any DatabaseSession) throws -> SyncState? {
        try session.value("select state from \(table) where name = \(.text(name))").text.map { try Stored.value($0) }
    }

    /// Waits for the batch of any other job.
    static func lock(_ name: String, _ session: any DatabaseSession) throws -> SyncState {
        try session.execute("update \(table) set state = state where name = \(.text(name))")
        guard let row = try session.rows("select state from \(table) where name = \(.text(name))").first else {
            throw JobFailure("FENCED", "The sync has been removed while it was running", isFinal: true)
        }
        return try row[0].text.map { try Stored.value($0) } ?? SyncState()
    }

    func save(_ name: String, _ session: any DatabaseSession) throws {
        let text = try Stored.text(self)
        try session.execute("update \(Self.table) set state = \(.text(text)) where name = \(.text(name))")
    }
}

/// A table whose changes a sync records.
struct Capture: Codable, Hashable {
    let side: Side
    let table: String

    static func all(of definition: Definition) -> [Capture] {
        definition.capturedSides.flatMap { side in definition.tables.map { Capture(side: side, table: $0.names[side]) }
        }
    }

    func log(of definition: Definition, in sessions: Sessions) throws -> ChangeLog {
        try ChangeLog(of: TableName(table), for: definition.owner, in: sessions[side])
    }
}

/// How rows have been changed.
struct Tally: Codable, Equatable {
    struct Writes: Codable, Equatable {
        var inserted = 0
        var updated = 0
        var deleted = 0

        var total: Int { inserted + updated + deleted }

        var json: JSONValue {
            JSONValue(members: ["inserted": .count(inserted), "updated": .count(updated), "deleted": .count(deleted)])
        }
    }

    var writes = Sides(source: Writes(), target: Writes())
    var unchanged = 0

    var written: Int { writes.source.total + writes.target.total }
    var deleted: Int { writes.source.deleted + writes.target.deleted }

    var json: JSONObject {
        var object = writes.target.json.objectValue ?? JSONObject()
        object.set("unchanged", .count(unchanged))
        object.set("back", writes.source.json)
        return object
    }

    mutating func add(_ other: Tally) {
        unchanged += other.unchanged
        for side in Side.allCases {
            writes[side].inserted += other.writes[side].inserted
            writes[side].updated += other.writes[side].updated
            writes[side].deleted += other.writes[side].deleted
        }
    }
}

/// State as JSON.
enum Stored {
    static func text(_ value: some Encodable) throws -> String {
        String(decoding: try JSONEncoder().encode(value), as: UTF8.self)
    }

    static func value<Value: Decodable>(_ text: String) throws -> Value {
        guard let value = try? JSONDecoder().decode(Value.self, from: Data(text.utf8)) else {
            throw JobFailure.unsupported("The stored state of the sync is damaged, or from a later version of Thalweg")
        }
        return value
    }
}

/// The runner's clock, in milliseconds since 1970.
enum Clock {
    static var now: Int64 { Int64(Date().timeIntervalSince1970 * 1_000) }

    static func text(_ time: Int64) -> String {
        Date(timeIntervalSince1970: Double(time) / 1_000).formatted(.iso8601)
    }
}

extension DatabaseSession {
    /// Inserts a row that has only its `name`, unless it exists.
    func ensureRow(_ name: String, in table: TableName) throws {
        guard try rows("select 1 from \(table) where name = \(.text(name))").isEmpty else { return }
        do {
            try execute("insert into \(table) (name) values (\(.text(name)))")
        } catch let error as DatabaseError where error.kind == .data {
            // Another job was faster.
        }
    }
}
