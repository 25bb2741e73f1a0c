/// What a nearly full disk forbids: its node takes no commands and does not lead, so that what is under way can still
/// be written before the disk is really full. Both are allowed again by themselves once there is space.
package struct SpaceLimit: Sendable {
    /// What has changed.
    package struct Verdict: Hashable, Sendable {
        /// Why both are forbidden; nil once they are allowed.
        package var trouble: String?

        package var isNearlyFull: Bool { trouble != nil }
    }

    /// So much must be free, in bytes; on a small file system an eighth of it.
    private static let mark: UInt64 = 256 << 20
    private static let smallDiskShare: UInt64 = 8

    private var isNearlyFull = false
    /// Below a quarter of the mark a follower takes no more entries, until twice that is free: the rest is for saving
    /// the state, without which the log cannot be cut.
    package private(set) var pausesReplication = false

    package init() {}

    /// Whether a snapshot of so many bytes may be fetched: afterwards there must still be room to replicate.
    package static func admits(_ bytes: UInt64, available: UInt64, total: UInt64) -> Bool {
        available >= bytes && available - bytes >= lowMark(total) / 2
    }

    private static func lowMark(_ total: UInt64) -> UInt64 { min(mark, total / smallDiskShare) }

    /// Takes note of the space that is left, in bytes.
    ///
    /// - Returns: nil when all stays as it is.
    package mutating func look(available: UInt64, total: UInt64) -> Verdict? {
        let low = Self.lowMark(total)
        pausesReplication = available < low / (pausesReplication ? 2 : 4)
        // A little more must be free to end it than to begin it, so that it does not come and go.
        let isLow = isNearlyFull ? available <= low + low / 4 : available < low
        guard isLow != isNearlyFull else { return nil }
        isNearlyFull = isLow
        guard isLow else { return Verdict() }
        return Verdict(
            trouble: "the disk is nearly full: \(available >> 20) MiB of \(total >> 20) MiB are free, "
                + "\(low >> 20) MiB are needed; free some space"
        )
    }
}
