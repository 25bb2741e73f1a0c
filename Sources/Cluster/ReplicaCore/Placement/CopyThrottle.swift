package import Identifiers

/// Keeps the copies of all replicas that move to or from a node below one rate (`docs/internals/placement.md`).
package struct CopyThrottle: Sendable {
    /// What is not counted in bytes, such as checking rows, rests so many times as long as it has worked.
    package static let restFactor = 9

    private let bytesPerSecond: Int
    /// When everything that was copied so far would be through at the rate.
    private var end = WallTime.min

    package init(bytesPerSecond: Int) { self.bytesPerSecond = max(1, bytesPerSecond) }

    /// Time in which nothing was copied is no credit, so there are no bursts.
    ///
    /// - Returns: for how many milliseconds to rest.
    package mutating func rest(after bytes: Int, now: WallTime) -> Int64 {
        end = max(end, now) + Int64(bytes) * 1_000 / Int64(bytesPerSecond)
        return end - now
    }
}
