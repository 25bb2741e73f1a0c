import BPMNModel
import ChangeRules
import Records

/// Applies a checked change to a running instance, and records it. It uses a migration.
struct ModelChanges: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, UsesChangeChecks, UsesDataTypes,
    UsesExpressions, UsesLifecycle, UsesMappings, UsesMigrations, UsesPlacements, UsesTriggers, UsesVariables
{
    let core: Core<Self>

    /// Checks no permission. A suspended instance stays suspended.
    ///
    /// - Returns: the key of the change's record.
    /// - Throws: a rejection, after which the transaction must be rolled back.
    @discardableResult
    func apply(
        _ change: CheckedChange,
        kind: String = "MODEL",
        reason: String,
        author: String?,
        batch: Key? = nil
    ) throws -> Key {
        try carryOut(change)
        let (summary, details) = change.description
        return try recordChange(
            of: change.instance,
            kind: kind,
            summary: summary,
            reason: reason,
            author: author,
            batch: batch,
            details: details
        )
    }

    /// The same for a caller that records the change itself.
    func carryOut(_ change: CheckedChange) throws {
        if let refusal = change.refusal { throw refusal }
        let instance = change.instance
        // A token in each of these scopes keeps them, and their joins, from continuing halfway through.
        let touched = (change.dropped + change.dissolved).compactMap(\.scopeKey) + change.lifted.map(\.scopeKey)
        let held = Set(touched.compactMap { change.anchors[$0] }).sorted()
        for scope in held { try emit(ElementFlowStarted(key: scope)) }
        try withdraw(change)
        let due = try instance.isSuspended ? rescheduleHeldTimers(of: instance.key) : []
        let kept = try change.kept.compactMap { try state.elementInstance($0.key) }
        try migrations.migrate(instance, with: kept, by: change.plan)
        for record in change.compensable where try state.rows(CompensationRecord.self).get(record.key) == nil {
            try emit(CompensationKept(record))
        }
        do {
            try moveIntoScopes(change)
            try moveCompensations(change)
            try addLocals(change)
            for record in kept { try refresh(record, in: change) }
        } catch let failure as StepFailure {
            throw Rejection(.invalidState, "The instance cannot continue with the new model: \(failure.message)")
        }
        try holdAgain(due)
        for scope in held {
            try emit(FlowsDropped(scope: scope, count: 1))
            enqueue(.childEnded(scope: scope))
        }
    }

    /// Terminates the elements that have no counterpart in the target, while the source model still applies.
    private func withdraw(_ change: CheckedChange) throws {
        for waiting in change.lifted {
            let flows = Array(repeating: waiting.flow, count: Int(waiting.count))
            try emit(FlowsJoined(scope: waiting.scopeKey, gateway: waiting.gateway, flows: flows))
        }
        let ended = change.dropped + change.dissolved
        guard !ended.isEmpty else { return }
        let instance = change.instance.key
        var moved: [(anchor: Key, locals: VariableDocument)] = []
        for scope in change.dissolved {
            guard let anchor = change.anchors[scope.key] else { continue }
            if let outer = scope.scopeKey, change.elements[outer]?.interruptedBy == scope.key {
                try triggers.endInterruption(of: outer)
            }
            var locals = try variables.visibleLocals(of: try located(scope))
            // The check has shown that those that exist outside have the same value.
            try locals.entries.removeAll {
                try state.variable($0.name, scope: anchor, processInstance: instance) != nil
            }
            if !locals.isEmpty { moved.append((anchor, locals)) }
            for var record in try state.compensations(scope: scope.key) {
                record.scopeKey = anchor
                try emit(CompensationMigrated(record))
            }
        }
        let moves = change.elements.records.compactMap { record -> ElementMoved? in
            guard let scope = record.scopeKey, let anchor = change.anchors[scope], anchor != scope else { return nil }
            return ElementMoved(key: record.key, scope: anchor)
        }
        try move(moves, in: change)
        for record in ended { try lifecycle.terminate(record.key) }
        let isSettled = try settle(within: 4 * environment.limits.elementsPerChange)
        for record in ended {
            guard try !isSettled || state.elementInstance(record.key)?.state.isFinal == false else { continue }
            let message = "It cannot end at once. Terminate it with a modification first"
            throw Rejection(.invalidState, Violation(.notQuiescent, record.elementID, message).text)
        }
        _ = try changeChecks.activeInstance(change.instance.key)
        for (anchor, locals) in moved {
            try variables.setForClient(locals, at: try located(anchor).record, isLocal: true)
        }
    }

    /// Conditions are listed under the scopes around them, so they are taken out while those change.
    private func move(_ moves: [ElementMoved], in change: CheckedChange) throws {
        guard !moves.isEmpty else { return }
        let conditions = try change.elements.records.flatMap {
            try state.rows(ConditionSubscriptionRecord.self).scan(ConditionSubscriptionRecord.element, [.key($0.key)])
        }
        for condition in conditions { try emit(ConditionSubscriptionClosed(condition.key)) }
        for move in moves { try emit(move) }
        for condition in conditions { try emit(ConditionSubscriptionOpened(condition)) }
    }

    /// Timers that came due during a suspension are migrated like all others.
    ///
    /// - Returns: the input that they were held in.
    private func rescheduleHeldTimers(of instance: Key) throws -> [HeldInputRecord] {
        let inputs = try state.heldInput(of: instance).filter { !$0.timers.isEmpty }
        for held in inputs {
            try emit(HeldInputTaken(held.key))
            for timer in held.timers {
                let host = try timer.elementInstanceKey.flatMap { try state.elementInstance($0) }
                if host?.state.isFinal == false { try emit(TimerScheduled(timer)) }
            }
        }
        return inputs
    }

    /// Those that are still due get their old places, so that nothing overtakes them when the instance is resumed.
    private func holdAgain(_ inputs: [HeldInputRecord]) throws {
        for var held in inputs {
            held.timers = try held.timers.compactMap { try state.timer($0.key) }.filter { $0.dueAt <= now }
            for timer in held.timers { try emit(TimerRemoved(key: timer.key, isTriggered: false)) }
            if !held.timers.isEmpty { try emit(InputHeld(held)) }
        }
    }

    /// Creates the new sub-processes, moves elements into them, and places tokens on their flows.
    private func moveIntoScopes(_ change: CheckedChange) throws {
        let instance = try instance(change.instance.key)
        var created: [Site: Key] = [:]
        func scope(at site: Site) throws -> Key {
            guard let index = site.path.last else { return site.anchor }
            if let known = created[site] { return known }
            let outer = try scope(at: Site(anchor: site.anchor, path: site.path.dropLast()))
            var active = lifecycle.newElement(index, scope: outer, instance: instance, consumedFlows: 0)
            try lifecycle.enterActivating(active)
            active.isNew = false
            let chain = try scopeChain(active.record)
            try mappings.applyInputMappings(active, chain: chain)
            try lifecycle.activateScope(active, start: nil, chain: chain)
            created[site] = active.key
            return active.key
        }
        var moves: [ElementMoved] = []
        for record in change.kept {
            guard let site = change.sites[record.key], !site.path.isEmpty else { continue }
            moves.append(ElementMoved(key: record.key, scope: try scope(at: site)))
        }
        try move(moves, in: change)
        for token in change.tokens where !token.stays {
            let key = try scope(at: token.site)
            let element = change.target.model.flows[token.flow].target
            try emit(ElementFlowStarted(key: key))
            enqueue(.enter(element: Int32(element), flow: Int32(token.flow), scope: key))
        }
    }

    /// The results of a bundle's loop are local to each item. Without this, those of new steps would be shared.
    private func addLocals(_ change: CheckedChange) throws {
        guard change.target.model.isBundle else { return }
        let key = change.instance.key
        for scope in change.kept where scope.kind == .subProcess && scope.state == .activated {
            let mappings = change.counterpart(of: scope).map { change.target.model.elements[$0].inputMappings } ?? []
            for name in mappings.map({ $0.target[0] })
            where try state.variable(name, scope: scope.key, processInstance: key) == nil {
                try variables.setLocal(name, Array("null".utf8), scope: scope.key, instance: key)
            }
        }
    }

    /// Updates a kept element's subscriptions and loop settings to those of the target.
    private func refresh(_ record: ElementInstanceRecord, in change: CheckedChange) throws {
        guard record.state == .activated else { return }
        let plan = change.plan
        let index = try plan.source.place(of: record.elementID)
        let active = try located(record.key)
        if record.kind == .multiInstanceBody, let old = plan.source.model.elements[index].loop,
            let new = active.element.loop, !new.isSequential, old.isSequential || old.concurrency != new.concurrency
        {
            enqueue(.resume(event: LoopBehavior.number, record.key))
        }
        guard change.options.manner == .model else { return }
        for event in plan.source.awaitedEvents(of: index, as: record.kind) {
            guard let place = plan.counterpart(ofElement: event) else { continue }
            let (old, new) = (plan.source.model.elements[event], plan.target.model.elements[place])
            guard !old.awaitsTheSame(as: new) else { continue }
            if record.interruptedBy != nil, new.kind == .startEvent { continue }
            let chain = try scopeChain(active.record)
            if case .timer(let before)? = old.event, case .timer(let timer)? = new.event, before.kind == .duration,
                timer.kind == .duration
            {
                try recompute(timer, of: new, at: active, chain: chain)
            } else {
                try triggers.closeTriggers([place], of: active)
                try triggers.openTriggers(try triggers.prepareTriggers([place], for: active, chain: chain), for: active)
            }
        }
    }

    /// A new duration counts from the start of the element, so the time that has passed is credited.
    private func recompute(_ timer: TimerDefinition, of event: Element, at host: ActiveElement, chain: [Key]) throws {
        for var record in try state.rows(TimerRecord.self).scan(TimerRecord.element, [.key(host.key)])
        where record.elementID.hasSameBytes(as: event.id) {
            let value = try expressions.evaluate(timer.expression, in: host, chain: chain)
            do {
                let (start, rules) = (host.record.startedAt, environment.timeZoneRules)
                record.dueAt = try TimerSchedule(kind: .duration, value: value, now: start, rules: rules).dueAt
            } catch let fault as TimerSchedule.Fault {
                throw StepFailure(type: .extractValue, message: "Timer of '\(event.id)': \(fault.message)")
            }
            try emit(record.closed)
            try emit(TimerScheduled(record))
        }
    }
}

extension Element {
    func awaitsTheSame(as other: Element) -> Bool { event == other.event && message == other.message }
}
