package import Records

/// A batch operation's parameters. They are separate from its row, which changes with every item.
package struct BatchPlanRecord: Hashable, Sendable {
    package var operationKey = Key(0)
    /// The target of a migration.
    package var definitionKey: Key?
    /// The element mappings of a migration, or the moves of a modification.
    package var mappings: [MappingInstruction] = []
    package var suspension = SuspensionOptions()
    /// See `MigrateInstance.accepted`.
    package var accepted: String?
}

/// What a suspension does beyond stopping its instance (`docs/internals/engine.md`).
package struct SuspensionOptions: Hashable, Sendable {
    /// Whether the instances that it has called are suspended too, and resumed with it.
    package var includesCalled: Bool
    /// Whether signals are delivered on resumption, instead of being missed.
    package var keepsSignals: Bool

    package init(includesCalled: Bool = false, keepsSignals: Bool = false) {
        self.includesCalled = includesCalled
        self.keepsSignals = keepsSignals
    }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("includeCalled", &includesCalled)
        try visitor.field("keepSignals", &keepsSignals)
    }
}

extension BatchPlanRecord: Record {
    package static let table = Table(number: 48, name: "batch_plan", key: ["batchOperationKey"])
    package static let blank = BatchPlanRecord()
    package var id: Key { operationKey }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &operationKey)
        try visitor.field("targetProcessDefinitionKey", &definitionKey)
        try visitor.packed("mappingInstructions", &mappings)
        try suspension.fields(&visitor)
        try visitor.field("accept", &accepted, since: 6)
    }
}

extension RecordStore {
    package func batchPlan(_ operation: Key) throws -> BatchPlanRecord? {
        try rows(BatchPlanRecord.self).get(operation)
    }
}
