import BPMNModel
import Records

/// Moves an instance to another definition.
struct Migrations: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, CallsBehaviors, UsesChangeChecks,
    UsesCompensations, UsesDataTypes, UsesMessageWaits, UsesModelChanges, UsesModifications, UsesNodeOverrides,
    UsesPlacements, UsesRegions, UsesRuntimeInstructions, UsesSlots, UsesTriggers
{
    let core: Core<Self>

    /// Migrates an instance to another definition. Active elements keep their variables, jobs and incidents, and only
    /// new events are evaluated.
    ///
    /// As in Camunda 8, the map is followed whatever the instance loses, unless the command asks for the check.
    func migrate(_ command: Command.MigrateInstance, in batch: BatchOperationRecord? = nil) throws -> Answer {
        let instance = try modifications.changeable(command.key)
        let tenantID = instance.record.tenantID
        guard let definition = try state.definition(command.definitionKey), definition.tenantID == tenantID,
            definition.deletedAt == nil
        else {
            throw Rejection(
                .notFound,
                "There is no process definition with key \(command.definitionKey) to migrate to for tenant "
                    + "'\(tenantID)'"
            )
        }
        let target = try process(definition.key)
        if let accepted = command.accepted {
            var options = ChangeOptions()
            (options.manner, options.mappings, options.accepted) = (.map, command.mappings, accepted)
            let change = try changeChecks.checkChange(of: instance.key, to: target, options: options)
            let author = batch?.actorID ?? transaction.access?.subject ?? transaction.subject
            try modelChanges.apply(change, kind: "MIGRATION", reason: "", author: author, batch: batch?.key)
            return .done
        }
        let plan = try MigrationPlan(command.mappings, from: instance.process, to: target)
        let elements = try placements.activeElements(of: instance.key)
        var faults = MigrationFaults()
        let postponed = try messageWaits.tokens(of: instance, in: elements)
        let tokens = Dictionary(grouping: postponed, by: \.scope)
        for record in elements.records {
            try check(record, with: tokens[record.key] ?? [], in: instance, by: plan, &faults)
        }
        try checkRests(elements, besides: tokens, in: instance, &faults)
        for task in try state.answeredUserTasks(of: instance.key) where task.state == .completed {
            if let problem = plan.renaming(ofCompleted: task.elementID) { faults.add(problem) }
        }
        try faults.reject(.invalidState)
        try migrate(instance, with: elements.records, by: plan)
        return .done
    }

    /// Carries out a plan that has been checked for these active elements.
    func migrate(_ instance: InstanceContext, with records: [ElementInstanceRecord], by plan: MigrationPlan) throws {
        guard !instance.process.definition.isDryRun else {
            throw Rejection(.invalidState, "Instance \(instance.key) is a dry run, and cannot become a real one")
        }
        try migrateCompletedTasks(of: instance, by: plan)
        let definition = plan.target.definition
        try layOut(plan.target)
        let recipient = jointRecipient(of: instance, and: definition)
        var event = InstanceMigrated(key: instance.key, definitionKey: definition.key, time: now, recipient: recipient)
        if dataTypes.takesLatestTypes(in: plan.target) { event.typesKey = newKey() }
        let renewsForms = try event.typesKey != nil && dataTypes.hasOlderTypes(instance)
        try emit(event)
        var record = instance.record
        record.typesKey = event.typesKey ?? record.typesKey
        record.jointRecipient = recipient
        record.definitionKey = definition.key
        record.migratedAt = now
        _ = try remember(record)
        let compensations = CompensationPlan(plan)
        for record in records {
            try migrateFlows(of: record, from: instance, by: plan)
            try migrate(record, from: instance, by: plan)
            if renewsForms, record.kind == .userTask { try UserTaskBehavior().renewForm(of: record.key, in: execution) }
            try self.compensations.migrateCompensations(in: record.key, by: compensations)
        }
        try runtimeInstructions.migrateInstructions(of: instance, by: plan)
        try messageWaits.migrate(instance, by: plan)
        try nodeOverrides.migrate(instance, by: plan)
        try slots.moveLocks(from: instance.record, to: record)
    }

    /// An instance goes on counting for the processes that it has left, so that their messages stay used up.
    ///
    /// - Returns: nil if it counts only for the target.
    private func jointRecipient(of instance: InstanceContext, and target: DefinitionRecord) -> String? {
        let joint = Recipient.joining(instance.record.recipient(in: instance.process.definition), target.recipient)
        return joint.hasSameBytes(as: target.recipient) ? nil : joint
    }

    private func check(
        _ record: ElementInstanceRecord,
        with tokens: [PostponedToken],
        in instance: InstanceContext,
        by plan: MigrationPlan,
        _ faults: inout MigrationFaults
    ) throws {
        let index = try instance.process.place(of: record.elementID)
        plan.check(index, as: record.kind, &faults)
        if record.kind == .process, record.state == .activating {
            faults.add("Process instance \(instance.key) has not started yet: it \(remedy(for: record))")
        }
        for token in tokens { plan.check(token, &faults) }
        let activations = try state.complexGateways(scope: record.key)
        for waiting in try record.waitsForItsTurn ? state.takenFlows(scope: record.key) : [] {
            let element = instance.element(Int(waiting.gateway))
            plan.check(Int(waiting.gateway), as: element.loop == nil ? element.kind : .multiInstanceBody, &faults)
        }
        for gateway in record.waitsForItsTurn ? [] : instance.process.joiningGateways[index] ?? [] {
            let waiting = try state.takenFlows(scope: record.key, gateway: Int32(gateway))
            let used = activations.first { $0.gateway == Int32(gateway) }?.flows ?? []
            let coming = tokens.filter { $0.element == gateway }.compactMap(\.flow)
            let arrived = Set(waiting.map(\.flow) + used + coming).sorted()
            if !arrived.isEmpty { plan.check(gateway: gateway, arrived, &faults) }
        }
    }

    /// Requires the instance to be quiescent. An element whose listeners delay its end also blocks its enclosing
    /// scopes.
    ///
    /// - Parameter tokens: by scope, the postponed tokens that the caller takes along.
    func checkRests(
        _ elements: ActiveElements,
        besides tokens: [Key: [PostponedToken]] = [:],
        in instance: InstanceContext,
        _ faults: inout MigrationFaults
    ) throws {
        let heldUp = try elements.records.filter { record in
            try record.state == .terminating && (record.incidentKey != nil || openListener(of: record) != nil)
        }
        for record in heldUp {
            faults.add("'\(record.elementID)' has not ended yet: it \(remedy(for: record))")
        }
        guard heldUp.isEmpty else { return }
        for record in elements.records {
            let postponed = Int32(tokens[record.key]?.count ?? 0)
            let isPending =
                switch record.state {
                case .activated: record.activeChildren != elements.childCount(of: record.key) + postponed
                case .activating where record.waitsForItsTurn: false
                case .activating, .completing:
                    try record.incidentKey == nil && openListener(of: record) == nil
                        && !state.isWaitingForLock(record.key)
                case .terminating, .completed, .terminated: true
                }
            guard isPending else { continue }
            if let obstacle = try messageWaits.obstacle(toChanging: instance) { return faults.add(obstacle) }
            faults.add(
                "Process instance \(instance.key) must wait for something external, but '\(record.elementID)' is "
                    + "going on at this moment; try again"
            )
        }
    }

    /// Describes why an element has not started or ended yet, and what to do about it.
    private func remedy(for record: ElementInstanceRecord) -> String {
        record.incidentKey == nil
            ? "waits for a listener; complete its job first" : "has an incident; resolve it first"
    }

    /// The job of the listener that an element waits for.
    private func openListener(of record: ElementInstanceRecord) throws -> JobRecord? {
        guard let job = try state.awaitedJob(of: record), job.role.isListener else { return nil }
        return job.state == .completed || job.state == .canceled ? nil : job
    }

    private func migrateFlows(
        of scope: ElementInstanceRecord,
        from instance: InstanceContext,
        by plan: MigrationPlan
    ) throws {
        var flows: [MigratedFlow] = []
        for waiting in try scope.waitsForItsTurn ? state.takenFlows(scope: scope.key) : [] {
            guard let element = plan.counterpart(ofElement: Int(waiting.gateway)) else { continue }
            var migrated = MigratedFlow(gateway: waiting.gateway, flow: waiting.flow)
            (migrated.newGateway, migrated.newFlow) = (Int32(element), waiting.flow)
            flows.append(migrated)
        }
        let place = try instance.process.place(of: scope.elementID)
        for gateway in scope.waitsForItsTurn ? [] : instance.process.joiningGateways[place] ?? [] {
            for waiting in try state.takenFlows(scope: scope.key, gateway: Int32(gateway)) {
                guard let newGateway = plan.counterpart(ofElement: gateway),
                    let newFlow = plan.counterpart(ofFlow: Int(waiting.flow))
                else { continue }
                flows.append(
                    MigratedFlow(
                        gateway: waiting.gateway,
                        flow: waiting.flow,
                        newGateway: Int32(newGateway),
                        newFlow: Int32(newFlow)
                    )
                )
            }
        }
        if !flows.isEmpty { try emit(FlowsMigrated(scope: scope.key, flows: flows)) }
        guard instance.process.synchronizingGateways[place] != nil else { return }
        for var activation in try state.complexGateways(scope: scope.key) {
            guard let gateway = plan.counterpart(ofElement: Int(activation.gateway)) else { continue }
            activation.gateway = Int32(gateway)
            activation.flows = activation.flows.compactMap { plan.counterpart(ofFlow: Int($0)) }.map { Int32($0) }
            try emit(ComplexGatewayReset(activation.key))
            try emit(ComplexGatewayActivated(activation))
        }
        // In the target, nothing may lead to a waiting gateway any more.
        if scope.letsInsideGoOn, scope.kind != .multiInstanceBody { enqueue(.childEnded(scope: scope.key)) }
    }

    private func migrate(_ record: ElementInstanceRecord, from instance: InstanceContext, by plan: MigrationPlan) throws
    {
        let index = try instance.process.place(of: record.elementID)
        guard let place = plan.counterpart(ofElement: index) else { return }
        let element = plan.target.model.elements[place]
        try emit(ElementMigrated(key: record.key, elementID: element.id, name: element.name))
        try regions.migrateLocks(of: record.key, from: instance.process)
        if var job = try openListener(of: record), !UserTaskChangeRecord.isGlobal(place: job.listener) {
            let place = plan.target[place, as: record.kind]
                .place(ofListener: Int(job.listener), of: plan.source[index, as: record.kind])
            if job.listener != Int32(place) {
                job.listener = Int32(place)
                try emit(JobChanged(job))
            }
        }
        // An element that is still activating has no subscriptions yet.
        guard record.state != .activating else { return }
        if record.kind == .userTask, plan.source.model.elements[index].userTask == nil {
            try UserTaskBehavior().replaceJob(of: record.key, in: execution)
        }
        let active = try located(record.key)
        let known = plan.source.awaitedEvents(of: index, as: record.kind)
        for kind in EventBehaviors.waiting where !known.isEmpty {
            try kind.migrate(active, in: execution) { plan.counterpart(of: $0) }
        }
        let kept = Set(known.compactMap { plan.counterpart(ofElement: $0) })
        let added = plan.target.awaitedEvents(of: place, as: record.kind).filter { event in
            // After an event sub-process has interrupted a scope, no other one can start. A completing element can be
            // ended only by its boundary events.
            let isClosed =
                record.interruptedBy != nil && plan.target.model.elements[event].kind == .startEvent
                || record.state == .completing && !element.boundaryEvents.contains(event)
            return !kept.contains(event) && !isClosed
        }
        guard !added.isEmpty else { return }
        let problem: String
        do {
            let triggers = try self.triggers.prepareTriggers(added, for: active, chain: try scopeChain(active.record))
            try self.triggers.openTriggers(triggers, for: active)
            guard expressionSteps > environment.limits.expressionSteps else { return }
            problem = "the expressions of new events take too long"
        } catch let failure as StepFailure {
            problem = failure.message
        }
        throw Rejection(.invalidState, "The new events of '\(element.id)' cannot be waited for: \(problem)")
    }
}

extension ElementInstanceRecord {
    /// Whether it is an inner instance of a sequential ad-hoc sub-process that waits for an earlier one to end.
    var waitsForItsTurn: Bool { kind == .adHocSubProcessInnerInstance && state == .activating }
}

extension Element {
    /// Maps the progress through another element's listeners to this one: the position of the last listener that has
    /// run and also exists here; -1 if there is none.
    fileprivate func place(ofListener place: Int, of other: Element) -> Int {
        for asked in other.listeners.prefix(place + 1).reversed() {
            let found = listeners.firstIndex { $0.event == asked.event && $0.job.type == asked.job.type }
            if let found { return found }
        }
        return -1
    }
}
