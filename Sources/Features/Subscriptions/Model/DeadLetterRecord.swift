package import Basics
package import Records
package import StateMachine

/// An event that a webhook has not accepted, or on which the filter has failed.
package struct DeadLetterRecord: Hashable, Sendable {
    package var key = Key(0)
    package var subscriptionKey = Key(0)
    package var group = GroupID.cluster
    package var eventTime: GroupTime = 0
    /// A cursor shortly before the event, for its group alone.
    package var position = ""
    package var eventID = ""
    package var source = ""
    package var type = ""
    package var subject: String?
    package var failure = ""
    package var attempts: Int64 = 0
    package var failedAt: GroupTime = 0
    /// Whether it waits for another attempt.
    package var isQueued = false
    /// True if a `DeadLetterCopy` has its event. Otherwise that is only in the stream.
    package var hasCopy: Bool?
}

extension DeadLetterRecord: Record {
    static let ofSubscription = Index("event_dead_letter_subscription", ["subscriptionKey"])
    static let ofEvent = Index("event_dead_letter_event", ["subscriptionKey", "eventId", "source"])

    package static let table = Table(
        number: 221,
        name: "event_dead_letter",
        key: ["deadLetterKey"],
        indexes: [ofSubscription, ofEvent],
        since: 2
    )
    package static let blank = DeadLetterRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try firstFields(&visitor)
        try visitor.field("hasCopy", &hasCopy, since: 6)
    }

    mutating func firstFields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("deadLetterKey", &key)
        try visitor.field("subscriptionKey", &subscriptionKey)
        try visitor.field("groupId", &group)
        try visitor.field("eventDate", &eventTime)
        try visitor.field("streamPosition", &position)
        try visitor.field("eventId", &eventID)
        try visitor.field("source", &source)
        try visitor.field("type", &type)
        try visitor.field("subject", &subject)
        try visitor.field("failure", &failure)
        try visitor.field("attempts", &attempts)
        try visitor.field("failureDate", &failedAt)
        try visitor.field("isQueued", &isQueued)
    }
}

extension RecordStore {
    func deadLetters(of subscription: Key) throws -> [DeadLetterRecord] {
        try rows(DeadLetterRecord.self).scan(DeadLetterRecord.ofSubscription, [.key(subscription)])
    }

    fileprivate func countDeadLetter(_ letter: DeadLetterRecord, by change: Int64) throws {
        try rows(EventSubscriptionRecord.self).update(letter.subscriptionKey) { $0.deadLetters += change }
    }
}

struct DeadLetterSaved: ReplacesRow {
    static let number: UInt64 = 2_204
    var row: DeadLetterRecord

    init(_ row: DeadLetterRecord) { self.row = row }

    func apply(to state: any GroupState) throws {
        if try state.rows(DeadLetterRecord.self).get(row.key) == nil { try state.countDeadLetter(row, by: 1) }
        try state.rows(DeadLetterRecord.self).put(row)
    }
}

struct DeadLetterRemoved: RemovesRow {
    typealias Row = DeadLetterRecord
    static let number: UInt64 = 2_205
    var key: Key

    init(_ key: Key) { self.key = key }

    func apply(to state: any GroupState) throws {
        if let row = try state.rows(Row.self).get(key) { try state.countDeadLetter(row, by: -1) }
        try state.rows(Row.self).remove(key)
    }
}

/// A node reports that it has given up an event, or that a replay has delivered it. Repeating it changes no count.
package struct NoteDeadLetter: SubscriptionCommand {
    package static let number: UInt16 = 2_206
    package static let name = "NOTE_DEAD_LETTER"
    package static let blank = Self(SubscriptionAddress(), .blank, isDelivered: false)

    package var target: SubscriptionAddress
    private var letter: DeadLetterRecord
    private var isDelivered: Bool

    /// - Parameter letter: with a key, it is the result of a replay.
    package init(_ target: SubscriptionAddress, _ letter: DeadLetterRecord, isDelivered: Bool) {
        (self.target, self.letter, self.isDelivered) = (target, letter, isDelivered)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try letter.firstFields(&visitor)
        try visitor.field("isDelivered", &isDelivered)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try note(in: transaction, copy: nil)
    }

    func note(in transaction: Transaction, copy: DeadLetterCopy?) throws -> Answer? {
        let state = transaction.state
        guard try subscription(in: state).key == letter.subscriptionKey else { throw notFound }
        let values: [IndexValue] = [.key(letter.subscriptionKey), .text(letter.eventID), .text(letter.source)]
        let known = try state.rows(DeadLetterRecord.self).scan(DeadLetterRecord.ofEvent, values, limit: 1).first
        if isDelivered {
            if let known { try transaction.remove(known) }
        } else if known != nil || letter.key == Key(0) {
            var row = letter
            (row.key, row.failedAt, row.isQueued) = (known?.key ?? transaction.newKey(), transaction.now, false)
            row.hasCopy = known?.hasCopy
            if var copy, row.hasCopy != true {
                (copy.id, row.hasCopy) = (row.key, true)
                try transaction.emit(DeadLetterCopied(copy))
            }
            try transaction.emit(DeadLetterSaved(row))
        }
        var row = try subscription(in: state)
        if row.deadLetters >= EventSubscriptions.deadLetterLimit, !row.isPaused {
            (row.isPaused, row.failure) = (true, "the list of dead letters is full")
            try transaction.save(&row)
        }
        return .content(SubscriptionAnswer(rows: [row]))
    }
}
