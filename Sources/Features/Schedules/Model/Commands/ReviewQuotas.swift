import Basics
import JSON
package import Records
package import StateMachine

/// A node says which tenants have a quota, and may grant room to one of them. The result is a `WatchAnswer` with the
/// list of the tenants whose triggers wait for room. A review that changes nothing writes nothing to the log.
package struct ReviewQuotas: ScheduleCommand {
    package static let number: UInt16 = 1_522
    package static let name = "REVIEW_QUOTAS"
    package static let blank = Self(limited: [])
    /// Milliseconds for which a measurement holds.
    private static let validity: Int64 = 2_000

    package var target: ScheduleAddress
    private var limited: [String]
    private var room: Int64

    package init(limited: [String], granting room: Int64 = 0, to tenantID: String = defaultTenantID) {
        target = ScheduleAddress(tenantID: tenantID)
        self.limited = limited
        self.room = room
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.list("limited", &limited)
        try visitor.field("room", &room)
    }

    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let rows = try transaction.state.rows(TenantRoomRecord.self).scan(limit: .max)
        let (known, wanted) = (Set(rows.map(\.tenantID)), Set(limited))
        for tenantID in wanted.subtracting(known).sorted() {
            try transaction.emit(TenantRoomSaved(TenantRoomRecord(key: transaction.newKey(), tenantID: tenantID)))
        }
        var waiting: [JSONValue] = []
        for row in rows {
            if !wanted.contains(row.tenantID) {
                try transaction.emit(TenantRoomRemoved(row.key))
                try wake(row, in: transaction)
            } else if row.waiting.isEmpty {
                continue
            } else if row.tenantID == tenantID, room > 0 {
                let end = transaction.now + Self.validity
                let granted = TenantRoomRecord(key: row.key, tenantID: tenantID, room: room, validUntil: end)
                try transaction.emit(TenantRoomSaved(granted))
                try wake(row, in: transaction)
            } else {
                waiting.append(.string(row.tenantID))
            }
        }
        transaction.work += rows.count / 8
        return .content(WatchAnswer(.array(waiting)))
    }

    private func wake(_ tenant: TenantRoomRecord, in transaction: Transaction) throws {
        for name in tenant.waiting {
            guard let row = try transaction.state.schedule(name, tenantID: tenant.tenantID) else { continue }
            let schedule = LiveSchedule(row, in: transaction)
            try schedule.setObstacle(nil)
            try schedule.save()
        }
    }
}
