package import Basics
package import Records

extension EngineCommands {
    static let deployments: [any CommandKind.Type] = [Command.Deploy.self, Command.DeleteResource.self]

    static let instances: [any CommandKind.Type] = [
        Command.CreateInstance.self, Command.CancelInstance.self, Command.SetVariables.self, Command.StartDryRun.self,
    ]

    static let incidents: [any CommandKind.Type] = [Command.ResolveIncident.self, Command.LiftQuarantine.self]
}

extension Command {
    package static func deploy(resources: [DeploymentResource], tenantID: String) -> Command {
        Command(Deploy(resources: resources, tenantID: tenantID))
    }

    /// - Parameter retiring: the ids of processes that start no new instances from then on.
    package static func deploy(resources: [DeploymentResource], tenantID: String, retiring: [String]) -> Command {
        let lines = retiring.isEmpty ? nil : retiring.joined(separator: "\n")
        return Command(Deploy(resources: resources, tenantID: tenantID, retiring: lines))
    }

    package static func createInstance(_ command: CreateInstance) -> Command { Command(command) }
    package static func cancelInstance(_ key: Key) -> Command { Command(CancelInstance(key: key)) }

    /// - Parameter wantsKey: answers with a new key, unless listeners of a user task have to agree first.
    package static func setVariables(scope: Key, variables: VariableDocument, isLocal: Bool, wantsKey: Bool = false)
        -> Command
    {
        Command(SetVariables(scope: scope, variables: variables, isLocal: isLocal, wantsKey: wantsKey ? true : nil))
    }

    package static func resolveIncident(_ key: Key) -> Command { Command(ResolveIncident(key: key)) }

    /// Lifts a group's quarantine of this subject.
    package static func liftQuarantine(group: GroupID, subject: String) -> Command {
        Command(LiftQuarantine(group: group, subject: subject))
    }

    package struct CreateInstance: Hashable, Sendable {
        package var definition: DefinitionReference
        package var variables: VariableDocument
        package var tenantID: String
        /// Element ids to start at instead of the none start event.
        package var startElementIDs: [String]
        /// Element ids after any of which the instance is terminated.
        package var lastElementIDs: [String] = []
        package var tags: [String]
        package var businessID: String?
        /// When set, the answer comes when the instance has completed.
        package var awaitedResult: AwaitedResult?
        /// The `ReportedFailures` of the webhook that has computed the variables.
        package var failedExpressions: String?
        /// For a start that the engine or a schedule makes on somebody's behalf. It is ignored in a client's command.
        package var startedBy = Party()

        package init(
            definition: DefinitionReference,
            variables: VariableDocument = VariableDocument(),
            tenantID: String = defaultTenantID,
            startElementIDs: [String] = [],
            tags: [String] = [],
            businessID: String? = nil,
            awaitedResult: AwaitedResult? = nil
        ) {
            self.definition = definition
            self.variables = variables
            self.tenantID = tenantID
            self.startElementIDs = startElementIDs
            self.tags = tags
            self.businessID = businessID
            self.awaitedResult = awaitedResult
        }
    }

    package struct Deploy: Hashable, Sendable {
        package static let resourceLimit = 500

        package var resources: [DeploymentResource] = []
        package var tenantID = ""
        /// Ids of processes, one a line.
        var retiring: String?

        var retiredIDs: [String] { retiring?.split(separator: "\n").map { String($0) } ?? [] }
    }

    struct CancelInstance: Hashable, Sendable {
        var key = Key(0)
    }

    struct SetVariables: Hashable, Sendable {
        var scope = Key(0)
        var variables = VariableDocument()
        var isLocal = false
        var wantsKey: Bool?
    }

    struct ResolveIncident: Hashable, Sendable {
        var key = Key(0)
    }

    struct LiftQuarantine: Hashable, Sendable {
        var group: GroupID = 0
        var subject = ""
    }
}

// MARK: Encoding and execution

