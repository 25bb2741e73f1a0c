package import Basics
package import Records

/// What a tree of instances does once its lookups are answered: either steps and jobs, or one event.
package struct PostponedInputRecord: Hashable, Sendable {
    package var key = Key(0)
    package var rootInstanceKey = Key(0)
    package var steps: [Step] = []
    /// The jobs that workers do not get yet.
    package var jobs: [Key] = []
    package var event: PostponedEvent?
}

/// An event that occurred while its tree was waiting.
package enum PostponedEvent: Hashable, Sendable {
    /// A timer or a signal.
    case trigger(elementID: String, host: Key, variables: VariableDocument, part: Key)
    /// A message that is not consumed yet. If this group keeps its delivery, the variables are there.
    case message(MessageTransfer, keeper: GroupID)
}

extension PostponedInputRecord: Record {
    static let tree = Index("postponed_input_tree", ["rootProcessInstanceKey", "isEvent"])
    package static let table = Table(
        number: 491,
        name: "postponed_input",
        key: ["inputKey"],
        indexes: [tree],
        since: 4
    )
    package static let blank = PostponedInputRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        var isEvent = event != nil
        try visitor.field("inputKey", &key)
        try visitor.field("rootProcessInstanceKey", &rootInstanceKey)
        try visitor.field("isEvent", &isEvent)
        try visitor.packed("steps", &steps)
        try visitor.packed("jobKeys", &jobs)
        try visitor.field("event", &event)
    }
}

extension RecordStore {
    /// Oldest first.
    func postponedInput(ofTree root: Key, areEvents: Bool, limit: Int = .max) throws -> [PostponedInputRecord] {
        let values: [IndexValue] = [.key(root), .integer(areEvents ? 1 : 0)]
        return try rows(PostponedInputRecord.self).scan(PostponedInputRecord.tree, values, limit: limit)
    }
}

extension PostponedEvent: PackedValue {
    package var heldBytes: Int {
        switch self {
        case .trigger(_, _, let variables, _): variables.heldBytes
        case .message(let message, _): message.variables.heldBytes
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .trigger(let elementID, let host, let variables, let part):
            writer.writeStep(0, host)
            writer.write(elementID)
            writer.write(variables)
            writer.write(part)
        case .message(let message, let keeper):
            writer.write(UInt8(1))
            message.write(to: &writer)
            writer.write(keeper)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0:
            let host = try reader.key()
            let elementID = try reader.string()
            self = .trigger(elementID: elementID, host: host, variables: try reader.variables(), part: try reader.key())
        case 1: self = .message(try MessageTransfer(from: &reader), keeper: try reader.group())
        case let other: throw DecodingFailure("Unknown kind of postponed event: \(other)")
        }
    }
}
