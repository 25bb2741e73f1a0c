package import Basics

/// Stretches the intervals at which a group writes its history and saves its state. Each write costs about the same
/// pages and syncs whatever it holds, so a group with an eighth of the full rate waits eight times as long and writes
/// the usual amount. A nearly idle cluster keeps the default intervals, since there is little to gain.
package struct WriteSchedule: Sendable {
    /// The rate of instances a second that fills the writes at the default intervals.
    private static let fullRate: Int64 = 2_000
    private static let leastRate: Int64 = 25
    private static let longestStretch = 8
    /// Lower, because stale reads depend on the saved state, and a restart replays what it lacks.
    private static let longestSaveStretch: Int64 = 4
    /// Saves that are closer together were not made by the schedule.
    private static let earlySaveMilliseconds: Int64 = 4_000

    /// The factor for the history's intervals.
    package private(set) var stretch: Int64 = 1
    private var since: WallTime
    private var ended: Int64 = 0
    private var lastSave: (index: LogIndex, time: WallTime) = (.zero, .min)
    private var savesEarlyUntil = WallTime.min

    package init(now: WallTime) { since = now }

    /// The factor for the time between saves.
    package var saveStretch: Int64 { min(stretch, Self.longestSaveStretch) }

    /// - Parameters:
    ///   - count: instances that went to the history since the last call.
    ///   - saved: the applied index of the saved state.
    ///   - groups: how many groups of instances share the load.
    package mutating func note(ended count: Int, saved: LogIndex, groups: Int, now: WallTime) {
        ended += Int64(count)
        if saved != lastSave.index {
            if now < lastSave.time + Self.earlySaveMilliseconds { savesEarlyUntil = now + Self.earlySaveMilliseconds }
            lastSave = (saved, now)
        }
        // Measure over several writes at the current pace.
        guard now - since >= 500 * (stretch + 1) else { return }
        let rate = ended * 1_000 / (now - since)
        // Groups that share a light load would each look idle, and together write far more often than one group.
        let sharing = Int64(min(groups, Self.longestStretch))
        // While searches force saves, an ended instance that waits longer would be written to the state as well.
        let longest = now < savesEarlyUntil ? sharing : Int64(Self.longestStretch)
        stretch = rate * sharing < Self.leastRate ? 1 : max(1, min(longest, Self.fullRate / rate))
        (since, ended) = (now, 0)
    }
}
