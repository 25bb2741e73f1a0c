package import Basics
package import Records
package import StateMachine

/// One person's wish to be told of tasks by mail.
package struct TaskMailWish: Record, Hashable {
    static let byPerson = Index("task_mail_wish_person", ["person"])
    package static let table = Table(
        number: 641,
        name: "task_mail_wish",
        key: ["wishKey"],
        indexes: [byPerson],
        since: 4
    )
    package static let blank = TaskMailWish(person: "")

    package var id = Key(0)
    package var person: String
    package var address = ""
    package var language = ""
    package var wantsNew = false
    package var wantsOverdue = false
    /// That of the request which has stored it; none on a server without login.
    package var savedAccess: [Access] = []

    package init(person: String) { self.person = person }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("wishKey", &id)
        try visitor.field("person", &person)
        try visitor.field("address", &address)
        try visitor.field("language", &language)
        try visitor.field("newTasks", &wantsNew)
        try visitor.field("overdueTasks", &wantsOverdue)
        try visitor.packed("savedAccess", &savedAccess)
    }
}

extension View {
    package static let taskMailWish = View(
        "taskMailWish",
        "wish for task mail",
        of: TaskMailWish.table,
        [
            ViewField("wishKey", .key), ViewField("person", .string), ViewField("address", .string),
            ViewField("language", .string), ViewField("newTasks", .boolean), ViewField("overdueTasks", .boolean),
        ],
        isAllInFirstGroup: true
    )
}

/// The table's only row: how far people have been told of their tasks.
package struct TaskMailPosition: Record, Hashable {
    package static let table = Table(number: 642, name: "task_mail_position", key: ["positionKey"], since: 4)
    package static let blank = TaskMailPosition()
    /// Its leader sends.
    package static let home: GroupID = 1

    package var id = Key(1)
    /// In the event stream; empty for its place at `time`.
    package var cursor = ""
    /// Tasks that were due before it have been reported.
    package var time: GroupTime = 0
    package var wishCount: Int64 = 0
    /// Rises whenever a wish is stored.
    package var revision: Int64 = 0
    /// Changes with the waiting mails.
    package var mailRevision: Key?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("positionKey", &id)
        try visitor.field("cursor", &cursor)
        try visitor.field("checkDate", &time)
        try visitor.field("wishCount", &wishCount)
        try visitor.field("revision", &revision)
        try visitor.field("mailRevision", &mailRevision, since: 6)
    }

    package static func stored(in state: any GroupState) throws -> TaskMailPosition {
        try state.rows(Self.self).get(blank.id) ?? blank
    }
}

struct TaskMailWished: ReplacesRow {
    static let number: UInt64 = 3_804
    var row: TaskMailWish
    init(_ row: TaskMailWish) { self.row = row }

    func apply(to state: any GroupState) throws { try state.rows(TaskMailWish.self).put(row) }
}

struct TaskMailDeclined: RemovesRow {
    typealias Row = TaskMailWish
    static let number: UInt64 = 3_805
    var key: Key
    init(_ key: Key) { self.key = key }
}

struct TaskMailAdvanced: ReplacesRow {
    static let number: UInt64 = 3_806
    var row: TaskMailPosition
    init(_ row: TaskMailPosition) { self.row = row }

    func apply(to state: any GroupState) throws { try state.rows(TaskMailPosition.self).put(row) }
}

/// Stores a person's wish, or removes it if it asks for nothing.
package struct SetTaskMail: CommandKind, FieldCoded {
    package static let number: UInt16 = 6_401
    package static let name = "SET_TASK_MAIL"
    package static let blank = Self(.blank)
    package static let wishLimit = 10_000

    private var wish: TaskMailWish

    package init(_ wish: TaskMailWish) { self.wish = wish }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try wish.fields(&visitor)
    }

    package var group: GroupID { TaskMailPosition.home }
    package var culprit: Culprit { .command(.command, name: "a wish for task mail") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard wish.person == access.personID else { throw access.refusal("another person's mail") }
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let known = try transaction.state.rows(TaskMailWish.self)
            .scan(TaskMailWish.byPerson, [.text(wish.person)], limit: 1).first
        var position = try TaskMailPosition.stored(in: transaction.state)
        if position.wishCount == 0 {
            position.cursor = ""
            position.time = transaction.now
        }
        if wish.wantsNew || wish.wantsOverdue {
            var row = wish
            row.id = known?.id ?? transaction.newKey()
            row.savedAccess = transaction.access.map { [$0] } ?? []
            if known == nil { position.wishCount += 1 }
            guard position.wishCount <= Self.wishLimit else {
                throw Rejection(.invalidState, "At most \(Self.wishLimit) people can get mail about their tasks")
            }
            try transaction.emit(TaskMailWished(row))
        } else if let known {
            position.wishCount -= 1
            try transaction.emit(TaskMailDeclined(known.id))
        } else {
            return .done
        }
        position.revision += 1
        try transaction.emit(TaskMailAdvanced(position))
        return .done
    }
}

/// Notes that the mails up to a position have been started.
package struct AdvanceTaskMail: CommandKind, FieldCoded {
    package static let number: UInt16 = 6_402
    package static let name = "ADVANCE_TASK_MAIL"
    package static let blank = Self(to: .blank)

    private var cursor: String
    private var time: GroupTime

    package init(to position: TaskMailPosition) {
        self.cursor = position.cursor
        self.time = position.time
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("cursor", &cursor)
        try visitor.field("checkDate", &time)
    }

    package var group: GroupID { TaskMailPosition.home }
    package var lane: RequestLane { .local }
    package var culprit: Culprit { .nobody }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var position = try TaskMailPosition.stored(in: transaction.state)
        position.cursor = cursor
        position.time = max(position.time, time)
        try transaction.emit(TaskMailAdvanced(position))
        return .done
    }
}
