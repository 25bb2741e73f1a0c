import BPMNModel
import FEEL
import Records
import StateMachine

/// Starts another process and waits for its end.
struct CallActivityBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        guard let definition = active.element.calledElement else {
            throw ExecutionFault("'\(active.element.id)' has no called element")
        }
        var active = active
        let (called, typesKey) = try execution.dataTypes.callee(
            try calledProcess(definition, active: active, chain: chain, in: execution),
            isLatest: definition.bindingType == .latest,
            of: active.instance
        )
        guard let start = called.model.noneStartEvent(of: 0) else {
            throw StepFailure(
                type: .calledElement,
                message: "Process '\(called.model.id)' has no none start event, so it cannot be called"
            )
        }
        let depth = active.instance.record.depth + 1
        guard depth <= execution.environment.limits.callDepth else {
            throw StepFailure(
                type: .calledElement,
                message:
                    "'\(active.element.id)' would exceed the limit of \(execution.environment.limits.callDepth) calls "
                    + "inside each other"
            )
        }
        let businessID = try businessID(definition, active: active, chain: chain, in: execution)
        let triggers = try execution.triggers.prepareTriggers(active.element.boundaryEvents, for: active, chain: chain)
        let visible =
            definition.propagateAllParentVariables
            ? try execution.variables.visibleVariables(chain: chain, instance: active.instance.key, only: [])
            : try execution.variables.visibleLocals(of: active)
        let given = try execution.regionVariables.withoutPlaceholders(visible, chain: chain, in: active.instance)
        // A compiled call may hold all its values in `_with` first.
        let named = active.element.inputMappings.map { $0.target[0] }.filter { $0 != "_with" }
        let variables = try execution.mappings.withInputs(
            given,
            of: called,
            named: named,
            runZone: try execution.expressions.zoneOfRun(active.instance.record),
            typesKey: typesKey
        )
        try checkSize(of: variables, givenBy: active)
        let child = execution.newKey()
        try execution.lifecycle.enterActivated(&active, waitsFor: child)
        try execution.triggers.openTriggers(triggers, for: active)
        let parent = active.instance.record
        var record = ProcessInstanceRecord(
            key: child,
            definitionKey: called.definition.key,
            parentInstanceKey: parent.key,
            parentElementInstanceKey: active.key,
            rootInstanceKey: parent.rootInstanceKey,
            state: .active,
            startedAt: execution.now,
            tenantID: parent.tenantID,
            tags: parent.tags,
            businessID: businessID,
            depth: depth,
            awaitedVariables: [],
            startedBy: parent.startedBy
        )
        record.typesKey = typesKey
        try execution.instances.createInstance(record, process: called, variables: variables, starts: [start])
    }

    /// The copies must fit into one entry of the log.
    private func checkSize(of variables: VariableDocument, givenBy active: ActiveElement) throws {
        let size = variables.entries.reduce(0) { $0 + $1.name.utf8.count + $1.value.count }
        guard size > RequestSize.byteLimit else { return }
        throw StepFailure(
            type: .messageSizeExceeded,
            message: "'\(active.element.id)' would pass \(size) bytes of variables, and the limit is "
                + "\(RequestSize.byteLimit). Make them smaller, or pass only some with input mappings and "
                + "propagateAllParentVariables=\"false\""
        )
    }

    private func businessID(
        _ definition: CalledElementDefinition,
        active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> String? {
        let text = try execution.expressions.evaluateOptionalText(
            definition.businessID,
            "the business id",
            in: active,
            chain: chain
        )
        let limit = 256
        guard let text, text.count > limit else { return text }
        throw StepFailure(
            type: .extractValue,
            message:
                "The business id of '\(active.element.id)' must have at most \(limit) characters, not \(text.count)"
        )
    }

    private func calledProcess(
        _ definition: CalledElementDefinition,
        active: ActiveElement,
        chain: [Key],
        in execution: Execution
    ) throws -> CompiledProcess {
        let processID = try execution.expressions.evaluateString(
            definition.processID,
            "the called process",
            in: active,
            chain: chain
        )
        let tenantID = active.instance.record.tenantID
        let found: DefinitionRecord?
        var wanted = "process '\(processID)'"
        switch definition.bindingType {
        case .latest: found = try execution.latestDefinition(processID: processID, tenantID: tenantID)
        case .deployment:
            wanted += " in the same deployment"
            found = try execution.state.definition(
                processID: processID,
                deploymentKey: active.instance.process.definition.deploymentKey,
                tenantID: tenantID
            )
        case .versionTag:
            let tag =
                try definition.versionTag.map {
                    try execution.expressions.evaluateString($0, "the version tag", in: active, chain: chain)
                } ?? ""
            wanted += " with version tag '\(tag)'"
            found = try execution.state.definition(processID: processID, versionTag: tag, tenantID: tenantID)
        }
        guard let found else {
            throw StepFailure(
                type: .calledElement,
                message: "The call needs \(wanted), which is not deployed. Deploy it and resolve the incident"
            )
        }
        return try execution.process(found.key)
    }
}

extension Instances {
    /// A called instance ended: its variables go to the call activity, which completes, or continues terminating.
    func calledInstanceEnded(_ key: Key) throws {
        guard let child = try state.processInstance(key), let caller = child.parentElementInstanceKey,
            let record = try state.elementInstance(caller)
        else { return }
        try sensitivePlanner.learn(from: child, at: record)
        let active = try located(record)
        switch active.record.state {
        case .terminating: try lifecycle.finishTermination(active)
        case .activated:
            guard !active.instance.isSuspended else {
                return hold(.calledInstanceEnded(instance: key), of: active.instance)
            }
            if try serviceNodes.serviceProcessEnded(child, at: active) { return }
            guard child.state == .completed else {
                try lifecycle.terminate(active.key)
                return
            }
            var result = VariableDocument()
            let takesAll = active.element.calledElement?.propagateAllChildVariables ?? true
            if takesAll || !active.element.outputMappings.isEmpty {
                result = try variables.visibleVariables(chain: [child.key], instance: child.key, only: [])
            }
            try lifecycle.complete(active, result: result)
        case .activating, .completing, .completed, .terminated: return
        }
    }
}
