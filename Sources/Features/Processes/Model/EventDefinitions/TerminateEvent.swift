import BPMNModel

/// Terminates everything else in the scope, which then completes.
struct TerminateEvent: EventBehavior {
    func endScope(of active: ActiveElement, in execution: Execution) throws {
        guard let scopeKey = active.record.scopeKey, let scope = try execution.state.elementInstance(scopeKey) else {
            throw ExecutionFault("'\(active.element.id)' is not inside a scope")
        }
        guard scope.letsInsideGoOn else { return }
        // From now on no element is entered, not even by flows that are stored for a later batch.
        try execution.lifecycle.enterCompleting(try execution.located(scope))
        try execution.lifecycle.dropFlows(of: scope, instance: active.instance)
        execution.enqueue(.terminateChildren(scope: scopeKey))
    }
}
