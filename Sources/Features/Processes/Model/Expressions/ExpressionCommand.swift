package import Records

extension EngineCommands {
    static let expressions: [any CommandKind.Type] = [Command.EvaluateExpression.self]
}

extension Command {
    package static func evaluateExpression(_ command: EvaluateExpression) -> Command { Command(command) }

    /// Changes nothing; it is a command because an expression may ask for the time.
    package struct EvaluateExpression: Hashable, Sendable {
        /// FEEL after an equals sign, or any other text.
        package var expression: String
        /// The process or element instance whose variables it sees; nil for none.
        package var scope: Key?
        /// They shadow the scope's variables.
        package var variables: VariableDocument
        package var tenantID: String

        package init(
            _ expression: String,
            scope: Key? = nil,
            variables: VariableDocument = VariableDocument(),
            tenantID: String = defaultTenantID
        ) {
            self.expression = expression
            self.scope = scope
            self.variables = variables
            self.tenantID = tenantID
        }
    }
}

extension Command.EvaluateExpression: EngineCommand, FieldCoded {
    package static let number: UInt16 = 55
    package static let name = "EVALUATE_EXPRESSION"
    package static let blank = Self("", tenantID: "")

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("expression", &expression)
        try visitor.field("scopeKey", &scope)
        try visitor.field("variables", &variables)
        try visitor.field("tenantId", &tenantID)
    }

    package var document: VariableDocument? { variables }
    package var place: CommandPlace { scope.map { .keeper(of: $0) } ?? .group(group) }
    package var culprit: Culprit { .command(.command, name: "the evaluation of an expression") }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        .content(try execution.expressions.evaluate(self))
    }
}

extension Answer {
    /// The result of an expression.
    package struct Evaluation: Hashable, Sendable {
        /// One JSON value.
        package var value: [UInt8]
        /// Why parts of it became null.
        package var warnings: [String]

        package init(value: [UInt8], warnings: [String] = []) {
            self.value = value
            self.warnings = warnings
        }
    }
}

extension Answer.Evaluation: AnswerKind {
    package static let number: UInt16 = 50
    package var receipt: Receipt? { nil }

    package func write(to writer: inout ByteWriter) {
        writer.write(value)
        writer.write(warnings)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(value: try reader.byteArray(), warnings: try reader.strings())
    }
}
