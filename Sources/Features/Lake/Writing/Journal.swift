import EventStream
import FileStores
import JSON
import LakeTables
import ProcessKit

/// One commit to all tables. Writing it decides; the tables' own logs follow (docs/internals/events.md).
///
/// Release 0.2.0 reads the fields up to `actions`, and drops the others when it writes.
struct JournalEntry {
    /// What a table must have, so that one which was deleted or put back from a copy is noticed.
    struct Mark {
        /// The last entry before this one that had actions for it.
        var transaction: Int64
        /// With this entry; nil if that is not known.
        var rows: Int64?
    }

    var number: Int64
    var clusterID: String
    /// The position after the last event that the tables contain with this commit.
    var cursor: EventCursor
    /// Instances that were still running when their rows were erased.
    var erased: Set<Int64> = []
    /// Whether replaced files have yet to be deleted for an erasure.
    var isPurging = false
    var operation = ""
    /// Delta's actions, by table.
    var actions: [String: [JSONValue]] = [:]
    /// The id that the cluster had before any restore.
    var origin: String
    var marks: [String: Mark] = [:]
    /// The tables whose logs are being rebuilt. Their marks count the rows that they would have without the damage.
    var rebuilding: Set<String> = []
    /// All rules that rows were ever written with, so that a repair brings back nothing that they kept out.
    var rules = VariableRules()
    /// How far release 0.2.0 has written. It kept no record of the ended instances that it erased.
    var unrecordedEnd = EventCursor()
    /// The losses that were accepted, as `lake status` shows them.
    var gaps: [JSONValue] = []
    /// Whether a restore may have brought back the events of gaps or of lost periods, and no repair has followed.
    var hasUnsettledRestore = false
    /// The absolute path of the writer's data folder.
    var dataFolder = ""

    fileprivate var bytes: [UInt8] {
        func texts(_ list: [String]) -> JSONValue { .array(list.map { .string($0) }) }
        var (tables, states) = (JSONObject(), JSONObject())
        for (table, actions) in actions { tables.set(table, .array(actions)) }
        for (table, mark) in marks {
            states.set(
                table,
                JSONValue(members: ["txn": .int(mark.transaction), "rows": mark.rows.map { .int($0) } ?? .null])
            )
        }
        return JSONValue(members: [
            "format": .int(1), "clusterId": .string(clusterID), "cursor": .string(cursor.fullText),
            "erased": .array(erased.sorted().map { .int($0) }), "isPurging": .bool(isPurging),
            "operation": .string(operation), "actions": .object(tables), "origin": .string(origin),
            "marks": .object(states), "rebuilding": texts(rebuilding.sorted()), "excluded": texts(rules.excluded),
            "masked": texts(rules.masked), "unrecordedEnd": .string(unrecordedEnd.text), "gaps": .array(gaps),
            "hasUnsettledRestore": .bool(hasUnsettledRestore), "dataFolder": .string(dataFolder),
        ]).serialized()
    }
}

extension JournalEntry {
    fileprivate init?(_ json: JSONValue, number: Int64) {
        func texts(_ name: String) -> [String] { json[name].arrayValue?.compactMap(\.stringValue) ?? [] }
        guard json.integer("format") == 1, let cursor = EventCursor(json.text("cursor")),
            let tables = json["actions"].objectValue
        else { return nil }
        let id = json.text("clusterId")
        self.init(number: number, clusterID: id, cursor: cursor, origin: json["origin"].stringValue ?? id)
        erased = Set(json["erased"].arrayValue?.compactMap(\.int64Value) ?? [])
        (isPurging, operation) = (json["isPurging"] == .bool(true), json.text("operation"))
        for table in tables.members { actions[table.key] = table.value.arrayValue }
        for table in json["marks"].objectValue?.members ?? [] {
            marks[table.key] = Mark(transaction: table.value.integer("txn") ?? -1, rows: table.value.integer("rows"))
        }
        (rebuilding, gaps) = (Set(texts("rebuilding")), json["gaps"].arrayValue ?? [])
        rules = VariableRules(excluded: texts("excluded"), masked: texts("masked"))
        unrecordedEnd = EventCursor(json.text("unrecordedEnd")) ?? cursor
        dataFolder = json.text("dataFolder")
        hasUnsettledRestore = json["hasUnsettledRestore"] == .bool(true)
    }
}

