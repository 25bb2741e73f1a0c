package import Identifiers

/// Where a restored group continues its keys (`docs/internals/backups.md`).
///
/// Keys issued after the backup are lost with the old cluster, but workers and other systems still hold them. A fixed
/// jump would repeat keys when one backup is restored twice, so the counter follows the clock, at 1,024 keys a
/// millisecond: faster than a group uses them on average.
package enum KeyJump {
    /// 2025-01-01T00:00:00Z.
    private static let epoch: WallTime = 1_735_689_600_000
    /// Leaves an eighth of the 51 bits. The clock gets there in 2085.
    private static let limit: Int64 = 7 << 48

    /// The new counter; nil if too few keys would be left.
    package static func counter(after last: Int64, now: WallTime) -> Int64? {
        guard last < limit, now - epoch < limit >> 10 else { return nil }
        let byClock = (now - epoch) << 10
        // A clock that is behind the counter is wrong, or was at an earlier restore.
        return byClock > last ? byClock : last + 1 << 40
    }
}
