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
        try transaction.markDeleted(key)
        return .done
    }

    func forgetDeletions() throws {
        let limits = environment.limits
        let old = try state.oldestDeletions(limit: limits.batchRowsPerStep)
            .prefix { $0.deletedAt + limits.deletionRetention <= now }
        if !old.isEmpty { try emit(DeletionsForgotten(count: Int32(old.count))) }
    }
}

extension Transaction {
    fileprivate func markDeleted(_ root: Key) throws {
        guard try !state.isDeleted(root) else { return }
        try emit(InstanceDeleted(DeletedInstanceRecord(key: newKey(), processInstanceKey: root, deletedAt: now)))
        try dropData(ofRoot: root)
    }

    /// Deletes a root instance of this group. One that runs, as it may after a restore, is canceled first.
    package func deleteInstance(_ root: Key) throws {
        let record = try state.processInstance(root)
        guard try !state.isDeleted(root), record?.parentInstanceKey == nil else { return }
        if record?.state == .active {
            _ = try Execution.run(in: self) { try $0.instances.cancelInstance(root) }
        }
        try markDeleted(root)
    }

    /// Removes a buffered message, or a decision's evaluation outside any instance, if this is the key of one.
    ///
    /// - Returns: whether it is.
    package func deleteLooseItem(_ key: Key) throws -> Bool {
        if try state.message(key) != nil {
            try emit(MessageRemoved(key))
            return true
        }
        guard let first = try state.decisionInstances(ofEvaluation: key).first, first.processInstanceKey == nil else {
            return false
        }
        try emit(EvaluationDeleted(key: key))
        return true
    }
}
