import Basics
import JSON
package import Records
package import StateMachine

/// One event of a watch.
package struct WatchedItem: Hashable, Sendable, FieldCoded {
    package static let blank = Self(id: "", details: [])

    var id: String
    /// The variable `trigger`, in JSON.
    var details: [UInt8]
    /// A JSON object whose members are set in the cursor. The cursor then prevents a repetition, so the id is not
    /// remembered. Empty if there is none.
    package var position: [UInt8] = []
    /// Why it becomes a dead letter.
    package var failure: String?
    /// These are not sent: `WatchIntake.screened` finds them in `details`.
    var content: String?
    var isRedelivered = false
    var orderKey: String?

    package init(id: String, details: [UInt8]) {
        self.id = id
        self.details = details
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
        try visitor.text("details", &details)
        try visitor.text("position", &position)
        try visitor.field("failure", &failure)
    }

    var byteCount: Int { details.count + position.count + (failure?.utf8.count ?? 0) }
}

/// Delivers the events of a watch in their order, in one transaction, until the queue is full. The result is a
/// `WatchAnswer`. Without events it changes nothing, and only reports the room in the queue.
package struct DeliverWatchedEvents: HolderCommand {
    package static let number: UInt16 = 1_523
    package static let name = "DELIVER_WATCHED_EVENTS"
    package static let blank = Self(ScheduleAddress(), token: "", sequence: 0, events: [])
    package static let countLimit = 100
    private static let byteLimit = 3_584 << 10

    package var target: ScheduleAddress
    package var token: String
    private var sequence: Int64
    private var events: [WatchedItem]

    /// - Parameter sequence: the number of the first event. Each event keeps its number when it is sent again.
    package init(_ target: ScheduleAddress, token: String, sequence: Int64, events: [WatchedItem]) {
        self.target = target
        self.token = token
        self.sequence = sequence
        self.events = events
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("watchToken", &token)
        try visitor.field("sequence", &sequence)
        try visitor.packed("events", &events)
    }

    package var byteCount: Int { events.reduce(0) { $0 + $1.byteCount } }
    package var sizeRefusal: Rejection? {
        guard byteCount <= Self.byteLimit else { return .invalid("A batch must have at most \(Self.byteLimit) bytes") }
        return events.compactMap { excess(of: $0) }.first
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard sequence <= Int64.max - Int64(events.count) else { throw Rejection.invalid("'sequence' is too large") }
        let intake = try WatchIntake(held(in: transaction))
        var cursor = intake.cursor.members
        var movedAt: Int64?
        var taken: Int64 = 0
        var created: Int64 = 0
        var filtered: Int64 = 0
        for given in events {
            let event = intake.screened(given)
            // By their ids, events that undo each other would be new again when the batch is repeated.
            let isNumbered = !given.position.isEmpty || event?.content != nil
            var outcome = ScheduleAnswer.Outcome.created
            if isNumbered, !intake.isNew(sequence + taken) {
                outcome = .duplicate
            } else if let event {
                outcome = try event.position.isEmpty ? intake.takeOnce(event) : intake.take(event)
            } else {
                filtered += 1
            }
            if outcome == .queueFull { break }
            if outcome == .created, !given.position.isEmpty {
                guard let position = (try? JSONParser.parse(given.position))?.objectValue else {
                    throw Rejection.invalid("'position' must be an object")
                }
                for member in position.members { cursor.set(member.key, member.value) }
            }
            if outcome == .created, isNumbered { movedAt = sequence + taken }
            if outcome == .created { created += 1 }
            taken += 1
        }
        if let movedAt {
            let value = JSONValue.object(cursor).serialized()
            if let excess = refusal(of: value, over: LiveSchedule.payloadLimit, "a cursor") { throw excess }
            try intake.save(cursor: value, at: movedAt)
        }
        if taken > 0 { try intake.schedule.save() }
        transaction.work += events.count / 4 + byteCount / 4_096
        let result = taken < Int64(events.count) ? "QUEUE_FULL" : created > 0 ? "CREATED" : "DUPLICATE"
        var answer = JSONObject()
        answer.set("result", .string(result))
        for (name, count) in [("taken", taken), ("created", created), ("room", try intake.room)] {
            answer.set(name, .int(count))
        }
        if filtered > 0 { answer.set("filtered", .int(filtered)) }
        return .content(WatchAnswer(.object(answer)))
    }
}
