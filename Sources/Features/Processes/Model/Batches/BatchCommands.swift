package import Records

/// Operations on many instances. Their items arrive in chunks, because they do not fit into one command or log entry.
/// An operation starts after the last chunk.
extension EngineCommands {
    static let batches: [any CommandKind.Type] = [
        Command.CreateBatchOperation.self, Command.AddBatchItems.self, Command.ControlBatchOperation.self,
    ]
}

extension Command {
    package static func createBatchOperation(_ command: CreateBatchOperation) -> Command { Command(command) }
    package static func addBatchItems(_ command: AddBatchItems) -> Command { Command(command) }

    package static func controlBatchOperation(_ key: Key, _ action: BatchAction) -> Command {
        Command(ControlBatchOperation(key: key, action: action))
    }

    package struct CreateBatchOperation: Hashable, Sendable {
        package var kind: BatchOperationKind
        /// The target of a migration.
        package var definitionKey: Key?
        /// The element mappings of a migration, or the moves of a modification.
        package var mappings: [MappingInstruction]
        package var suspension: SuspensionOptions
        /// See `BatchOperationRecord.tenantID`.
        package var onlyTenantID: String?
        /// See `MigrateInstance.accepted`.
        package var accepted: String?

        package init(
            _ kind: BatchOperationKind,
            definitionKey: Key? = nil,
            mappings: [MappingInstruction] = [],
            suspension: SuspensionOptions = SuspensionOptions(),
            accepted: String? = nil
        ) {
            self.accepted = accepted
            self.suspension = suspension
            self.kind = kind
            self.definitionKey = definitionKey
            self.mappings = mappings
        }
    }

    package struct AddBatchItems: Hashable, Sendable {
        /// The maximum number of items in one command.
        package static let itemLimit = 1_000

        package var key = Key(0)
        /// How many items came before these.
        package var position: Int32 = 0
        package var items: [BatchItem] = []
        /// Whether the operation may start.
        package var isLast = false

        package init(to key: Key, position: Int32 = 0, _ items: [BatchItem], isLast: Bool) {
            self.key = key
            self.position = position
            self.items = items
            self.isLast = isLast
        }
    }

    struct ControlBatchOperation: Hashable, Sendable {
        var key = Key(0)
        var action = BatchAction.suspend
    }
}

/// The actions on a running batch operation.
package enum BatchAction: UInt8, NumberedWord {
    case suspend = 0
    case resume = 1
    case cancel = 2

    /// The operation's resulting state.
    var result: BatchOperationState {
        switch self {
        case .suspend: .suspended
        case .resume: .active
        case .cancel: .canceling
        }
    }
}

// MARK: Encoding and execution

extension Command.CreateBatchOperation: EngineCommand, FieldCoded {
    package static let number: UInt16 = 120
    package static let name = "CREATE_BATCH_OPERATION"
    package static let blank = Self(.cancel)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try sharedFields(&visitor)
        try visitor.field("tenantId", &onlyTenantID, since: 5)
        try visitor.field("accept", &accepted, since: 6)
    }

    /// Those in the middle of a rehearsal, so none can be added.
    mutating func sharedFields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationType", &kind)
        try visitor.field("targetProcessDefinitionKey", &definitionKey)
        try visitor.packed("mappingInstructions", &mappings)
        try suspension.fields(&visitor)
    }

    package var culprit: Culprit { .nobody }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.batchOperations.createBatchOperation(self)
    }
}

extension Command.AddBatchItems: EngineCommand, FieldCoded {
    package static let number: UInt16 = 121
    package static let name = "ADD_BATCH_OPERATION_ITEMS"
    package static let blank = Self(to: Key(0), [], isLast: false)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &key)
        try visitor.field("position", &position)
        try visitor.packed("items", &items)
        try visitor.field("isLast", &isLast)
    }

    package var culprit: Culprit { .nobody }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.batchOperations.addBatchItems(self)
    }
}

extension Command.ControlBatchOperation: EngineCommand, FieldCoded {
    static let number: UInt16 = 122
    static let name = "CONTROL_BATCH_OPERATION"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &key)
        try visitor.field("action", &action)
    }

    var culprit: Culprit { .nobody }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.batchOperations.controlBatchOperation(key, action)
    }
}

// MARK: Internal commands

/// Applies a batch operation to one item, atomically.
struct ActOnBatchItem: DueCommand {
    static let number: UInt16 = 120
    static let kind = ExecutionMark.Kind.batchItem

    let key: Key

    var suspended: InternalCommand? { nil }
    func refused(because reason: String) -> InternalCommand? {
        InternalCommand(FailBatchItem(key: key, reason: reason))
    }
    func execute(in execution: Execution) throws { try execution.batchOperations.actOnBatchItem(key) }
}

struct FailBatchItem: EngineInternalCommand, FieldCoded {
    static let number: UInt16 = 121
    static let source = InternalCommandSource.state
    static let blank = Self()

    var key = Key(0)
    var reason = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchItemKey", &key)
        try visitor.field("reason", &reason)
    }

    var mark: ExecutionMark { .none }
    var suspended: InternalCommand? { nil }
    func execute(in execution: Execution) throws { try execution.batchOperations.failBatchItem(key, reason: reason) }
}

/// Marks the next items of an operation that was cancelled.
struct CancelBatchItems: DueCommand {
    static let number: UInt16 = 122
    static let kind = ExecutionMark.Kind.none

    let key: Key

    func execute(in execution: Execution) throws { try execution.batchOperations.cancelBatchItems(of: key) }
}

/// Removes the next items of an operation that ended long ago or never started.
struct RemoveBatchItems: DueCommand {
    static let number: UInt16 = 123
    static let kind = ExecutionMark.Kind.none

    let key: Key

    func execute(in execution: Execution) throws { try execution.batchOperations.removeBatchItems(of: key) }
}
