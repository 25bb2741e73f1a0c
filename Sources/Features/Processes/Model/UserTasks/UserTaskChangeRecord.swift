import BPMNModel
package import Basics
package import Records

/// A pending change of a user task, applied once its listeners have accepted it. Until then the task's own row is
/// unchanged.
package struct UserTaskChangeRecord: Hashable, Sendable {
    package var elementInstanceKey = Key(0)
    /// The role of its listeners.
    package var role: JobRole = .updatingListener
    /// The action's name, which is passed to workers.
    package var action = ""
    /// The attributes that it will have.
    package var attributes = UserTaskAttributes()
    /// The attributes that differ, by their names in the API.
    package var changedNames: [String] = []
    /// The variables to complete the task with, or to set on it.
    package var variables = VariableDocument()
    /// Whether the variables are local to the task.
    package var isLocal = false
    /// The request that waits for the result.
    package var request: RequestID?
    /// The job of the current listener.
    package var jobKey: Key?
    /// The global listeners as they were when the change started.
    package var globalListeners: [GlobalListenerRecord] = []
    /// Who asked to complete the task. The command that applies the change is that of a listener.
    package var completedBy = Party()
}

/// The attributes of a user task that clients and listeners may change.
package struct UserTaskAttributes: Hashable, Sendable {
    package var assignee: String?
    package var candidateUsers: [String] = []
    package var candidateGroups: [String] = []
    package var dueDate: GroupTime?
    package var followUpDate: GroupTime?
    package var priority: Int32 = 0

    package init() {}

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("assignee", &assignee)
        try visitor.list("candidateUsers", &candidateUsers)
        try visitor.list("candidateGroups", &candidateGroups)
        try visitor.field("dueDate", &dueDate)
        try visitor.field("followUpDate", &followUpDate)
        try visitor.field("priority", &priority)
    }
}

extension UserTaskRecord {
    package var attributes: UserTaskAttributes {
        get {
            var attributes = UserTaskAttributes()
            attributes.assignee = assignee
            attributes.candidateUsers = candidateUsers
            attributes.candidateGroups = candidateGroups
            attributes.dueDate = dueDate
            attributes.followUpDate = followUpDate
            attributes.priority = priority
            return attributes
        }
        set {
            assignee = newValue.assignee
            candidateUsers = newValue.candidateUsers
            candidateGroups = newValue.candidateGroups
            dueDate = newValue.dueDate
            followUpDate = newValue.followUpDate
            priority = newValue.priority
        }
    }
}

extension UserTaskChangeRecord: Record {
    package static let table = Table(
        number: 43,
        name: "user_task_change",
        key: ["elementInstanceKey"],
        owner: .elementInstance(column: "elementInstanceKey")
    )
    package static let blank = UserTaskChangeRecord()
    package var id: Key { elementInstanceKey }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("role", &role)
        try visitor.field("action", &action)
        try attributes.fields(&visitor)
        try visitor.list("changedAttributes", &changedNames)
        try visitor.field("variables", &variables)
        try visitor.field("awaitingRequest", &request)
        try visitor.field("jobKey", &jobKey)
        try visitor.field("local", &isLocal)
        try visitor.packed("globalListeners", &globalListeners)
        try completedBy.fields("completedBy", "completedByKey", &visitor)
    }
}

extension RecordStore {
    /// The pending change of an element instance's user task.
    package func userTaskChange(of elementInstance: Key) throws -> UserTaskChangeRecord? {
        try rows(UserTaskChangeRecord.self).get(elementInstance)
    }

    /// The user task that an element instance waits for.
    package func awaitedUserTask(of element: ElementInstanceRecord) throws -> UserTaskRecord? {
        try element.waitsFor.flatMap { try userTask($0) }
    }

    /// The job that an element instance waits for: its own, or a listener's.
    package func awaitedJob(of element: ElementInstanceRecord) throws -> JobRecord? {
        guard let target = element.waitsFor else { return nil }
        if let job = try job(target) { return job }
        guard element.kind == .userTask else { return nil }
        return try userTaskChange(of: element.key)?.jobKey.flatMap { try job($0) }
    }
}
