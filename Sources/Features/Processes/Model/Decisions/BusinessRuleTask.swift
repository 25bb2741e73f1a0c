import BPMNModel

/// Business rule tasks: a deployed decision, or a job worker.
struct BusinessRuleTaskBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        guard let called = active.element.calledDecision else {
            return try JobTaskBehavior().activate(active, chain: chain, in: execution)
        }
        var active = active
        let triggers = try execution.triggers.prepareTriggers(active.element.boundaryEvents, for: active, chain: chain)
        let decision = try execution.linkedResources.resource(
            .decision,
            called.link,
            for: active,
            chain: chain,
            failure: .calledDecision
        )
        let variables = VariableLookup(
            expressions: execution.expressions,
            chain: chain,
            instance: active.instance.key,
            tenantID: decision.tenantID,
            overlay: [:]
        )
        // A failed evaluation is recorded, too.
        let (output, instances) = try execution.decisions.decide(decision, variables: variables, at: active.record)
        if let failure = instances.last?.failure {
            throw StepFailure(
                type: .decisionEvaluation,
                message: "The evaluation of decision '\(decision.resourceID)' (version \(decision.version)) failed. "
                    + failure
            )
        }
        let result = try execution.mappings.result(of: active, setting: called.resultVariable, to: output, chain: chain)
        if !triggers.isEmpty { try execution.lifecycle.enterActivated(&active) }
        try execution.lifecycle.complete(active, result: result)
    }
}