/// The numbered commits of a lake. Only one writer can add each number, which fences all others.
struct Journal {
    private static let folder = "_journal"
    private static let erasedFolder = "_erased"
    private static let keptEntries: Int64 = 100

    let store: any FileStore

    private func path(_ number: Int64) -> String { "\(Self.folder)/\(NumberedName.name(number))" }

    /// Nil if there is no lake.
    func latest() throws -> JournalEntry? {
        let names = try store.list(Self.folder)
        guard let number = NumberedName.numbers(names).last else { return nil }
        guard var entry = try read(number) else {
            throw StoreFailure(
                "'\(path(number))' is damaged, or of a later release. Restore it from a copy, or delete it and run "
                    + "'thalweg lake verify --repair'"
            )
        }
        for name in names where NumberedName.number(name) ?? number <= number - Self.keptEntries {
            try store.remove("\(Self.folder)/\(name)")
        }
        guard entry.marks.isEmpty, number > 0 else { return entry }
        // Release 0.2.0 wrote no marks, but the entries that are kept tell most of them.
        for table in LakeTable.allCases { entry.marks[table.rawValue] = JournalEntry.Mark(transaction: -1) }
        for earlier in NumberedName.numbers(names).dropLast() {
            for table in try read(earlier)?.actions ?? [:] { entry.marks[table.key]?.transaction = earlier }
        }
        return entry
    }

    func hasEntry(after number: Int64) throws -> Bool {
        NumberedName.numbers(try store.list(Self.folder)).contains { $0 > number }
    }

    private func read(_ number: Int64) throws -> JournalEntry? {
        try store.read(path(number)).flatMap { try? JSONParser.parse($0) }.flatMap { JournalEntry($0, number: number) }
    }

    /// Records an erasure for good, so that no repair undoes it.
    func noteErased(_ keys: Set<Int64>, before number: Int64) throws {
        guard !keys.isEmpty else { return }
        let name = "\(number)-\(String(UInt32.random(in: 0 ... .max), radix: 16)).json"
        try store.replace("\(Self.erasedFolder)/\(name)", JSONValue.array(keys.sorted().map { .int($0) }).serialized())
    }

    func erasedKeys() throws -> Set<Int64> {
        var keys: Set<Int64> = []
        for name in try store.list(Self.erasedFolder) where name.hasSuffix(".json") {
            let path = "\(Self.erasedFolder)/\(name)"
            guard let list = try store.read(path).flatMap({ try? JSONParser.parse($0) })?.arrayValue else {
                throw StoreFailure("'\(path)' is damaged. Restore it from a copy, or delete it and repeat that erasure")
            }
            keys.formUnion(list.compactMap(\.int64Value))
        }
        return keys
    }

    /// Throws if an entry is gone: with its disk, or because another writer is far ahead.
    func confirm(_ number: Int64) throws {
        guard try store.read(path(number)) == nil else { return }
        throw StoreFailure("The lake's latest commit is gone. Check that its storage is mounted")
    }

    func append(_ entry: JournalEntry) throws {
        guard try store.create(path(entry.number), entry.bytes) else {
            throw StoreFailure("Another writer has committed to the lake. If this lasts, two clusters share it")
        }
        // The number may have been free only because its entry was deleted. The previous one went before it.
        if entry.number > 0 { try confirm(entry.number - 1) }
        if entry.number >= Self.keptEntries { try store.remove(path(entry.number - Self.keptEntries)) }
    }

    /// Some stores ignore the condition of a write, and could not fence a writer.
    func checkFencing(with entry: JournalEntry) throws {
        guard try store.create(path(entry.number), entry.bytes) else { return }
        throw StoreFailure("The store ignores 'If-None-Match'. Use one that has conditional writes")
    }
}
