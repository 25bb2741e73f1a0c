package import Basics
package import Records
package import StateMachine

/// A WebDAV write lock on a file or folder. It binds the clients of file shares, but not the REST API or jobs.
package struct ObjectLockRecord: Hashable, Sendable {
    var key = Key(0)
    package var name = ObjectName()
    package var token = ""
    /// Only the owner of the lock may use its token.
    var subject = ""
    /// What the client has said about itself, in XML.
    package var owner = ""
    package var isExclusive = true
    /// Whether it covers all that is in a folder.
    package var isDeep = true
    package var expiresAt: GroupTime = 0

    package func covers(_ other: ObjectName) -> Bool { isDeep ? name.contains(other) : name.isSame(as: other) }

    var refusal: Rejection {
        let holder = subject.isEmpty ? "another client" : "'\(subject)'"
        return Rejection(
            .invalidState,
            "\(Rejection.lockPrefix) \(holder) has locked \(name.quoted). Try again when the lock is released"
        )
    }
}

extension ObjectLockRecord: Record {
    static let byCollection = Index("object_lock_collection", ["tenantId", "collection"])
    static let byExpiry = Index("object_lock_expiry", ["expiresAt"])
    package static let table = Table(
        number: 175,
        name: "object_lock",
        key: ["lockKey"],
        indexes: [byCollection, byExpiry],
        since: 2
    )
    package static let blank = ObjectLockRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("lockKey", &key)
        try name.fields(&visitor)
        try visitor.field("token", &token)
        try visitor.field("subject", &subject)
        try visitor.field("owner", &owner)
        try visitor.field("isExclusive", &isExclusive)
        try visitor.field("isDeep", &isDeep)
        try visitor.field("expiresAt", &expiresAt)
    }
}

extension View {
    /// No route searches it.
    package static let objectLock = View(
        "objectLock",
        "lock of a file",
        of: ObjectLockRecord.table,
        [
            ViewField("lockKey", .key), ViewField("name", .string), ViewField("tenantId", .string),
            ViewField("collection", .string), ViewField("token", .string), ViewField("owner", .string),
            ViewField("isExclusive", .boolean), ViewField("isDeep", .boolean), ViewField("expiresAt", .date),
        ],
        isAllInFirstGroup: true
    )
}

struct ObjectLockSaved: ReplacesRow {
    static let number: UInt64 = 1_742
    var row: ObjectLockRecord
    init(_ row: ObjectLockRecord) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(ObjectLockRecord.self).put(row) }
    var due: Due? { .at(row.expiresAt) }
}

struct ObjectLockRemoved: RemovesRow {
    typealias Row = ObjectLockRecord
    static let number: UInt64 = 1_743
    var key: Key
    init(_ key: Key) { self.key = key }
}

extension Rejection {
    fileprivate static let lockPrefix = "Locked:"

    /// Whether a lock caused the rejection. It checks the text, because the codes of rejections are a closed list.
    package var isLocked: Bool { code == .invalidState && reason.hasPrefix(Self.lockPrefix) }
}

extension Transaction {
    /// The locks that are in force in the collection of a name.
    func locks(beside name: ObjectName) throws -> [ObjectLockRecord] {
        try state.rows(ObjectLockRecord.self)
            .scan(ObjectLockRecord.byCollection, [.text(name.tenantID), .text(name.collection)])
            .filter { $0.expiresAt > now }
    }

    /// Rejects a change of a name's content or properties, unless it is unlocked or the caller holds one of its locks.
    ///
    /// - Parameter isWhole: whether it is created or removed, which changes its folder and all that it contains.
    func checkLocks(on name: ObjectName, isWhole: Bool, tokens: [String]) throws {
        let locks = try locks(beside: name)
        let held = locks.filter { tokens.contains($0.token) && $0.subject == subject ?? "" }
        var changed = [name]
        if isWhole { changed += locks.map(\.name).filter(name.contains) + (name.parent.map { [$0] } ?? []) }
        for name in changed where !held.contains(where: { $0.covers(name) }) {
            if let lock = locks.first(where: { $0.covers(name) }) { throw lock.refusal }
        }
    }

    func removeLocks(within name: ObjectName) throws {
        for lock in try locks(beside: name) where name.contains(lock.name) { try emit(ObjectLockRemoved(lock.key)) }
    }
}
