package import Basics
package import Records
package import StateMachine

/// A mail whose run the bundle has refused. It is tried again in each round.
package struct WaitingTaskMail: Record, Hashable {
    package static let table = Table(number: 643, name: "task_mail_waiting", key: ["mailKey"], since: 6)
    package static let blank = Self(tenantID: "", inputs: [])

    package var id = Key(0)
    package var tenantID: String
    /// Of its run, as a JSON object.
    package var inputs: [UInt8]

    package init(tenantID: String, inputs: [UInt8]) { (self.tenantID, self.inputs) = (tenantID, inputs) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("mailKey", &id)
        try visitor.field("tenantId", &tenantID)
        try visitor.text("inputs", &inputs)
    }
}

struct TaskMailPostponed: InsertsRow {
    static let number: UInt64 = 3_807
    static let since: FeatureLevel = 6
    var row: WaitingTaskMail
    init(_ row: WaitingTaskMail) { self.row = row }

    var contentBytes: Int { row.inputs.count }
}

struct TaskMailSettled: RemovesRow {
    typealias Row = WaitingTaskMail
    static let number: UInt64 = 3_808
    static let since: FeatureLevel = 6
    var key: Key
    init(_ key: Key) { self.key = key }
}

/// Keeps a mail that has no key yet, and removes one that has. Only nodes send it.
package struct NoteWaitingTaskMail: CommandKind, FieldCoded {
    package static let number: UInt16 = 6_403
    package static let name = "NOTE_WAITING_TASK_MAIL"
    package static let since: FeatureLevel = 6
    package static let blank = Self(.blank)

    private var mail: WaitingTaskMail

    package init(_ mail: WaitingTaskMail) { self.mail = mail }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try mail.fields(&visitor)
    }

    package var group: GroupID { TaskMailPosition.home }
    package var culprit: Culprit { .command(.command, name: "a waiting task mail") }
    package var byteCount: Int { mail.inputs.count }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        if mail.id == Key(0) {
            var row = mail
            row.id = transaction.newKey()
            try transaction.emit(TaskMailPostponed(row))
        } else if try transaction.state.rows(WaitingTaskMail.self).get(mail.id) != nil {
            try transaction.emit(TaskMailSettled(mail.id))
        }
        // Nodes look at the waiting mails when the position has changed.
        var position = try TaskMailPosition.stored(in: transaction.state)
        position.mailRevision = transaction.newKey()
        try transaction.emit(TaskMailAdvanced(position))
        return .done
    }
}
