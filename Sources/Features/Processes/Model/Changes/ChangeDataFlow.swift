import BPMNModel
import ChangeRules
import Records
import ServiceDescriptions

/// Looks for variables that the remaining steps of an instance read, and that nothing provides.
struct DataFlowCheck: EnginePart, UsesNodeOverrides, UsesServiceSelector {
    let core: Core<Self>

    /// How many active scopes are searched for a variable.
    private static let scopeLimit = 100
    private static let suppliedNames: Set<String> = [
        ClusterVariableCache.name, VariableLockRecord.all, "loopCounter", "numberOfInstances",
        "numberOfActiveInstances", "numberOfCompletedInstances", "numberOfTerminatedInstances",
    ]

    /// Warns of each read without a known source. It is a loss if there is a sign that the change is the cause.
    func check(_ change: inout CheckedChange, _ compliance: Compliance, _ before: Position, _ after: Position) throws {
        let (instance, target, provided) = (change.instance, change.target, change.options.provided)
        warnOfLostAccessLists(&change)
        var existing: [String: Bool] = [:]
        let scopes = change.elements.records.filter(\.kind.traits.hasChildren).prefix(Self.scopeLimit)
        func exists(_ name: String) throws -> Bool {
            if let known = existing[name] { return known }
            let found =
                try Self.suppliedNames.contains(name) || provided.contains(name)
                || scopes.contains { try state.variable(name, scope: $0.key, processInstance: instance.key) != nil }
            existing[name] = found
            return found
        }
        let overrides = try nodeOverrides.overrides(of: instance, after: change.plan)
        let flow = try DataFlow(
            target.model,
            active: change.kept.compactMap { change.counterpart(of: $0) },
            entered: change.tokens.map { target.model.flows[$0.flow].target }
        ) { index in
            try step(index, of: target, overrides.first { $0.elementID == target.model.elements[index].id })
        }
        count(furtherSteps: target.model.elements.count / 50)
        let gaps = try flow.gaps(exists: exists)
        try change.checkPassedResults(compliance, before, after, gaps: gaps, exists: exists)
        guard !gaps.isEmpty else { return }
        // A change is not refused for what the instance lacked anyway.
        let known = try DataFlow(change.source.model, active: before.active.sorted(), entered: []) { index in
            let id = change.source.model.elements[index].id
            return try step(index, of: change.source, try nodeOverrides.override(of: id, in: instance.key))
        }
        .gaps(exists: exists)
        let coming = before.results(of: before.ahead)
        for gap in gaps {
            let (id, origin) = (target.model.elements[gap.element].id, change.pair.origins[gap.element])
            let lack = "'\(id)' reads '\(gap.name)', which does not exist and which no earlier step is known to set"
            if gap.isFatal, !known.contains(where: { $0.isFatal && $0.element == origin && $0.name == gap.name }) {
                let message =
                    "'\(id)' needs '\(gap.name)' as an input, which does not exist and which no earlier step can set"
                change.lose(.variableMissing, id, message + ". Set the variable first")
            } else if !known.contains(where: { $0.name == gap.name }),
                try change.causes(gap, wasComing: coming[gap.name] != nil, exists: exists)
            {
                change.lose(.variableMissing, id, lack + ". Set the variable first")
            } else if !change.losses.contains(where: { $0.rule == .variableMissing && $0.elementID == id }) {
                change.warnings.add(.variableMissing, id, lack)
            }
        }
    }

    private func warnOfLostAccessLists(_ change: inout CheckedChange) {
        let (old, new) = (change.source.model, change.target.model)
        for (index, element) in old.elements.enumerated() where element.isServiceNode {
            guard old.accessLists(of: index) != nil, let place = change.pair.elements[index],
                !new.elements[place].isServiceNode || new.accessLists(of: place) == nil
            else { continue }
            let id = new.elements[place].id
            change.warnings.add(.access, id, "'\(id)' is no longer held to access lists, and can use every variable")
        }
    }

    private func step(_ index: Int, of process: CompiledProcess, _ override: NodeOverrideRecord?) throws
        -> DataFlow.Step
    {
        let (element, use) = (process.model.elements[index], process.use(of: index))
        var step = DataFlow.Step()
        step.locals = use.locals
        step.reads = use.entry.reads.union(use.loopEntry.reads)
        step.writes = (use.entry + use.exit + use.loopExit).writes
        step.decisive = process.namesInConditions(of: index)
        if use.isTask { step.writes.formUnion(use.work.writes) }
        // Events and listeners bring variables that the model does not name.
        let isReceiving = element.kind != .startEvent || element.event != nil
        let hasPayload = element.eventParts.contains(where: \.hasPayload) && element.outputMappings.isEmpty
        if isReceiving && hasPayload || !element.listeners.isEmpty || element.adHoc != nil {
            step.writes.insert(VariableLockRecord.all)
        }
        // The lists of an enclosing scope say what a task may read, not what it needs.
        let lists = process.model.accessLists(of: index)
        let node = ServiceNode(element).flatMap { $0.isFixed ? nil : $0 }
        let permitted = node != nil || lists?.owner != index ? lists?.read ?? [] : []
        if let node {
            try add(node, of: process, override, reading: use.work.reads.subtracting(permitted), to: &step)
        } else if use.isTask {
            step.reads.formUnion(use.work.reads.subtracting(permitted))
        }
        return step
    }

    /// Replaces what a service node may use by what its descriptions say, if they are known before it runs.
    private func add(
        _ node: ServiceNode,
        of process: CompiledProcess,
        _ override: NodeOverrideRecord?,
        reading evaluated: Set<String>,
        to step: inout DataFlow.Step
    ) throws {
        guard node.broker == nil, case .literal(let service)? = node.service else { return }
        let repository = try serviceSelector.serviceRepository(of: process.definition.tenantID)
        let descriptions = repository.descriptions(of: service).filter { !$0.offers.isEmpty }
        guard !descriptions.isEmpty else { return }
        let ruleNames = ["services", "selected"] + ServiceOffer.ownNames + node.parameters.map(\.name)
        step.reads.formUnion(
            evaluated.subtracting(ruleNames).subtracting(repository.offers(of: service).attributeNames)
        )
        var (written, required) = (Set(node.ruleOutputs.map(\.name)), Set<String>?.none)
        for description in descriptions {
            let former = override?.formerNodes ?? []
            let stated = try nodeOverrides.mapping(
                for: description.id,
                of: service,
                at: node,
                in: process,
                former: former
            )
            let needed = description.inputs.filter(\.isRequired).map(\.name)
            let inputs = stated?.inputs.filter { needed.contains($0.port) }.map(\.variable) ?? needed
            step.reads.formUnion(inputs)
            required = required?.intersection(inputs) ?? Set(inputs)
            written.formUnion(stated?.outputs.map(\.variable) ?? description.outputs.map(\.name))
        }
        step.required = required ?? []
        guard node.element.outputMappings.isEmpty, node.element.resultVariable == nil, node.element.listeners.isEmpty
        else { return }
        step.writes = written.union(process.use(of: try process.place(of: node.element.id)).loopExit.writes)
    }
}

extension EventDefinition {
    fileprivate var hasPayload: Bool {
        switch self {
        case .message, .signal, .error, .escalation, .conditional, .multiple: true
        case .timer, .compensation, .cancel, .link, .terminate: false
        }
    }
}
