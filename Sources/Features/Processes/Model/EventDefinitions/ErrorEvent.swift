import BPMNModel
import JSON

/// Terminates the enclosing scopes, up to the event that catches the error (Errors.swift).
struct ErrorEvent: EventBehavior {
    let definition: ErrorDefinition

    func throwEvent(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        var active = active
        let code = try code(thrownAt: active, chain: chain, in: execution)
        let payload = RunFailure.marking(try execution.variables.visibleLocals(of: active), thrownAt: active)
        try execution.lifecycle.enterActivated(&active)
        let isCaught = try execution.errors.throwError(
            code: code,
            variables: payload,
            from: active,
            includingOrigin: false
        )
        if !isCaught, try !execution.serviceNodes.failCallingService(of: active, code: code) {
            let error = ErrorDescription.passedOn(in: payload, code: code)
            if try execution.runFailure.endRun(at: active, with: error) { return }
            let message = error?.objectValue?["message"]?.stringValue ?? ""
            var text = message.isEmpty ? "" : " (\(message.prefix(1_000)))"
            if try execution.cleanups.interruptedScope(around: active) != nil {
                text += ". It has ended a 'finally' or 'undo'. Clean up by hand, then resolve the incident to go on"
            }
            try execution.incidents.raise(
                StepFailure(type: .unhandledError, message: "No event catches the error with code '\(code)'\(text)"),
                at: active.record,
                job: nil
            )
        }
    }

    /// Rethrows an uncaught error.
    ///
    /// - Returns: whether it is caught now.
    func isCaughtNow(_ active: ActiveElement, in execution: Execution) throws -> Bool {
        do {
            return try execution.errors.throwError(
                code: try code(thrownAt: active, chain: try execution.scopeChain(active.record), in: execution),
                variables: try execution.variables.visibleLocals(of: active),
                from: active,
                includingOrigin: false
            )
        } catch is StepFailure {
            return false
        }
    }

    private func code(thrownAt active: ActiveElement, chain: [Key], in execution: Execution) throws -> String {
        try definition.code.map {
            try execution.expressions.evaluateString($0, "the error code", in: active, chain: chain)
        } ?? ""
    }
}
