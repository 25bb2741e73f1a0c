import BPMNModel
import FEEL
import Records

/// A looping activity: an element instance that has the boundary events and contains one inner instance for each item,
/// or for each round of a standard loop (BPMN 2.0.2, clause 13.3.6). Inner instances are created one per step, so that
/// a long loop yields to other work.
struct LoopBehavior: ElementBehavior, Resumable {
    static let number: UInt8 = 35

    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        guard let loop = active.element.loop else {
            throw ExecutionFault("'\(active.element.id)' has no loop")
        }
        if active.serviceNode?.providerCounts != nil {
            return try execution.serviceNodes.activateService(active, chain: chain)
        }
        var active = active
        let input = try execution.loops.evaluateInput(loop, in: active, chain: chain)
        let triggers = try execution.triggers.prepareTriggers(active.element.boundaryEvents, for: active, chain: chain)
        try execution.lifecycle.enterActivated(&active)
        try execution.triggers.openTriggers(triggers, for: active)
        try Self.begin(loop, at: active, with: input, in: execution)
    }

    fileprivate static func begin(
        _ loop: LoopDefinition,
        at active: ActiveElement,
        with input: LoopInput,
        in execution: Execution
    ) throws {
        try execution.emit(LoopBegan(LoopRecord(key: active.key, count: input.count)))
        if loop.output != nil { try execution.outputCollections.updateOutputCollection(of: active.key) }
        for (number, items) in input.rows.enumerated() {
            try execution.emit(
                LoopItemsStored(LoopItemsRecord(loopKey: active.key, number: Int32(number), items: items))
            )
        }
        if case .condition = loop.repetition {
            // It may never end.
        } else {
            try execution.allowWork(Int64(input.count) * Self.unitsPerInstance, for: active.instance)
        }
        // Scanning a long list costs as much as many steps.
        execution.count(furtherSteps: input.rows.count / 3)
        execution.enqueue(.resume(event: Self.number, active.key))
    }

    /// The budget that an inner instance may use before it reaches a wait state.
    fileprivate static let unitsPerInstance: Int64 = 20

    static func resume(_ key: Key, in execution: Execution) throws { try execution.loops.createLoopInstance(key) }

    static func instance(ofResumed key: Key, in execution: Execution) throws -> Key? {
        try execution.state.elementInstance(key)?.processInstanceKey
    }
}

/// A loop's iteration count and items.
private struct LoopInput {
    var count: Int32
    var rows: [[LoopItem]] = []
}

