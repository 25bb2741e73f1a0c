package import Identifiers

/// Stretches the intervals at which a group writes its history and saves its state. Each write costs about the same
/// pages and syncs whatever it holds, so a group with an eighth of a node's load waits eight times as long and writes
/// the usual amount. A nearly idle group keeps the default intervals, since there is little to gain.
package struct WriteSchedule: Sendable {
    /// The rate of instances a second that fills the writes at the default intervals.
    private static let fullRate: Int64 = 2_000
    private static let leastRate: Int64 = 25
    private static let longestStretch = 8
    /// Lower, because alarms and stale reads depend on the saved state.
    private static let longestSaveStretch: Int64 = 4

    /// The factor for the history's intervals.
    package private(set) var stretch: Int64 = 1
    private var since: WallTime
    private var ended: Int64 = 0

    package init(now: WallTime) { since = now }

    /// The factor for the time between saves.
    package var saveStretch: Int64 { min(stretch, Self.longestSaveStretch) }

    /// - Parameters:
    ///   - count: instances that went to the history since the last call.
    ///   - groups: how many groups of instances share the load.
    package mutating func note(ended count: Int, groups: Int, now: WallTime) {
        ended += Int64(count)
        // Measure over several writes at the current pace.
        guard now - since >= 500 * (stretch + 1) else { return }
        let rate = ended * 1_000 / (now - since)
        let longest = Int64(min(groups, Self.longestStretch))
        stretch = rate < Self.leastRate ? 1 : max(1, min(longest, Self.fullRate / rate))
        (since, ended) = (now, 0)
    }
}
