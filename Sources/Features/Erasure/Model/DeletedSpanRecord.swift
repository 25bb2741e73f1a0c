import Basics
import InstanceRecords
import Records

/// Where the events are, for a tombstone whose subject has no rows in this group's history: a message, an object, or
/// what an instance of another group has left here.
struct DeletedSpanRecord: Record {
    static let table = Table(number: 700, name: "deleted_span", key: ["deletionKey"], since: 6)
    static let blank = Self(from: nil, until: 0)

    var id = Key(0)
    /// Nil for the moment at which this group issued the tombstone's subject as a key.
    var from: GroupTime?
    var until: GroupTime

    init(from: GroupTime?, until: GroupTime) { (self.from, self.until) = (from, until) }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("deletionKey", &id)
        try visitor.field("startDate", &from)
        try visitor.field("endDate", &until)
    }
}

/// Each member removes the values of something that is no instance of this group from its history's events.
struct SpanDeleted: EventKind, FieldCoded {
    static let number: UInt64 = 7_004
    static let since: FeatureLevel = 6
    static let blank = Self()

    var span = DeletedSpanRecord.blank
    var subject = Key(0)
    var deletedAt: GroupTime = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try span.fields(&visitor)
        try visitor.field("subjectKey", &subject)
        try visitor.field("deletedAt", &deletedAt)
    }

    func apply(to state: any GroupState) throws {
        // The engine forgets old tombstones, and knows nothing of their spans.
        let spans = state.rows(DeletedSpanRecord.self)
        for old in try spans.scan(limit: 2) where try state.rows(DeletedInstanceRecord.self).get(old.id) == nil {
            try spans.remove(old.id)
        }
        try state.insert(DeletedInstanceRecord(key: span.id, processInstanceKey: subject, deletedAt: deletedAt))
        try spans.insert(span)
    }
}

extension Transaction {
    /// Has the members remove the values of a subject from the events in a span, unless they were told so before.
    func deleteEvents(of subject: Key, in span: DeletedSpanRecord) throws {
        guard try !state.isDeleted(subject) else { return }
        var event = SpanDeleted(span: span, subject: subject, deletedAt: now)
        event.span.id = newKey()
        try emit(event)
    }
}
