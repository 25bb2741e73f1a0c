import StateMachine

/// Inputs that crashed a process, until they are quarantined. Each leader queues each once.
struct PoisonedInputs {
    private var inputs: [(mark: ExecutionMark, reason: String, isQueued: Bool)] = []

    var hasUnqueued: Bool { inputs.contains { !$0.isQueued } }

    mutating func add(_ mark: ExecutionMark, reason: String) {
        if !inputs.contains(where: { $0.mark == mark }) { inputs.append((mark, reason, false)) }
    }

    mutating func remove(_ mark: ExecutionMark) { inputs.removeAll { $0.mark == mark } }

    mutating func beginLeadership() {
        for index in inputs.indices { inputs[index].isQueued = false }
    }

    /// - Parameter enqueue: queues the quarantine of an input, or returns false if it needs none.
    /// - Returns: the inputs that need none.
    mutating func queueAll(_ enqueue: (ExecutionMark, String) throws -> Bool) rethrows -> [ExecutionMark] {
        var settled: [ExecutionMark] = []
        for (index, input) in inputs.enumerated() where !input.isQueued {
            if try enqueue(input.mark, input.reason) {
                inputs[index].isQueued = true
            } else {
                settled.append(input.mark)
            }
        }
        return settled
    }
}
