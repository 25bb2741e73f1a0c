import Records

// Permissions on what a key names.

extension Access {
    /// The same message for a missing key and for one of another tenant.
    func unknown(_ noun: String, _ key: Key) -> Rejection {
        Rejection(.notFound, "The key \(key) does not belong to \(noun), or it has ended")
    }

    func process(ofDefinition key: Key, _ state: any GroupState) throws -> String {
        guard let definition = try state.definition(key), belongs(to: definition.tenantID) else {
            throw unknown("a process definition", key)
        }
        return definition.processID
    }

    /// The id of the process that an entity belongs to.
    ///
    /// - Parameter instance: nil if the entity does not exist.
    private func process(of instance: Key?, _ noun: String, _ key: Key, _ state: any GroupState) throws -> String {
        guard let instance, let record = try state.processInstance(instance), belongs(to: record.tenantID) else {
            throw unknown(noun, key)
        }
        return try process(ofDefinition: record.definitionKey, state)
    }

    func require(_ permission: Permission, instance key: Key, _ state: any GroupState) throws {
        guard !isAdministrator else { return }
        try require(permission, on: process(of: key, "a process instance", key, state))
    }

    /// For a change of an instance's model. Whoever may deploy and migrate can give it any model anyway.
    package func requireChange(of instance: Key, _ state: any GroupState) throws {
        do {
            try require(.modifyInstance, instance: instance, state)
        } catch is Rejection where allows(.deploy) {
            try require(.updateInstance, instance: instance, state)
        }
    }

    func require(_ permission: Permission, element key: Key, _ state: any GroupState) throws {
        guard !isAdministrator else { return }
        let instance = try state.elementInstance(key)?.processInstanceKey
        try require(permission, on: process(of: instance, "an element or process instance", key, state))
    }

    func require(incident key: Key, _ state: any GroupState) throws {
        guard !isAdministrator else { return }
        try require(
            .updateInstance,
            on: process(of: state.incident(key)?.processInstanceKey, "an incident", key, state)
        )
    }

    func require(job key: Key, _ state: any GroupState) throws {
        guard !isAdministrator else { return }
        guard let job = try state.job(key), belongs(to: job.tenantID) else { throw unknown("a job", key) }
        if allows(.work, on: job.type) || allows(.updateInstance) { return }
        try require(.updateInstance, on: process(of: job.processInstanceKey, "a job", key, state))
    }

    /// - Parameter action: `CLAIM`, `COMPLETE` or `UPDATE`, which includes the other two.
    func require(_ action: String, task key: Key, _ state: any GroupState) throws {
        guard !isAdministrator else { return }
        guard let task = try state.userTask(key) else { throw unknown("a user task", key) }
        let processID = try process(of: task.processInstanceKey, "a user task", key, state)
        if allows(action, on: task, of: processID) { return }
        try require(.process("\(action)_USER_TASK"), on: processID)
    }

    package func isAssignee(of task: UserTaskRecord) -> Bool {
        task.assignee.map { isNamed($0, at: task.assignedAt ?? task.createdAt) } ?? false
    }

    package func isCandidateUser(of task: UserTaskRecord) -> Bool {
        task.candidateUsers.contains { isNamed($0, at: task.offeredAt ?? task.createdAt) }
    }

    /// Whether a permission on the process, or on the people that the task names, allows the action.
    package func allows(_ action: String, on task: UserTaskRecord, of processID: String) -> Bool {
        var properties = [Access.everything]
        if isAssignee(of: task) { properties.append("assignee") }
        if isCandidateUser(of: task) { properties.append("candidateUsers") }
        if task.candidateGroups.contains(where: isInGroup) || task.candidateRoles.contains(where: roles.contains) {
            properties.append("candidateGroups")
        }
        return [action, "UPDATE"].contains { word in
            allows(.process("\(word)_USER_TASK"), on: processID)
                || properties.contains { allows(.userTask(word), on: $0) }
        }
    }
}
