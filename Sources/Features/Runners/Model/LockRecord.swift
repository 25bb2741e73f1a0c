package import Basics
package import Records
package import StateMachine

/// One holder of a lock or a semaphore. Its key is greater than those of all holders before it.
package struct LockRecord: Hashable, Sendable {
    package var key = Key(0)
    package var tenantID = ""
    package var name = ""
    package var instanceKey = Key(0)
    /// Distinguishes the holders of one instance: a name that the author chose, or `branchPrefix` and a branch.
    package var holder = ""
    package var acquiredAt: GroupTime = 0
    package var expiresAt: GroupTime = 0
}

extension LockRecord: Record {
    package static let byName = Index("job_lock_name", ["tenantId", "name"])
    package static let byExpiry = Index("job_lock_expiry", ["expiresAt"])
    package static let table = Table(number: 162, name: "job_lock", key: ["lockKey"], indexes: [byName, byExpiry])
    package static let blank = LockRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("lockKey", &key)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("name", &name)
        try visitor.field("holderInstanceKey", &instanceKey)
        try visitor.field("holder", &holder)
        try visitor.field("acquiredAt", &acquiredAt)
        try visitor.field("expiresAt", &expiresAt)
    }
}

extension View {
    package static let lock = View(
        "lock",
        "lock",
        of: LockRecord.table,
        [
            ViewField("lockKey", .key),
            ViewField("tenantId", .string),
            ViewField("name", .string),
            ViewField("holderInstanceKey", .key),
            ViewField("holder", .string),
            ViewField("acquiredAt", .date),
            ViewField("expiresAt", .date),
        ],
        isAllInFirstGroup: true
    )
}

struct LockTaken: ReplacesRow {
    static let number: UInt64 = 1_620
    var row: LockRecord
    init(_ row: LockRecord) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(LockRecord.self).put(row) }
    var due: Due? { .at(row.expiresAt) }
}

struct LockFreed: RemovesRow {
    typealias Row = LockRecord
    static let number: UInt64 = 1_621
    var key: Key
    init(_ key: Key) { self.key = key }
}

extension GroupState {
    fileprivate func holders(of lock: LockRecord) throws -> [LockRecord] {
        try rows(LockRecord.self).scan(LockRecord.byName, [.text(lock.tenantID), .text(lock.name)])
    }
}

/// A node takes a lock for a job, or extends it. The answer is the holder's key; `invalidState` says that it is taken.
package struct AcquireLock: CommandKind, FieldCoded {
    package static let number: UInt16 = 195
    package static let name = "ACQUIRE_LOCK"
    package static let blank = Self(.blank, permits: 1, timeToLive: 0)
    package static let permitLimit: Int32 = 1_000

    private var lock: LockRecord
    private var permits: Int32
    private var timeToLive: Int64

    package init(_ lock: LockRecord, permits: Int32, timeToLive: Int64) {
        self.lock = lock
        self.permits = permits
        self.timeToLive = timeToLive
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try lock.fields(&visitor)
        try visitor.field("permits", &permits)
        try visitor.field("timeToLive", &timeToLive)
    }

    package var group: GroupID { 1 }
    package var tenantID: String { lock.tenantID }
    package var culprit: Culprit { .command(.command, name: "a lock") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let holders = try transaction.state.holders(of: lock).filter { $0.expiresAt > transaction.now }
        var row = lock
        if let own = holders.first(where: { $0.instanceKey == lock.instanceKey && $0.holder == lock.holder }) {
            row = own
        } else if holders.count(where: { !$0.isInLine(with: lock) }) >= permits {
            throw Rejection(.invalidState, "The lock '\(lock.name)' is taken")
        } else {
            (row.key, row.acquiredAt) = (transaction.newKey(), transaction.now)
        }
        row.expiresAt = transaction.now.later(by: timeToLive)
        try transaction.emit(LockTaken(row))
        return .made(key: row.key, tenantID: row.tenantID)
    }
}

/// Releases the locks of these holders. Holders without a lock are skipped.
package struct ReleaseLocks: CommandKind, FieldCoded {
    package static let number: UInt16 = 196
    package static let name = "RELEASE_LOCKS"
    package static let blank = Self([])

    private var holders: [LockRecord]

    package init(_ holders: [LockRecord]) { self.holders = holders }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("holders", &holders)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "the release of a lock") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        for holder in holders {
            for row in try transaction.state.holders(of: holder)
            where row.instanceKey == holder.instanceKey && row.holder == holder.holder {
                try transaction.emit(LockFreed(row.key))
            }
        }
        return .done
    }
}
