import BPMNModel
import Records

/// Keeps exclusions and `completedBy` true when a migration renames a task that is completed already.
extension Migrations {
    func migrateCompletedTasks(of instance: InstanceContext, by plan: MigrationPlan) throws {
        let target = plan.target.model
        for task in try state.answeredUserTasks(of: instance.key) where task.state == .completed {
            let id = task.elementID
            guard let mapped = plan.counterpart(of: id), mapped.kind == .userTask, mapped.id != id else { continue }
            // A mapping must not hide a completion from those who still ask for it by its old id.
            let isWanted = target.namedTasks.contains(mapped.id)
            guard isWanted || !target.namedTasks.contains(id) && transaction.featureLevel >= 6 else { continue }
            try emit(CompletedTaskMigrated(key: task.key, elementID: mapped.id))
        }
    }
}

extension MigrationPlan {
    /// A named task has gone and another has come. Only a mapping can say that they are the same.
    ///
    /// - Returns: the problem; nil if there is none.
    func renaming(ofCompleted id: String) -> String? {
        let (source, target) = (source.model, target.model)
        guard source.namedTasks.contains(id), counterpart(of: id)?.kind != .userTask, !target.isUserTask(id) else {
            return nil
        }
        let mapped = Set(elements.values.map { target.elements[$0].id })
        return target.namedTasks.filter { !source.isUserTask($0) && !mapped.contains($0) }.min().map { new in
            "The completed task '\(id)' is not in the target, which asks who has completed '\(new)' instead. "
                + "Map '\(id)' to it in a migration, or keep the id"
        }
    }
}

extension InstanceAuthorization {
    /// A migration can lead past a task, so those whom the model excludes need more than the right to update.
    func protectApprovals(of instance: InstanceContext, from access: Access) throws {
        let processID = instance.process.definition.processID
        guard !access.allows(.modifyInstance, on: processID) else { return }
        let rules = instance.process.model.elements.compactMap { $0[extension: "exclude"] }
        var parties = rules.contains { $0["requester"] == "true" } ? [instance.record.startedBy] : []
        if rules.contains(where: { !$0.names("approvers").isEmpty }) {
            parties += try state.answeredUserTasks(of: instance.key).map(\.completedBy)
        }
        guard parties.contains(where: access.mayBe) else { return }
        throw Rejection(
            .forbidden,
            "DENIED: '\(access.subject)' has started or approved this request, and needs the permission "
                + "\(Permission.modifyInstance) to migrate or change it. Ask somebody else"
        )
    }
}
