/// A part of a server that runs until it is asked to stop. `ServiceRunner` runs it.
package protocol Service: Sendable {
    /// Learns of the request to stop through `withStopHandler`, `stopRequested` or `untilStopRequested`, finishes its
    /// work and returns.
    func run() async throws
}

/// Runs `operation`, and calls `onStop` once if the current service is asked to stop before or during it.
///
/// `onStop` runs on any thread. Child tasks belong to their service; detached tasks belong to none.
package func withStopHandler<T>(
    _ operation: () async throws -> T,
    onStop: @escaping @Sendable () -> Void
) async rethrows -> T {
    guard let signal = StopSignal.current else { return try await operation() }
    let key = signal.add(onStop)
    defer { signal.remove(key) }
    return try await operation()
}

/// Returns when the current service is asked to stop.
/// - Throws: `CancellationError` if the task is cancelled.
package func stopRequested() async throws {
    let (stream, continuation) = AsyncStream<Never>.makeStream()
    await withStopHandler {
        for await _ in stream {}
    } onStop: {
        continuation.finish()
    }
    try Task.checkCancellation()
}

/// Runs `operation`, and cancels it when the current service is asked to stop.
package func untilStopRequested(_ operation: @escaping @Sendable () async throws -> Void) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await operation() }
        group.addTask { try await stopRequested() }
        defer { group.cancelAll() }
        try await group.next()
    }
}
