package import Records

/// Stored rows refer to a definition's elements and flows by their positions in these lists. A later release that
/// parses the same model in another order keeps the same numbers.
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

/// Resolves the numbers of taken flows to their ids.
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
