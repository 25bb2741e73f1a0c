import EventStream
import FileStores
import JSON
import ProcessKit

/// One commit to all tables. Writing it decides; the tables' own logs follow (docs/internals/lake.md).
struct JournalEntry {
    var number: Int64
    var clusterID: String
    /// The position after the last event that the tables contain with this commit.
    var cursor: EventCursor
    /// Running instances whose rows were erased.
    var erased: Set<Int64> = []
    /// Whether replaced files have yet to be deleted for an erasure.
    var isPurging = false
    var operation = ""
    /// Delta's actions, by table.
    var actions: [String: [JSONValue]] = [:]

    fileprivate var bytes: [UInt8] {
        var tables = JSONObject()
        for (table, actions) in actions { tables.set(table, .array(actions)) }
        return JSONValue(members: [
            "format": .int(1), "clusterId": .string(clusterID), "cursor": .string(cursor.text),
            "erased": .array(erased.sorted().map { .int($0) }), "isPurging": .bool(isPurging),
            "operation": .string(operation), "actions": .object(tables),
        ]).serialized()
    }
}

/// The numbered commits of a lake. Only one writer can add each number, which fences all others.
struct Journal {
    private static let folder = "_journal"
    private static let keptEntries: Int64 = 100

    let store: any FileStore

    private func path(_ number: Int64) -> String { "\(Self.folder)/\(NumberedName.name(number))" }

    /// Nil if there is no lake.
    func latest() throws -> JournalEntry? {
        let names = try store.list(Self.folder)
        guard let number = NumberedName.numbers(names).last else { return nil }
        guard let bytes = try store.read(path(number)), let json = try? JSONParser.parse(bytes),
            json.integer("format") == 1, let cursor = EventCursor(json.text("cursor")),
            let tables = json["actions"].objectValue
        else { throw StoreFailure("'\(path(number))' is damaged, or of a later release. Restore it from a copy") }
        for name in names where NumberedName.number(name) ?? number <= number - Self.keptEntries {
            try store.remove("\(Self.folder)/\(name)")
        }
        var entry = JournalEntry(number: number, clusterID: json.text("clusterId"), cursor: cursor)
        entry.erased = Set(json["erased"].arrayValue?.compactMap(\.int64Value) ?? [])
        (entry.isPurging, entry.operation) = (json["isPurging"] == .bool(true), json.text("operation"))
        for table in tables.members { entry.actions[table.key] = table.value.arrayValue }
        return entry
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
