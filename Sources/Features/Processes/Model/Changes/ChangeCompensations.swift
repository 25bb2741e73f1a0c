import BPMNModel
import ChangeRules
import Records

extension ChangeChecks {
    /// Finds completed activities that would no longer be compensated.
    ///
    /// - Returns: the ids of those that have a handler now.
    func checkLostCompensations(_ change: inout CheckedChange) throws -> [String] {
        let source = change.source
        // `around` has the target's positions of the completed sub-processes that a record is kept in.
        var scopes: [(key: Key, isInRegion: Bool, around: [Int])] = []
        for record in source.isUndoable(0) ? change.kept + change.dissolved : [] {
            let isInRegion = try ([record] + change.elements.scopes(around: record)).contains {
                source.model.elements[try source.place(of: $0.elementID)].isTransaction
            }
            scopes.append((record.key, isInRegion, []))
        }
        var (undoable, known) = ([String](), CompensationPlan?.none)
        while let (scope, isInRegion, around) = scopes.popLast() {
            for record in try state.compensations(scope: scope) {
                let plan = known ?? CompensationPlan(change.plan)
                known = plan
                let (id, index) = (record.elementID, source.model.index(of: record.elementID))
                let place = index.flatMap(plan.place)
                scopes.append((record.elementInstanceKey, isInRegion, around + (place.map { [$0] } ?? [])))
                guard let index, record.calledInstanceKey != nil || record.hasHandler && source.hasHandler(index)
                else { continue }
                if record.hasHandler { undoable.append(id) }
                var problem = "the new model has no handler to compensate it"
                if place == nil, change.options.manner != .retry { problem += ". If it has a new id, map it to that" }
                if let place, plan.keepsUndoing(record, at: index) {
                    guard change.isOutOfReach(place, around: around) else { continue }
                    problem = "the event that compensates it in the new model would not find it in its sub-process"
                } else if !record.hasHandler, !isInRegion, try !hasWorkToUndo(record.calledInstanceKey) {
                    continue
                }
                let message = "'\(id)' has completed, and \(problem)"
                if isInRegion {
                    change.violations.add(.regionCompensation, id, message)
                } else {
                    change.lose(.compensation, id, message)
                }
            }
        }
        return undoable
    }

    /// Whether an instance that was called has completed work with a handler, at any depth.
    private func hasWorkToUndo(_ called: Key?) throws -> Bool {
        var scopes = called.map { [$0] } ?? []
        while let scope = scopes.popLast() {
            for record in try state.compensations(scope: scope) {
                if record.hasHandler { return true }
                scopes += [record.elementInstanceKey] + (record.calledInstanceKey.map { [$0] } ?? [])
            }
        }
        return false
    }

    /// Finds completed activities that gain a compensation handler.
    func checkNewCompensations(_ change: inout CheckedChange, past: [ElementInstanceRecord]) {
        let (source, target) = (change.source, change.target)
        for record in target.isCompensable(0) ? past : [] where record.state == .completed {
            guard let index = source.model.index(of: record.elementID), let place = change.pair.elements[index],
                target.hasHandler(place), !source.hasHandler(index)
            else { continue }
            let id = target.model.elements[place].id
            guard let scope = record.scopeKey, change.anchors[scope] == scope,
                change.elements[scope]?.kind.isFlowScope == true, !record.kind.traits.hasChildren
            else {
                change.warnings.add(.compensation, id, "'\(id)' has completed, and its new handler will not undo that")
                continue
            }
            if change.compensable.contains(where: { $0.elementID == id }) {
                let message =
                    "'\(id)' has completed several times, and its new handler will see only the current variables"
                change.warnings.add(.compensation, id, message)
            }
            // Its own key puts it among the others in the order in which they ran.
            change.compensable.append(
                CompensationRecord(
                    key: record.key,
                    scopeKey: scope,
                    elementInstanceKey: record.key,
                    elementID: id,
                    hasHandler: true
                )
            )
        }
    }
}

extension CheckedChange {
    /// An event that names an activity finds only the records that are directly in its scope.
    fileprivate func isOutOfReach(_ place: Int, around: [Int]) -> Bool {
        guard comparison.movesElements else { return false }
        let scopes = target.model.scopes(around: place)
        let running = Set(kept.compactMap { counterpart(of: $0) }.flatMap { [$0] + target.model.scopes(around: $0) })
        var unfound = scopes.filter { !around.contains($0) && !running.contains($0) }
        if around.contains(where: { $0 != place && !scopes.contains($0) }) { unfound.append(place) }
        return target.model.elements.contains { element in
            guard case .compensation(let event)? = element.event else { return false }
            return unfound.contains { target.model.elements[$0].id == event.activityID }
        }
    }
}

extension ModelChanges {
    /// A compensation event looks only into its own scope, so completed work follows its activity into another one.
    func moveCompensations(_ change: CheckedChange) throws {
        guard change.comparison.movesElements, change.target.isUndoable(0) else { return }
        let model = change.target.model
        let scopes = try placements.activeElements(of: change.instance.key).records
            .filter { $0.kind == .process || $0.kind == .subProcess }
        for scope in scopes {
            for var record in try state.compensations(scope: scope.key) {
                guard let place = model.index(of: record.elementID) else { continue }
                let hosts = model.scopes(around: place).lazy
                    .map { index in scopes.filter { $0.elementID == model.elements[index].id } }.first { !$0.isEmpty }
                guard let hosts, hosts.count == 1, hosts[0].key != scope.key else { continue }
                record.scopeKey = hosts[0].key
                try emit(CompensationMigrated(record))
            }
        }
    }
}
