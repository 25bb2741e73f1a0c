import BPMNModel

/// User tasks: wait for a person. Without the `zeebe:userTask` marker or a form they are also jobs.
struct UserTaskBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        guard let definition = active.element.userTask else {
            try JobTaskBehavior().activate(active, chain: chain, in: execution)
            return
        }
        var active = active
        let triggers = try execution.triggers.prepareTriggers(active.element.boundaryEvents, for: active, chain: chain)
        let task = try prepareWithForm(definition, active: active, chain: chain, in: execution)
        try execution.lifecycle.enterActivated(&active, waitsFor: task.key)
        try execution.triggers.openTriggers(triggers, for: active)
        try create(task, at: active, in: execution)
    }

    /// Replaces the job of an element that was migrated to a native user task. Whoever had the task keeps it.
    func replaceJob(of key: Key, in execution: Execution) throws {
        let active = try execution.located(key)
        guard let definition = active.element.userTask, active.record.state == .activated else { return }
        let chain = try execution.scopeChain(active.record)
        var task: UserTaskRecord
        do {
            task = try prepareWithForm(definition, active: active, chain: chain, in: execution)
        } catch let failure as StepFailure {
            throw Rejection(.invalidState, "The user task '\(active.element.id)' cannot be created. \(failure.message)")
        }
        task.assignee = try execution.state.awaitedUserTask(of: active.record)?.assignee ?? task.assignee
        try execution.lifecycle.dropWork(of: active.record)
        try execution.emit(ElementWaits(key: key, target: task.key))
        try create(task, at: try execution.located(key), in: execution)
    }

    /// Gives an open task the form for the types that its instance was migrated to. The old one may lack a field that
    /// they require.
    func renewForm(of key: Key, in execution: Execution) throws {
        let active = try execution.located(key)
        guard let task = try execution.state.awaitedUserTask(of: active.record), task.formKey != nil else { return }
        do {
            let form = try formKey(of: active, chain: try execution.scopeChain(active.record), in: execution)
            guard let form, form != task.formKey else { return }
            try execution.emit(ElementMigrated(key: key, elementID: task.elementID, name: task.name, formKey: form))
        } catch let failure as StepFailure {
            throw Rejection(.invalidState, "The user task '\(active.element.id)' has no form. \(failure.message)")
        }
    }

    private func formKey(of active: ActiveElement, chain: [Key], in execution: Execution) throws -> Key? {
        guard let form = active.element.form else { return try execution.dataTypes.generatedFormKey(of: active) }
        let bound = try execution.linkedResources
            .resource(form.kind, form.link, for: active, chain: chain, failure: .formNotFound)
        return try execution.dataTypes.form(bound, at: active).key
    }

    private func prepareWithForm(
        _ definition: UserTaskDefinition,
        active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> UserTaskRecord {
        var task = try prepare(definition, active: active, chain: chain, in: execution)
        task.formKey = try formKey(of: active, chain: chain, in: execution)
        task.candidateRoles = try execution.expressions.evaluateNames(
            active.element[extension: "assignment"]?.expression("candidateRoles"),
            "the candidate roles",
            in: active,
            chain: chain
        )
        task.excluded = try execution.userTasks.excluded(at: active, countsPending: false)
        task.key = execution.newKey()
        return task
    }

    private func create(_ task: UserTaskRecord, at active: ActiveElement, in execution: Execution) throws {
        var task = task
        let roles: [JobRole] = [.creatingListener, .assigningListener]
        guard try roles.contains(where: { try execution.userTasks.isListenedTo(active.element, as: $0) }) else {
            return try execution.emit(UserTaskCreated(task))
        }
        // The task is unassigned until all listeners have accepted it.
        var creation = UserTaskChangeRecord(elementInstanceKey: active.key, role: .creatingListener)
        creation.attributes = task.attributes
        task.assignee = nil
        try execution.emit(UserTaskCreated(task))
        _ = try execution.userTasks.change(task, by: creation, at: active)
    }

    private func prepare(
        _ definition: UserTaskDefinition,
        active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> UserTaskRecord {
        let priority = try definition.priority.map {
            try execution.expressions.evaluateInteger($0, "the priority", in: active, chain: chain)
        }
        guard (0...100).contains(priority ?? 50) else {
            throw StepFailure(
                type: .extractValue,
                message: "The priority of '\(active.element.id)' must be 0 to 100, not \(priority ?? 50)"
            )
        }
        return UserTaskRecord(
            key: Key(0),
            processInstanceKey: active.instance.key,
            elementInstanceKey: active.key,
            elementID: active.element.id,
            name: active.element.name,
            state: .created,
            assignee: try execution.expressions.evaluateOptionalText(
                definition.assignee,
                "the assignee",
                in: active,
                chain: chain
            ),
            candidateUsers: try execution.expressions.evaluateNames(
                definition.candidateUsers,
                "the candidate users",
                in: active,
                chain: chain
            ),
            candidateGroups: try execution.expressions.evaluateNames(
                definition.candidateGroups,
                "the candidate groups",
                in: active,
                chain: chain
            ),
            dueDate: try execution.expressions.evaluateDate(
                definition.dueDate,
                "the due date",
                in: active,
                chain: chain
            )?.time,
            followUpDate: try execution.expressions.evaluateDate(
                definition.followUpDate,
                "the follow-up date",
                in: active,
                chain: chain
            )?
            .time,
            priority: priority ?? 50,
            externalFormReference: try execution.expressions.evaluateOptionalText(
                definition.externalFormReference,
                "the form reference",
                in: active,
                chain: chain
            ),
            headers: VariableConversion.object(definition.headers.map { ($0.key, $0.value) }),
            createdAt: execution.now,
            tenantID: active.instance.record.tenantID
        )
    }
}
