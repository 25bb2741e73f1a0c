import Basics

/// Decides whether a password is cached, should be hashed, or is throttled (`docs/internals/security.md`). Accounts are
/// never locked: all limits apply to the source address.
struct LoginThrottle {
    enum Decision: Equatable {
        case known
        /// To be hashed; addresses with fewer recent failures first.
        case hash(rank: Int)
        case wait
    }

    /// One user at one address.
    struct Pair: Hashable {
        let source: String
        let storedHash: [UInt8]
    }

    static let sourceBurst = 30.0
    static let guessBurst = 10.0
    private static let tableLimit = 10_000

    /// Verified passwords. Comparing with them is fast, so these guesses are limited too. Otherwise an attacker at the
    /// same address could try passwords at full speed and look for the one that is not throttled.
    private var known: [Pair: (digest: [UInt8], guesses: TokenBucket)] = [:]
    private var sources: [String: TokenBucket] = [:]
    private var lastSweep: ContinuousClock.Instant?

    mutating func decide(_ digest: [UInt8], of pair: Pair, at now: ContinuousClock.Instant) -> Decision {
        if let right = known[pair]?.digest {
            guard known[pair]?.guesses.hasRoom(at: now) == true else { return .wait }
            if Digest.areEqual(right, digest) { return .known }
            _ = known[pair]?.guesses.take(at: now)
        }
        let source = place(of: pair.source, at: now)
        var allowance = sources[source] ?? TokenBucket(burst: Self.sourceBurst, perSecond: 1, at: now)
        defer { sources[source] = allowance }
        let rank = Int(allowance.used(at: now).rounded(.up))
        return allowance.take(at: now) ? .hash(rank: rank) : .wait
    }

    /// A correct password does not count against its address.
    mutating func noteRight(_ digest: [UInt8], of pair: Pair, at now: ContinuousClock.Instant) {
        sources[pair.source]?.giveBack()
        if known.count >= Self.tableLimit { known = [:] }
        known[pair] = (digest, TokenBucket(burst: Self.guessBurst, perSecond: 1, at: now))
    }

    /// For a password that was right once, and has been changed since.
    mutating func forget(_ digest: [UInt8], of pair: Pair) { if known[pair]?.digest == digest { known[pair] = nil } }

    /// An attempt that could not be checked does not count either.
    mutating func excuse(_ source: String) { sources[source]?.giveBack() }

    /// Addresses that do not fit into the table share one bucket.
    private mutating func place(of source: String, at now: ContinuousClock.Instant) -> String {
        guard sources.count >= Self.tableLimit, sources[source] == nil else { return source }
        if lastSweep.map({ now - $0 > .seconds(1) }) ?? true {
            lastSweep = now
            sources.sweep(at: now)
        }
        return sources.count < Self.tableLimit ? source : ""
    }
}
