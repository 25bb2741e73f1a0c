import BPMNModel
import FEEL
import Records

extension Loops {
    /// Evaluates the events that the loop throws after an inner instance completes: signals, or escalations that its
    /// boundary events may catch. They carry the loop's progress.
    ///
    /// - Parameter counters: the variables that loop conditions see.
    func preparedEvents(
        of loop: LoopDefinition,
        completed: Int32,
        in active: ActiveElement,
        chain: [Key],
        _ counters: [TextID: FEELValue]
    ) throws -> [PreparedThrow] {
        guard !loop.events.isEmpty else { return [] }
        let entries = counters.map {
            VariableDocument.Entry(name: $0.key.text, value: VariableConversion.json(of: $0.value))
        }
        let variables = VariableDocument(entries.sorted { $0.name < $1.name })
        return try loop.events.compactMap { event in
            switch event.occasion {
            case .each: break
            case .first: guard completed == 1 else { return nil }
            case .when(let condition):
                let isMeant = try holds(condition, "a condition of events", in: active, chain: chain, overlay: counters)
                guard isMeant else { return nil }
            }
            let behavior = EventBehaviors.behavior(of: event.event)
            return try behavior.prepareBeside(active, bringing: variables, chain: chain, in: execution)
        }
    }
}
