import JSON
package import Records
package import StateMachine

/// Hands the events of a subscription to the schedule that owns it.
package protocol TriggerCommand: SubscriptionCommand {
    /// - Parameter events: none, to report that a subscription which ends has delivered everything, or else to have
    ///   the schedule show the subscription's failure.
    init(to row: EventSubscriptionRecord, _ events: [TriggeringEvent])
}

/// An event that is being delivered to a trigger.
package struct TriggeringEvent: Hashable, Sendable, FieldCoded {
    package static let blank = Self(id: "", processID: nil, json: [], cursor: "")
    /// A larger event might not fit into a log entry. It is stored as an object, and becomes a dead letter.
    package static let byteLimit = 3_584 << 10

    package var id: String
    package var processID: String?
    package var json: [UInt8]
    package var cursor: String
    /// Of the run that it starts.
    package var requester = Party()
    /// Why the filter cannot tell whether the event is wanted.
    package var filterFailure: String?

    /// - Parameters:
    ///   - processID: of the process that the event is about.
    ///   - cursor: just after it.
    package init(id: String, processID: String?, json: [UInt8], cursor: String) {
        (self.id, self.processID, self.cursor) = (id, processID, cursor)
        self.json = json
    }

    /// The JSON that stands for an event which was stored as an object.
    package static func reference(to path: String, size: Int) -> [UInt8] {
        let reason = JSONValue.string("The event is too large for a variable. Read the file 'eventPath'")
        return JSONValue(members: [
            "eventPath": .string(path), "size": .int(Int64(size)), "_omitted": JSONValue(members: ["*": reason]),
        ]).serialized()
    }

    /// No CloudEvent looks like a reference, because the names of its attributes are in lower case.
    package var isStored: Bool { json.starts(with: #"{"eventPath":"#.utf8) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
        try visitor.field("processDefinitionId", &processID)
        try visitor.text("json", &json)
        try visitor.field("cursor", &cursor)
        try requester.fields("requester", "requesterKey", since: 6, &visitor)
        try visitor.field("filterFailure", &filterFailure, since: 6)
    }
}
