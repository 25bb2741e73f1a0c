package import Records

/// A part of a parallel multiple event that has happened, kept until all other parts have happened too.
package struct EventPartRecord: Hashable, Sendable {
    package var key = Key(0)
    /// The element instance that waits, or whose boundary event or event sub-process waits.
    package var elementInstanceKey = Key(0)
    /// The event to trigger.
    package var elementID = ""
    /// Tells the parts of one event apart: the key of the subscription, or 0 for the one part without a lasting one.
    package var partKey = Key(0)
    package var variables = VariableDocument()
}

extension EventPartRecord: Record {
    package static let element = Index("event_part_element", ["elementInstanceKey"])

    package static let table = Table(
        number: 66,
        name: "event_part",
        key: ["eventPartKey"],
        owner: .elementInstance(column: "elementInstanceKey"),
        indexes: [element]
    )
    package static let blank = EventPartRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("eventPartKey", &key)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("partKey", &partKey)
        try visitor.field("variables", &variables)
    }
}