/// Runs standard and multi-instance loops.
struct Loops: EnginePart, EmitsEvents, QueuesSteps, CallsBehaviors, UsesExpressions, UsesLifecycle,
    UsesOutputCollections, UsesServiceNodes, UsesUndoLog, UsesVariables
{
    let core: Core<Self>

    fileprivate func evaluateInput(_ loop: LoopDefinition, in active: ActiveElement, chain: [Key]) throws -> LoopInput {
        let limits = environment.limits
        let undone = try undoLog.iteration(undoneBy: active)
        if let item = undone?.item {
            return try input(of: [try expressions.evaluate(item, in: active, chain: chain)], for: active)
        }
        switch loop.repetition {
        case .cardinality(let expression):
            let count = try expressions.evaluateInteger(expression, "the loop cardinality", in: active, chain: chain)
            guard (0...limits.loopInstances).contains(count) else {
                throw StepFailure(
                    type: .extractValue,
                    message: "'\(active.element.id)' can be done 0 to \(limits.loopInstances) times, not \(count)"
                )
            }
            return LoopInput(count: undone == nil ? count : 1)
        case .condition(let condition, let isTestedBefore, let maximum):
            if isTestedBefore, let condition {
                let counter = [TextID("loopCounter"): FEELValue.number(Decimal(Int64(0)))]
                let begins = try holds(condition, "the loop condition", in: active, chain: chain, overlay: counter)
                if !begins { return LoopInput(count: 0) }
            }
            return LoopInput(count: maximum ?? .max)
        case .collection(let expression):
            let value = try expressions.evaluate(expression, in: active, chain: chain)
            guard case .list(let items) = value, items.count <= limits.loopInstances else {
                throw StepFailure(
                    type: .extractValue,
                    message: "The input collection of '\(active.element.id)' must be a LIST of at most "
                        + "\(limits.loopInstances) items, but is \(expressions.describe(value))"
                )
            }
            try serviceNodes.checkPool(of: active, has: items)
            guard let undone else { return try input(of: items, for: active) }
            return try input(of: [items.dropFirst(Int(undone.loopCounter) - 1).first ?? .null], for: active)
        }
    }

    private func input(of items: [FEELValue], for active: ActiveElement) throws -> LoopInput {
        let texts = items.map { LoopItem(VariableConversion.json(of: $0)) }
        try checkLoopBytes(texts.reduce(0) { $0 + $1.value.count }, "items", of: active)
        let size = Int(LoopItemsRecord.itemsPerRow)
        let rows = stride(from: 0, to: texts.count, by: size).map { Array(texts[$0..<min($0 + size, texts.count)]) }
        return LoopInput(count: Int32(texts.count), rows: rows)
    }

    /// Starts a loop whose body is activated already, with items that the engine has supplied.
    func beginLoop(_ active: ActiveElement, through items: [FEELValue]) throws {
        guard let loop = active.element.loop else { return }
        try LoopBehavior.begin(loop, at: active, with: try input(of: items, for: active), in: execution)
    }

    /// Rejects a result at its source, where it can still be fixed.
    func checkResult(_ result: [UInt8], addedTo loop: LoopRecord, of active: ActiveElement) throws {
        try checkLoopBytes(Int(loop.resultBytes) + result.count, "results", of: active)
    }

    private func checkLoopBytes(_ count: Int, _ what: String, of active: ActiveElement) throws {
        let limit = environment.limits.loopBytes
        guard count > limit else { return }
        throw StepFailure(
            type: .messageSizeExceeded,
            message: "The loop '\(active.element.id)' allows \(what) with at most \(limit) bytes, but has \(count)"
        )
    }

    // MARK: Inner instances

    /// Creates the next inner instance of a running loop.
    fileprivate func createLoopInstance(_ key: Key) throws {
        guard let record = try state.elementInstance(key), record.state == .activated, let loop = try state.loop(key)
        else { return }
        let body = try located(record)
        guard loop.created < loop.count, let definition = body.element.loop else {
            return enqueue(.childEnded(scope: key))
        }
        // This runs again when one of them ends.
        if let limit = definition.concurrency, record.activeChildren >= limit { return }
        var inner = lifecycle.newElement(body.index, scope: key, instance: body.instance, consumedFlows: 0)
        inner.record.kind = body.model.elements[body.index].kind
        var locals: [VariableDocument.Entry] = []
        func set(_ name: String?, _ value: [UInt8]) {
            guard let name else { return }
            locals.removeAll { $0.name.hasSameBytes(as: name) }
            locals.append(.init(name: name, value: value))
        }
        set(definition.output?.variable, Array("null".utf8))
        set(definition.inputElement, try item(loop.created, of: key) ?? Array("null".utf8))
        let counter = try undoLog.iteration(undoneBy: body)?.loopCounter ?? loop.created + 1
        set("loopCounter", Array("\(counter)".utf8))
        if definition.output == nil {
            try emit(LoopAdvanced(key: key, position: loop.created))
        } else {
            try emit(LoopInstanceCreated(LoopInstanceRecord(key: inner.key, loopKey: key, position: loop.created)))
        }
        try variables.createAll(VariableDocument(locals), scope: inner.key, instance: inner.instance.key)
        try lifecycle.activate(inner)
        if case .condition = definition.repetition {
            // It may never end.
        } else if order?.answered.isEmpty == false {
            // Lookups add to its cost, and a slow one lets the account empty, which ends the loop's first allowance.
            try allowWork(LoopBehavior.unitsPerInstance, for: body.instance)
        }
        if !definition.isSequential { enqueue(.resume(event: LoopBehavior.number, key)) }
    }

    /// The item at a position; nil where the loop has a number only.
    private func item(_ position: Int32, of loop: Key) throws -> [UInt8]? {
        let (number, place) = position.quotientAndRemainder(dividingBy: LoopItemsRecord.itemsPerRow)
        let row = try state.rows(LoopItemsRecord.self).get(.init(loopKey: loop, number: number))
        return row?.items[Int(place)].value
    }

    /// Whether the scope is a loop with iterations left.
    func continuesLoop(_ active: ActiveElement) throws -> Bool {
        guard active.record.kind == .multiInstanceBody, let loop = try state.loop(active.key),
            loop.created < loop.count
        else { return false }
        // An unbounded parallel loop has already queued its next instance.
        if let definition = active.element.loop, definition.isSequential || definition.concurrency != nil {
            enqueue(.resume(event: LoopBehavior.number, active.key))
        }
        return true
    }

    /// The effect of a completed inner instance on its loop; nil for other elements, and when the loop is ending.
    func loopPass(of active: ActiveElement) throws -> LoopPass? {
        guard active.isLoopInstance, let definition = active.element.loop,
            let scope = active.record.scopeKey, let body = try state.elementInstance(scope), body.state == .activated,
            let loop = try state.loop(scope)
        else { return nil }
        var pass = LoopPass(loop: scope)
        var completion = LoopInstanceCompleted(key: active.key, loop: scope)
        let chain = try scopeChain(active.record)
        defer { outputCollections.previewResult(nil) }
        if let output = definition.output {
            completion.result = VariableConversion.json(
                of: try expressions.evaluateNotingFailures(output.element, in: active, chain: chain)
            )
            try checkResult(completion.result, addedTo: loop, of: active)
            outputCollections.previewResult(
                LoopInstanceRecord(key: active.key, loopKey: scope, result: completion.result)
            )
            // The first ones wait a while, since workers finish in no strict order.
            let rows = Int32(environment.limits.loopRowsPerStep)
            let length = max(2, rows / 4)
            if loop.completed >= rows, loop.completed.isMultiple(of: length) {
                pass.joining = LoopResultsJoined(key: scope, limit: length)
            }
        }
        pass.completion = completion
        if case .condition(let condition?, _, _) = definition.repetition {
            pass.isLast = try !holds(condition, "the loop condition", in: active, chain: chain)
        }
        guard definition.completionCondition != nil || !definition.events.isEmpty else { return pass }
        let others = body.activeChildren - (active.isNew ? 0 : 1)
        let completed = loop.completed + 1
        let terminated = loop.created - completed - others
        // Instances of a parallel loop that are not created yet count as active, since their timing is internal to the
        // engine.
        let remaining = definition.isSequential ? others : loop.count - completed - terminated
        let counters: [TextID: FEELValue] = [
            TextID("numberOfInstances"): .number(Decimal(Int64(loop.count))),
            TextID("numberOfActiveInstances"): .number(Decimal(Int64(remaining))),
            TextID("numberOfCompletedInstances"): .number(Decimal(Int64(completed))),
            TextID("numberOfTerminatedInstances"): .number(Decimal(Int64(terminated))),
        ]
        pass.events = try preparedEvents(of: definition, completed: completed, in: active, chain: chain, counters)
        if let condition = definition.completionCondition {
            pass.isLast = try holds(condition, "the completion condition", in: active, chain: chain, overlay: counters)
        }
        return pass
    }

    /// Whether a condition of an element holds.
    func holds(
        _ condition: ModelExpression,
        _ what: String,
        in active: ActiveElement,
        chain: [Key],
        overlay: [TextID: FEELValue] = [:]
    ) throws -> Bool {
        switch try expressions.evaluate(condition, in: active, chain: chain, overlay: overlay) {
        case .boolean(let value): return value
        case let other:
            throw StepFailure(
                type: .extractValue,
                message:
                    "In '\(active.element.id)', \(what) must be a BOOLEAN, but is \(expressions.describe(other))"
            )
        }
    }

    // MARK: The end

    /// Records an inner instance's result in its loop or ad-hoc sub-process.
    func note(_ pass: LoopPass) throws {
        if let completion = pass.completion { try emit(completion) }
        if let joining = pass.joining { try emit(joining) }
        if let added = pass.added { try emit(LoopResultAdded(added)) }
        if pass.added != nil || pass.completion?.result.isEmpty == false {
            try outputCollections.updateOutputCollection(of: pass.loop)
        }
        // Throws before the instance is left, while the loop's boundary events are still subscribed.
        for throwEvent in pass.events { try throwEvent() }
    }

    /// Terminates the remaining inner instances, or waits for them. Their parent then completes.
    func stopLoop(after pass: LoopPass) throws {
        guard pass.endsRemaining else { return try emit(LoopClosed(key: pass.loop)) }
        try lifecycle.enterCompleting(try located(pass.loop))
        enqueue(.terminateChildren(scope: pass.loop))
    }

    /// Whether an element may complete: a loop first collects its results, which may take more than one step.
    func endsLoop(_ active: ActiveElement) throws -> Bool {
        let isAdHoc = active.record.kind == .adHocSubProcess
        guard isAdHoc || active.record.kind == .multiInstanceBody, let loop = try state.loop(active.key) else {
            return true
        }
        // Cancels the worker's job and the pending tokens.
        if isAdHoc {
            try lifecycle.dropWork(of: active.record)
            try lifecycle.dropFlows(of: active.record, instance: active.instance)
        }
        let output = isAdHoc ? active.element.adHoc?.output : active.element.loop?.output
        guard try removeLoopRows(loop, keepsResults: output != nil) else {
            try lifecycle.enterCompleting(active)
            enqueue(.complete(active.key))
            return false
        }
        if let output {
            var json = try state.loop(active.key)?.results ?? []
            // Items skipped by a completion condition have no result.
            if !isAdHoc { for _ in loop.created..<loop.count { json += Array("null,".utf8) } }
            try checkLoopBytes(json.count, "results", of: active)
            if !json.isEmpty { json.removeLast() }
            json = [UInt8(ascii: "[")] + json + [UInt8(ascii: "]")]
            let chain = try scopeChain(active.record)
            // An ad-hoc sub-process in a loop keeps the list if it is the result of that iteration.
            let isOwn = isAdHoc && active.element.loop?.output?.variable?.hasSameBytes(as: output.collection) ?? false
            let targets = isOwn ? chain[...] : chain.dropFirst()
            let list = VariableDocument([.init(name: output.collection, value: json)])
            try variables.writeAtExit(list, of: active, chain: targets)
        }
        try emit(LoopEnded(active.key))
        return true
    }

    /// Whether an element may be terminated: a loop first drops its rows.
    func dropLoop(_ record: ElementInstanceRecord) throws -> Bool {
        guard record.kind == .multiInstanceBody || record.kind == .adHocSubProcess,
            let loop = try state.loop(record.key)
        else { return true }
        guard try removeLoopRows(loop, keepsResults: false) else {
            enqueue(.childEnded(scope: record.key))
            return false
        }
        try emit(LoopEnded(record.key))
        return true
    }

    /// - Returns: whether none is left.
    private func removeLoopRows(_ loop: LoopRecord, keepsResults: Bool) throws -> Bool {
        func hasRows() throws -> Bool {
            try !state.loopItems(loop.key, limit: 1).isEmpty || !state.loopInstances(loop.key, limit: 1).isEmpty
        }
        guard try hasRows() else { return true }
        let limit = Int32(environment.limits.loopRowsPerStep)
        try emit(LoopRowsRemoved(key: loop.key, limit: limit, keepsResults: keepsResults))
        // Some rows cost as much as a step.
        count(furtherSteps: Int(min(loop.created, limit)) / 4)
        return try !hasRows()
    }
}

