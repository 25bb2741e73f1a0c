import Synchronization

/// The request that one service stop, and the handlers that wait for it.
final class StopSignal: Sendable {
    private struct State {
        var isRaised = false
        var lastKey = 0
        var handlers: [Int: @Sendable () -> Void] = [:]
    }

    /// That of the service to which the task belongs.
    @TaskLocal static var current: StopSignal?

    private let state = Mutex(State())

    /// Calls the handler at once if the signal has been raised.
    /// - Returns: the key for `remove`.
    func add(_ handler: @escaping @Sendable () -> Void) -> Int {
        let (key, isRaised) = state.withLock { state in
            state.lastKey += 1
            if !state.isRaised { state.handlers[state.lastKey] = handler }
            return (state.lastKey, state.isRaised)
        }
        if isRaised { handler() }
        return key
    }

    func remove(_ key: Int) { state.withLock { $0.handlers[key] = nil } }

    func raise() {
        let handlers = state.withLock { state in
            state.isRaised = true
            defer { state.handlers = [:] }
            return state.handlers
        }
        for handler in handlers.values { handler() }
    }
}
