import BPMNModel
import Basics
import Records

/// Keeps the requester and other approvers from a task with `thalweg:exclude`. This binds administrators too.
extension UserTasks {
    /// Those whom the model excludes by now.
    ///
    /// - Parameter countsPending: whether a completion counts while its listeners may still deny it.
    func excluded(at active: ActiveElement, countsPending: Bool) throws -> [Party] {
        guard let rule = active.element[extension: "exclude"] else { return [] }
        let instance = active.instance.record
        var parties = try rule["requester"] == "true" ? [instance.startedBy] + editors(of: instance) : []
        for task in try tasks(named: rule.names("approvers"), seenFrom: active) {
            parties.append(countsPending ? try completer(of: task) : task.completedBy)
        }
        var seen: Set<Party> = [Party()]
        return parties.filter { seen.insert($0).inserted }
    }

    /// Refuses the caller, or the person to whom they assign the task. The model is read again, because tasks that
    /// run in parallel may have been completed since this one was created.
    func checkExclusions(of task: UserTaskRecord, assignee: String? = nil) throws {
        let active = try located(task.elementInstanceKey)
        let parties = try task.excluded + excluded(at: active, countsPending: true) + overtakers(of: task, at: active)
        let found = parties.first { party in
            guard let assignee, transaction.access?.isNamed(assignee) != true else {
                return transaction.access?.mayBe(party) ?? transaction.caller.mayBe(party)
            }
            // An assignee is only a name. This prevents a mistake; the completion checks the account.
            return ["", "ldap:", "oidc:"].contains { $0 + assignee == party.name }
        }
        guard let found else { return }
        var deed =
            found == active.instance.record.startedBy
            ? "started this request" : "completed another task of this request"
        if try editors(of: active.instance.record).contains(found) { deed = "changed the inputs of this request" }
        throw Rejection(
            .forbidden,
            "'\(found.name ?? "")' \(deed), and is excluded from '\(task.name ?? task.elementID)'. "
                + "Somebody else must complete it"
        )
    }

    private func completer(of task: UserTaskRecord) throws -> Party {
        let change = try task.state == .completing ? state.userTaskChange(of: task.elementInstanceKey) : nil
        return change?.completedBy ?? task.completedBy
    }

    /// Those who, while this task was open, have completed one that excludes its approver. Otherwise one person could
    /// give two parallel approvals by beginning with the second.
    private func overtakers(of task: UserTaskRecord, at active: ActiveElement) throws -> [Party] {
        guard active.model.namedTasks.contains(task.elementID) else { return [] }
        let items = try LoopItems(around: scopeChain(active.record), in: self)
        return try active.model.elements
            .filter { $0[extension: "exclude"]?.names("approvers").contains(task.elementID) == true }
            .flatMap { try state.answeredUserTasks(of: active.instance.key, at: $0.id) }
            .filter { try ($0.completedAt ?? .max) > task.createdAt && items.loop(separating: $0) == nil }
            .map(completer)
    }

    /// In a loop, only the tasks of the same item count, unless a task asks for another person in each turn.
    private func tasks(named ids: [String], seenFrom active: ActiveElement) throws -> [UserTaskRecord] {
        let all = try tasks(named: ids, in: active.instance.record)
        guard !all.isEmpty else { return [] }
        let items = try LoopItems(around: scopeChain(active.record), in: self)
        let listsItself = ids.contains(active.element.id) || ids.contains("*") && active.element.loop != nil
        return try all.filter { task in
            guard let loop = try items.loop(separating: task) else { return true }
            return listsItself && loop == items.innermost && task.elementID == active.element.id
        }
    }

    private func editors(of instance: ProcessInstanceRecord) throws -> [Party] {
        try InputEditors(ofRun: instance.rootInstanceKey, in: state).parties
    }

    /// `*` stands for all tasks of the root instance and of the instances that it has called.
    private func tasks(named ids: [String], in instance: ProcessInstanceRecord) throws -> [UserTaskRecord] {
        guard ids.contains("*") else {
            return try ids.flatMap { try state.answeredUserTasks(of: instance.key, at: $0) }
        }
        let root = instance.rootInstanceKey
        let called = try state.rows(ProcessInstanceRecord.self).scan(ProcessInstanceRecord.root, [.key(root)])
        return try ([root] + called.map(\.key)).flatMap { try state.answeredUserTasks(of: $0) }
    }
}
