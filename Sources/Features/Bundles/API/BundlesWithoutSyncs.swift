import Gateway
import Node
import StateMachine
import Synchronization

/// Remembers the bundles that have no sync step, so that listing syncs reads each of them once. A definition never
/// changes.
final class BundlesWithoutSyncs: NodeService {
    private static let limit = 100_000

    private let keys = Mutex<Set<Key>>([])

    func contains(_ key: Key) -> Bool { keys.withLock { $0.contains(key) } }

    func insert(_ key: Key) {
        keys.withLock { keys in
            if keys.count == Self.limit { keys = [] }
            keys.insert(key)
        }
    }

    func register(in services: inout Services) { services[BundlesWithoutSyncs.self] = self }
}
