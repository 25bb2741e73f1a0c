import Basics
import JSON
package import Records
package import StateMachine

/// Whether a runner has a watch.
package enum WatchState: UInt8, NumberedWord {
    case free = 0
    case held = 1
    /// Its holder may deliver nothing more. Nobody else gets it until that runner has stopped or its lease is over.
    case revoked = 2
    case paused = 3
}

/// Which runner watches the trigger of a schedule, and its status.
package struct WatchRecord: Hashable, Sendable {
    /// That of its schedule.
    var key = Key(0)
    var tenantID = ""
    /// `WatchedTrigger.workType`.
    var type = ""
    var connection = ""
    var state = WatchState.free
    var holder: String?
    /// Rises each time that it is taken, which fences earlier holders.
    var epoch: Int64 = 0
    var leaseEnd: GroupTime = 0
    /// When the definition was last changed.
    var definedAt: GroupTime = 0
    /// When the connection that the holder was given had been saved.
    var connectionSavedAt: GroupTime = 0
    /// The last failure, until a holder reports that it works.
    var problem: String?
    /// Since when it has not been working.
    var downSince: GroupTime?
    /// What its holder has to say although it works.
    var note: String?
    /// Where the connection leads that the cursor belongs to (`ConnectionRecord.origin`).
    var origin: String?
    /// The first of them. The ids of its events are stored without it, as they were before level 5.
    var firstOrigin: String?
    /// When the first definition was saved that no watcher has listened for yet.
    var unheardSince: GroupTime?

    /// The token by which its holder refers to it.
    var token: String { "\(key)-\(epoch)" }
}

extension WatchRecord: Record {
    static let free = Index("schedule_watch_free", ["type"], where: .equals("state", 0))
    static let ofHolder = Index("schedule_watch_holder", ["holder"], where: .isPresent("holder"))

    package static let table = Table(
        number: 163,
        name: "schedule_watch",
        key: ["scheduleKey"],
        indexes: [free, ofHolder],
        since: 2
    )
    package static let blank = WatchRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scheduleKey", &key)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("type", &type)
        try visitor.field("connection", &connection)
        try visitor.field("state", &state)
        try visitor.field("holder", &holder)
        try visitor.field("epoch", &epoch)
        try visitor.field("leaseEnd", &leaseEnd)
        try visitor.field("definedAt", &definedAt)
        try visitor.field("connectionSavedAt", &connectionSavedAt)
        try visitor.field("problem", &problem)
        try visitor.field("downSince", &downSince)
        try visitor.field("note", &note, since: 4)
        try visitor.field("origin", &origin, since: 5)
        try visitor.field("firstOrigin", &firstOrigin, since: 5)
        try visitor.field("unheardSince", &unheardSince, since: 6)
    }
}

/// A watcher's position. It has its own row, so that nothing else about a watch copies it into the log.
package struct WatchCursorRecord: Hashable, Sendable {
    /// That of its schedule.
    var key = Key(0)
    /// Of the request that stored it, so that a delayed request cannot move it back.
    var epoch: Int64 = 0
    var sequence: Int64 = 0
    /// JSON.
    var value: [UInt8] = []

    /// Empty unless it is an object.
    var members: JSONObject { (try? JSONParser.parse(value))?.objectValue ?? JSONObject() }
}

extension WatchCursorRecord: Record {
    package static let table = Table(number: 164, name: "schedule_watch_cursor", key: ["scheduleKey"], since: 2)
    package static let blank = WatchCursorRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scheduleKey", &key)
        try visitor.field("epoch", &epoch)
        try visitor.field("sequence", &sequence)
        try visitor.text("value", &value)
    }
}

/// A watch is new, or has changed.
package struct WatchSaved: ReplacesRow {
    package static let number: UInt64 = 1_540
    package var row: WatchRecord
    package init(_ row: WatchRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(WatchRecord.self).put(row) }
}

/// The holder of a watch has renewed its lease.
package struct WatchRenewed: EventKind, FieldCoded {
    package static let number: UInt64 = 1_541
    package static let blank = Self()

    var key = Key(0)
    var leaseEnd: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("scheduleKey", &key)
        try visitor.field("leaseEnd", &leaseEnd)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(WatchRecord.self).update(key) { $0.leaseEnd = leaseEnd }
    }
}

/// A schedule is gone, or no longer needs a watch.
package struct WatchRemoved: RemovesRow {
    package typealias Row = WatchRecord
    package static let number: UInt64 = 1_542
    package var key: Key
    package init(_ key: Key) { self.key = key }
}

/// A watcher's position has advanced.
package struct WatchCursorSaved: ReplacesRow {
    package static let number: UInt64 = 1_543
    package var row: WatchCursorRecord
    package init(_ row: WatchCursorRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(WatchCursorRecord.self).put(row) }
    package var contentBytes: Int { row.value.count }
}

/// A trigger is gone, or watches something else now.
package struct WatchCursorRemoved: RemovesRow {
    package typealias Row = WatchCursorRecord
    package static let number: UInt64 = 1_544
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
