package import Basics
import RaftCore

/// Where a restored group continues its keys (`docs/internals/backups.md`).
///
/// Keys issued after the backup are lost with the old cluster, but workers and other systems still hold them. A fixed
/// jump would repeat keys when one backup is restored twice, so the counter follows the clock, as in a new term.
package enum KeyJump {
    /// The new counter; nil if too few keys would be left.
    package static func counter(after last: Int64, now: WallTime) -> Int64? {
        let byClock = Term.keyFloor(at: now)
        guard max(last, byClock) < Term.keyLimit else { return nil }
        // A clock that is behind the counter is wrong, or was at an earlier restore.
        return byClock > last ? byClock : last + 1 << 40
    }
}
