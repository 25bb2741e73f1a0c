package import Basics
package import Records

/// A version of a process that neither events nor clients start any more. Its instances run on, and call activities,
/// service nodes and schedules that name it still start it.
package struct RetiredDefinitionRecord: Record, Hashable, Sendable {
    package static let table = Table(number: 600, name: "retired_definition", key: ["processDefinitionKey"], since: 4)
    package static let blank = RetiredDefinitionRecord()

    package var id = Key(0)
    package var processID = ""
    package var tenantID = ""
    package var retiredAt: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processDefinitionKey", &id)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("retirementDate", &retiredAt)
    }
}

package struct DefinitionRetired: InsertsRow {
    package static let number: UInt64 = 375
    package var row: RetiredDefinitionRecord
    package init(_ row: RetiredDefinitionRecord) { self.row = row }
}

extension View {
    package static let retiredDefinition = View(
        "retiredDefinition",
        "retired definition",
        of: RetiredDefinitionRecord.table,
        [
            ViewField("processDefinitionKey", .key),
            ViewField("processDefinitionId", .string),
            ViewField("tenantId", .string),
            ViewField("retirementDate", .date),
        ],
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    func retirement(of definition: Key) throws -> RetiredDefinitionRecord? {
        try rows(RetiredDefinitionRecord.self).get(definition)
    }
}
