import BPMNModel
import FEEL
import Records

/// A conditional event that reads a variable.
struct ConditionReader {
    let elementID: String
    let changes: Set<ConditionalDefinition.Change>
}

extension ProcessModel {
    /// The conditional events of running instances, by the names of the variables that trigger them.
    func conditionReaders() -> [TextID: [ConditionReader]] {
        var readers: [TextID: [ConditionReader]] = [:]
        for (element, event) in elements.flatMap({ element in (element.event?.parts ?? []).map { (element, $0) } }) {
            guard case .conditional(let definition) = event, case .feel(let source) = definition.condition else {
                continue
            }
            let reader = ConditionReader(elementID: element.id, changes: definition.changes)
            var names = definition.variableNames
            if names.isEmpty { names = (try? FEELExpression(source))?.variableNames ?? [] }
            for name in Set(names.map { TextID($0) }) { readers[name, default: []].append(reader) }
        }
        return readers
    }
}

/// Evaluates many conditions after a variable change, some in each step.
struct VariableChanges: Resumable {
    static let number: UInt8 = 37
    /// Each condition handles a suspension itself.
    static let restsWithInstance = false

    static func resume(_ key: Key, in execution: Execution) throws {
        try execution.conditions.askFurtherConditions(key)
    }

    static func instance(ofResumed key: Key, in execution: Execution) throws -> Key? {
        try execution.state.rows(VariableChangesRecord.self).get(key)?.processInstanceKey
    }
}

