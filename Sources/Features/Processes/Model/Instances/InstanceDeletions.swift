import Basics
import Records

extension Instances {
    /// Makes members delete an ended instance from history. It may have left the state already; the caller has found it
    /// in history.
    func deleteInstance(_ key: Key) throws -> Answer {
        guard key.group == group, key.counter <= transaction.keyCounter else {
            throw Rejection(.notFound, "No process instance with key \(key) exists")
        }
        if let record = try state.processInstance(key) {
            if let parent = record.parentInstanceKey {
                throw Rejection(
                    .invalidState,
                    "Instance \(key) was called by instance \(parent); delete instance \(record.rootInstanceKey) "
                        + "instead, which includes it"
                )
            }
            guard record.state != .active else {
                throw Rejection(.invalidState, "Process instance \(key) is still active. Cancel it first")
            }
        }
        if try !state.isDeleted(key) {
            try emit(InstanceDeleted(DeletedInstanceRecord(key: newKey(), processInstanceKey: key, deletedAt: now)))
        }
        return .done
    }

    func forgetDeletions() throws {
        let limits = environment.limits
        let old = try state.oldestDeletions(limit: limits.batchRowsPerStep)
            .prefix { $0.deletedAt + limits.deletionRetention <= now }
        if !old.isEmpty { try emit(DeletionsForgotten(count: Int32(old.count))) }
    }
}
