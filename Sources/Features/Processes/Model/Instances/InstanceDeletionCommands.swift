import Records

extension EngineCommands {
    static let instanceDeletions: [any CommandKind.Type] = [Command.DeleteInstance.self]
}

extension Command {
    /// Deletes an ended instance, and the instances that it called, from history.
    package static func deleteInstance(_ key: Key) -> Command { Command(DeleteInstance(key: key)) }

    struct DeleteInstance: Hashable, Sendable {
        var key = Key(0)
    }
}

extension Command.DeleteInstance: EngineCommand, FieldCoded {
    static let number: UInt16 = 123
    static let name = "DELETE_PROCESS_INSTANCE"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
    }

    var place: CommandPlace { .keeper(of: key) }
    var culprit: Culprit { .nobody }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.instances.deleteInstance(key)
    }
}

/// Deletions that are older than any history.
struct ForgetDeletions: EngineInternalCommand, FieldCoded {
    static let number: UInt16 = 124
    static let source = InternalCommandSource.state
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {}

    var mark: ExecutionMark { .none }
    func execute(in execution: Execution) throws { try execution.instances.forgetDeletions() }
}
