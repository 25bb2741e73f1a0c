import Basics
import Foundation
import ReplicaCore
import Synchronization

/// Throttles the making, fetching and checking of snapshots for replica moves, and records their progress
/// (`docs/internals/groups.md`). `PlacementSurvey` decides at each step whether to throttle, and `CopyThrottle` how
/// much.
final class MoveThrottle: Sendable {
    /// One snapshot that is being made or fetched. Its calls may block, and may come from several threads.
    final class Copy: Sendable {
        private static let stepBytes = 1 << 20

        private let pace: MoveThrottle
        private let group: GroupID
        /// Nil for one that is being made.
        private let receiver: NodeID?
        /// Bytes since the last step.
        private let pending = Mutex(0)
        private let isUrgent = Atomic<Bool>(false)

        fileprivate init(_ pace: MoveThrottle, group: GroupID, receiver: NodeID?) {
            self.pace = pace
            self.group = group
            self.receiver = receiver
        }

        private var isThrottled: Bool {
            guard !isUrgent.load(ordering: .relaxed) else { return false }
            return pace.groups.survey?.mayThrottle(group, to: receiver) ?? false
        }

        /// Stops throttling, because a repair needs this snapshot.
        func hurry() { isUrgent.store(true, ordering: .relaxed) }

        func copied(_ count: Int) {
            let bytes = pending.withLock { pending -> Int in
                pending += count
                return pending < Self.stepBytes ? 0 : exchange(&pending, with: 0)
            }
            guard bytes > 0 else { return }
            pace.groups.placement.copies.withLock { $0[group]?.bytes += Int64(bytes) }
            guard isThrottled else { return }
            let now = pace.clock.now
            let rest = pace.throttle.withLock { $0.rest(after: bytes, now: now) }
            Thread.sleep(forTimeInterval: Double(rest) / 1_000)
        }

        /// Pauses in proportion to the time spent checking rows.
        func worked(for time: Duration) {
            guard isThrottled else { return }
            Thread.sleep(forTimeInterval: min(1, Double(CopyThrottle.restFactor) * (time / .seconds(1))))
        }

        func end() { pace.groups.placement.copies.withLock { $0[group] = nil } }
    }

    private let groups: NodeGroups
    private let node: NodeID
    private let clock: NodeClock
    private let throttle: Mutex<CopyThrottle>

    init(bytesPerSecond: Int, groups: NodeGroups, node: NodeID, clock: NodeClock) {
        self.groups = groups
        self.node = node
        self.clock = clock
        throttle = Mutex(CopyThrottle(bytesPerSecond: bytesPerSecond))
    }

    func beginMaking(_ group: GroupID) -> Copy { begin(CopyProgress(group, bytes: 0, total: nil), receiver: nil) }

    /// - Parameter kept: the number of bytes already present.
    func beginFetching(_ group: GroupID, total: UInt64, kept: UInt64) -> Copy {
        begin(CopyProgress(group, bytes: Int64(clamping: kept), total: Int64(clamping: total)), receiver: node)
    }

    private func begin(_ progress: CopyProgress, receiver: NodeID?) -> Copy {
        groups.placement.copies.withLock { $0[progress.group] = progress }
        return Copy(self, group: progress.group, receiver: receiver)
    }
}
