package import FileStores
package import JSON
import ProcessKit

/// A table's log is incomplete or damaged, as opposed to a store that cannot be reached.
package struct LogDamage: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// The transaction log of a Delta Lake table, for readers of version 1 and writers of version 2. Every call blocks.
package final class DeltaTable {
    package let store: any FileStore
    package let folder: String
    /// -1 while the table does not exist.
    package private(set) var version: Int64 = -1
    /// The current files, by path.
    package private(set) var files: [String: DataFile] = [:]
    /// The `remove` action of each file that has been replaced, by path.
    var tombstones: [String: JSONValue] = [:]
    /// The latest `txn` action of each application.
    private(set) var transactions: [String: JSONValue] = [:]
    private(set) var metadata = JSONValue.null
    private(set) var versions = JSONValue.null
    var checkpointVersion: Int64 = 0

    var logFolder: String { "\(folder)/_delta_log" }
    /// Has each checkpoint once more as JSON lines, which saves a reader for nested Parquet.
    var snapshotFolder: String { "\(folder)/_snapshots" }

    /// Reads the latest version.
    package init(_ folder: String, in store: any FileStore) throws {
        (self.folder, self.store) = (folder, store)
        if let snapshot = NumberedName.numbers(try store.list(snapshotFolder)).last,
            try replay("\(snapshotFolder)/\(NumberedName.name(snapshot))")
        {
            (version, checkpointVersion) = (snapshot, snapshot)
        }
        let latest = NumberedName.numbers(try store.list(logFolder)).last ?? -1
        let hasLostEnd = latest < version
        try catchUp()
        guard version >= latest, !hasLostEnd else {
            throw LogDamage("Entries of '\(logFolder)' are missing")
        }
    }

    /// The version of an application's latest commit; -1 if it has made none.
    package func transaction(of application: String) -> Int64 { transactions[application]?.integer("version") ?? -1 }

    /// The number of rows once some actions are committed.
    package func rowCount(after actions: [JSONValue] = []) -> Int64 {
        actions.reduce(files.values.reduce(0) { $0 &+ $1.rowCount }) { count, action in
            let added = action["add"].isNull ? 0 : DataFile(action["add"]).rowCount
            return count &+ added &- (files[action["remove"].text("path")]?.rowCount ?? 0)
        }
    }

    /// Deletes the log of a table, and leaves its data files.
    package static func removeLog(of folder: String, in store: any FileStore) throws {
        for part in ["\(folder)/_snapshots", "\(folder)/_delta_log"] {
            for name in try store.list(part) { try store.remove("\(part)/\(name)") }
        }
    }

    /// When a file was replaced; nil if that is not known.
    package func removalTime(of path: String) -> Int64? { tombstones[path]?.integer("deletionTimestamp") }

    /// Commits actions, unless the application has already committed this or a later number.
    package func commit(_ actions: [JSONValue], application: String, number: Int64, info: JSONValue, now: Int64) throws
    {
        let mark = JSONValue(members: [
            "appId": .string(application), "version": .int(number), "lastUpdated": .int(now),
        ])
        try commit(info: info, now: now) {
            guard transaction(of: application) < number else { return nil }
            // If another program has replaced one of these files, adding their rows would repeat them.
            let isValid = actions.allSatisfy { $0["remove"].isNull || files[$0["remove"].text("path")] != nil }
            return [JSONValue(members: ["txn": mark])] + (isValid ? actions : [])
        }
    }

    /// - Parameter plan: the actions for the current version, or nil for no commit. Asked again after a conflict.
    func commit(info: JSONValue, now: Int64, _ plan: () throws -> [JSONValue]?) throws {
        var info = info.objectValue ?? JSONObject()
        info.set("timestamp", .int(now))
        info.set("engineInfo", .string("Thalweg"))
        while let actions = try plan() {
            guard versions.integer("minWriterVersion") ?? 0 <= 2 else {
                throw StoreFailure("Another program has upgraded the protocol of '\(folder)'. Restore it from a copy")
            }
            let entry = Self.lines([JSONValue(members: ["commitInfo": .object(info)])] + actions)
            if try store.create("\(logFolder)/\(NumberedName.name(version + 1))", entry) {
                for action in actions { apply(action) }
                version += 1
                return
            }
            let known = version
            try catchUp()
            guard version > known else { throw StoreFailure("Version \(known + 1) of '\(folder)' cannot be read") }
        }
    }

    static func lines(_ actions: [JSONValue]) -> [UInt8] { actions.flatMap { $0.serialized() + [0x0A] } }

    private func catchUp() throws {
        while try replay("\(logFolder)/\(NumberedName.name(version + 1))") { version += 1 }
    }

    /// - Returns: whether the file exists.
    private func replay(_ path: String) throws -> Bool {
        guard let bytes = try store.read(path) else { return false }
        let lines = bytes.split(separator: 0x0A)
        let actions = lines.compactMap { try? JSONParser.parse($0) }
        guard !lines.isEmpty, actions.count == lines.count else {
            throw LogDamage("'\(path)' is damaged")
        }
        for action in actions { apply(action) }
        return true
    }

    private func apply(_ action: JSONValue) {
        guard let member = action.objectValue?.members.first else { return }
        let (body, path) = (member.value, member.value.text("path"))
        switch member.key {
        case "add": (files[path], tombstones[path]) = (DataFile(body), nil)
        case "remove": (files[path], tombstones[path]) = (nil, body)
        case "txn": transactions[body.text("appId")] = body
        case "metaData": metadata = body
        case "protocol": versions = body
        default: break
        }
    }
}
