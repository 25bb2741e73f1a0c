package import Records

extension EngineCommands {
    static let signals: [any CommandKind.Type] = [Command.BroadcastSignal.self]
}

extension Command {
    package static func broadcastSignal(
        _ name: String,
        variables: VariableDocument = VariableDocument(),
        tenantID: String = defaultTenantID
    ) -> Command {
        Command(BroadcastSignal(signalName: name, variables: variables, tenantID: tenantID))
    }

    package struct BroadcastSignal: Hashable, Sendable {
        var signalName = ""
        var variables = VariableDocument()
        package var tenantID = ""
    }
}

extension Command.BroadcastSignal: EngineCommand, FieldCoded {
    package static let number: UInt16 = 17
    package static let name = "BROADCAST_SIGNAL"
    package static let blank = Self()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("signalName", &signalName)
        try visitor.field("variables", &variables)
        try visitor.field("tenantId", &tenantID)
    }

    package var document: VariableDocument? { variables }
    package var culprit: Culprit { .command(.command, name: "signal '\(signalName)'") }

    /// A signal may start any process and advance any instance.
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        try access.require(.createInstance)
        try access.require(.updateInstance)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.variables.checkNames(variables)
        let key = try execution.signals.broadcastSignal(signalName, variables, tenantID: tenantID, from: nil)
        return .made(key: key, tenantID: tenantID)
    }
}
