import StateStore
import Synchronization

/// Instances that ended lately, on their way from a group's thread to that of its history. What finds no room waits in
/// the state.
final class EndedQueue: Sendable {
    private static let limit = 4_000
    private static let byteLimit = 32 << 20

    private struct Content {
        var ended: [EndedInstances] = []
        var count = 0
        var byteCount = 0
        /// Of the state that they come from.
        var generation: UInt64 = 0
    }

    private let content = Mutex(Content())

    /// For so many instances.
    var room: Int { content.withLock { $0.byteCount < Self.byteLimit ? Self.limit - $0.count : 0 } }

    func post(_ ended: EndedInstances, generation: UInt64) {
        content.withLock { content in
            // Those of another state are of no use any more.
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
