import BPMNModel
package import Basics
import Records

/// The process engine of one group. It caches compiled definitions and cluster variables. Commands and events define
/// its behaviour, in steps of an `Execution`.
package final class Engine: ExpiringRuntime {
    let environment: EngineEnvironment
    let definitions = DefinitionCache()
    let decisions = DecisionCache()
    let dataTypes = DataTypeCache()
    let clusterVariables = ClusterVariableCache()
    let services = ServiceCache()
    let changes = ChangeCache()
    let retransmission = Retransmission()
    let slots = SlotCache()
    let messageCursors = MessageCursors()
    let tenantTurns = TenantTurns()
    /// The element whose input mappings are being stored. It may not be in the state yet.
    var mappingElement: (key: Key, process: CompiledProcess, index: Int)?
    let jobLimits = JobLimitCache()
    /// What the current request has left unfinished in other groups.
    var unsettled: [Unsettled] = []
    /// When this leader first published a message without a time to live.
    var firstPublication: GroupTime?
    package var catalogue: Catalogue?
    package var mayExpire = true

    package init(environment: EngineEnvironment) { self.environment = environment }

    package func begin() {
        definitions.mark()
        decisions.hasNewSinceMark = false
        services.hasChanged = false
        slots.begin()
        messageCursors.begin()
        if !unsettled.isEmpty { unsettled = [] }
    }

    package var hasUncommitted: Bool {
        definitions.hasNewSinceMark || decisions.hasNewSinceMark || slots.hasChanged || messageCursors.hasChanged
            || services.hasChanged
    }

    package func reload(from state: any GroupState) throws {
        definitions.removeAll()
        decisions.removeAll()
        dataTypes.removeAll()
        clusterVariables.removeAll()
        services.removeAll()
        slots.removeAll()
        changes.mayHaveReentries = nil
        messageCursors.removeAll()
        firstPublication = nil
        jobLimits.isInUse = nil
    }

    // MARK: Scheduled work

    private func schedule(of state: any GroupState) -> any ScheduleReader {
        guard let schedule = state as? any ScheduleReader else {
            preconditionFailure("Expected a state that knows what is due for the engine, but got \(type(of: state))")
        }
        return schedule
    }

    package func due(
        _ state: any GroupState,
        now: GroupTime,
        limit: Int,
        endsLeases: Bool
    ) throws -> [InternalCommand] {
        let schedule = schedule(of: state)
        var found = try schedule.dueTimers(now: now, limit: limit).map { InternalCommand.triggerTimer($0) }
        if endsLeases { found += try schedule.dueJobs(now: now, limit: limit).map { .expireJob($0) } }
        found += try schedule.expiredMessages(now: now, limit: limit).map { .expireMessage($0) }
        found += try BatchSchedule(limits: environment.limits, mayExpire: mayExpire).due(state, now: now, limit: limit)
        if let time = try nextOverdueTime(state), time <= now { found.append(InternalCommand(EndOverdueWaits())) }
        return found
    }

    package func nextDueTime(_ state: any GroupState) throws -> GroupTime? {
        let batches = BatchSchedule(limits: environment.limits, mayExpire: mayExpire)
        return try [schedule(of: state).nextDueTime(), batches.nextDueTime(state), nextOverdueTime(state)]
            .compactMap { $0 }.min()
    }

    package func continuations(_ state: any GroupState, after key: Key, limit: Int) throws -> [Continuation] {
        try schedule(of: state).continuations(after: key, limit: limit)
            .map { Continuation(key: $0.key, payer: .tree($0.payerKey), command: .continueSteps($0.key)) }
    }

    /// True for a parallel loop of jobs, once workers have started completing them and many are open.
    package func isAhead(_ continuation: Continuation, in state: any GroupState) throws -> Bool {
        guard let steps = try state.continuation(continuation.key)?.steps, steps.count == 1,
            case .resume(LoopBehavior.number, let key) = steps[0], let body = try state.elementInstance(key),
            body.state == .activated, body.activeChildren >= environment.limits.loopLead,
            try state.loop(key)?.completed ?? 0 > 0,
            let instance = try state.processInstance(body.processInstanceKey),
            let process = definitions.known(instance.definitionKey)
        else { return false }
        return (try? process.place(of: body.elementID)).map { process.model.elements[$0].job != nil } ?? false
    }

    package func outgoing(
        _ state: any GroupState,
        group: GroupID,
        limit: Int
    ) throws -> [(command: InternalCommand, to: GroupID)] {
        try retransmission.wave(from: group, limit: limit, in: state)
    }

    // MARK: Budgets

    package func isEnding(_ payer: Payer, in state: any GroupState) throws -> Bool {
        guard let root = payer.root else { return false }
        return try state.elementInstance(root)?.state == .terminating && state.undo(root) == nil
    }

    package func stop(_ payer: Payer, after units: Int64, in state: any GroupState) throws -> InternalCommand? {
        guard let root = payer.root, try state.quarantine(subject: QuarantineSubject.tree(root).text) == nil else {
            return nil
        }
        let reason =
            "Process instance \(root), with all that it called, has taken \(units) steps and more without waiting for "
            + "anything: most likely the model has a loop without an end. Correct the model and cancel the process "
            + "instance, or resolve this incident, and it may do as much again."
        return .quarantine(subject: .tree(root), reason: reason)
    }

    package func payer(ofSubject subject: String) -> Payer? {
        QuarantineSubject.root(ofTree: subject).map { .tree($0) }
    }

    // MARK: Quarantine

    package func knows(_ kind: ExecutionMark.Kind) -> Bool { (1...12).contains(kind.rawValue) || kind == .batchItem }

    package func quarantine(
        _ mark: ExecutionMark,
        reason: String,
        in state: any GroupState
    ) throws -> InternalCommand? {
        // A batch operation continues with its next item.
        if mark.kind == .batchItem {
            let item = try state.batchItem(Key(mark.id))
            return item?.state == .active ? InternalCommand(FailBatchItem(key: Key(mark.id), reason: reason)) : nil
        }
        guard let subject = try subject(of: mark, state: state), try state.quarantine(subject: subject.text) == nil
        else {
            return nil
        }
        return .quarantine(subject: subject, reason: reason, mark: mark)
    }

    package func remedy(for record: QuarantineRecord) -> String? {
        record.liftedBy.map { "Deploy a corrected version of \(QuarantineText.words(for: $0))" }
    }

    /// The subject to quarantine after a crash while executing a mark's input; nil if it no longer exists.
    package func subject(of mark: ExecutionMark, state: any GroupState) throws -> QuarantineSubject? {
        let key = Key(mark.id)
        switch mark.kind {
        case .start, .message, .deployment: return .command(mark.id)
        case .activation: return .activation(type: mark.name)
        case .messageExpiry: return try state.message(key).map { _ in .messageExpiry(key) }
        case .transfer: return UInt32(mark.name).map { .transfer(sourceGroup: GroupID($0), sequence: mark.id) }
        case .job:
            return try state.job(key).map { .instance($0.processInstanceKey, elementInstance: $0.elementInstanceKey) }
        case .userTask:
            return try state.userTask(key)
                .map { .instance($0.processInstanceKey, elementInstance: $0.elementInstanceKey) }
        case .incident:
            return try state.incident(key)
                .map { .instance($0.processInstanceKey, elementInstance: $0.elementInstanceKey) }
        case .elementInstance:
            return try state.elementInstance(key).map { .instance($0.processInstanceKey, elementInstance: key) }
        case .timer:
            guard let timer = try state.timer(key) else { return nil }
            guard let instance = timer.processInstanceKey, let element = timer.elementInstanceKey else {
                return .startTimer(key)
            }
            return .instance(instance, elementInstance: element)
        case .continuation:
            guard let root = try state.continuation(key)?.rootInstanceKey else { return nil }
            if root == Key(0) { return .continuation(key) }
            // The steps may belong to any instances of the tree.
            return .tree(root)
        default: return nil
        }
    }
}
