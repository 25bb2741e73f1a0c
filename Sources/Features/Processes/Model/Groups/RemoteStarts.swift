import BPMNModel
package import Basics
import Records

/// Timers, signals and schedules fire in the first group of instances, which sends each start to a slot. Slots follow
/// added and drained groups, so the instances do too (`docs/internals/groups.md`).
extension Engine {
    /// Sends the start of a run to the slot of its business id. The observer gets reports on it.
    ///
    /// - Returns: false if the instance has to be created in this group; then nothing was written.
    /// - Throws: a rejection if the process is not deployed.
    package static func send(
        _ creation: Command.CreateInstance,
        forRun run: Key,
        in transaction: Transaction
    ) throws -> Bool {
        let execution = try Execution(transaction)
        guard try execution.remoteStarts.spreadsStarts else { return false }
        var start = RemoteStart(key: run, creation: creation)
        let definition = try execution.instances.wantedDefinition(creation.definition, tenantID: creation.tenantID)
        start.creation.definition = .key(definition.key)
        return try execution.remoteStarts.send(start)
    }

    /// Publishes the message of a run, in the slot of its correlation key.
    ///
    /// - Returns: whether it was sent to another group. The observer then gets a report on it.
    package static func publish(
        _ message: Command.PublishMessage,
        by sender: Party,
        forRun run: Key,
        in transaction: Transaction
    ) throws -> Bool {
        var start = RemoteStart(key: run)
        start.creation.variables = message.variables
        start.creation.tenantID = message.tenantID
        start.creation.startedBy = sender
        start.messageName = message.name
        start.messageID = message.messageID
        start.correlationKey = message.correlationKey
        start.timeToLive = message.timeToLiveMilliseconds
        return try Execution.run(in: transaction) { execution in
            if try execution.slots.sendToSlot(.start(start)) { return true }
            _ = try execution.messages.publish(message, by: sender)
            return false
        }
    }

    /// Why the process cannot be started with any variables: it is missing, or has no none start event.
    package static func obstacle(to creation: Command.CreateInstance, in transaction: Transaction) throws -> String? {
        let execution = try Execution(transaction)
        do {
            let definition = try execution.instances.wantedDefinition(creation.definition, tenantID: creation.tenantID)
            _ = try execution.instances.startEvent(of: execution.process(definition.key))
            return nil
        } catch let rejection as Rejection {
            return rejection.reason
        }
    }

    /// Where the variables of a planned start disagree with the inputs of its process.
    ///
    /// - Parameter unknown: the variables that differ from run to run.
    package static func misfits(
        of creation: Command.CreateInstance,
        unknown: Set<String>,
        in transaction: Transaction
    ) throws -> [String] {
        let execution = try Execution(transaction)
        let definition = try execution.instances.wantedDefinition(creation.definition, tenantID: creation.tenantID)
        let process = try execution.process(definition.key)
        return try execution.mappings.misfits(of: creation.variables, unknown: unknown, in: process)
    }

    /// Checks the model's rules for a caller on whose behalf runs are started, now or later.
    package static func authorize(
        runs creation: Command.CreateInstance,
        unknown: Set<String>,
        cancels: Bool,
        in transaction: Transaction
    ) throws {
        try Execution(transaction).authorization.authorize(planned: creation, unknown: unknown, cancels: cancels)
    }

    /// Asks another group to cancel one of its instances, unless that has ended by then.
    package static func cancel(_ instance: Key, inGroup group: GroupID, from transaction: Transaction) throws {
        try Execution(transaction).transfers.send(group, .cancellation(instance))
    }

    /// When the newest open incident was raised in a root instance or in one that it has called.
    package static func newestIncident(under root: Key, in state: any GroupState) throws -> GroupTime? {
        let called = try state.rows(ProcessInstanceRecord.self).scan(ProcessInstanceRecord.root, [.key(root)])
        let times = try ([root] + called.filter { $0.state == .active }.map(\.key)).compactMap { key in
            try state.rows(IncidentRecord.self)
                .scan(IncidentRecord.process, [.key(key), .integer(0)], isReversed: true, limit: 1).first?.createdAt
        }
        return times.max()
    }
}

