import BPMNModel
import Records

/// Changes of user tasks. A change applies immediately, or after its listeners have accepted it in sequence. While they
/// run, the task accepts no further command.
extension UserTasks {
    /// Starts a change of a user task.
    ///
    /// - Returns: whether it has been applied. Otherwise the request gets its response later.
    func change(_ task: UserTaskRecord, by change: UserTaskChangeRecord, at active: ActiveElement) throws -> Bool {
        var change = change
        // A job-based task has no listeners.
        if active.element.userTask != nil { change.globalListeners = try state.globalListeners(as: change.role) }
        guard !change.listeners(of: active.element).isEmpty else {
            change.request = nil
            try finish(change, at: active)
            return true
        }
        var task = task
        task.state = change.role.taskState
        try emit(UserTaskChanged(task))
        try emit(UserTaskChangeBegan(change))
        try askTaskListener(about: change, after: .min, at: active)
        return false
    }

    /// Whether such a change of a user task has listeners.
    func isListenedTo(_ element: Element, as role: JobRole) throws -> Bool {
        guard element.userTask != nil else { return false }
        return try element.listeners.contains { $0.event.role == role } || !state.globalListeners(as: role).isEmpty
    }

    /// Creates the next listener's job, or applies the change after the last one.
    private func askTaskListener(
        about change: UserTaskChangeRecord,
        after place: Int,
        at active: ActiveElement
    ) throws {
        guard let next = change.listeners(of: active.element).first(where: { $0.place > place }) else {
            try emit(UserTaskChangeEnded(active.key))
            return try finish(change, at: active)
        }
        var asked = UserTaskChangeWent(
            key: active.key,
            attributes: change.attributes,
            changedNames: change.changedNames
        )
        do {
            var job = try jobs.prepareJob(next.job, for: active, chain: try scopeChain(active.record))
            job.key = newKey()
            job.role = change.role
            job.listener = Int32(next.place)
            asked.job = job.key
            try emit(asked)
            try jobs.create(job)
        } catch let failure as StepFailure {
            try emit(asked)
            try incidents.raise(failure, at: active.record, job: nil)
        }
    }

    /// Applies a change that all listeners have accepted, or that has none.
    private func finish(_ change: UserTaskChangeRecord, at active: ActiveElement) throws {
        guard var task = try state.awaitedUserTask(of: active.record) else {
            throw ExecutionFault("The user task of '\(active.element.id)' is missing from the state")
        }
        task.attributes = change.attributes
        task.state = .created
        if change.changedNames.contains("assignee") { task.assignedAt = now }
        if change.changedNames.contains("candidateUsers") { task.offeredAt = now }
        if let request = change.request { try answerDone(request) }
        switch change.role {
        case .completingListener:
            try closeJob(of: task, at: active)
            task.state = .completed
            task.completedBy = change.completedBy
            task.completedAt = now
            try emit(UserTaskChanged(task))
            if try throwRejection(in: change.variables, at: active) { return }
            try lifecycle.complete(active, result: change.variables)
        case .cancelingListener:
            task.state = .canceled
            task.completedAt = now
            try emit(UserTaskChanged(task))
            try lifecycle.finishTermination(active)
        case .creatingListener where task.assignee != nil:
            // The initial assignment from the model is a separate change.
            var assignment = UserTaskChangeRecord(elementInstanceKey: active.key, role: .assigningListener)
            assignment.attributes = task.attributes
            assignment.changedNames = ["assignee"]
            task.assignee = nil
            try emit(UserTaskChanged(task))
            _ = try self.change(task, by: assignment, at: active)
        default:
            try emit(UserTaskChanged(task))
            try self.variables.setForClient(change.variables, at: active.record, isLocal: change.isLocal)
        }
    }

    /// Responds to the request for a change, and updates its receipt, since the task may change again before a retry.
    private func answerDone(_ request: RequestID) throws {
        if var known = try state.answeredRequest(request) {
            known.receipt = .done
            try emit(RequestAnswered(known))
        }
        release(.answer(request, .done))
    }

    /// Completes the job of a task listener.
    func completeTaskListener(_ command: Command.CompleteTaskListener) throws -> Answer {
        let job = try jobs.openJob(command.key, lease: command.lease)
        let active = try located(job.elementInstanceKey)
        guard job.role.isTaskListener, var change = try state.userTaskChange(of: active.key) else {
            throw Rejection(
                .invalidArgument,
                "Only a task listener's job takes such a result, and job \(job.key) of '\(job.elementID)' is not one"
            )
        }
        try suspensions.checkIsRunning(active.instance)
        try emit(JobEnded(key: job.key, state: .completed, time: now))
        if command.isDenied {
            try deny(change, because: command, at: active)
            return .done
        }
        if command.assignee != nil, job.role == .creatingListener, active.element.userTask?.assignee != nil {
            throw Rejection(
                .invalidArgument,
                "A listener for 'creating' cannot set the assignee, because the model of '\(job.elementID)' has one. "
                    + "Correct it when the task is assigned"
            )
        }
        var names = try apply(command.corrections, to: &change.attributes)
        if let assignee = command.assignee {
            change.attributes.assignee = assignee.isEmpty ? nil : assignee
            names.append("assignee")
        }
        change.changedNames += names.filter { !change.changedNames.contains($0) }
        try askTaskListener(about: change, after: Int(job.listener), at: active)
        return .done
    }