/// One inner instance of a loop, or of an ad-hoc sub-process, that completes.
struct LoopPass {
    /// The key of the loop or ad-hoc sub-process.
    var loop: Key
    var completion: LoopInstanceCompleted?
    var joining: LoopResultsJoined?
    /// A result that is appended instead of having a fixed position.
    var added: LoopInstanceRecord?
    /// Whether the loop ends with it, even if iterations remain.
    var isLast = false
    /// Whether others that are active are terminated then.
    var endsRemaining = true
    /// The worker's next job.
    var nextJob: JobRecord?
    /// The events that the loop throws.
    var events: [PreparedThrow] = []
}

extension ActiveElement {
    /// Whether it is one of the instances that a loop holds.
    var isLoopInstance: Bool { record.kind != .multiInstanceBody && element.loop != nil }
}

extension Element {
    /// The multi-instance body of a looping activity, which has its flows and boundary events.
    var loopBody: Element {
        var element = Element(id: id, name: name, kind: .multiInstanceBody, parent: parent)
        element.incoming = incoming
        element.outgoing = outgoing
        element.defaultFlow = defaultFlow
        element.boundaryEvents = boundaryEvents
        element.loop = loop
        element.completionQuantity = completionQuantity
        element.listeners = listeners.filter { $0.event == .beforeAll }
        return element
    }

    /// One instance of such an activity.
    var loopInside: Element {
        var element = self
        element.incoming = []
        element.outgoing = []
        element.defaultFlow = nil
        element.boundaryEvents = []
        element.completionQuantity = 1
        element.listeners.removeAll { $0.event == .beforeAll }
        return element
    }
}
