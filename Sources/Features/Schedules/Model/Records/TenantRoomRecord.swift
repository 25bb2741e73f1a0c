import Basics
package import Records
package import StateMachine

/// How many instances the triggers of a tenant with a quota may start. Usage is spread over all groups, so the leader's
/// node measures it when a trigger asks, and grants room for a short time (`docs/internals/runners.md`).
package struct TenantRoomRecord: Hashable, Sendable {
    var key = Key(0)
    var tenantID = ""
    var room: Int64 = 0
    var validUntil: GroupTime = 0
    /// The names of the schedules that wait for room.
    var waiting: [String] = []
}

extension TenantRoomRecord: Record {
    static let ofTenant = Index("schedule_tenant_room_tenant", ["tenantId"])

    package static let table = Table(
        number: 552,
        name: "schedule_tenant_room",
        key: ["roomKey"],
        indexes: [ofTenant],
        since: 5
    )
    package static let blank = TenantRoomRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("roomKey", &key)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("room", &room)
        try visitor.field("validUntil", &validUntil)
        try visitor.list("waiting", &waiting)
    }
}

/// A tenant has got a quota, or its room was asked for, granted or used.
package struct TenantRoomSaved: ReplacesRow {
    package static let number: UInt64 = 1_570
    package var row: TenantRoomRecord
    package init(_ row: TenantRoomRecord) { self.row = row }

    package func apply(to state: any GroupState) throws { try state.rows(TenantRoomRecord.self).put(row) }
}

/// A tenant has no quota any more.
package struct TenantRoomRemoved: RemovesRow {
    package typealias Row = TenantRoomRecord
    package static let number: UInt64 = 1_571
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
