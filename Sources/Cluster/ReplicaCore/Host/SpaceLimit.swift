/// A node with a nearly full disk accepts no commands and does not lead, so that work in progress can still be written.
/// It resumes automatically once there is space.
package struct SpaceLimit: Sendable {
    /// A change of status.
    package struct Verdict: Hashable, Sendable {
        /// Why commands and leadership are refused; nil once they are allowed.
        package var trouble: String?

        package var isNearlyFull: Bool { trouble != nil }
    }

    /// The required free space in bytes, or an eighth of the file system if that is less.
    private static let mark: UInt64 = 256 << 20
    private static let smallDiskShare: UInt64 = 8

    private var isNearlyFull = false
    /// Below a quarter of the mark a follower accepts no entries, until twice that is free. The remainder is reserved
    /// for saving the state, without which the log cannot be compacted.
    package private(set) var pausesReplication = false

    package init() {}

    /// Whether a snapshot of this size may be fetched and still leave enough space to replicate.
    package static func admits(_ bytes: UInt64, available: UInt64, total: UInt64) -> Bool {
        available >= bytes && available - bytes >= lowMark(total) / 2
    }

    private static func lowMark(_ total: UInt64) -> UInt64 { min(mark, total / smallDiskShare) }

    /// Records the free space, in bytes.
    ///
    /// - Returns: nil if the status is unchanged.
    package mutating func update(available: UInt64, total: UInt64) -> Verdict? {
        let low = Self.lowMark(total)
        pausesReplication = available < low / (pausesReplication ? 2 : 4)
        // Hysteresis, so that the status does not flap.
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
