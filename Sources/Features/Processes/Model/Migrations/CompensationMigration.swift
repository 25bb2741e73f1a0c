import BPMNModel

/// Maps the completed activities of an instance to the target of a migration.
struct CompensationPlan {
    /// Activities that keep their handler: they are mapped, or the event that starts the handler is.
    fileprivate var activities: [Int: Int] = [:]
    /// The sub-processes around them.
    fileprivate var scopes: [Int: Int] = [:]
    fileprivate let migration: MigrationPlan

    init(_ plan: MigrationPlan) {
        migration = plan
        let (source, target) = (plan.source, plan.target)
        for index in source.model.elements.indices {
            guard let place = plan.counterpart(ofElement: index) else { continue }
            if let old = source.activity(compensatedBy: index), let new = target.activity(compensatedBy: place) {
                activities[old] = new
            } else if activities[index] == nil, source.model.elements[index].kind.traits.role == .activity {
                activities[index] = place
            }
        }
        for pair in activities.sorted(by: { $0.key < $1.key }) {
            var (old, new) = (pair.key, pair.value)
            while let outer = source.model.elements[old].parent, scopes[outer] == nil,
                let counterpart = target.model.elements[new].parent, counterpart != 0
            {
                scopes[outer] = counterpart
                (old, new) = (outer, counterpart)
            }
        }
    }

    /// The position in the target under which a completed activity is remembered; nil if it is forgotten.
    func place(of index: Int) -> Int? { activities[index] ?? scopes[index] }

    /// Whether completed work can still be undone, by its handler or by the instance that it has called.
    func keepsUndoing(_ record: CompensationRecord, at index: Int) -> Bool {
        guard let place = place(of: index) else { return false }
        guard record.calledInstanceKey != nil else {
            return activities[index] != nil && migration.target.hasHandler(place)
        }
        return migration.target.model.elements[place].kind == migration.source.model.elements[index].kind
    }
}

extension CompiledProcess {
    /// The activity that a compensation boundary event, event sub-process or start event undoes.
    fileprivate func activity(compensatedBy index: Int) -> Int? {
        let element = model.elements[index]
        if element.isCompensationEvent { return element.attachedTo }
        guard let handler = element.kind == .startEvent ? element.parent : index,
            let activity = model.elements[handler].parent
        else { return nil }
        return compensationSubProcesses[activity] == handler ? activity : nil
    }
}

extension Compensations {
    /// Migrates the compensable activities of an active scope, at any depth, as far as the plan maps them.
    func migrateCompensations(in first: Key, by plan: CompensationPlan) throws {
        var scopes = [(old: first, new: first)]
        while let scope = scopes.popLast() {
            for var record in try state.compensations(scope: scope.old) {
                guard let index = plan.migration.source.model.index(of: record.elementID),
                    let place = plan.place(of: index)
                else {
                    try emit(CompensationBegan(record.key))
                    // The target lacks this sub-process, but may have activities that completed inside.
                    scopes.append((record.elementInstanceKey, scope.new))
                    continue
                }
                scopes.append((record.elementInstanceKey, record.elementInstanceKey))
                record.scopeKey = scope.new
                record.elementID = plan.migration.target.model.elements[place].id
                if plan.activities[index] == nil { record.hasHandler = false }
                if plan.migration.target.model.elements[place].kind != plan.migration.source.model.elements[index].kind
                {
                    record.calledInstanceKey = nil
                }
                try emit(CompensationMigrated(record))
            }
        }
    }
}

extension Compensations {
    /// The completed work in these active elements that has a handler, or that an open region would undo.
    func undoableWork(in elements: [ElementInstanceRecord]) throws -> [CompensationRecord] {
        guard let first = elements.first else { return [] }
        let process = try instance(first.processInstanceKey).process
        var scopes = try elements.map { element -> (key: Key, isInRegion: Bool) in
            guard process.regions != nil else { return (element.key, false) }
            return (element.key, try scopeChain(element).contains { try state.region($0)?.isActive == true })
        }
        var work: [CompensationRecord] = []
        while let scope = scopes.popLast() {
            for record in try state.compensations(scope: scope.key) {
                scopes.append((record.elementInstanceKey, scope.isInRegion))
                let hasHandler =
                    record.hasHandler && process.model.index(of: record.elementID).map(process.hasHandler) == true
                if hasHandler || scope.isInRegion && record.calledInstanceKey != nil { work.append(record) }
            }
        }
        return work
    }
}
