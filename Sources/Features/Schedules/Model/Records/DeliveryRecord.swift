import Basics
package import Records
package import StateMachine

/// An event that has triggered a schedule, kept so that a repetition is recognized. It outlives its run's row.
package struct DeliveryRecord: Hashable, Sendable {
    /// In seconds. The claim of a file is kept at least this long, because its node may be down.
    static let longestMemory = 90 * Zone.day

    /// That of its run.
    var key = Key(0)
    var scheduleKey = Key(0)
    var runID = ""
    /// The name that a node gave the file when it claimed it.
    var claim: String?
    /// Of a file's run, once that is over.
    var outcome: RunState?
    /// Until then the same event starts nothing.
    var repeatsUntil: GroupTime = 0
    var expiresAt: GroupTime = 0
    /// A digest of the event, unless its id alone identifies it.
    var content: String?
    /// A hash of the name of its file or object.
    var nameHash: String?
    /// Of a claimed file: the hash of its content. Of a remote one: its time.
    var stamp: String?
}

extension DeliveryRecord: Record {
    static let identified = Index("schedule_delivery_id", ["scheduleKey", "runId"])
    static let claimed = Index("schedule_delivery_claim", ["claim"], where: .isPresent("claim"))
    static let named = Index("schedule_delivery_name", ["scheduleKey", "nameHash"], where: .isPresent("nameHash"))
    static let expiry = Index("schedule_delivery_expiry", ["expiresAt"])

    package static let table = Table(
        number: 153,
        name: "schedule_delivery",
        key: ["runKey"],
        indexes: [identified, claimed, expiry, named]
    )
    package static let blank = DeliveryRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("runKey", &key)
        try visitor.field("scheduleKey", &scheduleKey)
        try visitor.field("runId", &runID)
        try visitor.field("claim", &claim)
        try visitor.field("outcome", &outcome)
        try visitor.field("repeatsUntil", &repeatsUntil)
        try visitor.field("expiresAt", &expiresAt)
        try visitor.field("content", &content, since: 6)
        try visitor.field("nameHash", &nameHash, since: 6)
        try visitor.field("stamp", &stamp, since: 6)
    }
}

/// An event has arrived, or the run of a file has ended.
package struct DeliverySaved: ReplacesRow {
    package static let number: UInt64 = 1_530
    package var row: DeliveryRecord
    package init(_ row: DeliveryRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(DeliveryRecord.self).put(row) }
    package var due: Due? { .at(row.expiresAt) }
}

/// An event is forgotten.
package struct DeliveryRemoved: RemovesRow {
    package typealias Row = DeliveryRecord
    package static let number: UInt64 = 1_531
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
