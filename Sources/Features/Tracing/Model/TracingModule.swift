package import Basics
package import Records
package import StateMachine

extension Module {
    /// How far the event stream has been exported as spans.
    package static let tracing = Module(
        "tracing",
        eventNumbers: 4_000...4_099,
        records: [TraceCursor.self],
        events: [TraceCursorSaved.self],
        commands: [KeepTraceCursor.self],
        answers: [KeptTraceCursor.self]
    )
}

/// The table's only row.
struct TraceCursor: Record, Hashable {
    static let table = Table(number: 400, name: "trace_cursor", key: ["cursorKey"], since: 3)
    static let blank = Self()

    var id = Key(1)
    var cursor = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("cursorKey", &id)
        try visitor.field("cursor", &cursor)
    }
}

struct TraceCursorSaved: ReplacesRow {
    static let number: UInt64 = 4_000
    var row: TraceCursor

    init(_ row: TraceCursor) { self.row = row }

    func apply(to state: any GroupState) throws { try state.rows(TraceCursor.self).put(row) }
}

/// Stores the cursor, or with an empty one only reads it. It may be repeated.
package struct KeepTraceCursor: CommandKind, FieldCoded {
    package static let number: UInt16 = 4_000
    package static let name = "KEEP_TRACE_CURSOR"
    package static let blank = Self("")
    /// Its leader exports.
    package static let home: GroupID = 1

    var cursor: String

    package init(_ cursor: String) { self.cursor = cursor }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("cursor", &cursor)
    }

    package var group: GroupID { Self.home }
    package var lane: RequestLane { .local }
    package var culprit: Culprit { .nobody }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        if !cursor.isEmpty { try transaction.emit(TraceCursorSaved(TraceCursor(cursor: cursor))) }
        let kept = try transaction.state.rows(TraceCursor.self).get(TraceCursor.blank.id)
        return .content(KeptTraceCursor(cursor: kept?.cursor ?? ""))
    }
}

package struct KeptTraceCursor: AnswerKind, FieldCoded {
    package static let number: UInt16 = 4_000
    package static let blank = Self(cursor: "")

    /// Empty before the first export.
    package var cursor: String
    package var receipt: Receipt? { nil }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("cursor", &cursor)
    }
}
