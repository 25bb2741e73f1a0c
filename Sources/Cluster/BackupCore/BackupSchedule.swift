package import Basics

/// Decides when a backup is due and which ones have expired. Durations are in milliseconds.
package struct BackupSchedule: Sendable {
    private static let longestPause: Int64 = 3_600_000

    private let interval: Int64?
    private let retention: Int64
    private var failures = 0
    private var retry = WallTime.min
    private var isArchiveBroken = false
    private var lastSuccess: WallTime?

    /// - Parameter interval: nil for backups on request only.
    package init(interval: Int64?, retention: Int64) {
        self.interval = interval
        self.retention = retention
    }

    /// - Parameter backups: their times. One from the future, taken by a wrong clock, postpones nothing.
    package func isDue(backups: [WallTime], now: WallTime) -> Bool {
        // The clock may have been set back since the failure.
        guard now >= retry || retry - now > Self.longestPause else { return false }
        if isArchiveBroken { return true }
        guard let interval else { return false }
        // After one from the future, new backups are dated there too, and their times do not tell their age.
        if let lastSuccess, backups.contains(where: { $0 > now }) { return abs(now - lastSuccess) >= interval }
        return !backups.contains { abs(now - $0) < interval }
    }

    /// The archived log cannot be continued, or has groups without a snapshot, so a new backup is needed.
    package mutating func archiveBroke() { isArchiveBroken = true }

    /// A backup has ended. After a failure the next waits a second, then twice as long each time, up to an hour.
    package mutating func finished(isSuccess: Bool, now: WallTime) {
        retry = isSuccess ? .min : now + min(1_000 << Int64(min(failures, 12)), Self.longestPause)
        failures = isSuccess ? 0 : failures + 1
        guard isSuccess else { return }
        isArchiveBroken = false
        lastSuccess = now
    }

    /// How many of the oldest backups may go. The newest one from before the retention period stays, because the
    /// start of the period is restored from it; so the last backup never expires.
    package func expiredCount(backups: [WallTime], now: WallTime) -> Int {
        max(0, backups.count { now - $0 >= retention } - 1)
    }
}
