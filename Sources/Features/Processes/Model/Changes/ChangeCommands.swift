package import Records

/// Commands on a whole running process instance.
extension EngineCommands {
    static let changes: [any CommandKind.Type] = [
        Command.ModifyInstance.self, Command.MigrateInstance.self, Command.SuspendInstance.self,
        Command.ResumeInstance.self, Command.AssignBusinessID.self, ChangeInstanceState.self,
        CreateRuleMigration.self, RehearseRuleMigration.self, RetryRun.self, RunAgain.self,
    ]
}

extension Command {
    package static func modifyInstance(_ key: Key, _ modification: ModifyInstance) -> Command {
        var command = modification
        command.key = key
        return Command(command)
    }

    package static func migrateInstance(
        _ key: Key,
        to definition: Key,
        _ mappings: [MappingInstruction],
        accepting accepted: String? = nil
    ) -> Command {
        Command(MigrateInstance(key: key, definitionKey: definition, mappings: mappings, accepted: accepted))
    }

    package static func assignBusinessID(_ businessID: String, to key: Key) -> Command {
        Command(AssignBusinessID(key: key, businessID: businessID))
    }

    package static func suspendInstance(_ key: Key, includesCalled: Bool = false, keepsSignals: Bool = false) -> Command
    {
        Command(SuspendInstance(key: key, includesCalled: includesCalled, keepsSignals: keepsSignals))
    }

    package static func resumeInstance(_ key: Key) -> Command { Command(ResumeInstance(key: key)) }

    /// Applied atomically.
    package struct ModifyInstance: Hashable, Sendable {
        var key = Key(0)
        package var activations: [ActivateInstruction]
        package var moves: [MoveInstruction]
        package var terminations: [ElementSelection]

        package init(
            activate activations: [ActivateInstruction] = [],
            move moves: [MoveInstruction] = [],
            terminate terminations: [ElementSelection] = []
        ) {
            self.activations = activations
            self.moves = moves
            self.terminations = terminations
        }
    }

    struct MigrateInstance: Hashable, Sendable {
        var key = Key(0)
        /// The target definition.
        var definitionKey = Key(0)
        var mappings: [MappingInstruction] = []
        /// See `ChangeOptions.accepted`. Any value, also an empty one, has the migration checked like other changes.
        var accepted: String?
    }

    struct AssignBusinessID: Hashable, Sendable {
        var key = Key(0)
        var businessID = ""
    }

    struct SuspendInstance: Hashable, Sendable {
        var key = Key(0)
        var includesCalled = false
        var keepsSignals = false
    }

    struct ResumeInstance: Hashable, Sendable {
        var key = Key(0)
    }
}

/// Maps an element or sequence flow to one in another process.
package struct MappingInstruction: Hashable, Sendable {
    package var sourceID: String
    package var targetID: String

    package init(_ sourceID: String, to targetID: String) {
        self.sourceID = sourceID
        self.targetID = targetID
    }
}

extension MappingInstruction: FieldCoded {
    package static let blank = Self("", to: "")

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("sourceElementId", &sourceID)
        try visitor.field("targetElementId", &targetID)
    }
}

// MARK: Encoding and execution

extension Command.ModifyInstance: EngineCommand, FieldCoded {
    package static let number: UInt16 = 50
    package static let name = "MODIFY_PROCESS_INSTANCE"
    package static let blank = Self()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.packed("activateInstructions", &activations)
        try visitor.packed("moveInstructions", &moves)
        try visitor.packed("terminateInstructions", &terminations)
    }

    /// The variables of all instructions together.
    package var document: VariableDocument? {
        let all = activations.flatMap(\.variables) + moves.flatMap(\.variables)
        return VariableDocument(all.flatMap(\.variables.entries))
    }

    package var culprit: Culprit { .key(.elementInstance, key) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.authorization.authorize(self)
        return try execution.modifications.modify(self)
    }
}

extension Command.MigrateInstance: EngineCommand, FieldCoded {
    static let number: UInt16 = 51
    static let name = "MIGRATE_PROCESS_INSTANCE"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("targetProcessDefinitionKey", &definitionKey)
        try visitor.packed("mappingInstructions", &mappings)
        try visitor.field("accept", &accepted, since: 6)
    }

    var culprit: Culprit { .key(.elementInstance, key) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.authorization.authorizeMigration(of: key, to: definitionKey, mappings)
        return try execution.migrations.migrate(self)
    }
}

extension Command.SuspendInstance: EngineCommand, FieldCoded {
    static let number: UInt16 = 52
    static let name = "SUSPEND_PROCESS_INSTANCE"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("includeCalled", &includesCalled)
        try visitor.field("keepSignals", &keepsSignals)
    }

    var culprit: Culprit { .key(.elementInstance, key) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.suspensions.suspend(key, includesCalled: includesCalled, keepsSignals: keepsSignals)
    }
}

extension Command.ResumeInstance: EngineCommand, FieldCoded {
    static let number: UInt16 = 53
    static let name = "RESUME_PROCESS_INSTANCE"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
    }

    var culprit: Culprit { .key(.elementInstance, key) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.suspensions.resume(key)
    }
}

extension Command.AssignBusinessID: EngineCommand, FieldCoded {
    static let number: UInt16 = 185
    static let name = "ASSIGN_BUSINESS_ID"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
        try visitor.field("businessId", &businessID)
    }

    var culprit: Culprit { .key(.elementInstance, key) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.instances.assignBusinessID(businessID, to: key)
    }
}
