import Basics
import ProcessEngine
import Records
package import StateMachine

extension Module {
    /// What people leave at user tasks: drafts, delegations and results. And who wishes mail about tasks.
    package static let inbox = Module(
        "inbox",
        eventNumbers: 3_800...3_809,
        records: [
            TaskNoteRecord.self, TaskResultRecord.self, TaskMailWish.self, TaskMailPosition.self, WaitingTaskMail.self,
        ],
        views: [.taskNote, .taskResult, .taskMailWish],
        events: [
            TaskNoteAdded.self, TaskNoteChanged.self, TaskNoteRemoved.self, TaskResultKept.self, TaskMailWished.self,
            TaskMailDeclined.self, TaskMailAdvanced.self, TaskMailPostponed.self, TaskMailSettled.self,
        ],
        commands: [
            SaveTaskDraft.self, DelegateTask.self, TakeBackTask.self, SubmitTask.self, SetTaskMail.self,
            AdvanceTaskMail.self, NoteWaitingTaskMail.self, WithdrawRequest.self, SubmitStart.self,
        ]
    )
}

/// What one person has left at one user task. It never reaches the history.
struct TaskNoteRecord: Record, Hashable {
    static let element = Index("task_note_element", ["elementInstanceKey", "person"])
    static let table = Table(
        number: 380,
        name: "task_note",
        key: ["noteKey"],
        owner: .elementInstance(column: "elementInstanceKey"),
        indexes: [element],
        since: 3
    )
    static let blank = TaskNoteRecord()

    var id = Key(0)
    var userTaskKey = Key(0)
    var elementInstanceKey = Key(0)
    var person = ""
    /// The values entered into the form so far, as a JSON object.
    var draft: String?
    var delegate: String?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("noteKey", &id)
        try visitor.field("userTaskKey", &userTaskKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("person", &person)
        try visitor.field("draft", &draft)
        try visitor.field("delegate", &delegate)
    }
}

extension View {
    package static let taskNote = View(
        "taskNote",
        "task note",
        of: TaskNoteRecord.table,
        [
            ViewField("noteKey", .key), ViewField("userTaskKey", .key), ViewField("elementInstanceKey", .key),
            ViewField("person", .string), ViewField("draft", .string, isNullable: true),
            ViewField("delegate", .string, isNullable: true),
        ]
    )
}

struct TaskNoteAdded: InsertsRow {
    static let number: UInt64 = 3_800
    var row: TaskNoteRecord
    init(_ row: TaskNoteRecord) { self.row = row }

    var contentBytes: Int { row.draft?.utf8.count ?? 0 }
}

struct TaskNoteChanged: ReplacesRow {
    static let number: UInt64 = 3_801
    var row: TaskNoteRecord
    init(_ row: TaskNoteRecord) { self.row = row }

    var contentBytes: Int { row.draft?.utf8.count ?? 0 }
}

struct TaskNoteRemoved: RemovesRow {
    typealias Row = TaskNoteRecord
    static let number: UInt64 = 3_802
    var key: Key
    init(_ key: Key) { self.key = key }
}
