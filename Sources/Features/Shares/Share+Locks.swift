import Basics
import HTTPAPI
package import Objects
import StateMachine

/// Locks and dead properties. Only WebDAV sets them, but locks bind the clients of every share.
extension Share {
    /// All locks in the collection of a path. Show the caller only those that cover what they can see.
    package func locks(beside path: SharePath) async throws -> [ObjectLockRecord] {
        guard let name = try? object(at: SharePath(checked: Array(path.names.prefix(1))), isFolder: true) else {
            return []
        }
        let view = View.objectLock
        var locks: [ObjectLockRecord] = []
        try await call.seeingAll.forEachRow(of: view, .all(view.filters(forCollectionOf: name))) { row in
            var lock = ObjectLockRecord.blank
            (lock.name, lock.token, lock.owner) = (name.appending(row.name), row.text(4), row.text(5))
            (lock.isExclusive, lock.isDeep) = (row.number(6) != 0, row.number(7) != 0)
            lock.expiresAt = GroupTime(row.number(8))
            locks.append(lock)
        }
        return locks
    }

    /// The name by which locks know a path: that of its entry, or else of the file that could be there.
    package func lockName(of path: SharePath, _ entry: ShareEntry?) throws -> ObjectName {
        try entry?.object ?? object(at: path, isFolder: path.names.count <= 1)
    }

    /// Takes or extends a lock.
    package func lock(_ lock: ObjectLockRecord, seconds: Int64, isRefresh: Bool) async throws {
        try await submit(LockFile(lock, seconds: seconds, isRefresh: isRefresh))
    }

    package func unlock(_ name: ObjectName, token: String) async throws {
        try await submit(UnlockFile(name, token: token))
    }

    /// - Parameter changes: applied in their order. A nil value removes its property.
    package func setProperties(of entry: ShareEntry, _ changes: [(name: String, value: String?)]) async throws {
        let (names, values) = (changes.map(\.name), changes.map { $0.value ?? "" })
        let command = SetFileProperties(try object(of: entry), names: names, values: values, lockTokens: lockTokens)
        try require(.createObject, at: command.target)
        try await checkQuota(for: command.target, bytes: Int64(values.reduce(0) { $0 + $1.utf8.count }))
        try await submit(command)
    }
}
