import Basics
import JSON
import JobKit

/// The keys of rows that could not be written. The rows themselves are read again when they are retried.
struct Quarantine {
    struct Place: Hashable {
        let side: Side
        let key: Key
    }

    struct Entry {
        let table: String
        let place: Place
        /// Like `{"id": 7}`.
        let label: JSONValue
        let isConflict: Bool
        let error: String
        /// The job that has found the problem.
        var job = ""
        /// By `Clock`; 0 until it has been retried once.
        var retryAt: Int64 = 0
        /// Whether the writing or deleting of another row may solve the problem. It is not stored.
        var dependsOnOthers = false
    }

    static let table = TableName(name: "thalweg_sync_quarantine")
    /// How many entries a result lists.
    static let listLimit = 100
    private static let retryMilliseconds: Int64 = 300_000

    private let definition: Definition
    private var name: SQLValue { .text(definition.name) }

    init(_ definition: Definition) { self.definition = definition }

    static func create(in session: any DatabaseSession) throws {
        let (type, text) = (session.dialect.keyType, session.dialect.textType)
        try session.ensureTable(
            table,
            columns: """
                name \(type(Definition.nameLimit)) not null, table_name \(type(Definition.tableNameLimit)) not null, \
                side varchar(6) not null, row_key \(type(Key.lengthLimit)) not null, whole_key \(text), \
                label \(text), is_conflict smallint not null, error \(text), job varchar(100), \
                retry_at bigint not null, primary key (name, table_name, side, row_key)
                """
        )
    }

    func entries(in session: any DatabaseSession) throws -> [Entry] {
        let rows = try session.rows(
            """
            select table_name, side, whole_key, label, is_conflict, error, job, retry_at from \(Self.table) \
            where name = \(name) order by table_name, side, row_key
            """
        )
        return rows.map { row in
            Entry(
                table: row[0].text ?? "",
                place: Place(side: Side(rawValue: row[1].text ?? "") ?? .source, key: Key(text: row[2].text ?? "")),
                label: (try? JSONParser.parse(Array((row[3].text ?? "").utf8))) ?? .null,
                isConflict: row[4].integer == 1,
                error: row[5].text ?? "",
                job: row[6].text ?? "",
                retryAt: row[7].integer ?? 0
            )
        }
    }

    /// - Parameters:
    ///   - held: the entries of the table so far.
    ///   - isRetry: whether the rows were read because they are in quarantine.
    func record(_ outcome: Outcome, held: [Place: Entry], isRetry: Bool, in session: any DatabaseSession) throws {
        for entry in outcome.released.compactMap({ held[$0] }) {
            try session.execute("delete from \(Self.table) where \(condition(for: entry))")
        }
        var seen = Set<Place>()
        for entry in outcome.problems where seen.insert(entry.place).inserted {
            let old = outcome.released.contains(entry.place) ? nil : held[entry.place]
            let error = SQLValue.text(String(entry.error.prefix(1_000).map { $0 == "\0" ? " " : $0 }))
            let isConflict = SQLValue.integer(entry.isConflict ? 1 : 0)
            let job = SQLValue.text(old?.isConflict == entry.isConflict ? old?.job ?? "" : definition.job)
            if let old {
                guard isRetry || .text(old.error) != error else { continue }
                let retryAt = SQLValue.integer(isRetry ? Clock.now + Self.retryMilliseconds : old.retryAt)
                let names = ["is_conflict", "error", "job", "retry_at"]
                let changes = SQL.pairs(names, [isConflict, error, job, retryAt], with: ", ")
                try session.execute("update \(Self.table) set \(changes) where \(condition(for: entry))")
            } else {
                let label = SQLValue.text(String(decoding: entry.label.serialized(), as: UTF8.self))
                let values =
                    identity(of: entry) + [.text(entry.place.key.text), label, isConflict, error, job, .integer(0)]
                try session.execute("insert into \(Self.table) values (\(values: values))")
            }
        }
    }

    func clear(in session: any DatabaseSession) throws {
        try session.execute("delete from \(Self.table) where name = \(name)")
    }

    static func list(_ entries: [Entry]) -> JSONValue {
        .array(
            entries.prefix(listLimit).map {
                JSONValue(members: [
                    "table": .string($0.table), "side": .string($0.place.side.rawValue), "key": $0.label,
                    "isConflict": .bool($0.isConflict), "error": .string($0.error),
                ])
            }
        )
    }

    /// - Throws: `QUARANTINED` if there are entries.
    static func check(_ entries: [Entry], written: Int, result: JSONValue) throws {
        guard let first = entries.first else { return }
        let rows = entries.count == 1 ? "1 row is" : "\(entries.count) rows are"
        let key = quoted(String(decoding: first.label.serialized(), as: UTF8.self))
        let name = entries.allSatisfy(\.isConflict) ? "quarantined:conflicts" : "quarantined"
        var failure = JobFailure(
            "QUARANTINED",
            "\(rows) in quarantine; all others are in step (\(written) written). The first is \(key) of "
                + "\(quoted(first.table)): \(first.error). List them with 'thalweg syncs show', and correct them. "
                + "To go on without them, add 'accept: [\(name)]' to the step",
            isFinal: true
        )
        failure.result = result
        throw failure
    }

    private func identity(of entry: Entry) -> [SQLValue] {
        // A key may be here because it is too long for an index.
        let (whole, kept) = (entry.place.key.text, Key.lengthLimit - 64)
        let start = String(String.UnicodeScalarView(whole.unicodeScalars.prefix(kept)))
        let hash = start.utf8.count < whole.utf8.count ? Digest.hexadecimal(Digest.of(Array(whole.utf8))) : ""
        return [name, .text(entry.table), .text(entry.place.side.rawValue), .text(start + hash)]
    }

    private func condition(for entry: Entry) -> SQL {
        SQL.pairs(["name", "table_name", "side", "row_key"], identity(of: entry))
    }
}

extension Quarantine.Entry {
    /// Whether it is the row that the argument `only` names.
    func matches(_ only: JSONObject) -> Bool {
        if let name = only["table"]?.stringValue, name != table, !table.hasPrefix(name + ">") { return false }
        if let side = only["side"]?.stringValue, side != place.side.rawValue { return false }
        let (wanted, key) = (only["key"]?.objectValue ?? JSONObject(), label.objectValue ?? JSONObject())
        return wanted.count == key.count && wanted.members.allSatisfy { $0.value.scalarText == key[$0.key]?.scalarText }
    }
}
