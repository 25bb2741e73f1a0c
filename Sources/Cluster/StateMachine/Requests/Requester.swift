package import Records

/// Who requests a command, and for which tenant. Both travel with the command to the leader, and are logged with its
/// events.
package struct Requester: Hashable, Sendable {
    /// The authenticated user or program; nil without authentication.
    package var subject: String?
    /// The tenant it acts for; nil leaves that to what the command names.
    package var tenantID: String?
    /// What the subject may do; nil where nothing is checked: on a server without login, and for a node's own commands.
    package private(set) var access: Access?

    package init(subject: String? = nil, tenantID: String? = nil) {
        self.subject = subject
        self.tenantID = tenantID
    }

    /// An authenticated caller.
    package init(_ access: Access) {
        self.subject = access.subject
        self.access = access
    }
}

extension Requester: BinaryCodable {
    /// The first byte says what follows: 0 nobody, 1 a subject, 2 a subject with its access.
    package func write(to writer: inout ByteWriter) {
        if let access {
            writer.write(UInt8(2))
            access.write(to: &writer)
        } else {
            writer.write(subject)
        }
        writer.write(tenantID)
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self.init()
        case 1: self.init(subject: try reader.string())
        case 2: self.init(try Access(from: &reader))
        case let other: throw DecodingFailure("Unknown kind of requester: \(other)")
        }
        tenantID = try reader.optionalString()
    }
}

/// Attributes the preceding events to an authenticated subject's command. Nothing else in the log names their
/// requester.
package struct CommandExecuted: EventKind, FieldCoded {
    package static let number: UInt64 = 213
    package static let blank = Self()

    package var subject = ""
    package var tenantID = ""
    /// The number of its kind.
    package var command: Int64 = 0
    /// How many of the preceding events are the command's.
    package var events: Int64 = 0

    package init(subject: String = "", tenantID: String = "", command: Int64 = 0, events: Int64 = 0) {
        self.subject = subject
        self.tenantID = tenantID
        self.command = command
        self.events = events
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("subject", &subject)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("command", &command)
        try visitor.field("events", &events)
    }

    /// Changes no rows: it exists for readers of the log.
    package func apply(to state: any GroupState) throws {}
}
