package import Basics
package import Records
package import StateMachine

/// A tombstone for an ended instance. Each member removes the instance from its own history, and does so again if a
/// crash or a snapshot brings it back. So this row must outlive any history.
package struct DeletedInstanceRecord: Hashable, Sendable {
    /// Of the deletion.
    package var key = Key(0)
    /// The root of the deleted tree of instances. With a row in `deleted_span`, the key of anything else.
    package var processInstanceKey = Key(0)
    package var deletedAt: GroupTime = 0

    package init(key: Key = Key(0), processInstanceKey: Key = Key(0), deletedAt: GroupTime = 0) {
        (self.key, self.processInstanceKey, self.deletedAt) = (key, processInstanceKey, deletedAt)
    }
}

extension DeletedInstanceRecord: Record {
    package static let instance = Index("deleted_instance_instance", ["processInstanceKey"])
    package static let table = Table(number: 47, name: "deleted_instance", key: ["deletionKey"], indexes: [instance])
    package static let blank = DeletedInstanceRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("deletionKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("deletedAt", &deletedAt)
    }
}

extension RecordStore {
    package func isDeleted(_ instance: Key) throws -> Bool {
        try !rows(DeletedInstanceRecord.self).scan(DeletedInstanceRecord.instance, [.key(instance)], limit: 1).isEmpty
    }

    /// Deletions by time, the oldest first, at most `limit`.
    package func oldestDeletions(limit: Int) throws -> [DeletedInstanceRecord] {
        try rows(DeletedInstanceRecord.self).scan(limit: limit)
    }
}
