import Basics
package import EventStream
import JSON
package import ProcessEngine
import Records

// Jobs, user tasks and decisions (docs/reference/event-types.md).

extension EventNotes {
    /// Notes a job's type and element.
    fileprivate mutating func add(job key: Key, in state: any GroupState, isEnding: Bool = false) throws {
        guard let row = try state.job(key) else { return }
        let (instance, element) = (row.processInstanceKey, row.elementInstanceKey)
        let ending = isEnding ? EventEnding(startedAt: row.createdAt, label: row.worker) : nil
        try add(instance: instance, in: state, name: row.type, detail: row.elementID, key: element, ending: ending)
    }
}

extension EventSink {
    fileprivate mutating func add(
        _ type: String,
        job key: Key,
        _ note: EventNote,
        members: (inout JSONWriter) -> Void = { _ in }
    ) {
        add(type, subject: key.description) { data in
            data.member("jobKey", key: key)
            data.member("jobType", note.name)
            data.member("elementInstanceKey", key: note.key)
            data.member("elementId", note.detail)
            members(&data)
        }
    }

    fileprivate mutating func add(_ type: String, job row: JobRecord, members: (inout JSONWriter) -> Void = { _ in }) {
        add(type, subject: row.key.description) { data in
            data.member("jobKey", key: row.key)
            data.member("jobType", row.type)
            data.member("elementInstanceKey", key: row.elementInstanceKey)
            data.member("elementId", row.elementID)
            data.member("retries", row.retries)
            data.member("priority", row.priority)
            data.optionalMember("errorCode", row.errorCode)
            data.optionalMember("errorMessage", row.errorMessage)
            members(&data)
        }
    }
}

extension JobCreated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(instance: row.processInstanceKey, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) { sink.add("thalweg.job.created", job: row) }
}

extension JobActivated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(job: key, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.job.activated", job: key, note) { data in
            data.member("worker", worker)
            data.member("deadline", deadline.rawValue)
        }
    }
}

extension JobEnded: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(job: key, in: transaction.state, isEnding: true)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add(state == .completed ? "thalweg.job.completed" : "thalweg.job.canceled", job: key, note) { data in
            data.optionalMember("worker", note.ending?.label.isEmpty == false ? note.ending?.label : nil)
            data.member("createdAt", time: note.ending?.startedAt)
        }
    }
}

extension JobDenied: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(job: key, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.job.denied", job: key, note) { $0.member("deniedReason", reason) }
    }
}

extension JobHeld: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(job: key, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.job.suspended", job: key, note)
    }
}

extension JobReleased: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(job: key, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.job.resumed", job: key, note)
    }
}

extension JobChanged: StreamedEvent {
    private enum Change: UInt8 {
        case updated = 0
        case failed = 1
        case timedOut = 2
        case errorThrown = 3
    }

    /// A job keeps its mark through later changes, such as the end of its back-off, so the mark alone does not tell.
    private func change(from old: JobRecord, _ transaction: Transaction) -> Change {
        guard old.state != .failed, old.state != .errorThrown, row.updatedAt == transaction.now else { return .updated }
        switch row.mark {
        case .failed where transaction.request != nil || row.retries != old.retries || row.state == .failed:
            return .failed
        case .timedOut where old.state == .activated && row.state != .activated:
            return (old.deadline ?? .max) <= transaction.now ? .timedOut : .updated
        case .errorThrown where row.state == .canceled || row.state == .errorThrown: return .errorThrown
        default: return .updated
        }
    }

    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        let change = try transaction.state.job(row.key).map { self.change(from: $0, transaction) } ?? .updated
        try notes.add(instance: row.processInstanceKey, in: transaction.state, variant: change.rawValue)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        switch Change(rawValue: note.variant) ?? .updated {
        case .updated: sink.add("thalweg.job.updated", job: row)
        case .failed: sink.add("thalweg.job.failed", job: row)
        case .timedOut: sink.add("thalweg.job.timed-out", job: row)
        case .errorThrown:
            sink.add("thalweg.job.error-thrown", job: row) { data in
                data.member("isCaught", row.state == .canceled)
                data.member("createdAt", time: row.createdAt)
            }
        }
    }
}

