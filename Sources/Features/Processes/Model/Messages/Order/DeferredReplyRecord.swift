package import Basics
package import Records

/// A reply, and one thing that it waits for. It is sent when its last row is gone.
package struct DeferredReplyRecord: Hashable, Sendable {
    package var key = Key(0)
    package var reply = Reply.acknowledgement(to: 0, sequence: 0)
    package var awaited = Unsettled()
    /// When it is sent regardless.
    package var deadline: GroupTime = 0
}

/// Work that a command has caused and that goes on in another group.
package struct Unsettled: Hashable, Sendable {
    /// The root of a waiting tree, or a message in transit; 0 for the transfer below.
    package var key = Key(0)
    /// The group that has to act, and the last transfer to it; 0 if there is none.
    package var group: GroupID = 0
    package var sequence: Int64 = 0

    func isSame(as other: Unsettled) -> Bool {
        key == other.key && group == other.group && (key != Key(0) || sequence == other.sequence)
    }
}

/// Tells somebody that their input has had all its effects.
package enum Reply: Hashable, Sendable {
    /// The answer is encoded, because only the catalogue can read every kind.
    case answer(RequestID, [UInt8])
    /// See `Transfer.messageTaken`.
    case taken(keeper: GroupID, delivery: Key, by: Key, ended: Key?)
    case acknowledgement(to: GroupID, sequence: Int64)

    init(_ answer: Answer, to request: RequestID) {
        var writer = ByteWriter()
        answer.write(to: &writer)
        self = .answer(request, writer.bytes)
    }

    /// The same for all replies to one input.
    var name: String {
        switch self {
        case .answer(.client(let tenantID, let key), _): "key \(tenantID.utf8.count) \(tenantID)\(key)"
        case .answer(let request, _): request.description
        case .taken(_, let delivery, _, _): "delivery \(delivery)"
        case .acknowledgement(let group, let sequence): "transfer \(group) \(sequence)"
        }
    }
}

extension DeferredReplyRecord: Record {
    static let name = Index("deferred_reply_name", ["name"])
    static let awaited = Index("deferred_reply_awaited", ["awaitedKey", "groupId", "sequence"])
    static let deadline = Index("deferred_reply_deadline", ["deadline"])
    package static let table = Table(
        number: 492,
        name: "deferred_reply",
        key: ["replyKey"],
        indexes: [name, awaited, deadline],
        since: 4
    )
    package static let blank = DeferredReplyRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        var name = reply.name
        try visitor.field("replyKey", &key)
        try visitor.field("name", &name)
        try visitor.field("reply", &reply)
        try visitor.field("awaitedKey", &awaited.key)
        try visitor.field("groupId", &awaited.group)
        try visitor.field("sequence", &awaited.sequence)
        try visitor.field("deadline", &deadline)
    }
}

extension RecordStore {
    func deferredRows(of reply: Reply, limit: Int = .max) throws -> [DeferredReplyRecord] {
        try rows(DeferredReplyRecord.self).scan(DeferredReplyRecord.name, [.text(reply.name)], limit: limit)
    }

    func isDeferred(_ reply: Reply) throws -> Bool { try !deferredRows(of: reply, limit: 1).isEmpty }
}

extension Reply: PackedValue {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .answer(let request, let bytes):
            writer.write(UInt8(0))
            request.write(to: &writer)
            writer.write(bytes)
        case .taken(let keeper, let delivery, let taker, let ended):
            writer.write(UInt8(1))
            writer.write(keeper)
            writer.write(delivery)
            writer.write(taker)
            writer.write(ended)
        case .acknowledgement(let group, let sequence):
            writer.write(UInt8(2))
            writer.write(group)
            writer.write(sequence)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .answer(try RequestID(from: &reader), try reader.byteArray())
        case 1:
            self = .taken(
                keeper: try reader.group(),
                delivery: try reader.key(),
                by: try reader.key(),
                ended: try reader.optionalKey()
            )
        case 2: self = .acknowledgement(to: try reader.group(), sequence: try reader.int64())
        case let other: throw DecodingFailure("Unknown kind of reply: \(other)")
        }
    }
}
