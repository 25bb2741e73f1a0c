import Synchronization

/// Limits the open event streams of a node, in total and for each caller.
package final class StreamLimiter: Sendable {
    /// Released on deinit.
    package final class Permit: Sendable {
        private let limiter: StreamLimiter
        private let holder: String?

        fileprivate init(_ limiter: StreamLimiter, _ holder: String?) {
            self.limiter = limiter
            self.holder = holder
        }

        deinit {
            self.limiter.holders.withLock { holders in
                if let place = holders.firstIndex(of: self.holder) { holders.remove(at: place) }
            }
        }
    }

    static let limit = 256
    static let limitPerCaller = 32

    private let holders = Mutex<[String?]>([])

    /// - Parameter holder: nil on a server without login.
    /// - Throws: `Problem` (429).
    package func take(for holder: String?) throws -> Permit {
        try self.holders.withLock { holders in
            guard holders.count < Self.limit,
                holder == nil || holders.count(where: { $0 == holder }) < Self.limitPerCaller
            else {
                throw Problem.tooMany(
                    "Too many event streams are open: a node allows \(Self.limit), and "
                        + "\(Self.limitPerCaller) per caller. Close some, or use another node"
                )
            }
            holders.append(holder)
        }
        return Permit(self, holder)
    }
}
