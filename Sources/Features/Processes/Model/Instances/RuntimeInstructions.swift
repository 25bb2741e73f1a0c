import BPMNModel
import Records

/// Terminates an instance after the elements that its creator named, which is how modelling tools try a single task.
struct RuntimeInstructions: EnginePart, EmitsEvents, QueuesSteps {
    let core: Core<Self>

    /// Arranges for an instance to be terminated as soon as one of these elements has completed or was terminated.
    func terminate(_ instance: InstanceContext, after elementIDs: [String]) throws {
        let model = instance.process.model
        for id in elementIDs where (model.index(of: id) ?? 0) == 0 {
            throw Rejection(
                .invalidArgument,
                "Process '\(model.id)' has no element '\(id.prefix(200))' to terminate the instance after"
            )
        }
        instance.process.mayHaveInstructions = true
        let record = RuntimeInstructionRecord(
            processInstanceKey: instance.key,
            definitionKey: instance.record.definitionKey,
            elementIDs: elementIDs
        )
        try emit(InstructionsGiven(record))
    }

    /// An element instance has ended. Of a loop or an ad-hoc sub-process only the whole counts.
    func followInstructions(after active: ActiveElement) throws {
        guard active.instance.process.mayHaveInstructions,
            let record = try state.rows(RuntimeInstructionRecord.self).get(active.instance.key)
        else { return }
        if active.record.scopeKey == nil { return try emit(InstructionsRemoved(record.id)) }
        let element = active.model.elements[active.index]
        guard active.record.kind == (element.loop == nil ? element.kind : .multiInstanceBody),
            record.elementIDs.contains(where: { $0.hasSameBytes(as: element.id) })
        else { return }
        try emit(InstructionsRemoved(record.id))
        // All scopes around it, before any flow inside of them reaches its target.
        enqueueNext(try scopeChain(active.record).dropFirst().reversed().map { Step.terminate($0) })
    }

    /// An instruction follows the mapping of its element; without one it applies to the same id, if that exists.
    func migrateInstructions(of former: InstanceContext, by plan: MigrationPlan) throws {
        guard former.process.mayHaveInstructions,
            let record = try state.rows(RuntimeInstructionRecord.self).get(former.key)
        else { return }
        try emit(InstructionsRemoved(record.id))
        let ids = record.elementIDs.map { plan.counterpart(of: $0)?.id ?? $0 }
            .filter { (plan.target.model.index(of: $0) ?? 0) > 0 }
        if !ids.isEmpty { try terminate(try instance(former.key), after: ids) }
    }
}
