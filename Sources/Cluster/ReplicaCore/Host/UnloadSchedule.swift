package import Identifiers

/// When a group that sleeps gives back what its database has parsed and compiled (`docs/internals/node.md`). To make
/// that again takes time, so a group that is woken often does it seldom. It is repeated, at growing distances, because
/// reading alone brings it back, too.
package struct UnloadSchedule: Sendable {
    private static let shortestGap: Int64 = 10_000
    private static let longestGap: Int64 = 640_000

    private var last: (saved: LogIndex, time: WallTime)?
    /// Milliseconds until the next time, unless something is saved.
    private var gap = UnloadSchedule.shortestGap

    package init() {}

    /// - Parameter saved: how far the state is saved.
    package func isDue(saved: LogIndex, now: WallTime) -> Bool {
        guard let last else { return true }
        return now - last.time >= (saved == last.saved ? gap : Self.shortestGap)
    }

    /// It has been done.
    package mutating func noteUnloaded(saved: LogIndex, now: WallTime) {
        gap = saved == last?.saved ? min(2 * gap, Self.longestGap) : Self.shortestGap
        last = (saved, now)
    }
}
