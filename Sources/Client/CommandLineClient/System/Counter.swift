import Synchronization

/// A number that one task raises and another shows.
package final class Counter: Sendable {
    private let storage = Atomic<Int>(0)

    package init() {}

    package var value: Int { self.storage.load(ordering: .relaxed) }

    package func increment() {
        self.storage.add(1, ordering: .relaxed)
    }
}
