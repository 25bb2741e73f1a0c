import Basics
import Records

/// Runs operations on many instances, across groups. Each item is a separate command, so other work can run in between,
/// and a failure does not affect the rest.
struct BatchOperations: EnginePart, EmitsEvents, UsesTransaction, UsesIncidentResolution, UsesInstanceAuthorization,
    UsesInstances, UsesJobs, UsesMigrations, UsesModifications, UsesRuleMigrations, UsesSuspensions, UsesTransfers,
    UsesJobAttempts
{
    let core: Core<Self>

    func createBatchOperation(_ command: Command.CreateBatchOperation) throws -> Answer {
        switch command.kind {
        case .migrate:
            guard let key = command.definitionKey, try state.definition(key).map({ $0.deletedAt == nil }) ?? false
            else {
                throw Rejection(
                    .notFound,
                    "There is no process definition with key \(command.definitionKey ?? Key(0)) to migrate to"
                )
            }
        case .modify:
            guard !command.mappings.isEmpty else {
                throw Rejection(.invalidArgument, "The modification needs at least one move")
            }
        case .cancel, .resolveIncident, .delete, .suspend, .resume: break
        }
        try makeRoom(operations: 1)
        let key = newKey()
        var operation = BatchOperationRecord(
            key: key,
            kind: command.kind,
            actorID: transaction.subject,
            keptUntil: now + environment.limits.batchItemsDelay
        )
        operation.tenantID = command.onlyTenantID
        try addBatchOperation(operation, command)
        try authorization.noteAuthor(ofBatch: key, command.kind)
        return .made(key: key, tenantID: defaultTenantID)
    }

    func addBatchOperation(_ operation: BatchOperationRecord, _ change: Command.CreateBatchOperation) throws {
        try emit(BatchOperationCreated(operation))
        guard change.definitionKey != nil || !change.mappings.isEmpty || change.suspension != SuspensionOptions() else {
            return
        }
        try emit(
            BatchPlanned(
                BatchPlanRecord(
                    operationKey: operation.key,
                    definitionKey: change.definitionKey,
                    mappings: change.mappings,
                    suspension: change.suspension,
                    accepted: change.accepted
                )
            )
        )
    }

    /// Evicts the oldest ended operations early when there are many.
    ///
    /// - Throws: a rejection, if too many have not ended.
    private func makeRoom(operations: Int = 0, items: Int = 0) throws {
        let limits = environment.limits
        // Evicted operations are removed in steps, and never outnumber the others.
        let rowLimit = 2 * limits.batchOperations
        let known = try state.rows(BatchOperationRecord.self).scan(limit: rowLimit)
        let kept = known.filter { ($0.keptUntil ?? .max) > now }
        var operationCount = kept.count + operations
        var itemCount = kept.reduce(items) { $0 + Int($1.itemCount) }
        var retired: [BatchOperationRecord] = []
        for operation in kept where operation.endedAt != nil {
            if operationCount <= limits.batchOperations, itemCount <= limits.batchItemsInAll { break }
            operationCount -= 1
            itemCount -= Int(operation.itemCount)
            retired.append(operation)
        }
        guard operationCount <= limits.batchOperations, itemCount <= limits.batchItemsInAll,
            known.count + operations <= rowLimit
        else {
            throw Rejection(
                .invalidState,
                "There can be at most \(limits.batchOperations) batch operations with \(limits.batchItemsInAll) items "
                    + "at the same time; try again later, or cancel some"
            )
        }
        for operation in retired {
            try emit(
                BatchOperationChanged(
                    key: operation.key,
                    state: operation.state,
                    time: operation.endedAt ?? now,
                    keptUntil: now
                )
            )
        }
    }

    func addBatchItems(_ command: Command.AddBatchItems) throws -> Answer {
        let operation = try knownBatchOperation(command.key)
        switch operation.state {
        case .created: break
        case .canceling, .canceled:
            throw Rejection(
                .invalidState,
                "Batch operation \(command.key) is cancelled. Send the request again, with another key if it had one"
            )
        // A retry after all items had arrived.
        case .active, .suspended, .completed: return .done
        }
        guard command.position == operation.itemCount else {
            throw Rejection(
                .invalidState,
                "An earlier request with the same key did not finish: batch operation \(command.key) has "
                    + "\(operation.itemCount) items, and this one continues at \(command.position). Send it again "
                    + "with another key"
            )
        }
        let limit = environment.limits.batchItems
        guard command.items.count <= Command.AddBatchItems.itemLimit,
            Int(operation.itemCount) + command.items.count <= limit
        else {
            throw Rejection(.invalidArgument, "A batch operation takes at most \(limit) items. Narrow the filter")
        }
        if !command.items.isEmpty {
            try makeRoom(items: command.items.count)
            try addRows(for: handOutBatchItems(command.items, of: operation), to: operation.key)
        }
        guard command.isLast else { return .done }
        try setBatchOperation(operation.key, to: .active)
        try sendToParts(.control(operation.key, .resume))
        return .done
    }

    /// Also extends the operation's deadline for receiving the rest.
    func addRows(for items: [BatchItem], to operation: Key) throws {
        let key = newKey()
        for _ in items.dropFirst() { _ = newKey() }
        let end = now + environment.limits.batchItemsDelay
        try emit(BatchItemsAdded(operationKey: operation, firstKey: key, items: items, keptUntil: end))
    }

    func setBatchOperation(_ key: Key, to next: BatchOperationState) throws {
        try emit(BatchOperationChanged(key: key, state: next, time: now))
        if next == .active, !isPart(key) { try ruleMigrations.continueRuleMigration(key) }
        // Other groups may have done the rest meanwhile. A cancelled operation ends in a separate step.
        if next != .canceling { try endBatchOperationIfDone(key) }
    }

    private func knownBatchOperation(_ key: Key) throws -> BatchOperationRecord {
        if let operation = try state.batchOperation(key) { return operation }
        throw Rejection(.notFound, "No batch operation with key \(key) exists")
    }

    func controlBatchOperation(_ key: Key, _ action: BatchAction) throws -> Answer {
        let operation = try knownBatchOperation(key)
        let (former, wanted): ([BatchOperationState], String) =
            switch action {
            case .suspend: ([.active], "that goes on")
            case .resume: ([.suspended], "that is suspended")
            case .cancel: ([.created, .active, .suspended], "that has not ended")
            }
        guard former.contains(operation.state) else {
            throw Rejection(
                .invalidState,
                "Batch operation \(key) is \(operation.state.title), but this needs one \(wanted)"
            )
        }
        try setBatchOperation(key, to: action.result)
        try sendToParts(.control(key, action))
        return .done
    }

    // MARK: Items

    func actOnBatchItem(_ key: Key) throws {
        guard let row = try state.batchItem(key), row.state == .active,
            let operation = try state.batchOperation(row.operationKey), operation.state == .active
        else { return }
        transaction.payer = .batch(operation.key)
        transaction.access = try authorization.author(ofBatch: operation.key)?.access
        if let migration = try state.ruleMigration(operation.key) {
            return try ruleMigrations.act(on: row, by: migration)
        }
        try change(row.item.key, by: change(of: operation), in: operation)
        try end(row, errorMessage: nil)
    }

    /// The command that created an operation.
    func change(of operation: BatchOperationRecord) throws -> Command.CreateBatchOperation {
        let plan = try state.batchPlan(operation.key)
        return .init(
            operation.kind,
            definitionKey: plan?.definitionKey,
            mappings: plan?.mappings ?? [],
            suspension: plan?.suspension ?? SuspensionOptions(),
            accepted: plan?.accepted
        )
    }

    /// Applies an operation to one of its items.
    func change(_ item: Key, by operation: Command.CreateBatchOperation, in batch: BatchOperationRecord? = nil) throws {
        try authorization.authorize(operation, item: item)
        switch operation.kind {
        case .cancel: _ = try instances.cancelInstance(item)
        case .resolveIncident: try resolveIncidentWithRetry(item)
        case .migrate:
            _ = try migrations.migrate(
                Command.MigrateInstance(
                    key: item,
                    definitionKey: operation.definitionKey ?? Key(0),
                    mappings: operation.mappings,
                    accepted: operation.accepted
                ),
                in: batch
            )
        case .modify: _ = try modifications.modify(modification(of: item, by: operation.mappings))
        case .delete: _ = try instances.deleteInstance(item)
        case .suspend:
            let options = operation.suspension
            // Its caller may have been an earlier item.
            if options.includesCalled, try state.processInstance(item)?.suspendedAt != nil { return }
            _ = try suspensions.suspend(
                item,
                includesCalled: options.includesCalled,
                keepsSignals: options.keepsSignals
            )
        case .resume:
            // It may have been resumed with its caller.
            let record = try state.processInstance(item)
            if record?.state != .active || record?.suspendedAt != nil { _ = try suspensions.resume(item) }
        }
    }

    /// Moves all tokens of an element, each within the scope in which it is.
    private func modification(of instance: Key, by moves: [MappingInstruction]) -> Command.ModifyInstance {
        var command = Command.ModifyInstance(
            move: moves.map { MoveInstruction(.element($0.sourceID), to: $0.targetID, ancestor: .sourceParent) }
        )
        command.key = instance
        return command
    }

    /// Adds a retry first, since operators cannot do that by hand for many jobs.
    private func resolveIncidentWithRetry(_ key: Key) throws {
        try jobAttempts.checkOutcomeIsKnown(incident: key)
        if let jobKey = try state.incident(key)?.jobKey, let job = try state.job(jobKey), job.retries <= 0 {
            _ = try jobs.updateJob(jobKey, Command.JobChange(retries: 1), lease: nil)
        }
        _ = try incidentResolution.resolveIncident(key)
    }

    func failBatchItem(_ key: Key, reason: String) throws {
        guard let row = try state.batchItem(key), row.state == .active else { return }
        if let migration = try state.ruleMigration(row.operationKey) {
            let verdict = MigrationVerdict(key: row.item.key, outcome: .inconsistent, message: reason)
            return try ruleMigrations.end(row, as: verdict, of: migration)
        }
        try end(row, errorMessage: String(reason.prefix(environment.limits.batchErrorLength)))
    }

    func end(_ row: BatchItemRecord, errorMessage: String?) throws {
        try emit(BatchItemEnded(key: row.key, operationKey: row.operationKey, time: now, errorMessage: errorMessage))
        try endBatchOperationIfDone(row.operationKey)
    }

    func endBatchOperationIfDone(_ key: Key) throws {
        guard let operation = try state.batchOperation(key) else { return }
        if isPart(key) { try reportProgress(of: operation) }
        guard operation.state.isRunning,
            operation.state == .canceling || operation.completedCount + operation.failedCount >= operation.itemCount,
            try state.openBatchItems(key, limit: 1).isEmpty
        else { return }
        try emit(
            BatchOperationChanged(
                key: key,
                state: operation.state == .canceling ? .canceled : .completed,
                time: now,
                keptUntil: isPart(key) ? nil : now + environment.limits.batchRetention
            )
        )
    }

    func cancelBatchItems(of key: Key) throws {
        guard try state.batchOperation(key)?.state == .canceling else { return }
        let count = try state.openBatchItems(key, limit: environment.limits.batchRowsPerStep).count
        if count > 0 { try emit(BatchItemsDropped(operationKey: key, count: Int32(count))) }
        try endBatchOperationIfDone(key)
    }

    func removeBatchItems(of key: Key) throws {
        guard let end = try state.batchOperation(key)?.keptUntil, end <= now else { return }
        let limit = environment.limits.batchRowsPerStep
        let count = try state.batchItems(key, limit: limit).count
        if count > 0 { try emit(BatchItemsDropped(operationKey: key, count: Int32(count), removesRows: true)) }
        guard count < limit else { return }
        if try state.batchPlan(key) != nil { try emit(BatchPlanRemoved(key)) }
        if try authorization.author(ofBatch: key) != nil { try emit(BatchAuthorRemoved(key)) }
        if try state.ruleMigration(key) != nil { try emit(RuleMigrationRemoved(key)) }
        try emit(BatchOperationRemoved(key))
        if !isPart(key) { try sendToParts(.removal(key)) }
    }
}

