import Basics
import Synchronization

package enum Verdict: Sendable {
    case right
    case wrong
    /// Not checked, because there were too many failures.
    case throttled
}

/// The credentials that one connection has already proved.
package final class ConnectionProof: Sendable {
    /// A connection that has sent a wrong password may be a proxy's and shared with an attacker, so it gets no fast
    /// path.
    fileprivate let state = Mutex<(digest: [UInt8], isTainted: Bool)>(([], false))

    package init() {}
}

/// Checks passwords and tokens against their hashes, and makes new hashes. Passwords and tokens have a lane each, so
/// that a flood of wrong passwords holds up no worker.
package final class SecretChecker: Sendable {
    private struct State {
        var throttle = LoginThrottle()
        /// Hashes in progress, which requests with the same password from the same address share.
        var running: [[UInt8]: Task<Verdict, Never>] = [:]
        /// Digests of verified tokens, by their stored hash.
        var tokens: [[UInt8]: [UInt8]] = [:]
    }

    private static let tokenLimit = 50_000

    private let passwordLane = SlowWorkQueue("passwords", limit: 64)
    private let tokenLane = SlowWorkQueue("tokens", limit: 4_096)
    private let state = Mutex(State())
    /// Makes the digests in memory useless anywhere else.
    private let pepper = SecretHash.randomBytes(32)

    package init() {}

    /// - Returns: nil if the node is too busy.
    package func hash(password: String) async -> [UInt8]? {
        await passwordLane.run(rank: 1) { SecretHash.make(Array(password.utf8), .password) } ?? nil
    }

    /// - Returns: nil if the node is too busy.
    package func hash(token: String) async -> [UInt8]? {
        await tokenLane.run { SecretHash.make(Array(token.utf8), .token) } ?? nil
    }

    /// - Parameters:
    ///   - hash: empty if there is no such user, which takes just as long to check.
    ///   - source: the client's address.
    package func check(
        password: [UInt8],
        of username: String,
        against hash: [UInt8],
        from source: String,
        on connection: ConnectionProof
    ) async -> Verdict {
        let hash = hash.isEmpty ? SecretHash.decoy : hash
        // Includes the name. Otherwise unknown users would share hashes in progress, unlike known users.
        let digest = Digest.of(pepper + hash + username.utf8 + [0xFF] + password)
        if connection.state.withLock({ !$0.isTainted && Digest.areEqual($0.digest, digest) }) { return .right }
        let verdict = await check(password, digest, LoginThrottle.Pair(source: source, storedHash: hash))
        connection.state.withLock { if verdict == .right { $0.digest = digest } else { $0.isTainted = true } }
        return verdict
    }

    private func check(_ password: [UInt8], _ digest: [UInt8], _ pair: LoginThrottle.Pair) async -> Verdict {
        let name = digest + pair.source.utf8
        let (verdict, task) = state.withLock { state -> (Verdict, Task<Verdict, Never>?) in
            if let task = state.running[name] { return (.throttled, task) }
            switch state.throttle.decide(digest, of: pair, at: .now) {
            case .known: return (.right, nil)
            case .wait: return (.throttled, nil)
            case .hash(let rank):
                let task = Task { await hashSlowly(password, digest, pair, name: name, rank: rank) }
                state.running[name] = task
                return (.throttled, task)
            }
        }
        return await task?.value ?? verdict
    }

    private func hashSlowly(
        _ password: [UInt8],
        _ digest: [UInt8],
        _ pair: LoginThrottle.Pair,
        name: [UInt8],
        rank: Int
    ) async -> Verdict {
        let isRight = await passwordLane.run(rank: rank) { SecretHash.matches(password, pair.storedHash) }
        state.withLock { state in
            state.running[name] = nil
            if isRight == true { state.throttle.noteRight(digest, of: pair, at: .now) }
        }
        return isRight.map { $0 ? .right : .wrong } ?? .throttled
    }

    /// Tokens cannot be guessed, so they are not throttled: once the right one is known, a wrong one costs nothing.
    package func check(token: String, against hash: [UInt8]) async -> Verdict {
        let digest = Digest.of(pepper + token.utf8)
        if let isRight = knows(digest, hash) { return isRight ? .right : .wrong }
        let isRight = await tokenLane.run { [self] in
            if let isRight = knows(digest, hash) { return isRight }
            guard SecretHash.matches(Array(token.utf8), hash) else { return false }
            state.withLock { state in
                if state.tokens.count >= Self.tokenLimit { state.tokens = [:] }
                state.tokens[hash] = digest
            }
            return true
        }
        return isRight.map { $0 ? .right : .wrong } ?? .throttled
    }

    private func knows(_ digest: [UInt8], _ hash: [UInt8]) -> Bool? {
        state.withLock { $0.tokens[hash] }.map { Digest.areEqual($0, digest) }
    }
}
