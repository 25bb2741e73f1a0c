import BPMNModel
import Basics
import FEEL
import Records

/// Records what an abort needs beyond plain BPMN: the inputs and outputs of each completion, each iteration of a loop,
/// and the work inside interrupted scopes and called instances.
struct UndoLog: EnginePart, EmitsEvents, UsesTransaction, UsesCompensations, UsesMappings, UsesOutputCollections,
    UsesServiceNodes, UsesVariables
{
    let core: Core<Self>

    /// An input that many completions may share is copied only up to this size.
    private static let sharedInputBytes = 4 << 10

    /// Whether an instance started at feature level 3 or later. Older ones keep the rules that they started with.
    func hasCurrentRules(_ instance: InstanceContext) throws -> Bool {
        try instance.key.counter > state.lastCounterBeforeLevel3()
    }

    // MARK: Completions

    /// Records a completed element instance, or one whose work is done although it is terminated.
    func keepCompleted(_ active: ActiveElement, in scope: Key) throws {
        let (process, index) = (active.instance.process, active.index)
        let isBody = active.record.kind == .multiInstanceBody
        let hasEvent = process.hasCompensationEvent(index)
        // A bundle's `undo` on a loop is for the whole loop.
        let undoesEach = hasEvent && active.element.loop != nil && !active.model.isBundle
        let isAdaptive = process.isAdaptive(index)
        var hasHandler = compensations.undoesItself(active)
        if hasEvent, active.record.kind != .adHocSubProcessInnerInstance {
            hasHandler = undoesEach && isAdaptive ? !isBody : !active.isLoopInstance
        }
        if try !isBody && serviceNodes.wasSkipped(active) { return }
        try keep(active, in: scope, hasHandler: hasHandler, isVisible: true, reachesCall: !hasEvent)
        if undoesEach, !isAdaptive, active.isLoopInstance {
            var own = record(of: active, in: scope)
            (own.hasHandler, own.isAbortOnly) = (true, true)
            try emit(CompensationKept(own))
        }
    }

    /// Records an element instance if it has a handler, or contains or has called work that has one.
    ///
    /// - Parameter isVisible: whether plain BPMN lets compensation events reach it.
    func keep(_ active: ActiveElement, in scope: Key, hasHandler: Bool, isVisible: Bool, reachesCall: Bool) throws {
        let called = try reachesCall && !hasHandler ? calledInstanceWithWork(of: active.record) : nil
        guard try hasHandler || called != nil || state.lastCompensation(scope: active.key) != nil else { return }
        var kept = record(of: active, in: scope)
        (kept.hasHandler, kept.calledInstanceKey) = (hasHandler, called)
        let isPlain =
            try hasHandler || active.regionDefinition != nil || state.firstCompensation(scope: active.key) != nil
        if !isPlain || !isVisible { kept.isAbortOnly = true }
        try emit(CompensationKept(kept))
    }

    private func record(of active: ActiveElement, in scope: Key) -> CompensationRecord {
        CompensationRecord(key: newKey(), scopeKey: scope, elementInstanceKey: active.key, elementID: active.element.id)
    }

    /// The ended instance that an element has called, if some of its work can be undone.
    func calledInstanceWithWork(of record: ElementInstanceRecord) throws -> Key? {
        guard record.kind == .callActivity || record.kind == .serviceTask, let target = record.waitsFor else {
            return nil
        }
        var called = try state.processInstance(target)
        if called == nil, try state.job(target)?.role == .endListener {
            called = try state.last(ProcessInstanceRecord.parent, [.key(record.processInstanceKey)]) {
                (row: ProcessInstanceRecord) in row.parentElementInstanceKey == record.key
            }
        }
        guard let called, called.state != .active, try state.lastCompensation(scope: called.key) != nil else {
            return nil
        }
        return called.key
    }

    /// An activity is about to be terminated. It is compensated anyway if its work is done, and only its result waits
    /// or was refused.
    func keepFinishedWork(of active: ActiveElement) throws {
        let process = active.instance.process
        if active.record.kind == .multiInstanceBody, process.undoesWholeLoop(active.index),
            let results = try outputCollections.resultsSoFar(of: active)
        {
            try store([results], for: active.key)
        }
        guard process.hasCompensationEvent(active.index), active.record.kind.traits.role == .activity,
            active.record.kind != .multiInstanceBody, active.regionDefinition == nil,
            !active.isLoopInstance || !active.model.isBundle,
            let scope = try compensations.compensationScope(of: active.record)
        else { return }
        if active.record.state == .completing {
            guard try !serviceNodes.wasSkipped(active) else { return }
            if active.element.listeners.isEmpty { try noteMappedOutputs(of: active, overlay: [:]) }
        } else if try active.record.state != .activated || !serviceNodes.hasRefusedAnswer(active) {
            return
        }
        var kept = record(of: active, in: scope)
        (kept.hasHandler, kept.isAbortOnly) = (true, true)
        try emit(CompensationKept(kept))
    }

    // MARK: Values

    /// A bundle needs no values: the results of its steps have names and scopes of their own.
    private func needsValues(_ active: ActiveElement) throws -> Bool {
        try active.instance.process.hasHandler(active.index) && active.record.kind != .multiInstanceBody
            && !active.model.isBundle && hasCurrentRules(active.instance)
    }

    /// Keeps inputs or outputs of an element instance, if it has a handler.
    func note(_ values: @autoclosure () throws -> VariableDocument, for active: ActiveElement) throws {
        if try needsValues(active) { try store(try values().entries, for: active.key) }
    }

    private func store(_ entries: [VariableDocument.Entry], for element: Key) throws {
        for entry in entries {
            let known = try state.rows(UndoValueRecord.self)
                .scan(UndoValueRecord.element, [.key(element), .text(entry.name)]).first
            guard known?.value != entry.value else { continue }
            let key = known?.key ?? newKey()
            let row = UndoValueRecord(key: key, elementInstanceKey: element, name: entry.name, value: entry.value)
            try emit(UndoValueNoted(row))
        }
    }

    /// Forgets the values of an earlier provider.
    func forgetValues(of active: ActiveElement) throws {
        guard active.instance.process.hasHandler(active.index) else { return }
        for row in try state.undoValues(of: active.key) { try emit(UndoValueDropped(row.key)) }
    }

    /// Keeps a task's result, before it is written, and what the task could read: the variables on its read list, or
    /// else those that the regions around it have written so far.
    func noteResult(_ result: VariableDocument, of active: ActiveElement) throws {
        guard try needsValues(active) else { return }
        let (chain, list) = (try scopeChain(active.record), active.element.declaredAccess?.read)
        var names = list ?? []
        if active.serviceNode?.isFixed == false {
            // Its inputs were kept when the provider was bound.
            names = []
        } else if list == nil, !active.isLoopInstance, active.instance.process.regions != nil {
            names = try chain.flatMap { try state.regionVariables(of: $0) }.map(\.name)
        }
        if !names.isEmpty {
            let inputs = try variables.visibleVariables(chain: chain, instance: active.instance.key, only: names)
            let limit = list == nil || active.isLoopInstance ? Self.sharedInputBytes : .max
            try store(inputs.entries.filter { $0.value.count <= limit }, for: active.key)
        }
        if active.element.resultVariable == nil { try store(result.entries, for: active.key) }
    }

    /// Keeps an answer that is not written, under the names that it would have had.
    func noteRefused(_ result: VariableDocument, of active: ActiveElement) throws {
        guard active.instance.process.hasHandler(active.index), try hasCurrentRules(active.instance) else { return }
        let entries =
            active.element.resultVariable.map { [.init(name: $0, value: VariableConversion.object(result))] }
            ?? result.entries
        try store(entries, for: active.key)
        var overlay: [TextID: FEELValue] = [:]
        for entry in entries { overlay[TextID(entry.name)] = try VariableConversion.value(of: entry.value) }
        try noteMappedOutputs(of: active, overlay: overlay)
    }

    private func noteMappedOutputs(of active: ActiveElement, overlay: [TextID: FEELValue]) throws {
        do {
            try store(try mappings.outputs(of: active, overlay: overlay).entries, for: active.key)
        } catch is StepFailure {
            // Null, rather than the value of another completion.
            let names = active.element.outputMappings.map { $0.target[0] }
            try store(names.map { .init(name: $0, value: Array("null".utf8)) }, for: active.key)
        }
    }

    /// Follows a variable that propagates. It is an output of each sub-process that it leaves. A handler's copy of a
    /// value is updated, and does not stop it.
    ///
    /// - Returns: the scopes that it still has to pass.
    func follow(_ name: String, _ value: [UInt8], along chain: ArraySlice<Key>, in instance: InstanceContext) throws
        -> ArraySlice<Key>
    {
        var rest = chain
        for (position, scope) in zip(chain.indices, chain) where scope != instance.key {
            let record = try state.elementInstance(scope)
            if try state.variable(name, scope: scope, processInstance: instance.key) != nil,
                try state.regionVariable(name, of: scope) == nil
            {
                guard record?.kind == .boundaryEvent, try state.undo(scope) != nil else { break }
                try variables.setLocal(name, value, scope: scope, instance: instance.key)
                rest = chain[(position + 1)...]
            } else if let record, record.kind.traits.hasChildren {
                try note(VariableDocument([.init(name: name, value: value)]), for: try located(record))
                // It goes further when the region commits.
                if let region = try state.region(scope), region.isActive, region.isolation != .off { break }
            }
        }
        return rest
    }

    /// What a handler in `host` sees of a completion: its kept values, its local variables, and those of the ended
    /// scopes around it. Inner ones hide outer ones.
    func values(of completed: Key, seenIn host: ActiveElement) throws -> VariableDocument {
        var entries = try state.undoValues(of: completed).map { VariableDocument.Entry(name: $0.name, value: $0.value) }
        var names = Set(entries.map { TextID($0.name) })
        let visible = Set(try scopeChain(host.record))
        var next = try state.elementInstance(completed)
        while let scope = next, let outer = scope.scopeKey, !visible.contains(scope.key) {
            // The local variables of a bundle's step are its arguments, which its `undo` does not see.
            let isHidden = scope.kind == .multiInstanceBody || scope.key == completed && host.model.isBundle
            let locals = isHidden ? [] : try variables.locals(of: scope.key, instance: scope.processInstanceKey)
            for local in locals where names.insert(TextID(local.name)).inserted { entries.append(local) }
            next = try state.elementInstance(outer)
        }
        return VariableDocument(entries)
    }
}

extension CompiledProcess {
    func hasCompensationEvent(_ index: Int) -> Bool {
        isCompensable(index) && model.elements[index].boundaryEvents.contains { model.elements[$0].isCompensationEvent }
    }

    func hasHandler(_ index: Int) -> Bool { hasCompensationEvent(index) || compensationSubProcesses[index] != nil }

    /// Whether an activity is a service node or in a region. Compensation events then treat it as an abort does.
    func isAdaptive(_ index: Int) -> Bool {
        !model.isBundle
            && (model.elements[index].isServiceNode || regions?.definitions[index] != nil
                || regions?.region(around: index) != nil)
    }
}