// MARK: User tasks

extension EventSink {
    fileprivate mutating func add(_ type: String, task row: UserTaskRecord) {
        add(type, subject: row.key.description, needs: .process("READ_USER_TASK")) { data in
            data.member("userTaskKey", key: row.key)
            data.member("elementInstanceKey", key: row.elementInstanceKey)
            data.member("elementId", row.elementID)
            data.optionalMember("name", row.name)
            data.member("state", "\(row.state)".uppercased())
            data.optionalMember("assignee", row.assignee)
            data.stringsMember("candidateUsers", row.candidateUsers)
            data.stringsMember("candidateGroups", row.candidateGroups)
            if !row.candidateRoles.isEmpty { data.stringsMember("candidateRoles", row.candidateRoles) }
            if let name = row.completedBy.name { data.member("completedBy", name) }
            data.member("priority", row.priority)
            data.member("createdAt", time: row.createdAt)
        }
    }
}

extension UserTaskCreated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        try notes.add(instance: row.processInstanceKey, in: transaction.state)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) { sink.add("thalweg.task.created", task: row) }
}

extension UserTaskChanged: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        let isReassigned = try transaction.state.userTask(row.key)?.assignee != row.assignee
        try notes.add(instance: row.processInstanceKey, in: transaction.state, variant: isReassigned ? 1 : 0)
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        let type =
            switch row.state {
            case .completed: "thalweg.task.completed"
            case .canceled: "thalweg.task.canceled"
            default: note.variant == 1 ? "thalweg.task.assigned" : "thalweg.task.updated"
            }
        sink.add(type, task: row)
    }
}

// MARK: Decisions

extension DecisionEvaluated: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        let instance = try row.processInstanceKey.flatMap { try transaction.state.processInstance($0) }
        if let instance, try transaction.state.definition(instance.definitionKey)?.isDryRun == true { return }
        notes.add(owner: EventOwner(tenantID: row.tenantID, resourceID: row.decisionID))
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        let type = row.isFailed ? "thalweg.decision.failed" : "thalweg.decision.evaluated"
        sink.instanceKey = row.processInstanceKey
        sink.add(type, subject: row.instanceKey, source: "/decisions", needs: .readDecisionInstance) { data in
            data.member("decisionEvaluationInstanceKey", row.instanceKey)
            data.member("decisionEvaluationKey", key: row.evaluationKey)
            data.member("decisionDefinitionKey", key: row.definitionKey)
            data.member("decisionDefinitionId", row.decisionID)
            data.member("decisionDefinitionVersion", row.version)
            data.member("processInstanceKey", key: row.processInstanceKey)
            data.member("elementInstanceKey", key: row.elementInstanceKey)
            data.optionalMember("evaluationFailure", row.failure)
            data.member("result", json: row.result)
        }
    }
}

extension EvaluationDeleted: StreamedEvent {
    package func note(in notes: inout EventNotes, _ transaction: Transaction) throws {
        // Evicted evaluations publish no deletion event, like history that expires.
        guard !transaction.events.contains(where: { $0.number == DecisionEvaluated.number }) else { return }
        let rows = transaction.state.rows(DecisionInstanceRecord.self)
        var next = Key(key.rawValue &+ 1)
        while let row = try rows.get(next), row.evaluationKey == key {
            notes.add(owner: EventOwner(tenantID: row.tenantID, resourceID: row.decisionID), name: row.instanceKey)
            next = Key(next.rawValue &+ 1)
        }
    }

    package func publish(_ note: EventNote, to sink: inout EventSink) {
        sink.add("thalweg.decision.deleted", subject: note.name, source: "/decisions", needs: .readDecisionInstance) {
            $0.member("decisionEvaluationInstanceKey", note.name)
            $0.member("decisionEvaluationKey", key: key)
            $0.member("decisionDefinitionId", note.owner.resourceID)
        }
    }
}
