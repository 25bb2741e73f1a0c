/// Runs analyses one at a time and off the event loops, which bounds their memory and their share of the processor.
package actor AnalysisQueue {
    private static let lengthLimit = 32

    private var last: Task<Void, Never>?
    private var length = 0

    package init() {}

    package func run<Value: Sendable>(_ work: @escaping @Sendable () async throws -> Value) async throws -> Value {
        guard length < Self.lengthLimit else {
            throw Problem.tooMany("\(Self.lengthLimit) analyses are waiting on this node. Try again in a moment")
        }
        length += 1
        defer { length -= 1 }
        let task = Task.detached { [last] in
            await last?.value
            try Task.checkCancellation()
            return try await work()
        }
        last = Task.detached { _ = await task.result }
        return try await withTaskCancellationHandler {
            try await task.value
        } onCancel: {
            task.cancel()
        }
    }
}
