import BPMNModel
import ChangeRules
import Records

/// Checks whether a running instance can take a changed model, however that was asked for. Nothing is written.
struct ChangeChecks: EnginePart, UsesApprovalCheck, UsesDataFlowCheck, UsesDataTypes, UsesMigrations, UsesPlacements,
    UsesRegions, UsesRewinds
{
    let core: Core<Self>

    /// - Throws: a rejection for an instance that has ended, is quarantined or is too large, and for wrong options.
    func checkChange(of key: Key, to target: CompiledProcess, options: ChangeOptions) throws -> CheckedChange {
        let instance = try activeInstance(key)
        let elements = try placements.activeElements(of: key)
        let comparison = try compare(instance.process, to: target, options, elements)
        let pair = comparison.pair
        var change = CheckedChange(
            instance: instance,
            elements: elements,
            comparison: comparison,
            options: options,
            plan: MigrationPlan(from: instance.process, to: target, elements: pair.elements, flows: pair.flows)
        )
        try check(&change)
        change.violations.add(all: change.losses)
        return change
    }

    private func check(_ change: inout CheckedChange) throws {
        let (pair, options) = (change.pair, change.options)
        let dropped = try options.dropped.map { id in
            guard let index = pair.source.index(of: id), index != 0 else {
                throw Rejection(
                    .invalidArgument,
                    "Process '\(pair.source.id)' has no element '\(id.prefix(200))' to drop"
                )
            }
            return index
        }
        try checkQuiescence(&change)
        guard change.violations.isEmpty else { return }
        try change.mapElements(dropping: Set(dropped))
        try checkVariables(&change)
        let past = try state.rows(ElementInstanceRecord.self)
            .scan(
                ElementInstanceRecord.process,
                [.key(change.instance.key)],
                isReversed: true,
                limit: environment.limits.elementsPerChange
            )
        count(furtherSteps: past.count / 50)
        let withdrawn = Set(change.dropped.compactMap { pair.source.index(of: $0.elementID) })
        var compliance = Compliance(pair, change.history(past), dropped: withdrawn)
        change.checkRegionMembers(compliance)
        change.checkBundleSteps(undoable: try checkLostCompensations(&change))
        checkNewCompensations(&change, past: past)
        // Tokens cannot be mapped while an active element has no counterpart.
        guard change.violations.isEmpty else { return }
        let markings = try mapTokens(&change, &compliance)
        let (before, after) = change.positions()
        change.checkPast(compliance, before, after)
        change.checkBranches(before, after)
        let (soundness, states) = change.comparison.soundness(before: markings, after: change.markings)
        count(furtherSteps: states / 10)
        change.violations.add(all: soundness.violations)
        change.warnings.add(all: soundness.warnings)
        try approvalCheck.check(&change, compliance, before, after)
        try checkMessages(&change, after)
        try dataFlowCheck.check(&change, compliance, before, after)
    }

    /// An instance that has not ended; it may be suspended.
    func activeInstance(_ key: Key) throws -> InstanceContext {
        guard try state.processInstance(key)?.state == .active else {
            throw Rejection(.notFound, "No active process instance with key \(key) exists. It may have ended")
        }
        return try instance(key)
    }

    private func compare(
        _ source: CompiledProcess,
        to target: CompiledProcess,
        _ options: ChangeOptions,
        _ elements: ActiveElements
    ) throws -> ModelComparison {
        let key = target.definition.key
        let isShared = options.mappings.isEmpty && !target.definition.isPrivate
        if isShared, let known = source.lastComparison, known.targetKey == key { return known }
        var given = try MigrationPlan(options.mappings, from: source, to: target)
        if options.manner == .map {
            // One map serves instances that are at different elements, and may lead them all to the same.
            let active = Set(elements.records.compactMap { source.model.index(of: $0.elementID) })
            let taken = Set(active.compactMap { given.elements[$0] })
            given.elements = given.elements.filter { active.contains($0.key) || !taken.contains($0.value) }
        } else if Set(given.elements.values).count != given.elements.count {
            throw Rejection(.invalidArgument, "Two elements are mapped to the same target. Give each its own")
        }
        let pair = ModelPair(from: source.model, to: target.model, elements: given.elements, flows: given.flows)
        let comparison = ModelComparison(pair, targetKey: key)
        if isShared { source.lastComparison = comparison }
        return comparison
    }

    private func checkQuiescence(_ change: inout CheckedChange) throws {
        // A retry is the way to repair a handler that has failed, and may do that while no scope changes.
        let isRepair = change.options.manner == .retry && !change.comparison.movesElements
        for record in isRepair ? [] : change.elements.records {
            let element = change.instance.element(try change.source.place(of: record.elementID))
            // Neither is a token that the rules could follow.
            if try rewinds.reentry(record.key) != nil {
                let message = "'\(element.id)' is being repeated or rewound to. Try again when that has ended"
                change.violations.add(.notQuiescent, element.id, message)
            }
            let isCanceling = element.kind == .boundaryEvent && element.event == .cancel
            guard isCanceling || element.isTransaction && record.state == .terminating else { continue }
            let id = element.attachedTo.map { change.instance.element($0).id } ?? element.id
            change.violations.add(.regionAborting, id, "Region '\(id)' is being undone. Try again when that has ended")
        }
        guard change.violations.isEmpty else { return }
        var faults = MigrationFaults()
        if change.elements.records.first?.state == .activating {
            faults.add("Process instance \(change.instance.key) has not started yet: a listener or incident holds it")
        }
        try migrations.checkRests(change.elements, in: change.instance, &faults)
        guard let message = faults.messages.first else { return }
        let advice = change.instance.isSuspended ? " after resuming it" : ""
        change.violations.add(.notQuiescent, change.source.model.id, message + advice)
    }
}

