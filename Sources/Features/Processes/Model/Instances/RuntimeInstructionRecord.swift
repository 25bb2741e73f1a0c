package import Records

/// The elements after which a process instance is terminated, as its creator asked.
package struct RuntimeInstructionRecord: Hashable, Sendable {
    package var processInstanceKey = Key(0)
    package var definitionKey = Key(0)
    package var elementIDs: [String] = []
}

extension RuntimeInstructionRecord: Record {
    package static let definition = Index("runtime_instruction_definition", ["processDefinitionKey"])

    package static let table = Table(
        number: 68,
        name: "runtime_instruction",
        key: ["processInstanceKey"],
        indexes: [definition]
    )
    package static let blank = RuntimeInstructionRecord()
    package var id: Key { processInstanceKey }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("processDefinitionKey", &definitionKey)
        try visitor.list("afterElementIds", &elementIDs)
    }
}

extension RecordStore {
    /// Whether any instance of a definition has runtime instructions.
    func hasRuntimeInstructions(definitionKey: Key) throws -> Bool {
        try !rows(RuntimeInstructionRecord.self)
            .scan(RuntimeInstructionRecord.definition, [.key(definitionKey)], limit: 1).isEmpty
    }
}
