import Foundation
import Synchronization

/// Threads that are joined together. Blocking work runs on them so that it never holds up the cooperative pool.
package final class ThreadGroup: Sendable {
    private let group = DispatchGroup()

    package init() {}

    package func start(_ name: String, _ work: @escaping @Sendable () -> Void) {
        self.group.enter()
        let thread = Thread { [group] in
            work()
            group.leave()
        }
        thread.name = name
        thread.stackSize = 1 << 20
        thread.start()
    }

    /// Blocks until all have finished; false on a timeout.
    @discardableResult
    package func join(seconds: Double) -> Bool { self.group.wait(timeout: .now() + seconds) == .success }
}

/// A thread-safe flag that cannot be reset.
package final class Latch: Sendable {
    private let isSet = Atomic<Bool>(false)

    package init() {}

    package var value: Bool { self.isSet.load(ordering: .acquiring) }

    package func set() { self.isSet.store(true, ordering: .releasing) }
}

/// Runs blocking work on a thread of its own.
package func onOwnThread<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        let thread = Thread { continuation.resume(with: Result { try work() }) }
        thread.stackSize = 4 << 20
        thread.start()
    }
}
