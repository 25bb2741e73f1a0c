package import Records

extension EngineCommands {
    static let messages: [any CommandKind.Type] = [Command.PublishMessage.self, Command.CorrelateMessage.self]
}

extension Command {
    package static func publishMessage(_ command: PublishMessage) -> Command { Command(command) }

    /// Correlates at once or answers NOT_FOUND; never buffered.
    package static func correlateMessage(_ command: CorrelateMessage) -> Command { Command(command) }

    package struct PublishMessage: Hashable, Sendable {
        package var name: String
        package var correlationKey: String
        package var timeToLiveMilliseconds: Int64
        package var messageID: String?
        package var variables: VariableDocument
        package var tenantID: String
        /// See `ReportedFailures`.
        package var failedExpressions: String?

        package init(
            name: String,
            correlationKey: String = "",
            timeToLiveMilliseconds: Int64 = 0,
            messageID: String? = nil,
            variables: VariableDocument = VariableDocument(),
            tenantID: String = defaultTenantID
        ) {
            self.name = name
            self.correlationKey = correlationKey
            self.timeToLiveMilliseconds = timeToLiveMilliseconds
            self.messageID = messageID
            self.variables = variables
            self.tenantID = tenantID
        }
    }

    package struct CorrelateMessage: Hashable, Sendable {
        package var name: String
        package var correlationKey: String
        package var variables: VariableDocument
        package var tenantID: String
        /// See `ReportedFailures`.
        package var failedExpressions: String?

        package init(
            name: String,
            correlationKey: String = "",
            variables: VariableDocument = VariableDocument(),
            tenantID: String = defaultTenantID
        ) {
            self.name = name
            self.correlationKey = correlationKey
            self.variables = variables
            self.tenantID = tenantID
        }
    }
}

// MARK: Encoding and execution

extension Command.PublishMessage: EngineCommand, FieldCoded {
    package static let number: UInt16 = 8
    package static let name = "PUBLISH_MESSAGE"
    package static let blank = Self(name: "", tenantID: "")

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.field("correlationKey", &correlationKey)
        try visitor.field("timeToLive", &timeToLiveMilliseconds)
        try visitor.field("messageId", &messageID)
        try visitor.field("variables", &variables)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("failedExpressions", &failedExpressions, since: 6)
    }

    private var slot: Slot { Slot(of: correlationKey, tenantID: tenantID) }
    package var place: CommandPlace { .slot(slot) }
    package var document: VariableDocument? { variables }
    package var culprit: Culprit { .command(.message, name: name) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.slots.execute(self, as: request, in: slot) { try execution.messages.publish(self) }
    }
}

extension Command.CorrelateMessage: EngineCommand, FieldCoded {
    package static let number: UInt16 = 9
    package static let name = "CORRELATE_MESSAGE"
    package static let blank = Self(name: "", tenantID: "")

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.field("correlationKey", &correlationKey)
        try visitor.field("variables", &variables)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("failedExpressions", &failedExpressions, since: 6)
    }

    private var slot: Slot { Slot(of: correlationKey, tenantID: tenantID) }
    package var place: CommandPlace { .slot(slot) }
    package var document: VariableDocument? { variables }
    package var culprit: Culprit { .command(.message, name: name) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.slots.execute(self, as: request, in: slot) {
            try execution.messages.correlate(self, for: request)
        }
    }
}
