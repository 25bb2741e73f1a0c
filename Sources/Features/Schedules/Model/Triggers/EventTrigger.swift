import Basics
import JSON
package import Records
package import StateMachine
package import Subscriptions

/// Starts a run for each event of a type. The events come through a subscription that belongs to the schedule.
struct EventTrigger: Trigger {
    static let kind = "event"
    static let properties = ["type", "source", "subject", "filter"]
    /// The cursor commits with the runs.
    static let detectsDuplicates = false
    static let fansOut = false

    private let type: String
    private(set) var settings = SubscriptionSettings()

    var source: String { "\(Self.kind) \(type)" }

    init(_ own: Properties) throws(Rejection) {
        guard let type = try own.text("type", limit: 256) else { throw own.mismatch("type", "an event type") }
        self.type = type
        settings.types = [type]
        settings.source = try own.text("source", limit: 256)
        settings.subject = try own.text("subject", limit: 256)
        settings.filter = try own.text("filter", limit: 4_096)
    }

    /// The cluster's own events happen again, but nobody repeats one that was published.
    static func outsideEffects(of run: RunRecord, details: JSONObject) -> [String] {
        guard let type = details["type"]?.stringValue, !type.hasPrefix(PublishEvent.reservedPrefix) else { return [] }
        return ["accepted a published event of type '\(type)', for run '\(run.runID)'"]
    }

    /// The subscription gets only what its owner may read. This rejects a trigger that could never fire.
    func authorize(_ access: Access, tenantID: String, in state: any GroupState) throws {
        guard !type.contains("*"), !type.hasPrefix(PublishEvent.reservedPrefix) else { return }
        try access.require(.readInstance, on: PublishEvent.resourceID(ofType: type))
    }

    func check(schedule name: String, tenantID: String, in state: any GroupState) throws {
        _ = try EventFilter(settings)
    }
}

extension LiveSchedule {
    /// Makes the schedule's subscription fit its trigger. Without one, it still delivers the events that wait in it.
    func subscribe(for trigger: EventTrigger?) throws {
        guard let trigger else {
            return try transaction.endSubscription(ofSchedule: row.name, tenantID: row.tenantID)
        }
        try transaction.subscribe(schedule: row.key, name: row.name, tenantID: row.tenantID, to: trigger.settings)
    }

    /// A trigger whose subscription delivers nothing is not active.
    fileprivate func show(failure: String?) {
        let prefix = "it gets no events: "
        guard progress.state != .paused else { return }
        if let failure {
            (progress.state, progress.reason) = (.broken, prefix + String(failure.unicodeScalars.prefix(500)))
        } else if progress.reason?.hasPrefix(prefix) == true {
            (progress.state, progress.reason) = (.active, nil)
        }
    }
}

/// A node delivers events to a trigger. Their runs and the cursor are one transaction, and the command does nothing
/// unless the cursor is still where the node read from. So each event gets one run, however often it is sent.
package struct DeliverEvents: TriggerCommand {
    package static let number: UInt16 = 2_210
    package static let name = "DELIVER_EVENTS"
    package static let blank = Self(to: .blank, [])

    package var target: SubscriptionAddress
    private var revision: Key
    private var cursor: String
    private var events: [TriggeringEvent]

    package init(to row: EventSubscriptionRecord, _ events: [TriggeringEvent]) {
        (target, revision, cursor, self.events) = (row.address, row.revision, row.cursor, events)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("revision", &revision)
        try visitor.field("cursor", &cursor)
        try visitor.packed("events", &events)
    }

    package var byteCount: Int { events.reduce(0) { $0 + $1.json.count } }

    /// The result's `changed` is the number of events that were taken. The others wait for space in the queue.
    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var row = try subscription(in: transaction.state)
        var taken = 0
        if row.revision == revision, row.cursor == cursor, let key = row.scheduleKey,
            let schedule = try LiveSchedule(key, in: transaction)
        {
            let hasEnded = row.endsAt != nil
            if events.isEmpty, hasEnded {
                try transaction.subscribe(schedule: key, name: schedule.row.name, tenantID: tenantID, to: nil)
            }
            // A policy that came after the trigger's end says nothing about its events.
            let skipsSurplus = schedule.row.limits.queued == 0 && !hasEnded
            for event in events {
                guard !schedule.isFullOfLetters, try schedule.hasRoom || skipsSurplus else { break }
                taken += 1
                // Each run would cause the next one.
                if event.processID == schedule.row.processID { continue }
                let run = schedule.run(for: event.id, cause: .event, details: event.json, by: event.requester)
                if let failure = event.filterFailure {
                    _ = try schedule.setAside(run, because: failure)
                } else if event.isStored {
                    _ = try schedule.setAside(run, because: "the event is too large for a variable; see 'eventPath'")
                } else {
                    try schedule.admit(run)
                }
            }
            if taken > 0 { try transaction.advance(&row, to: events[taken - 1].cursor, failure: nil) }
            if !hasEnded { schedule.show(failure: row.failure) }
            try schedule.save()
        }
        transaction.work += taken + byteCount / 4_096
        return .content(SubscriptionAnswer(rows: [row], changed: Int64(taken)))
    }
}
