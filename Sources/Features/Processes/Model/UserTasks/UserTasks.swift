import BPMNModel
import Basics
import FEEL

/// Assigns, updates and completes user tasks, and asks their listeners.
struct UserTasks: EnginePart, EmitsEvents, UsesTransaction, UsesDataTypes, UsesErrors, UsesIncidents, UsesJobs,
    UsesLifecycle, UsesRunFailure, UsesSuspensions, UsesTriggers, UsesVariables, UsesSensitiveValues
{
    let core: Core<Self>

    /// The size limit for an action's name, which is passed to listeners.
    private static var actionBytes: Int { 1_000 }

    /// - Throws: NOT_FOUND also for a task that has ended, as for jobs and incidents.
    private func openTask(_ key: Key) throws -> UserTaskRecord {
        guard let task = try state.userTask(key) else {
            throw Rejection(.notFound, "No user task with key \(key) exists. Its instance may have ended")
        }
        guard !task.state.isFinal else {
            throw Rejection(
                .notFound,
                "User task \(key) was already "
                    + (task.state == .completed ? "completed" : "canceled")
            )
        }
        guard task.state == .created else {
            throw Rejection(
                .invalidState,
                "User task \(key) is \(task.state), and cannot be changed until its listeners have responded"
            )
        }
        try suspensions.checkIsRunning(task.processInstanceKey)
        return task
    }

    /// Requests a change of a user task. The response is deferred if it has listeners.
    ///
    /// - Parameter fallback: the action that workers see if the client names none.
    private func request(
        _ role: JobRole,
        of task: UserTaskRecord,
        _ attributes: UserTaskAttributes? = nil,
        changing names: [String] = [],
        variables: VariableDocument = VariableDocument(),
        isLocal: Bool = false,
        action: String?,
        or fallback: String,
        as request: RequestID
    ) throws -> Answer? {
        if let action, action.utf8.count > Self.actionBytes {
            throw Rejection(
                .invalidArgument,
                "An action must have at most \(Self.actionBytes) bytes, not \(action.utf8.count)"
            )
        }
        var change = UserTaskChangeRecord(elementInstanceKey: task.elementInstanceKey, role: role)
        change.action = action.flatMap { $0.isEmpty ? nil : $0 } ?? fallback
        change.attributes = attributes ?? task.attributes
        change.changedNames = names
        change.variables = variables
        change.isLocal = isLocal
        change.request = request
        if role == .completingListener { change.completedBy = transaction.caller }
        if try self.change(task, by: change, at: try located(task.elementInstanceKey)) { return .done }
        transaction.receipt = .userTaskChange(task.key)
        return nil
    }

    /// The result of a retried change whose receipt does not say that it is done. Either its listeners are still
    /// running, or one has denied it and it may be tried again.
    func repetition(ofChange key: Key) throws -> Repetition {
        guard let task = try state.userTask(key), let change = try state.userTaskChange(of: task.elementInstanceKey),
            let request = change.request, request == transaction.request
        else { return .none }
        return .pending(awaitedInstance: nil)
    }

    func assignUserTask(_ command: Command.AssignUserTask, as request: RequestID) throws -> Answer? {
        let key = command.key
        let task = try openTask(key)
        if let current = task.assignee, !command.allowOverride {
            throw Rejection(
                .invalidState,
                "User task \(key) is already assigned to '\(current)'. Unassign it first, or set "
                    + "'allowOverride'"
            )
        }
        try checkExclusions(of: task, assignee: command.assignee)
        return try assign(task, to: command.assignee, action: command.action, or: "assign", as: request)
    }

    func unassignUserTask(_ key: Key, as request: RequestID) throws -> Answer? {
        try assign(try openTask(key), to: nil, action: nil, or: "unassign", as: request)
    }

    private func assign(
        _ task: UserTaskRecord,
        to assignee: String?,
        action: String?,
        or fallback: String,
        as request: RequestID
    ) throws -> Answer? {
        var attributes = task.attributes
        attributes.assignee = assignee
        return try self.request(
            .assigningListener,
            of: task,
            attributes,
            changing: ["assignee"],
            action: action,
            or: fallback,
            as: request
        )
    }

    func updateUserTask(_ command: Command.UserTaskChange, as request: RequestID) throws -> Answer? {
        let task = try openTask(command.key)
        var attributes = task.attributes
        let names = try apply(command, to: &attributes)
        return try self.request(
            .updatingListener,
            of: task,
            attributes,
            changing: names,
            action: command.action,
            or: "update",
            as: request
        )
    }

    /// The key of the user task whose listeners must accept a change of variables. While it has an incident, variables
    /// are set immediately.
    func taskListenedTo(at record: ElementInstanceRecord) throws -> Key? {
        guard record.kind == .userTask, record.state == .activated, record.incidentKey == nil,
            try isListenedTo(try located(record).element, as: .updatingListener)
        else { return nil }
        return try state.awaitedUserTask(of: record)?.key
    }

    func setVariables(_ command: Command.SetVariables, of key: Key, as request: RequestID) throws -> Answer? {
        try self.request(
            .updatingListener,
            of: try openTask(key),
            changing: ["variables"],
            variables: command.variables,
            isLocal: command.isLocal,
            action: nil,
            or: "update",
            as: request
        )
    }

    /// - Returns: the names of the attributes that were set.
    func apply(_ change: Command.UserTaskChange, to attributes: inout UserTaskAttributes) throws -> [String] {
        var names: [String] = []
        if let text = change.dueDate {
            attributes.dueDate = try date(text, "dueDate")
            names.append("dueDate")
        }
        if let text = change.followUpDate {
            attributes.followUpDate = try date(text, "followUpDate")
            names.append("followUpDate")
        }
        if let users = change.candidateUsers {
            attributes.candidateUsers = users
            names.append("candidateUsers")
        }
        if let groups = change.candidateGroups {
            attributes.candidateGroups = groups
            names.append("candidateGroups")
        }
        if let priority = change.priority {
            guard (0...100).contains(priority) else {
                throw Rejection(.invalidArgument, "The priority must be 0 to 100, not \(priority)")
            }
            attributes.priority = priority
            names.append("priority")
        }
        return names
    }

    private func date(_ text: String, _ what: String) throws -> GroupTime? {
        if text.isEmpty { return nil }
        guard let time = FEELDateTime(TimerDateSyntax.normalized(text))?.epochMilliseconds(environment.timeZoneRules)
        else {
            throw Rejection(.invalidArgument, "'\(text)' is not valid as \(what). Use an ISO-8601 date and time")
        }
        return GroupTime(time)
    }

    func completeUserTask(_ command: Command.CompleteUserTask, as request: RequestID) throws -> Answer? {
        let task = try openTask(command.key)
        try checkExclusions(of: task)
        try variables.checkNames(command.variables)
        let active = try located(task.elementInstanceKey)
        var command = command
        command.variables = try sensitiveValues.unmasked(command.variables, at: active.record)
        try dataTypes.checkTypes(ofResult: command.variables, at: active)
        try checkVerdict(in: command.variables, at: active)
        return try self.request(
            .completingListener,
            of: task,
            variables: command.variables,
            action: command.action,
            or: "complete",
            as: request
        )
    }
}