extension CheckedChange {
    fileprivate func history(_ past: [ElementInstanceRecord]) -> History {
        var history = History()
        for record in past.filter(\.state.isFinal) + elements.records {
            guard let index = source.model.index(of: record.elementID) else { continue }
            let progress: History.Progress =
                record.state == .completed ? .completed : record.state == .terminated ? .terminated : .active
            history.note(index, progress, time: record.key.rawValue)
        }
        return history
    }

    /// A map or a retry says where the instance continues, so it passes over new steps unless they are approvals.
    fileprivate mutating func checkPast(_ compliance: Compliance, _ before: Position, _ after: Position) {
        warnings.add(all: compliance.warnings)
        for found in compliance.violations {
            let element = target.model.index(of: found.elementID).map { target.model.elements[$0] }
            if options.manner == .model || element?.kind == .userTask && found.rule == .pastInsert {
                lose(found.rule, found.elementID, found.message)
            } else {
                warnings.add(found.rule, found.elementID, found.message)
            }
        }
        guard options.manner == .retry else { return }
        let passed = before.ids(before.behind)
        skipped = after.behind.sorted().filter { target.use(of: $0).isTask }.map { target.model.elements[$0].id }
            .filter { !passed.contains($0) && !$0.contains(".") }
    }

    /// Sorts the active elements into kept, dropped and dissolved ones.
    fileprivate mutating func mapElements(dropping ids: Set<Int>) throws {
        var gone: Set<Key> = []
        for record in elements.records {
            let index = try source.place(of: record.elementID)
            let element = source.model.elements[index]
            let scope = record.scopeKey.flatMap { elements[$0] }
            let isInFlow = scope?.kind.isFlowScope ?? false
            let isInsideGone = scope.map { gone.contains($0.key) } ?? false
            if isInsideGone || ids.contains(index) {
                gone.insert(record.key)
                if element.isTransaction { refuseOpenRegion(element.id) }
                guard !isInsideGone else { continue }
                guard isInFlow, scope?.letsInsideGoOn == true, !element.incoming.isEmpty else {
                    throw Rejection(
                        .invalidArgument,
                        "'\(element.id)' cannot be dropped, because no sequence flow of a running scope leads to it. "
                            + "Drop what contains it, or terminate it with a modification"
                    )
                }
                dropped.append(record)
            } else if isInFlow, let scope, dissolves(record, at: index) {
                dissolved.append(record)
                anchors[record.key] = anchors[scope.key]
            } else {
                anchors[record.key] = record.key
                kept.append(record)
                keep(record, at: index, in: scope)
            }
        }
    }

    private func dissolves(_ record: ElementInstanceRecord, at index: Int) -> Bool {
        let element = source.model.elements[index]
        guard record.kind.isFlowScope, record.letsInsideGoOn, !element.isTransaction else { return false }
        guard let kind = pair.elements[index].map({ target.model.elements[$0].kind }) else { return true }
        return kind != element.kind && kind.isFlowScope
    }

