import BPMNModel
import FEEL

/// Script tasks: a FEEL expression, or a job worker.
struct ScriptTaskBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        guard let script = active.element.script else {
            try JobTaskBehavior().activate(active, chain: chain, in: execution)
            return
        }
        var active = active
        let triggers = try execution.triggers.prepareTriggers(active.element.boundaryEvents, for: active, chain: chain)
        let value = try execution.expressions.evaluateNotingFailures(
            script.expression,
            into: script.resultVariable,
            in: active,
            chain: chain
        )
        let result = try execution.mappings.result(of: active, setting: script.resultVariable, to: value, chain: chain)
        if !triggers.isEmpty { try execution.lifecycle.enterActivated(&active) }
        try execution.lifecycle.complete(active, result: result)
    }
}