extension Command.Deploy: EngineCommand, FieldCoded {
    package static let number: UInt16 = 0
    package static let name = "CREATE_DEPLOYMENT"
    package static let blank = Self()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("resources", &resources)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("retiring", &retiring, since: 4)
    }

    package var group: GroupID { EngineGroups.cluster }
    package var culprit: Culprit { .command(.deployment, name: resources.first?.name ?? "") }
    package var byteCount: Int { resources.byteCount }
    package var sizeRefusal: Rejection? { CommandSize.refusal(of: resources) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.deployments.deploy(self, request: request)
    }
}

extension Command.CreateInstance: EngineCommand, FieldCoded {
    package static let number: UInt16 = 1
    package static let name = "CREATE_PROCESS_INSTANCE"
    package static let blank = Self(definition: .key(Key(0)), tenantID: "")

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processDefinition", &definition)
        try visitor.field("variables", &variables)
        try visitor.field("tenantId", &tenantID)
        try visitor.list("startInstructions", &startElementIDs)
        try visitor.list("tags", &tags)
        try visitor.field("businessId", &businessID)
        try visitor.field("awaitCompletion", &awaitedResult)
        try visitor.list("runtimeInstructions", &lastElementIDs)
        try visitor.field("failedExpressions", &failedExpressions, since: 5)
        try startedBy.fields("startedBy", "startedByKey", &visitor)
    }

    /// The slot of its business id, even if ids are not unique, since that option may change while the instance runs.
    var slot: Slot? { businessID.map { Slot(of: $0, tenantID: tenantID) } }
    package var place: CommandPlace { slot.map { .slot($0) } ?? .anywhere }
    package var lane: RequestLane { awaitedResult == nil ? .commands : .results }
    package var document: VariableDocument? { variables }

    package var culprit: Culprit {
        switch definition {
        case .processID(let processID, _): .command(.start, name: processID)
        case .key(let key): .command(.start, name: "\(ExecutionMark.keyPrefix)\(key)")
        }
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.slots.create(self, as: request)
    }

    package func repetition(_ receipt: Receipt, in execution: Execution) throws -> Repetition {
        guard let (key, definition) = receipt.instance else {
            return try execution.receipts.repetition(receipt, tenantID: tenantID)
        }
        return try execution.receipts.creation(key, definition, self)
    }
}

extension Command.CancelInstance: EngineCommand, FieldCoded {
    static let number: UInt16 = 2
    static let name = "CANCEL_PROCESS_INSTANCE"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &key)
    }

    var culprit: Culprit { .key(.elementInstance, key) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        // A schedule may cancel its own run during any caller's command.
        if execution.transaction.request == request { try execution.authorization.authorize([.terminate], at: key) }
        return try execution.instances.cancelInstance(key)
    }
}

extension Command.SetVariables: EngineCommand, FieldCoded {
    static let number: UInt16 = 11
    static let name = "SET_VARIABLES"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &scope)
        try visitor.field("variables", &variables)
        try visitor.field("local", &isLocal)
        try visitor.field("withKey", &wantsKey, since: 3)
    }

    var document: VariableDocument? { variables }
    var culprit: Culprit { .key(.elementInstance, scope) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.authorization.authorize([.variables(variables.entries.map(\.name))], at: scope)
        return try execution.instances.setVariables(self, as: request)
    }
}

extension Command.ResolveIncident: EngineCommand, FieldCoded {
    static let number: UInt16 = 10
    static let name = "RESOLVE_INCIDENT"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("incidentKey", &key)
    }

    var culprit: Culprit { .key(.incident, key) }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.incidentResolution.resolveIncident(key)
    }
}

extension Command.LiftQuarantine: EngineCommand, FieldCoded {
    static let number: UInt16 = 16
    static let name = "LIFT_QUARANTINE"
    static let blank = Self()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("group", &group)
        try visitor.field("subject", &subject)
    }

    var culprit: Culprit { .nobody }

    func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.quarantines.liftQuarantine(subject)
    }
}