extension BatchOperationState {
    /// Its name in messages.
    fileprivate var title: String {
        switch self {
        case .created: "still being made"
        case .active: "going on"
        case .suspended: "suspended"
        case .completed: "completed"
        case .canceling, .canceled: "cancelled"
        }
    }
}

/// Schedules the work of batch operations and deletions.
struct BatchSchedule {
    /// The number of operations that run concurrently.
    private static let operationLimit = 32

    let limits: EngineLimits
    let mayExpire: Bool

    func due(_ state: any GroupState, now: GroupTime, limit: Int) throws -> [InternalCommand] {
        var found: [InternalCommand] = []
        let operations = try state.runningBatchOperations(limit: Self.operationLimit)
        for operation in operations {
            if operation.state == .canceling {
                found.append(InternalCommand(CancelBatchItems(key: operation.key)))
                continue
            }
            let paced = try state.ruleMigration(operation.key)?.progress.dueItems(at: now) ?? .max
            guard paced > 0 else { continue }
            let items = try state.openBatchItems(operation.key, limit: min(paced, max(1, limit / operations.count)))
            found += items.map { InternalCommand(ActOnBatchItem(key: $0.key)) }
        }
        guard mayExpire else { return found }
        if let oldest = try state.oldestKeptBatchOperation(), let end = oldest.keptUntil, end <= now {
            found.append(InternalCommand(RemoveBatchItems(key: oldest.key)))
        }
        if let end = try endOfOldestDeletion(state), end <= now { found.append(InternalCommand(ForgetDeletions())) }
        return found
    }

    /// A time long past while there is something to do.
    func nextDueTime(_ state: any GroupState) throws -> GroupTime? {
        var times = mayExpire ? [try state.oldestKeptBatchOperation()?.keptUntil, try endOfOldestDeletion(state)] : []
        for operation in try state.runningBatchOperations(limit: Self.operationLimit) {
            if operation.state == .canceling { return 0 }
            // One that only waits for other groups has nothing to do.
            guard try !state.openBatchItems(operation.key, limit: 1).isEmpty else { continue }
            guard let migration = try state.ruleMigration(operation.key) else { return 0 }
            times.append(migration.progress.nextDueTime)
        }
        return times.compactMap { $0 }.min()
    }

    private func endOfOldestDeletion(_ state: any GroupState) throws -> GroupTime? {
        try state.oldestDeletions(limit: 1).first.map { $0.deletedAt + limits.deletionRetention }
    }
}
