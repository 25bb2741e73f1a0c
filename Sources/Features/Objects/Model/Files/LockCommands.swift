import Basics
package import Records
package import StateMachine

/// Takes a lock, or extends the one with the same token.
package struct LockFile: FileCommand {
    package static let number: UInt16 = 1_703
    package static let name = "LOCK_FILE"
    package static let blank = Self(.blank, seconds: 0, isRefresh: false)

    private var lock: ObjectLockRecord
    private var seconds: Int64
    private var isRefresh: Bool

    package init(_ lock: ObjectLockRecord, seconds: Int64, isRefresh: Bool) {
        (self.lock, self.seconds, self.isRefresh) = (lock, seconds, isRefresh)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try lock.fields(&visitor)
        try visitor.field("seconds", &seconds)
        try visitor.field("isRefresh", &isRefresh)
    }

    package var target: ObjectName { lock.name }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.createObject, at: target)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try target.checkPath()
        guard ObjectLimits.lockSeconds.contains(seconds), lock.owner.utf8.count <= ObjectLimits.lockOwnerBytes else {
            throw Rejection(
                .invalidArgument,
                "A lock lasts at most a day, and its owner has at most \(ObjectLimits.lockOwnerBytes) bytes"
            )
        }
        let (others, subject) = (try transaction.locks(beside: target), transaction.subject ?? "")
        var row = lock
        if isRefresh {
            guard let held = others.first(where: { $0.token == lock.token && $0.subject == subject }) else {
                throw Rejection(.alreadyExists, "The lock has expired or is somebody else's. Take a new one")
            }
            row = held
        } else {
            for other in others where other.isExclusive || lock.isExclusive {
                if other.covers(target) || lock.covers(other.name) { throw other.refusal }
            }
            guard others.count < ObjectLimits.locks else {
                throw Rejection(.invalidState, "A collection has at most \(ObjectLimits.locks) locks. Release some")
            }
            // Locks are limited by collection, so none may be without one.
            _ = try transaction.collection(for: target)
            (row.key, row.subject) = (transaction.newKey(), subject)
            try transaction.expectContent(for: target)
        }
        row.expiresAt = transaction.now + seconds * 1_000
        try transaction.emit(ObjectLockSaved(row))
        return .done
    }
}

/// Releases a lock that covers a file or folder. Administrators may release anybody's.
package struct UnlockFile: FileCommand {
    package static let number: UInt16 = 1_704
    package static let name = "UNLOCK_FILE"
    package static let blank = Self(ObjectName(), token: "")

    package private(set) var target: ObjectName
    private var token: String

    package init(_ target: ObjectName, token: String) { (self.target, self.token) = (target, token) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("token", &token)
    }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.createObject, at: target)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard let lock = try transaction.locks(beside: target).first(where: { $0.token == token && $0.covers(target) })
        else { throw Rejection(.invalidState, "\(target.quoted) has no lock with this token. It may have expired") }
        if let access = transaction.access, !access.isAdministrator, access.subject != lock.subject {
            throw Rejection(.forbidden, "The lock belongs to '\(lock.subject)'. Ask them or an administrator")
        }
        try transaction.emit(ObjectLockRemoved(lock.key))
        return .done
    }
}
