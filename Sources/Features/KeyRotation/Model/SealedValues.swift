package import Basics
package import Records
package import StateMachine

extension Module {
    /// Has no records: it replaces the encrypted values in those of other modules. Only nodes can decrypt them.
    package static let keyRotation = Module(
        "key rotation",
        eventNumbers: 4_650...4_659,
        commands: [ListSealedValues.self, ReplaceSealedValue.self],
        answers: [SealedValues.self]
    )
}

package struct SealedValue: Hashable, Sendable, FieldCoded {
    package static let blank = Self()
    package static var kinds: [String] { sealedRecords.map { $0.noun } }

    var kind = ""
    var key = Key(0)
    /// For people.
    package var title = ""
    package var context: [UInt8] = []
    package var sealed = ""

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("kind", &kind)
        try visitor.field("key", &key)
        try visitor.field("title", &title)
        try visitor.blob("context", &context)
        try visitor.field("sealed", &sealed)
    }
}

package struct SealedValues: AnswerKind, FieldCoded {
    package static let number: UInt16 = 4_650
    package static let blank = Self()

    package var values: [SealedValue] = []
    /// Where the next page starts; nil after the last.
    package var next: Key?
    package var receipt: Receipt? { nil }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("values", &values)
        try visitor.field("next", &next)
    }
}

private func record(ofKind kind: String) throws -> any SealedRecord.Type {
    guard let type = sealedRecords.first(where: { $0.noun == kind }) else {
        throw Rejection(.invalidArgument, "'\(kind.prefix(64))' is no kind of encrypted value")
    }
    return type
}

/// Reads a page of the encrypted values of one kind.
package struct ListSealedValues: CommandKind, FieldCoded {
    package static let number: UInt16 = 4_650
    package static let name = "LIST_SEALED_VALUES"
    package static let blank = Self("", after: nil)
    /// A connection can be large.
    private static let pageSize = 16

    private var kind: String
    private var after: Key?

    package init(_ kind: String, after: Key?) {
        self.kind = kind
        self.after = after
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("kind", &kind)
        try visitor.field("after", &after)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "the list of encrypted values") }
    /// It needs no receipt, and writes nothing to the log.
    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let type = try record(ofKind: kind)
        return .content(try page(of: type, in: transaction.state))
    }

    private func page<Row: SealedRecord>(of type: Row.Type, in state: any GroupState) throws -> SealedValues {
        let rows = try state.rows(type).scan(after: after, limit: Self.pageSize)
        let values = rows.filter { !$0.sealed.isEmpty }.map { row in
            let title = "\(kind) '\(row.place.name)' of tenant '\(row.place.tenantID)'"
            return SealedValue(kind: kind, key: row.id, title: title, context: row.context, sealed: row.sealed)
        }
        return SealedValues(values: values, next: rows.count == Self.pageSize ? rows.last?.id : nil)
    }
}

/// Stores a value with another key. If it was changed or deleted since it was read, nothing is left to do.
package struct ReplaceSealedValue: CommandKind, FieldCoded {
    package static let number: UInt16 = 4_651
    package static let name = "REPLACE_SEALED_VALUE"
    package static let blank = Self(.blank, by: "")

    private var kind: String
    private var key: Key
    private var old: String
    private var new: String

    package init(_ value: SealedValue, by sealed: String) {
        kind = value.kind
        key = value.key
        old = value.sealed
        new = sealed
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("kind", &kind)
        try visitor.field("key", &key)
        try visitor.field("old", &old)
        try visitor.field("new", &new)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "an encrypted value") }
    package var byteCount: Int { old.utf8.count + new.utf8.count }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let type = try record(ofKind: kind)
        try replace(in: type, transaction)
        return .done
    }

    private func replace<Row: SealedRecord>(in type: Row.Type, _ transaction: Transaction) throws {
        guard var row = try transaction.state.rows(type).get(key), row.sealed == old else { return }
        row.sealed = new
        try row.save(in: transaction)
    }
}
