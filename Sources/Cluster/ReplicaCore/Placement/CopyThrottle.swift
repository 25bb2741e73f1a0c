package import Basics

/// Keeps the copies of all replicas that move to or from a node below one rate (`docs/internals/groups.md`).
package struct CopyThrottle: Sendable {
    /// Work that is not measured in bytes, such as checking rows, pauses for this multiple of its duration.
    package static let restFactor = 9

    private let bytesPerSecond: Int
    /// When all bytes copied so far would have finished at the allowed rate.
    private var end = WallTime.min

    package init(bytesPerSecond: Int) { self.bytesPerSecond = max(1, bytesPerSecond) }

    /// Idle time earns no credit, so there are no bursts.
    ///
    /// - Returns: how many milliseconds to pause.
    package mutating func rest(after bytes: Int, now: WallTime) -> Int64 {
        end = max(end, now) + Int64(bytes) * 1_000 / Int64(bytesPerSecond)
        return end - now
    }
}
