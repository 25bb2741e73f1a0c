package import Identifiers

/// How much less often than usual a group writes its history and saves its state. Each such step costs the same pages
/// and syncs whatever is in it, so a group that has an eighth of a node's load waits eight times as long and writes
/// steps of the usual size. One that has little to do keeps the usual times: there is little to gain.
package struct WritePace: Sendable {
    /// Instances a second that fill the steps at the usual times.
    private static let fullRate: Int64 = 2_000
    private static let leastRate: Int64 = 25
    private static let longestStretch = 8
    /// Alarms and stale reads go by what is saved.
    private static let longestSaveStretch: Int64 = 4

    /// The factor for the times of the history.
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
        // Long enough for several steps at the present pace.
        guard now - since >= 500 * (stretch + 1) else { return }
        let rate = ended * 1_000 / (now - since)
        let longest = Int64(min(groups, Self.longestStretch))
        stretch = rate < Self.leastRate ? 1 : max(1, min(longest, Self.fullRate / rate))
        (since, ended) = (now, 0)
    }
}
