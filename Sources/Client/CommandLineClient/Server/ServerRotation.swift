import Synchronization

/// The nodes that a client may talk to. It stays with one until that fails.
final class ServerRotation: Sendable {
    private let addresses: [ServerAddress]
    private let position = Mutex(0)

    init(_ first: ServerAddress, others: [ServerAddress]) { self.addresses = [first] + others }

    var current: ServerAddress { self.addresses[self.position.withLock { $0 }] }

    /// All of them, beginning with the current one.
    var inTurn: [ServerAddress] {
        let position = self.position.withLock { $0 }
        return Array(self.addresses[position...] + self.addresses[..<position])
    }

    /// Advances to the next node. Many requests that fail on the same node advance only once.
    func leave(_ address: ServerAddress) {
        self.position.withLock { if self.addresses[$0] == address { $0 = ($0 + 1) % self.addresses.count } }
    }
}
