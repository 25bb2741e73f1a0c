import FEEL
import Identifiers
import ProcessEngine
import Records
import StateMachine

/// Connects schedules to the engine, which knows nothing of them. Schedules have the engine execute the commands that
/// clients send, but within their own transaction.
struct ScheduledInstances: RunEngine {
    /// Nobody waits for an answer.
    private static let request = RequestID.gateway(GatewayID(.local, incarnation: 0), sequence: 0)

    static func scheduler(in environment: ModuleEnvironment) -> Scheduler {
        Scheduler(engine: Self(), rules: environment.required(EngineEnvironment.self).timeZoneRules)
    }

    static func observeInstances(in environment: inout ModuleEnvironment) {
        environment[EngineEnvironment.self]?.observer = Self()
    }

    func isDeployed(_ processID: String, version: Int32?, tenantID: String, in state: any GroupState) throws -> Bool {
        guard let version else { return try state.latestDefinition(processID: processID, tenantID: tenantID) != nil }
        return try state.definition(processID: processID, version: version, tenantID: tenantID) != nil
    }

    func start(_ order: StartOrder, in transaction: Transaction) throws -> (instance: Key, state: RunState) {
        let command = Command.createInstance(
            .init(
                definition: .processID(order.processID, version: order.version),
                variables: VariableDocument(order.variables.map { .init(name: $0.name, value: $0.value) }),
                tenantID: order.tenantID,
                tags: [order.tag],
                businessID: order.businessID
            )
        )
        if let refusal = command.content.sizeRefusal { throw refusal }
        let answer = try command.content.execute(in: transaction, as: Self.request)
        guard let instance = answer?.createdInstance?.processInstanceKey else {
            throw ExecutionFault("Expected an instance for run '\(order.businessID)', but got another answer")
        }
        return (instance, try state(of: instance, in: transaction))
    }

    func cancel(_ instance: Key, in transaction: Transaction) throws {
        _ = try Command.cancelInstance(instance).content.execute(in: transaction, as: Self.request)
    }

    func hasIncident(_ instance: Key, in state: any GroupState) throws -> Bool {
        func isStopped(_ key: Key) throws -> Bool {
            try state.rows(IncidentRecord.self).scan(IncidentRecord.process, [.key(key), .integer(0)], limit: 1)
                .first != nil
        }
        if try isStopped(instance) { return true }
        return try state.rows(ProcessInstanceRecord.self).scan(ProcessInstanceRecord.root, [.key(instance)])
            .contains { try $0.state == .active && isStopped($0.key) }
    }

    func watchMessages(named name: String, tenantID: String, in transaction: Transaction) throws {
        try Engine.watchMessages(named: name, tenantID: tenantID, in: transaction)
    }

    private func state(of instance: Key, in transaction: Transaction) throws -> RunState {
        switch try transaction.state.processInstance(instance)?.state {
        case .active: .running
        case .completed: .completed
        case .terminated, nil: .canceled
        }
    }
}

extension ScheduledInstances: EngineObserver {
    func instanceEnded(_ key: Key, tags: [String], in transaction: Transaction) throws {
        guard tags.contains(where: { $0.hasPrefix(StartOrder.tagPrefix) }) else { return }
        try Scheduler.instanceEnded(key, as: state(of: key, in: transaction), in: transaction)
    }

    func incidentRaised(under root: Key, in transaction: Transaction) throws {
        try Scheduler.instanceFailed(root, in: transaction)
    }

    func messagePublished(_ message: MessageRecord, in transaction: Transaction) throws {
        try Scheduler.messagePublished(named: message.name, tenantID: message.tenantID, in: transaction) {
            PublishedMessage(
                key: message.key,
                name: message.name,
                correlationKey: message.correlationKey,
                id: message.messageID,
                variables: message.variables.entries.map { .init(name: $0.name, value: $0.value) }
            )
        }
    }
}
