/// Runs services side by side, and stops them one at a time, the last one first.
package struct ServiceRunner: Sendable {
    /// A service has returned although nobody asked for a stop.
    package struct EarlyEnd: Error, CustomStringConvertible {
        package let description: String
    }

    private enum Event: Sendable {
        case stopRequested
        case ended(index: Int)
    }

    private let services: [any Service]
    private let request = StopSignal()

    package init(_ services: [any Service]) { self.services = services }

    /// Begins the stop, and does not wait for it. It may come before `run`.
    package func stop() { request.raise() }

    /// Returns when all services have stopped.
    ///
    /// If one fails or returns early, or this task is cancelled, all others are cancelled and asked to stop at once.
    /// - Throws: the first failure, `EarlyEnd` or `CancellationError`.
    package func run() async throws {
        let signals = services.map { _ in StopSignal() }
        try await withThrowingTaskGroup(of: Event.self) { group in
            defer {
                group.cancelAll()
                for signal in signals { signal.raise() }
            }
            for (index, service) in services.enumerated() {
                group.addTask {
                    try await StopSignal.$current.withValue(signals[index]) { try await service.run() }
                    return .ended(index: index)
                }
            }
            group.addTask {
                try await StopSignal.$current.withValue(request) { try await stopRequested() }
                return .stopRequested
            }
            if case .ended(let index) = try await group.next() {
                try Task.checkCancellation()
                throw EarlyEnd(description: "\(type(of: services[index])) has ended unexpectedly")
            }
            try await withTaskCancellationHandler {
                var running = Set(services.indices)
                while let last = running.max() {
                    signals[last].raise()
                    if case .ended(let index) = try await group.next() { running.remove(index) }
                }
            } onCancel: {
                for signal in signals { signal.raise() }
            }
        }
    }
}
