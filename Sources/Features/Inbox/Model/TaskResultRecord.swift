package import Basics
package import ProcessEngine
package import Records

/// What somebody has submitted through the inbox. The variables cannot tell, because later steps change them.
/// That of a start has the key of its instance.
struct TaskResultRecord: Record, Hashable {
    static let process = Index("task_result_process", ["processInstanceKey"], servesSearches: true)
    static let table = Table(
        number: 640,
        name: "task_result",
        key: ["userTaskKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process],
        since: 4
    )
    static let blank = TaskResultRecord()

    var id = Key(0)
    var processInstanceKey = Key(0)
    var person = ""
    /// As it is shown.
    var personName = ""
    /// A JSON object with the `components` of the form, or else the `variables`; nil if that was too large.
    var content: String?
    var time: GroupTime = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &id)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("person", &person)
        try visitor.field("personName", &personName)
        try visitor.field("content", &content)
        try visitor.field("submissionDate", &time)
    }
}

extension View {
    package static let taskResult = View(
        "taskResult",
        "task result",
        of: TaskResultRecord.table,
        [
            ViewField("userTaskKey", .key), ViewField("processInstanceKey", .key), ViewField("person", .string),
            ViewField("personName", .string), ViewField("content", .string, isNullable: true),
            ViewField("submissionDate", .date),
        ]
    )
}

/// It replaces a submission that a listener has denied.
struct TaskResultKept: ReplacesRow {
    static let number: UInt64 = 3_803
    var row: TaskResultRecord
    init(_ row: TaskResultRecord) { self.row = row }

    var contentBytes: Int { row.content?.utf8.count ?? 0 }

    func apply(to state: any GroupState) throws { try state.rows(TaskResultRecord.self).put(row) }
}

/// Completes a task, and keeps what was submitted.
package struct SubmitTask: CommandKind, FieldCoded {
    package static let number: UInt16 = 6_400
    package static let name = "SUBMIT_USER_TASK"
    package static let blank = Self(Key(0), variables: VariableDocument(), by: "", named: "", content: nil)
    package static let contentLimit = 256 << 10

    private var key: Key
    private var variables: VariableDocument
    private var person: String
    private var personName: String
    private var content: String?

    package init(_ key: Key, variables: VariableDocument, by person: String, named name: String, content: String?) {
        self.key = key
        self.variables = variables
        self.person = person
        self.personName = name
        self.content = content
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &key)
        try visitor.field("variables", &variables)
        try visitor.field("person", &person)
        try visitor.field("personName", &personName)
        try visitor.field("content", &content)
    }

    private var completion: any CommandKind { Command.completeUserTask(key, variables: variables, action: nil).content }

    package var group: GroupID { EngineGroups.instances }
    package var culprit: Culprit { .key(.userTask, key) }
    package var byteCount: Int { completion.byteCount + (content?.utf8.count ?? 0) }
    package var sizeRefusal: Rejection? { completion.sizeRefusal }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try completion.authorize(access, in: state)
    }

    /// The row comes first, because the completion may end the instance.
    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        if let task = try transaction.state.userTask(key), task.state == .created {
            var row = TaskResultRecord(id: key, processInstanceKey: task.processInstanceKey, time: transaction.now)
            row.person = person
            row.personName = personName
            row.content = content
            try row.hide(variables, at: task.elementInstanceKey, in: transaction)
            try transaction.emit(TaskResultKept(row))
        }
        return try completion.execute(in: transaction, as: request)
    }

    package func repetition(_ receipt: Receipt, in transaction: Transaction) throws -> Repetition {
        try completion.repetition(receipt, in: transaction)
    }
}
