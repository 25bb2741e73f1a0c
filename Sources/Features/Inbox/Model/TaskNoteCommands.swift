package import Basics
package import ProcessEngine
package import Records

/// Stores what somebody has entered into the form of a task.
package struct SaveTaskDraft: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_800
    package static let name = "SAVE_USER_TASK_DRAFT"
    package static let blank = Self(nil, of: Key(0), by: "")
    package static let byteLimit = 1 << 20

    private var key: Key
    private var person: String
    private var draft: String?
    private var basedOn: Int64?

    /// - Parameters:
    ///   - draft: a JSON object; nil removes the draft.
    ///   - basedOn: the only version that may be replaced; nil for any.
    package init(_ draft: String?, of key: Key, by person: String, basedOn: Int64? = nil) {
        (self.draft, self.key, self.person) = (draft, key, person)
        self.basedOn = basedOn
    }

    package static func version(of draft: String?) -> Int64 { StableHash.of(Array((draft ?? "").utf8)) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &key)
        try visitor.field("person", &person)
        try visitor.field("draft", &draft)
        try visitor.field("basedOn", &basedOn, since: 4)
    }

    package var group: GroupID { EngineGroups.instances }
    package var culprit: Culprit { .key(.userTask, key) }
    package var byteCount: Int { draft?.utf8.count ?? 0 }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try Command.completeUserTask(key, variables: VariableDocument(), action: nil).content
            .authorize(access, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try transaction.changeNote(of: person, at: key) { note in
            if let basedOn, basedOn != Self.version(of: note.draft) {
                throw Rejection(.invalidState, "The draft was changed meanwhile. Read it, and save again")
            }
            note.draft = draft
        }
        return .done
    }
}

/// Assigns a task to somebody else, and remembers who has done so.
package struct DelegateTask: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_801
    package static let name = "DELEGATE_USER_TASK"
    package static let blank = Self(Key(0), from: "", to: "")

    private var key: Key
    private var person: String
    private var delegate: String
    private var holder: String?

    /// - Parameter holder: see `UserTaskRecord.checkIsHeld(by:)`.
    package init(_ key: Key, from person: String, to delegate: String, heldBy holder: String? = nil) {
        (self.key, self.person, self.delegate, self.holder) = (key, person, delegate, holder)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &key)
        try visitor.field("person", &person)
        try visitor.field("delegate", &delegate)
        try visitor.field("basedOn", &holder, since: 6)
    }

    package var group: GroupID { EngineGroups.instances }
    package var culprit: Culprit { .key(.userTask, key) }

    private var assignment: any CommandKind {
        Command.assignUserTask(key, assignee: delegate, allowOverride: true, action: "delegate").content
    }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try assignment.authorize(access, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try transaction.state.userTask(key)?.checkIsHeld(by: holder)
        try transaction.changeNote(of: person, at: key) { $0.delegate = delegate }
        return try assignment.execute(in: transaction, as: request)
    }

    package func repetition(_ receipt: Receipt, in transaction: Transaction) throws -> Repetition {
        try assignment.repetition(receipt, in: transaction)
    }
}

/// Assigns a task to the person who has delegated it, while the delegate still has it.
package struct TakeBackTask: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_802
    package static let name = "TAKE_BACK_USER_TASK"
    package static let blank = Self(Key(0), by: "")

    private var key: Key
    private var person: String

    package init(_ key: Key, by person: String) { (self.key, self.person) = (key, person) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("userTaskKey", &key)
        try visitor.field("person", &person)
    }

    package var group: GroupID { EngineGroups.instances }
    package var culprit: Culprit { .key(.userTask, key) }

    private var assignment: any CommandKind {
        Command.assignUserTask(key, assignee: person, allowOverride: true, action: "take back").content
    }

    private var unknown: Rejection { Rejection(.notFound, "No user task with key \(key) exists. It may have ended") }
    private var refusal: Rejection {
        Rejection(.forbidden, "You have not delegated user task \(key), or your delegate no longer has it")
    }

    /// The note is the permission, because a delegator may have lost every other one with the task.
    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard let task = try state.userTask(key), access.belongs(to: task.tenantID) else { throw unknown }
        guard person == access.userName ?? access.subject else { throw refusal }
    }

    /// The note stays, since a listener may deny the assignment.
    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard let task = try transaction.state.userTask(key) else { throw unknown }
        let author = transaction.access?.personID ?? person
        guard let holder = task.assignee, try transaction.note(of: author, at: task)?.delegate == holder else {
            throw refusal
        }
        return try assignment.execute(in: transaction, as: request)
    }

    package func repetition(_ receipt: Receipt, in transaction: Transaction) throws -> Repetition {
        try assignment.repetition(receipt, in: transaction)
    }
}

extension Transaction {
    fileprivate func note(of person: String, at task: UserTaskRecord) throws -> TaskNoteRecord? {
        try state.rows(TaskNoteRecord.self)
            .scan(TaskNoteRecord.element, [.key(task.elementInstanceKey), .text(person)], limit: 1).first
    }

    fileprivate func changeNote(of person: String, at key: Key, _ change: (inout TaskNoteRecord) throws -> Void) throws
    {
        guard let task = try state.userTask(key), !task.state.isFinal else {
            throw Rejection(.notFound, "No open user task with key \(key) exists. It may have been completed")
        }
        let known = try note(of: person, at: task)
        var row = known ?? TaskNoteRecord(userTaskKey: key, elementInstanceKey: task.elementInstanceKey, person: person)
        try change(&row)
        if row.draft == nil, row.delegate == nil {
            if known != nil { try emit(TaskNoteRemoved(row.id)) }
        } else if known == nil {
            row.id = newKey()
            try emit(TaskNoteAdded(row))
        } else if row != known {
            try emit(TaskNoteChanged(row))
        }
    }
}
