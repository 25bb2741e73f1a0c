package import Basics
package import JSON
package import StateMachine

/// A kind of log event that appears in the stream. Conforming is all that a feature has to do.
///
/// Many log events name only a key, and the row may be long gone when they are read. So the leader writes a note
/// with what is missing into the same log entry. Each note becomes one CloudEvent.
package protocol StreamedEvent: EventKind {
    /// Called on the leader before the event is applied. An event without a note is not published.
    func note(in notes: inout EventNotes, _ transaction: Transaction) throws

    /// Called by readers, once for each note. It has to work for the notes of all earlier releases.
    func publish(_ note: EventNote, to sink: inout EventSink)
}

package struct EventOwner: Hashable, Sendable {
    /// Nil where it is not known.
    package var tenantID: String?
    /// What permissions are granted for, such as a process's id or a collection's name.
    package var resourceID: String
    package var instance: Instance?

    package struct Instance: Hashable, Sendable {
        package var key: Key
        package var definitionKey: Key
        package var version: Int32
        package var businessID: String?
        /// See `ProcessInstanceRecord.traceParent`.
        package var traceParent: String?
    }

    package init(tenantID: String? = nil, resourceID: String = "") {
        (self.tenantID, self.resourceID) = (tenantID, resourceID)
    }
}

/// What a log event lacks to become a CloudEvent. Its kind gives the fields their meaning, which never changes.
package struct EventNote: Hashable, Sendable {
    package var owner = EventOwner()
    /// Which of its CloudEvent types it is.
    package var variant: UInt8 = 0
    package var name = ""
    package var detail = ""
    package var key: Key?
    /// Only for something that ends, and not in the notes of earlier builds.
    package var ending: EventEnding?
}

/// What the last event of an instance, element or job repeats of its past, so that readers need to keep no state.
package struct EventEnding: Hashable, Sendable {
    package var startedAt: GroupTime
    /// An element's name, or a job's worker. Empty for none.
    package var label: String

    package init(startedAt: GroupTime, label: String = "") { (self.startedAt, self.label) = (startedAt, label) }
}

/// Takes the CloudEvent for one note. Nothing is rendered for a reader who does not get it.
package struct EventSink {
    /// Values beyond this are left out, so that an event stays within the 64 KiB that every broker forwards.
    package static let valueLimit = 32 << 10

    private let selection: EventSelection
    private let owner: EventOwner
    /// The process instance that the event is about.
    package var instanceKey: Key?
    private(set) var event: CloudEvent?

    init(_ owner: EventOwner, selection: EventSelection) {
        (self.owner, self.selection, instanceKey) = (owner, selection, owner.instance?.key)
    }

    /// Publishes one of Thalweg's own types. The data of an instance's event begins with that instance.
    ///
    /// - Parameters:
    ///   - source: the first part of the source; the owner's resource follows it.
    ///   - permission: on the owner's resource.
    ///   - members: writes the members of the data.
    package mutating func add(
        _ type: String,
        subject: @autoclosure () -> String,
        source: String = "/processes",
        needs permission: Permission = .readInstance,
        members: (inout JSONWriter) -> Void = { _ in }
    ) {
        guard selection.includes(type: type), selection.instances?.contains(instanceKey ?? Key(0)) != false else {
            return
        }
        var event = CloudEvent()
        (event.type, event.subject, event.instanceKey) = (type, subject(), instanceKey)
        (event.tenantID, event.permission, event.resourceID) = (owner.tenantID, permission, owner.resourceID)
        guard event.isReadable(by: selection.access) else { return }
        event.source = owner.resourceID.isEmpty ? source : source + "/" + owner.resourceID.percentEncoded
        event.dataSchema = "urn:" + type + ":1"
        var data = JSONWriter(capacity: 320)
        data.beginObject()
        if let instance = owner.instance {
            data.member("processInstanceKey", key: instance.key)
            data.member("processDefinitionKey", key: instance.definitionKey)
            data.member("processDefinitionId", owner.resourceID)
            data.member("processDefinitionVersion", instance.version)
            data.optionalMember("businessId", instance.businessID)
            if let trace = instance.traceParent.flatMap(TraceParent.init(stored:)), trace.isSampled {
                data.member("traceId", trace.traceID)
                data.optionalMember("traceParentSpanId", trace.spanID)
            }
        }
        members(&data)
        data.endObject()
        event.data = data.bytes
        self.event = event
    }

    /// Publishes an event as it is. The stream adds its time, actor and position, and an id if it has none.
    package mutating func add(_ event: CloudEvent) { if selection.includes(event) { self.event = event } }
}

extension JSONWriter {
    /// A key as a string of digits, or null.
    package mutating func member(_ name: String, key value: Key?) {
        key(name)
        if let value { quotedInt(value.rawValue) } else { null() }
    }

    /// Milliseconds since 1970, or null.
    package mutating func member(_ name: String, time: GroupTime?) {
        key(name)
        if let time { int(time.rawValue) } else { null() }
    }

    /// A user's JSON value as `name`, or `isTruncated` if it is too large for an event.
    package mutating func member(_ name: String, json: [UInt8]) {
        let fits = json.count <= EventSink.valueLimit
        key(name)
        if fits, !json.isEmpty { raw(json) } else { null() }
        member("isTruncated", !fits)
    }
}