/// Starts instances in other groups, and reports their end.
struct RemoteStarts: EnginePart, EmitsEvents, UsesTransaction, UsesInstances, UsesMessages, UsesQuarantines,
    UsesSlots, UsesTransfers
{
    let core: Core<Self>

    /// The request id of a start whose response is not needed.
    private static let noCaller = RequestID.gateway(GatewayID(.local, incarnation: 0), sequence: 0)

    // MARK: In the first group

    fileprivate var spreadsStarts: Bool { get throws { try slots.hasSlots() } }

    fileprivate func send(_ start: RemoteStart) throws -> Bool {
        // Other groups have only the definitions that come from group 0.
        try start.definitionKey.group == EngineGroups.cluster && slots.sendToSlot(.start(start))
    }

    /// Creates an instance at a start event that has fired, here or in another group.
    ///
    /// - Parameter signal: nil for a timer.
    func startAnywhere(_ definition: Key, at eventID: String, with signal: SignalRecord? = nil) throws {
        var creation = Command.CreateInstance(
            definition: .key(definition),
            variables: signal?.variables ?? VariableDocument(),
            tenantID: try process(definition).definition.tenantID
        )
        creation.startedBy = signal?.sentBy ?? Party()
        // An instance that may throw a signal itself stays here: an endless chain of signals is stopped by the budget
        // of its first instance, and budgets do not reach across groups.
        if try spreadsStarts,
            try signal == nil || !process(definition).model.elements.contains(where: \.mayThrowSignal),
            try send(RemoteStart(key: newKey(), creation: creation, eventID: eventID))
        {
            return
        }
        try startHere(definition, at: eventID, creation, origin: signal?.originKey)
    }

    /// - Parameter origin: who pays for it.
    private func startHere(_ definition: Key, at eventID: String, _ creation: Command.CreateInstance, origin: Key?)
        throws
    {
        _ = try instances.createInstance(
            of: definition,
            startElementID: eventID,
            variables: creation.variables,
            correlationKey: nil,
            by: creation.startedBy,
            origin: origin
        )
    }

    /// Stops the timer of a start event whose instance has crashed the server in another group.
    func quarantineStart(at eventID: String, of definition: Key, startedIn source: GroupID) throws {
        for timer in try state.startTimers(definitionKey: definition) where timer.elementID.hasSameBytes(as: eventID) {
            try quarantines.quarantine(.startTimer(timer.key), reason: Self.crashReason(in: source), mark: .none)
        }
    }

    private static func crashReason(in group: GroupID) -> String {
        "its start in group \(group) was quarantined; 'thalweg quarantine list' shows why"
    }

    // MARK: In the group of the slot

    /// False for a start that has overtaken the deployment of its definition.
    func hasDefinition(for change: SlotChange) throws -> Bool {
        guard case .start(let start) = change, start.messageName == nil else { return true }
        return try state.definition(start.definitionKey) != nil
    }

    /// - Parameter mayAct: false if this has crashed the server before.
    func take(_ start: RemoteStart, mayAct: Bool) throws {
        if let eventID = start.eventID {
            let definition = start.definitionKey
            if mayAct {
                return try startHere(definition, at: eventID, start.creation, origin: nil)
            }
            if group == EngineGroups.instances {
                return try quarantineStart(at: eventID, of: definition, startedIn: group)
            }
            return try transfers.send(
                EngineGroups.instances,
                .quarantinedStart(definition: definition, eventID: eventID)
            )
        }
        if let reason = mayAct ? start.refusal : Self.crashReason(in: group) {
            return try report(.refused(run: start.key, reason: reason, isQuarantined: !mayAct))
        }
        if let message = start.message {
            _ = try messages.publish(message, by: start.creation.startedBy)
            return try report(.published(run: start.key))
        }
        guard let created = try instances.process(start.creation, request: Self.noCaller)?.createdInstance else {
            throw ExecutionFault("No instance was created for run \(start.key)")
        }
        // Its steps are still to come, so this precedes the reports on its incidents and its end.
        try report(.started(run: start.key, instance: created.processInstanceKey))
    }

    /// Notifies the observer that a root instance has ended.
    func reportEnd(of instance: ProcessInstanceRecord) throws {
        guard group != EngineGroups.instances else {
            try environment.observer?.instanceEnded(instance.key, tags: instance.tags, in: transaction)
            return
        }
        guard isReported(instance) else { return }
        if let reason = try Engine.failure(ofRun: instance.key, in: state) {
            return try report(.failed(instance: instance.key, reason: reason))
        }
        let isCompleted = try state.processInstance(instance.key)?.state == .completed
        try report(.ended(instance: instance.key, isCompleted: isCompleted))
    }

    /// Notifies the observer that an instance waits for a person, a message or a time.
    func reportWait(in instance: ProcessInstanceRecord) throws {
        if try isInReportedRun(instance) { try report(.waits(instance: instance.rootInstanceKey)) }
    }

    private func isInReportedRun(_ instance: ProcessInstanceRecord) throws -> Bool {
        let rootKey = instance.rootInstanceKey
        return try (rootKey == instance.key ? instance : state.processInstance(rootKey)).map(isReported) ?? false
    }

    /// Reports once on each run that this command has raised or resolved incidents in.
    func reportIncidents() throws {
        guard group != EngineGroups.instances else { return }
        var seen = Set<Key>()
        for event in transaction.events {
            guard let key = event.as(IncidentCreated.self)?.row.key ?? event.as(IncidentResolved.self)?.key,
                let owner = try state.incident(key).flatMap({ try state.processInstance($0.processInstanceKey) }),
                seen.insert(owner.rootInstanceKey).inserted,
                let root = try state.processInstance(owner.rootInstanceKey), root.state == .active, isReported(root)
            else { continue }
            try report(.incident(instance: root.key, raisedAt: try Engine.newestIncident(under: root.key, in: state)))
        }
    }

    private func isReported(_ instance: ProcessInstanceRecord) -> Bool {
        environment.observer?.follows(tags: instance.tags) ?? false
    }

    /// A start may have come back to the first group with its slot.
    func report(_ report: RunReport) throws {
        guard group == EngineGroups.instances else {
            return try transfers.send(EngineGroups.instances, .report(report))
        }
        try environment.observer?.received(report, in: transaction)
    }
}

extension Element {
    /// Whether it throws a signal, or starts a process that might.
    fileprivate var mayThrowSignal: Bool {
        if kind == .callActivity || isServiceNode { return true }
        let thrown = (kind.traits.role == .throwing ? event?.parts ?? [] : []) + (loop?.events.map(\.event) ?? [])
        return thrown.flatMap(\.parts).contains { if case .signal = $0 { true } else { false } }
    }
}
