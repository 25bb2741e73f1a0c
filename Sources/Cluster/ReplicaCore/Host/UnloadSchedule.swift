package import Basics

/// Decides when a sleeping group frees its database's parsed schema and compiled statements (`docs/internals/node.md`).
/// Rebuilding them takes time, so a group that wakes often unloads rarely. Unloading repeats at growing intervals,
/// because reads alone also load them again.
package struct UnloadSchedule: Sendable {
    private static let shortestGap: Int64 = 10_000
    private static let longestGap: Int64 = 640_000

    private var last: (saved: LogIndex, time: WallTime)?
    /// Milliseconds until the next unload, unless there is a save.
    private var gap = UnloadSchedule.shortestGap

    package init() {}

    /// - Parameter saved: the state's saved index.
    package func isDue(saved: LogIndex, now: WallTime) -> Bool {
        guard let last else { return true }
        return now - last.time >= (saved == last.saved ? gap : Self.shortestGap)
    }

    package mutating func noteUnloaded(saved: LogIndex, now: WallTime) {
        gap = saved == last?.saved ? min(2 * gap, Self.longestGap) : Self.shortestGap
        last = (saved, now)
    }
}
