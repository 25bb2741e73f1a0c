package import Basics
package import Records
package import StateMachine

/// How long the root instances of a process are kept after their end, if that is shorter than the cluster keeps them.
package struct RetentionRecord: Record {
    package static let table = Table(number: 702, name: "process_retention", key: ["retentionKey"], since: 6)
    package static let blank = Self(tenantID: "", processID: "", milliseconds: 0)

    package var id = Key(0)
    package var tenantID: String
    package var processID: String
    package var milliseconds: Int64

    package init(tenantID: String, processID: String, milliseconds: Int64) {
        (self.tenantID, self.processID, self.milliseconds) = (tenantID, processID, milliseconds)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("retentionKey", &id)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("milliseconds", &milliseconds)
    }
}

struct RetentionSaved: ReplacesRow {
    static let number: UInt64 = 7_002
    static let since: FeatureLevel = 6
    var row: RetentionRecord

    init(_ row: RetentionRecord) { self.row = row }

    func apply(to state: any GroupState) throws {
        try state.rows(RetentionRecord.self).put(row)
        try state.countErasureChange()
    }
}

struct RetentionRemoved: RemovesRow {
    typealias Row = RetentionRecord
    static let number: UInt64 = 7_003
    static let since: FeatureLevel = 6
    var key: Key

    init(_ key: Key) { self.key = key }

    func apply(to state: any GroupState) throws {
        try state.rows(RetentionRecord.self).remove(key)
        try state.countErasureChange()
    }
}

/// Sets or removes the retention of a process. The route has checked the caller and the period.
package struct SetRetention: CommandKind, FieldCoded {
    package static let number: UInt16 = 7_004
    package static let name = "SET_RETENTION"
    package static let since: FeatureLevel = 6
    package static let blank = Self(.blank, isRemoved: false)
    private static let limit = 1_000

    private var rule: RetentionRecord
    private var isRemoved: Bool

    package init(_ rule: RetentionRecord, isRemoved: Bool) { (self.rule, self.isRemoved) = (rule, isRemoved) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try rule.fields(&visitor)
        try visitor.field("isRemoved", &isRemoved)
    }

    package var group: GroupID { .cluster }
    package var culprit: Culprit { .command(.command, name: "a retention") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let all = try transaction.state.rows(RetentionRecord.self).scan(limit: .max)
        let known = all.first { $0.tenantID == rule.tenantID && $0.processID == rule.processID }
        guard !isRemoved else {
            if let known { try transaction.emit(RetentionRemoved(known.id)) }
            return .done
        }
        guard known != nil || all.count < Self.limit else {
            throw Rejection(.invalidState, "At most \(Self.limit) processes can have their own retention. Remove one")
        }
        var row = rule
        row.id = known?.id ?? transaction.newKey()
        try transaction.emit(RetentionSaved(row))
        return .done
    }
}
