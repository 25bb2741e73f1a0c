import BPMNModel

/// Script tasks: a FEEL expression, or a job worker.
struct ScriptTaskBehavior: ElementBehavior {
    func activate(_ active: ActiveElement, chain: [Key], in execution: Execution) throws {
        guard let script = active.element.script else {
            try JobTaskBehavior().activate(active, chain: chain, in: execution)
            return
        }
        var active = active
        let triggers = try execution.prepareTriggers(active.element.boundaryEvents, for: active, chain: chain)
        let value = try execution.evaluate(script.expression, in: active, chain: chain)
        if !triggers.isEmpty { try execution.enterActivated(&active) }
        let name = script.resultVariable[0]
        let path = script.resultVariable.dropFirst()
        // A path changes one entry of a variable, wherever it is; its other entries stay.
        let base = path.isEmpty ? nil : try execution.stored(name, chain: chain[...], instance: active.instance.key)
        let merged = execution.nested(path, value: value, in: base)
        let result = VariableDocument([.init(name: name, value: VariableConversion.json(of: merged))])
        try execution.complete(active, result: result)
    }
}
