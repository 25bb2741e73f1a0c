import Basics
package import Records
package import StateMachine

/// A calendar of working days, which schedules of its tenant name.
package struct CalendarRecord: Hashable, Sendable {
    var key = Key(0)
    var name = ""
    var tenantID = ""
    /// JSON: see `WorkCalendar`.
    var definition: [UInt8] = []
    /// Counts its changes from 1.
    var version: Int64 = 0
    var changedAt: GroupTime = 0
    /// After a change its schedules work out their next instants anew, a page at a time. Those up to this key have; nil
    /// once all have.
    var followedThrough: Key?
}

extension CalendarRecord: Record {
    static let named = Index("calendar_name", ["name", "tenantId"])
    static let changed = Index("calendar_changed", ["followedThrough"], where: .isPresent("followedThrough"))

    package static let table = Table(number: 151, name: "calendar", key: ["calendarKey"], indexes: [named, changed])
    package static let blank = CalendarRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("calendarKey", &key)
        try visitor.field("name", &name)
        try visitor.field("tenantId", &tenantID)
        try visitor.text("definition", &definition)
        try visitor.field("version", &version)
        try visitor.field("changeDate", &changedAt)
        try visitor.field("followedThrough", &followedThrough)
    }
}

extension View {
    /// Calendars, with their definitions.
    package static let calendar = View(
        "calendar",
        "calendar",
        of: CalendarRecord.table,
        [
            ViewField("calendarKey", .key), ViewField("name", .string), ViewField("tenantId", .string),
            ViewField("version", .integer), ViewField("changeDate", .date), ViewField("definition", .json, in: .item),
        ],
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    func calendar(_ name: String, tenantID: String) throws -> CalendarRecord? {
        try rows(CalendarRecord.self).scan(CalendarRecord.named, [.text(name), .text(tenantID)], limit: 1).first
    }
}
