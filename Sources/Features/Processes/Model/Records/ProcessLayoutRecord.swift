package import Records

/// By which numbers what is stored refers to the elements and flows of a definition: their places in these lists. A
/// later version that reads the same model in another order goes on with the same numbers.
package struct ProcessLayoutRecord: Hashable, Sendable {
    package var definitionKey = Key(0)
    /// The process itself first.
    package var elementIDs: [String] = []
    package var flowIDs: [String] = []
}

extension ProcessLayoutRecord: Record {
    package static let table = Table(number: 24, name: "process_layout", key: ["processDefinitionKey"])
    package static let blank = ProcessLayoutRecord()
    package var id: Key { definitionKey }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processDefinitionKey", &definitionKey)
        try visitor.list("elementIds", &elementIDs)
        try visitor.list("flowIds", &flowIDs)
    }
}

/// Which flows the numbers of taken ones stand for.
extension View {
    package static let processLayout = View(
        "processLayout",
        "process layout",
        of: ProcessLayoutRecord.table,
        [ViewField("processDefinitionKey", .key), ViewField("flowIds", .json, in: [])]
    )
}

extension RecordStore {
    package func processLayout(_ definitionKey: Key) throws -> ProcessLayoutRecord? {
        try rows(ProcessLayoutRecord.self).get(definitionKey)
    }
}
