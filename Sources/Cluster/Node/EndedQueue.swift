import StateStore
import Synchronization

/// Passes recently ended instances from a group's thread to its history's thread. When the queue is full, instances
/// stay in the state.
final class EndedQueue: Sendable {
    private static let limit = 4_000
    private static let byteLimit = 32 << 20

    private struct Content {
        var ended: [EndedInstances] = []
        var count = 0
        var byteCount = 0
        /// The generation of the state that they come from.
        var generation: UInt64 = 0
    }

    private let content = Mutex(Content())

    /// The number of further instances that fit.
    var room: Int { content.withLock { $0.byteCount < Self.byteLimit ? Self.limit - $0.count : 0 } }

    func post(_ ended: EndedInstances, generation: UInt64) {
        content.withLock { content in
            // Instances from a replaced state are obsolete.
            if content.generation != generation { content = Content(generation: generation) }
            content.ended.append(ended)
            content.count += ended.keys.count
            content.byteCount += ended.byteCount
        }
    }

    func take(generation: UInt64) -> [EndedInstances] {
        content.withLock { content in
            defer { content = Content(generation: content.generation) }
            return content.generation == generation ? content.ended : []
        }
    }
}