/// Evaluates conditional events when the variables that they read change.
struct Conditions: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, CallsBehaviors, UsesExpressions,
    UsesInstances, UsesVariables
{
    let core: Core<Self>

    struct Memory {
        /// The variables that the current step wrote, by instance.
        fileprivate var variableChanges: [Key: [VariableChange]] = [:]
        fileprivate var conditionsToAsk: [Key] = []
    }

    /// Notes that a variable was written, if a condition of its instance reads one of this name.
    func note(_ change: ConditionalDefinition.Change, of name: String, scope: Key, instance: Key) throws {
        guard try self.instance(instance).process.conditionReaders[TextID(name)] != nil else { return }
        let change = VariableChange(name: name, scopeKey: scope, isUpdate: change == .update)
        if !(memory.conditions.variableChanges[instance]?.contains(change) ?? false) {
            memory.conditions.variableChanges[instance, default: []].append(change)
        }
    }

    /// Notes a condition that already holds when its wait begins.
    func askAfterStep(_ key: Key) { memory.conditions.conditionsToAsk.append(key) }

    /// Queues the conditions that see the last step's changes: each once, from the outermost scope inwards. If there
    /// are too many for one step, the oldest go first.
    func askConditions() throws {
        guard !memory.conditions.variableChanges.isEmpty || !memory.conditions.conditionsToAsk.isEmpty else { return }
        let written = memory.conditions.variableChanges.sorted { $0.key < $1.key }
        memory.conditions.variableChanges = [:]
        var asked: [Key] = []
        var later: [Step] = []
        for (instance, changes) in written {
            let limit = environment.limits.conditionsPerStep
            let found = try conditions(reading: changes, of: instance, after: Key(0), limit: limit + 1)
            if found.count <= limit {
                asked += try outermostFirst(found, seeing: changes, of: instance)
            } else {
                let row = VariableChangesRecord(key: newKey(), processInstanceKey: instance, changes: changes)
                try emit(VariableChangesStored(row))
                later.append(.resume(event: VariableChanges.number, row.key))
            }
        }
        let known = Set(asked)
        asked += memory.conditions.conditionsToAsk.filter { !known.contains($0) }
        memory.conditions.conditionsToAsk = []
        enqueueNext(asked.map { .resume(event: ConditionalEvent.number, $0) } + later)
    }

    /// Evaluates the conditional boundary events of an activity that read what its output mappings have just set. By
    /// the next step, the activity has been left and they are closed.
    ///
    /// - Returns: whether one of them has interrupted the activity.
    func isInterruptedByOutputs(_ active: ActiveElement) throws -> Bool {
        guard !active.isNew, let written = memory.conditions.variableChanges[active.instance.key] else { return false }
        let changes = written.filter { change in
            active.element.outputMappings.contains { $0.target[0].hasSameBytes(as: change.name) }
        }
        var keys: [Key] = []
        for event in changes.isEmpty ? [] : active.element.boundaryEvents {
            keys += try state.rows(ConditionSubscriptionRecord.self)
                .scan(ConditionSubscriptionRecord.element, [.key(active.key), .text(active.model.elements[event].id)])
                .map(\.key)
        }
        guard !keys.isEmpty else { return false }
        for key in try outermostFirst(keys, seeing: changes, of: active.instance.key) {
            try ConditionalEvent.resume(key, in: execution)
        }
        let after = try state.elementInstance(active.key)?.state
        return after == .terminating || after == .terminated
    }

    fileprivate func askFurtherConditions(_ key: Key) throws {
        guard let row = try state.rows(VariableChangesRecord.self).get(key) else { return }
        let instance = row.processInstanceKey
        guard try state.processInstance(instance)?.state == .active else {
            return try emit(VariableChangesRemoved(key))
        }
        let limit = environment.limits.conditionsPerStep
        let found = try conditions(reading: row.changes, of: instance, after: row.reached, limit: limit)
        var next = try outermostFirst(found, seeing: row.changes, of: instance)
            .map { Step.resume(event: ConditionalEvent.number, $0) }
        if found.count == limit, let last = found.last {
            try emit(VariableChangesReached(key: key, subscription: last))
            next.append(.resume(event: VariableChanges.number, key))
        } else {
            try emit(VariableChangesRemoved(key))
        }
        enqueueNext(next)
    }

    /// The conditions that read one of the variables and may see it: by key, at most `limit`.
    private func conditions(
        reading changes: [VariableChange],
        of instance: Key,
        after: Key,
        limit: Int
    ) throws -> [Key] {
        let readers = try self.instance(instance).process.conditionReaders
        var found: Set<Key> = []
        for change in changes {
            for reader in readers[TextID(change.name)] ?? [] where reader.heeds(change) {
                found.formUnion(
                    try state.conditionSubscriptions(
                        of: reader.elementID,
                        seeing: change.scopeKey,
                        processInstance: instance,
                        after: after,
                        limit: limit
                    )
                )
            }
        }
        return Array(found.sorted().prefix(limit))
    }

    /// Omits the conditions for which the changed variable is shadowed.
    private func outermostFirst(_ keys: [Key], seeing changes: [VariableChange], of instance: Key) throws -> [Key] {
        guard !keys.isEmpty else { return [] }
        // The scan is charged to the instance's budget.
        count(furtherSteps: keys.count / 4)
        let readers = try self.instance(instance).process.conditionReaders
        var relevant: [TextID: [VariableChange]] = [:]
        for change in changes {
            for reader in readers[TextID(change.name)] ?? [] where reader.heeds(change) {
                relevant[TextID(reader.elementID), default: []].append(change)
            }
        }
        var seen: [(depth: Int, key: Key)] = []
        for key in keys {
            guard let subscription = try state.conditionSubscription(key),
                let host = try subscription.elementInstanceKey.flatMap({ try state.elementInstance($0) })
            else { continue }
            let chain = try scopeChain(host)
            let isSeen = try (relevant[TextID(subscription.elementID)] ?? []).contains { change in
                guard let place = chain.firstIndex(of: change.scopeKey) else { return false }
                // An inner variable of the same name shadows it.
                return try !chain[..<place].contains {
                    try state.variable(change.name, scope: $0, processInstance: instance) != nil
                }
            }
            if isSeen { seen.append((chain.count, key)) }
        }
        return seen.sorted { ($0.depth, $0.key) < ($1.depth, $1.key) }.map(\.key)
    }

    /// Evaluates the conditions whose variables changed while their instance was suspended.
    func askHeldConditions(of instance: Key) throws {
        for subscription in try state.conditionSubscriptions(processInstance: instance).sorted(by: { $0.key < $1.key })
        where subscription.hasChanged {
            try emit(ConditionHeld(key: subscription.key, isHeld: false))
            enqueue(.resume(event: ConditionalEvent.number, subscription.key))
        }
    }
}

extension ConditionReader {
    fileprivate func heeds(_ change: VariableChange) -> Bool { changes.contains(change.isUpdate ? .update : .create) }
}