    private func deny(
        _ change: UserTaskChangeRecord,
        because command: Command.CompleteTaskListener,
        at active: ActiveElement
    ) throws {
        guard change.role != .creatingListener, change.role != .cancelingListener else {
            throw Rejection(
                .invalidArgument,
                "The listener of job \(command.key) can only correct the task. Only listeners for 'assigning', "
                    + "'updating' or 'completing' can deny"
            )
        }
        guard command.assignee == nil, command.corrections == Command.UserTaskChange() else {
            throw Rejection(.invalidArgument, "A result takes either corrections or a denial, not both")
        }
        let given = String(command.deniedReason.prefix(1_000))
        try emit(JobDenied(key: command.key, reason: given))
        guard var task = try state.awaitedUserTask(of: active.record) else { return }
        task.state = .created
        try emit(UserTaskChanged(task))
        try emit(UserTaskChangeEnded(active.key))
        guard let request = change.request else { return }
        let reason = given.isEmpty ? "it gave no reason" : given
        let rejection = Rejection(.invalidState, "A listener of user task \(task.key) denied it: \(reason)")
        release(.answer(request, .rejected(rejection)))
    }

    // MARK: Termination

    /// Whether the canceling listeners of a user task run before its element is terminated.
    func asksBeforeCanceling(_ active: ActiveElement) throws -> Bool {
        guard try isListenedTo(active.element, as: .cancelingListener),
            let task = try state.awaitedUserTask(of: active.record), !task.state.isFinal
        else { return false }
        guard active.record.state != .terminating else { return true }
        try emit(ElementChanged(key: active.key, state: .terminating))
        try triggers.closeTriggers(of: active)
        if let incident = active.record.incidentKey {
            try emit(IncidentResolved(key: incident, elementInstance: active.key))
        }
        try dropTaskChange(at: active.record)
        var cancellation = UserTaskChangeRecord(elementInstanceKey: active.key, role: .cancelingListener)
        cancellation.attributes = task.attributes
        _ = try change(task, by: cancellation, at: try located(active.key))
        return true
    }

    /// Abandons a pending change, and responds to the request that waits for it.
    func dropTaskChange(at element: ElementInstanceRecord) throws {
        guard let change = try state.userTaskChange(of: element.key) else { return }
        if let job = try change.jobKey.flatMap({ try state.job($0) }), job.state != .completed {
            try emit(JobEnded(key: job.key, state: .canceled, time: now))
        }
        try emit(UserTaskChangeEnded(element.key))
        guard let request = change.request else { return }
        let rejection = Rejection(
            .notFound,
            "The user task of '\(element.elementID)' was canceled before its listeners agreed"
        )
        release(.answer(request, .rejected(rejection)))
    }

    /// Reruns the listeners of a user task if a listener's job could not be created.
    ///
    /// - Returns: whether they were rerun.
    func asksTaskListenersAgain(_ active: ActiveElement) throws -> Bool {
        guard let change = try state.userTaskChange(of: active.key), change.jobKey == nil else { return false }
        try askTaskListener(about: change, after: .min, at: active)
        return true
    }
}

extension UserTaskChangeRecord {
    /// The first positions of global listeners. The model's listeners lie in between: they have their index in its
    /// list, or -1 after a migration.
    private static let firstPlaces = (before: -1 << 20, after: 1 << 20)

    static func isGlobal(place: Int32) -> Bool { place < -1 || place >= firstPlaces.after }

    /// The listeners in order, each with the position that its job stores.
    fileprivate func listeners(of element: Element) -> [(place: Int, job: JobDefinition)] {
        var found: [(place: Int, job: JobDefinition)] = []
        for (position, listener) in element.listeners.enumerated() where listener.event.role == role {
            found.append((position, listener.job))
        }
        for (position, listener) in globalListeners.enumerated() {
            let first = listener.isAfterModel ? Self.firstPlaces.after : Self.firstPlaces.before
            found.append((first + position, listener.job))
        }
        return found.sorted { $0.place < $1.place }
    }
}

extension JobRole {
    /// The state of a user task while such listeners run.
    fileprivate var taskState: UserTaskState {
        switch self {
        case .creatingListener: .creating
        case .assigningListener: .assigning
        case .updatingListener: .updating
        case .completingListener: .completing
        case .cancelingListener: .canceling
        default: .created
        }
    }

    /// The incident type for such a job that has no retries left.
    var incidentWithoutRetries: IncidentType {
        if isTaskListener { return .taskListenerNoRetries }
        if isListener { return .listenerNoRetries }
        return self == .adHocSubProcess ? .adHocNoRetries : .jobNoRetries
    }
}

extension Listener.Event {
    /// The role of such a listener's job.
    var role: JobRole {
        switch self {
        case .start: .startListener
        case .end: .endListener
        case .beforeAll: .beforeAllListener
        case .cancel: .cancelListener
        case .creating: .creatingListener
        case .assigning: .assigningListener
        case .updating: .updatingListener
        case .completing: .completingListener
        case .canceling: .cancelingListener
        }
    }
}