    private mutating func keep(_ record: ElementInstanceRecord, at index: Int, in scope: ElementInstanceRecord?) {
        let element = source.model.elements[index]
        guard let place = pair.elements[index] else {
            if element.isTransaction { return refuseOpenRegion(element.id) }
            return violations.add(
                .activeNodeMissing,
                element.id,
                "'\(element.id)' is active, but the new model lacks it. Keep it, map it to another element, or drop it"
            )
        }
        checkKind(element, target.model.elements[place], isRestarted: restarts(record))
        let awaited = target.awaitedEvents(of: place, as: record.kind)
        // An event that has another kind or host now is closed, and the new one is opened.
        for event in source.awaitedEvents(of: index, as: record.kind) where event != index {
            guard let found = plan.elements[event] else { continue }
            let (old, new) = (source.model.elements[event], target.model.elements[found])
            let isRenewed =
                options.manner == .map && !old.awaitsTheSame(as: new)
                && !options.mappings.contains { $0.sourceID == old.id }
            guard isRenewed || !awaited.contains(found) || MigrationPlan.difference(old, new) != nil else { continue }
            if elements.instances(of: old.id).isEmpty { plan.elements[event] = nil }
        }
        guard let scope, !scope.elementID.hasSameBytes(as: element.id) else { return }
        if scope.kind.isFlowScope, let anchor = anchors[scope.key] {
            sites[record.key] = site(for: place, from: anchor)
        } else if element.parent.flatMap({ pair.elements[$0] }) != target.model.elements[place].parent {
            violations.add(.scope, element.id, "'\(element.id)' is active, and must stay in its sub-process")
        }
    }

    private mutating func checkKind(_ old: Element, _ new: Element, isRestarted: Bool) {
        guard checkRegion(old, new) else { return }
        var like = new
        // A job-based user task may become a native one.
        if old.userTask == nil { like.userTask = nil }
        if let loop = old.loop, var other = new.loop {
            (other.isSequential, other.concurrency) = (loop.isSequential, loop.concurrency)
            like.loop = other
        }
        let advice = "Drop it to restart it"
        if let difference = MigrationPlan.difference(old, like) {
            let isLoop = old.kind == new.kind && (old.loop == nil) != (new.loop == nil)
            violations.add(
                isLoop ? .multiInstance : .type,
                old.id,
                "'\(old.id)' is active, but in the new model it \(difference). \(advice)"
            )
        } else if (old.loop?.output == nil) != (new.loop?.output == nil) {
            violations.add(
                .multiInstance,
                old.id,
                "'\(old.id)' is active, so its results must be kept as before. \(advice)"
            )
        } else if !isRestarted,
            old.job != new.job || old.userTask != new.userTask || old.calledElement != new.calledElement
        {
            warnings.add(.type, old.id, "'\(old.id)' is active, and finishes the work that it has begun. \(advice)")
        }
    }

    /// The scope instance for an element of the target, inside an active one.
    ///
    /// - Returns: nil, with a violation, if there is none and none can be created.
    mutating func site(for place: Int, from anchor: Key) -> Site? {
        let id = target.model.elements[place].id
        // Without a counterpart the scope has a violation of its own.
        guard let record = elements[anchor], let outer = counterpart(of: record) else { return nil }
        let scopes = target.model.scopes(around: place)
        guard let depth = scopes.firstIndex(of: outer) else {
            let isRegion = target.model.elements[outer].isTransaction
            violations.add(
                isRegion ? .regionBoundary : .scope,
                id,
                "'\(id)' cannot leave '\(record.elementID)' while both are active"
            )
            return nil
        }
        for index in scopes[..<depth] {
            let scope = target.model.elements[index]
            let isActive =
                pair.origins[index].map { source.model.elements[$0] }
                .map { $0.kind == scope.kind && !elements.instances(of: $0.id).isEmpty } ?? false
            if scope.isTransaction {
                let rule: ConsistencyRule = isActive ? .regionBoundary : .regionRetroactive
                violations.add(rule, id, "'\(id)' has started outside region '\(scope.id)', and cannot join it")
            } else if isActive || scope.holdsInstances {
                violations.add(.scope, id, "'\(id)' has started, and can only be moved into a new, plain sub-process")
            } else {
                continue
            }
            return nil
        }
        return Site(anchor: anchor, path: scopes[..<depth].reversed())
    }

    /// The position of an element instance in the target.
    func counterpart(of record: ElementInstanceRecord) -> Int? {
        source.model.index(of: record.elementID).flatMap { pair.elements[$0] }
    }
}
