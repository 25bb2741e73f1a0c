package import Records

extension EngineCommands {
    static let conditions: [any CommandKind.Type] = [Command.EvaluateConditions.self]
}

extension Command {
    /// Starts instances at the start events whose conditions hold for the variables, which they get.
    ///
    /// - Parameter definitionKey: the only definition to look at; nil for the latest ones of the tenant.
    package static func evaluateConditions(
        _ variables: VariableDocument,
        definitionKey: Key? = nil,
        tenantID: String = defaultTenantID
    ) -> Command {
        Command(EvaluateConditions(variables: variables, definitionKey: definitionKey, tenantID: tenantID))
    }

    package struct EvaluateConditions: Hashable, Sendable {
        var variables = VariableDocument()
        var definitionKey: Key?
        package var tenantID = ""
    }
}

extension Command.EvaluateConditions: EngineCommand, FieldCoded {
    package static let number: UInt16 = 30
    package static let name = "EVALUATE_CONDITIONS"
    package static let blank = Self()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("variables", &variables)
        try visitor.field("processDefinitionKey", &definitionKey)
        try visitor.field("tenantId", &tenantID)
    }

    package var document: VariableDocument? { variables }
    package var culprit: Culprit { .command(.command, name: "these variables for conditional start events") }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.conditions.evaluateConditions(self)
    }
}

// MARK: Result

extension Answer {
    package static func conditionsEvaluated(
        key: Key,
        tenantID: String,
        instances: [ConditionsEvaluated.Instance]
    ) -> Answer {
        .content(ConditionsEvaluated(key: key, tenantID: tenantID, instances: instances))
    }

    /// Nil for another answer.
    package var evaluation: ConditionsEvaluated? { self.as(ConditionsEvaluated.self) }

    package struct ConditionsEvaluated: Hashable, Sendable {
        package struct Instance: Hashable, Sendable {
            package var definitionKey: Key
            package var instanceKey: Key

            package init(definitionKey: Key, instanceKey: Key) {
                self.definitionKey = definitionKey
                self.instanceKey = instanceKey
            }
        }

        /// Of the evaluation itself.
        package var key: Key
        package var tenantID: String
        /// The instances that were started.
        package var instances: [Instance]
    }
}

extension Answer.ConditionsEvaluated: AnswerKind {
    package static let number: UInt16 = 30

    package var receipt: Receipt? {
        .evaluation(key, instances: instances.map { ($0.definitionKey, $0.instanceKey) })
    }

    package func write(to writer: inout ByteWriter) {
        writer.write(key)
        writer.write(tenantID)
        writer.write(UInt64(instances.count))
        for instance in instances {
            writer.write(instance.definitionKey)
            writer.write(instance.instanceKey)
        }
    }

    package init(from reader: inout ByteReader) throws {
        key = try reader.key()
        tenantID = try reader.string()
        let count = try reader.count()
        instances = try (0..<count).map { _ in
            Instance(definitionKey: try reader.key(), instanceKey: try reader.key())
        }
    }
}
