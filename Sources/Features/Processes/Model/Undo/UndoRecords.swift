import Basics
import Records

/// An element instance that a termination waits for, unless the compensation is abandoned: the scope of one handler, a
/// process instance that runs its handlers before it ends, or a bundle's `finally` or job at work.
struct UndoRecord: Hashable, Sendable {
    var key = Key(0)
    var rootInstanceKey = Key(0)
    /// For a process instance: the one whose work it undoes, which may be itself.
    var undoneInstanceKey: Key?
    /// Set once all else in that instance has ended. Later compensation records come from handlers, and are not undone.
    var undoesBefore: Key?
    /// For a step that an interruption awaits: when it stops waiting.
    var awaitedUntil: GroupTime?
    /// The boundary event that continues after such a step.
    var interruptorKey: Key?
}

extension UndoRecord: Record {
    static let root = Index("undo_root", ["rootInstanceKey"])
    static let table = Table(
        number: 231,
        name: "undo_scope",
        key: ["elementInstanceKey"],
        owner: .elementInstance(column: "elementInstanceKey"),
        indexes: [root],
        since: 3
    )
    static let blank = UndoRecord()
    var id: Key { key }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("rootInstanceKey", &rootInstanceKey)
        try visitor.field("undoneInstanceKey", &undoneInstanceKey)
        try visitor.field("undoesBefore", &undoesBefore)
        try visitor.field("awaitedUntil", &awaitedUntil, since: 6)
        try visitor.field("interruptorKey", &interruptorKey, since: 6)
    }
}

/// An input or output of an element instance, kept for its compensation handler.
struct UndoValueRecord: Hashable, Sendable {
    var key = Key(0)
    var elementInstanceKey = Key(0)
    var name = ""
    var value: [UInt8] = []
}

extension UndoValueRecord: Record {
    static let element = Index("undo_value_element", ["elementInstanceKey", "name"])
    static let table = Table(
        number: 232,
        name: "undo_value",
        key: ["undoValueKey"],
        owner: .elementInstance(column: "elementInstanceKey"),
        indexes: [element],
        since: 3
    )
    static let blank = UndoValueRecord()
    var id: Key { key }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("undoValueKey", &key)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("name", &name)
        try visitor.text("value", &value)
    }
}

extension RecordStore {
    func undo(_ key: Key) throws -> UndoRecord? { try rows(UndoRecord.self).get(key) }

    func undoValues(of element: Key) throws -> [UndoValueRecord] {
        try rows(UndoValueRecord.self).scan(UndoValueRecord.element, [.key(element)])
    }
}

extension EngineEvents {
    static let undo: [any EventKind.Type] = [
        UndoNoted.self, UndoEnded.self, UndoValueNoted.self, UndoValueDropped.self,
    ]
}

struct UndoNoted: ReplacesRow {
    static let number: UInt64 = 766
    var row: UndoRecord
    init(_ row: UndoRecord) { self.row = row }

    func apply(to state: any GroupState) throws { try state.rows(UndoRecord.self).put(row) }
}

struct UndoEnded: RemovesRow {
    typealias Row = UndoRecord
    static let number: UInt64 = 767
    var key: Key
    init(_ key: Key) { self.key = key }
}

struct UndoValueNoted: ReplacesRow {
    static let number: UInt64 = 768
    var row: UndoValueRecord
    init(_ row: UndoValueRecord) { self.row = row }

    func apply(to state: any GroupState) throws { try state.rows(UndoValueRecord.self).put(row) }

    var contentBytes: Int { row.name.utf8.count + row.value.count }
}

struct UndoValueDropped: RemovesRow {
    typealias Row = UndoValueRecord
    static let number: UInt64 = 769
    var key: Key
    init(_ key: Key) { self.key = key }
}
