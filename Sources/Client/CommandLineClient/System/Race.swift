/// Runs `work`, and cancels it if `alarm` throws first. Both have ended when this returns.
package func race<Value: Sendable>(
    _ work: @escaping @Sendable () async throws -> Value,
    against alarm: @escaping @Sendable () async throws -> Void
) async throws -> Value {
    try await withThrowingTaskGroup(of: Value?.self, returning: Value.self) { group in
        group.addTask { .some(try await work()) }
        group.addTask {
            try await alarm()
            return nil
        }
        defer { group.cancelAll() }
        while let ending = try await group.next() {
            if let ending { return ending }
        }
        throw CancellationError()
    }
}
