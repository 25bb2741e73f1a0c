import BPMNModel

/// Whether an instance can complete in the target model, whichever way its decisions go.
package struct Soundness: Sendable {
    package private(set) var violations: [Violation] = []
    package private(set) var warnings: [Violation] = []
    /// How many states were looked at.
    package private(set) var stateCount = 0

    /// Conditions are not evaluated, so a model may only seem to get stuck. If the source has the same weakness and the
    /// instance can still complete, that is a warning.
    ///
    /// - Parameters:
    ///   - before: the tokens in the source.
    ///   - after: the tokens in the target.
    package init(_ pair: ModelPair, before: [Marking], after: [Marking]) {
        let target = pair.target
        let found = Exploration(pair.new, from: after)
        stateCount = found.stateCount
        if !found.isComplete {
            warnings.add(.stuck, target.id, "The model has too many states to prove that the instance can complete")
        }
        guard !found.deadlocks.isEmpty || found.endless != nil else { return }
        let known = Exploration(pair.old, from: before)
        stateCount += known.stateCount
        let waiting = Set(after.flatMap(\.flows).map { target.flows[$0].target })
        for index in found.deadlocks.sorted() {
            let id = target.elements[index].id
            let rule: ConsistencyRule = waiting.contains(index) ? .joinStuck : .stuck
            if found.certainDeadlocks.contains(index) {
                violations.add(rule, id, "'\(id)' would wait for a flow that no token can reach any more")
            } else if pair.origins[index].map(known.deadlocks.contains) ?? false {
                warnings.add(rule, id, "'\(id)' may wait for ever, as it may in the current model")
            } else {
                violations.add(rule, id, "After some decisions, '\(id)' would wait for a flow that is never taken")
            }
        }
        if let index = found.endless, known.endless == nil {
            let id = target.elements[index].id
            violations.add(.stuck, id, "No end can be reached from '\(id)'")
        }
    }
}
