import Basics
import JSON
package import Records
package import StateMachine

/// What only the current holder of a watch may ask for. It may be repeated, so it needs no receipt.
package protocol HolderCommand: ScheduleCommand {
    var token: String { get }
}

extension HolderCommand {
    package var lane: RequestLane { .local }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        guard let row = try state.schedule(target.name, tenantID: tenantID),
            let watch = try state.rows(WatchRecord.self).get(row.key)
        else { throw lost }
        try watch.authorize(access)
    }

    private var lost: Rejection {
        Rejection(.invalidState, "This runner no longer holds the watch of '\(target.name.prefix(80))'. Poll again")
    }

    func excess(of event: WatchedItem) -> Rejection? {
        refusal(of: event.details, over: LiveSchedule.watchedLimit, "an event")
            ?? refusal(of: Array(event.id.utf8), over: 1_024, "an id")
    }

    func held(in transaction: Transaction) throws -> (schedule: LiveSchedule, watch: WatchRecord) {
        guard let row = try transaction.state.schedule(target.name, tenantID: tenantID),
            let watch = try transaction.state.rows(WatchRecord.self).get(row.key),
            watch.token == token, try watch.isCurrent(in: transaction)
        else { throw lost }
        return (LiveSchedule(row, in: transaction), watch)
    }
}

/// Tells the holder of a watch what to watch, and from where on. It changes nothing.
package struct OpenWatch: HolderCommand {
    package static let number: UInt16 = 1_501
    package static let name = "OPEN_WATCH"
    package static let blank = Self(ScheduleAddress(), token: "")

    package var target: ScheduleAddress
    package var token: String

    package init(_ target: ScheduleAddress, token: String) { (self.target, self.token) = (target, token) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("watchToken", &token)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let (schedule, watch) = try held(in: transaction)
        let row = schedule.row
        let kind = try ScheduleDefinition(row.definition).trigger.map { type(of: $0).kind } ?? ""
        let cursor = try transaction.state.rows(WatchCursorRecord.self).get(row.key)
        let grant = JSONValue(members: [
            "name": .string(row.name), "scheduleKey": .string("\(row.key)"), "tenantId": .string(row.tenantID),
            "processDefinitionId": .string(row.processID), "connection": .string(watch.connection),
            "settings": try JSONParser.parse(row.definition).objectValue?[kind] ?? .null,
            "isEnding": .bool(row.progress.isRemoved == true),
            "cursor": try cursor.map { try JSONParser.parse($0.value) } ?? .null,
            "savedAt": .int((watch.unheardSince ?? watch.definedAt).rawValue),
        ])
        return .content(WatchAnswer(grant))
    }
}

/// Queues the run for an event unless it has had one, and moves the cursor, in one transaction.
package struct DeliverWatchedEvent: HolderCommand {
    package static let number: UInt16 = 1_502
    package static let name = "DELIVER_WATCHED_EVENT"
    package static let blank = Self(ScheduleAddress(), token: "", sequence: 0)

    package var target: ScheduleAddress
    package var token: String
    private var sequence: Int64
    /// Nil if only the cursor is saved.
    package var eventID: String?
    /// The variable `trigger`, in JSON.
    package var details: [UInt8] = []
    /// JSON; empty keeps the stored one.
    package var cursor: [UInt8] = []

    /// - Parameter sequence: rises with each of a holder's requests, and stays the same when one is repeated.
    package init(_ target: ScheduleAddress, token: String, sequence: Int64) {
        (self.target, self.token, self.sequence) = (target, token, sequence)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("watchToken", &token)
        try visitor.field("sequence", &sequence)
        try visitor.field("eventId", &eventID)
        try visitor.text("details", &details)
        try visitor.text("cursor", &cursor)
    }

    package var byteCount: Int { details.count + cursor.count }
    package var sizeRefusal: Rejection? {
        excess(of: event) ?? refusal(of: cursor, over: LiveSchedule.payloadLimit, "a cursor")
    }

    private var event: WatchedItem { WatchedItem(id: eventID ?? "", details: details) }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let intake = try WatchIntake(held(in: transaction))
        transaction.work += byteCount / 4_096
        var outcome = ScheduleAnswer.Outcome.unchanged
        if eventID != nil { outcome = try intake.screened(event).map(intake.takeOnce) ?? .created }
        if outcome != .queueFull, !cursor.isEmpty, intake.isNew(sequence), intake.cursor.value != cursor {
            try intake.save(cursor: cursor, at: sequence)
        }
        try intake.schedule.save()
        return .content(ScheduleAnswer(key: intake.schedule.row.key, outcome: outcome))
    }
}
