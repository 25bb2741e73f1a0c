import Basics
import Synchronization

/// What the index of each partition lacks. Written by the archiver's thread, and read by queries.
///
/// An instance is listed as pending before the partition gets it, and until the index has it. So whoever reads the
/// list first and the index afterwards misses none.
final class IndexCoverage: Sendable {
    struct Entry {
        /// Instances that the partition may have and the index may not.
        var pending: [Int64] = []
        /// The partition's instances up to this key are indexed or pending.
        var surveyed = Int64.min
        var hasFile = false
        /// Grows before and after instances leave the index. What was read across a change is void.
        var revision = 0
        var isShrinking = false
        /// A query has found the file damaged.
        var isDamaged = false
        /// When the partition last got instances, and a time after which no indexed instance has come.
        var lastArrival: ContinuousClock.Instant?
        var lastIndexedArrival: ContinuousClock.Instant?

        var isUsable: Bool { hasFile && surveyed == .max && !isShrinking && !isDamaged }

        /// Forgets the pending instances, which a new survey finds again.
        mutating func reset() { self = Entry(revision: revision + 1, lastArrival: lastArrival) }
    }

    private static let pendingLimit = 1_000_000

    private let entries = Mutex<[GroupTime: Entry]>([:])

    subscript(partition: GroupTime) -> Entry { entries.withLock { $0[partition] ?? Entry() } }

    func change(_ partition: GroupTime, _ body: (inout Entry) -> Void) {
        entries.withLock { body(&$0[partition, default: Entry()]) }
    }

    func remove(_ partition: GroupTime) { entries.withLock { $0[partition] = nil } }

    /// Call before committing instances to a partition.
    func expect(_ instances: [Int64], in partition: GroupTime) {
        change(partition) { entry in
            if entry.pending.count > Self.pendingLimit { entry.reset() }
            entry.pending += instances
            entry.lastArrival = .now
        }
    }
}
