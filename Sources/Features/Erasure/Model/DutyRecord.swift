package import Basics
package import Records
package import StateMachine

/// A duty to keep something, which no erasure and no retention of a process overrides.
package struct DutyRecord: Record {
    package enum Kind: String, CaseIterable, Sendable {
        case process = "PROCESS"
        case instance = "INSTANCE"
        case collection = "COLLECTION"
    }

    package static let table = Table(number: 711, name: "duty", key: ["dutyKey"], since: 6)
    package static let blank = Self()

    package var id = Key(0)
    package var tenantID = ""
    /// The raw value of a `Kind`.
    package var kind = ""
    /// The id of a process, the key of an instance, or the name of a collection.
    package var name = ""
    /// From the end of an instance or the writing of an object; nil until the duty is lifted.
    package var milliseconds: Int64?
    package var reason = ""
    package var actor: String?
    var createdAt: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("dutyKey", &id)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("kind", &kind)
        try visitor.field("name", &name)
        try visitor.field("milliseconds", &milliseconds)
        try visitor.field("reason", &reason)
        try visitor.field("actor", &actor)
        try visitor.field("creationDate", &createdAt)
    }
}

extension View {
    package static let duty = View(
        "duty",
        "duty rule",
        of: DutyRecord.table,
        [
            ViewField("dutyKey", .key), ViewField("tenantId", .string), ViewField("kind", .string),
            ViewField("name", .string), ViewField("milliseconds", .integer, isNullable: true, in: .item),
            ViewField("reason", .string), ViewField("actor", .string, isNullable: true),
            ViewField("creationDate", .date),
        ],
        isAllInFirstGroup: true
    )
}

struct DutyAdded: InsertsRow {
    static let number: UInt64 = 7_050
    static let since: FeatureLevel = 6
    var row: DutyRecord

    init(_ row: DutyRecord) { self.row = row }
}

struct DutyLifted: RemovesRow {
    typealias Row = DutyRecord
    static let number: UInt64 = 7_051
    static let since: FeatureLevel = 6
    var key: Key

    init(_ key: Key) { self.key = key }
}

/// The route has checked the caller and the duty.
package struct AddDuty: CommandKind, FieldCoded {
    package static let number: UInt16 = 7_050
    package static let name = "ADD_DUTY"
    package static let since: FeatureLevel = 6
    package static let blank = Self(.blank)
    package static let limit = 10_000

    private var duty: DutyRecord

    package init(_ duty: DutyRecord) { self.duty = duty }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try duty.fields(&visitor)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "a duty to keep") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard try transaction.state.rows(DutyRecord.self).scan(limit: Self.limit).count < Self.limit else {
            throw Rejection(.invalidState, "There can be \(Self.limit) duties to keep. Lift those that are over")
        }
        var row = duty
        (row.id, row.createdAt) = (transaction.newKey(), transaction.now)
        try transaction.emit(DutyAdded(row))
        return .made(key: row.id, tenantID: row.tenantID)
    }
}

package struct LiftDuty: CommandKind, FieldCoded {
    package static let number: UInt16 = 7_051
    package static let name = "LIFT_DUTY"
    package static let since: FeatureLevel = 6
    package static let blank = Self(Key(0))

    private var key: Key

    package init(_ key: Key) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("dutyKey", &key)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "the end of a duty to keep") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        if try transaction.state.rows(DutyRecord.self).get(key) != nil { try transaction.emit(DutyLifted(key)) }
        return .done
    }
}
