import BPMNModel

/// Notifies the enclosing scopes. The thrower continues unless an interrupting event catches the escalation.
struct EscalationEvent: EventBehavior {
    let definition: EscalationDefinition

    func throwEvent(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        let code = try code(in: active, chain: chain, execution)
        let payload = try execution.variables.visibleLocals(of: active)
        guard let caught = try execution.errors.catchingEvent(.escalation, code: code, from: active) else {
            return try execution.lifecycle.complete(active)
        }
        var active = active
        // It is terminated with the interrupted scope.
        let isInterrupting = caught.host.model.elements[caught.event].isInterrupting
        if isInterrupting { try execution.lifecycle.enterActivated(&active) }
        try execution.triggers.trigger(caught.event, host: caught.host, variables: payload)
        if !isInterrupting { try execution.lifecycle.complete(active) }
    }

    private func code(in active: ActiveElement, chain: [Key], _ execution: Execution) throws -> String {
        try definition.code.map {
            try execution.expressions.evaluateString($0, "the escalation code", in: active, chain: chain)
        } ?? ""
    }

    func prepareBeside(
        _ active: ActiveElement,
        bringing variables: VariableDocument,
        chain: [Key],
        in execution: Execution
    ) throws -> PreparedThrow? {
        let code = try code(in: active, chain: chain, execution)
        return {
            guard let caught = try execution.errors.catchingEvent(.escalation, code: code, from: active) else { return }
            try execution.triggers.trigger(caught.event, host: caught.host, variables: variables)
        }
    }
}
