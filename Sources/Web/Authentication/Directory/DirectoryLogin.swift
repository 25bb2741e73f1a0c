import Hashing
import JSON
package import Logs
import Synchronization

/// Checks passwords with a directory, under the same limits as local ones. Its users are described by claims, like
/// those of an identity provider.
package final class DirectoryLogin: Sendable {
    package enum Outcome: Sendable {
        case right(ProviderClaims)
        case wrong, throttled, unavailable
    }

    private struct State {
        var throttle = LoginThrottle()
        /// Requests with the same credentials from the same address share one question.
        var running: [[UInt8]: Task<Outcome, Never>] = [:]
        var verified: [[UInt8]: (claims: ProviderClaims, at: ContinuousClock.Instant)] = [:]
    }

    package static let realm = "ldap"
    /// A client that sends its password with each request does not cost the directory a login each time.
    private static let memory = Duration.seconds(60)
    private static let verifiedLimit = 5_000
    /// The claims are stored with a session, and every node keeps all sessions in memory.
    private static let claimBytes = 128 << 10

    package let directory: Directory
    private let logger: Logger
    private let lanes = (0..<4).map { _ in SlowWorkQueue("directory", limit: 16) }
    private let turn = Atomic(0)
    private let state = Mutex(State())
    private let pepper = SecretHash.randomBytes(32)

    package init(_ directory: Directory, logger: Logger) { (self.directory, self.logger) = (directory, logger) }

    /// - Parameter source: the client's address.
    package func check(password: [UInt8], of username: String, from source: String) async -> Outcome {
        let digest = Digest.of(pepper + username.utf8 + [0xFF] + password)
        let pair = LoginThrottle.Pair(source: source, storedHash: Digest.of(Array(username.utf8)))
        let key = digest + source.utf8
        let (outcome, task) = state.withLock { state -> (Outcome, Task<Outcome, Never>?) in
            if let task = state.running[key] { return (.throttled, task) }
            var rank = 0
            switch state.throttle.decide(digest, of: pair, at: .now) {
            case .wait: return (.throttled, nil)
            case .hash(let failures): rank = failures
            case .known:
                if let known = state.verified[digest], .now - known.at < Self.memory {
                    return (.right(known.claims), nil)
                }
            }
            let task = Task { [rank] in
                let outcome = await ask(username, password, rank: rank)
                note(outcome, digest, pair, key: key)
                return outcome
            }
            state.running[key] = task
            return (.throttled, task)
        }
        return await task?.value ?? outcome
    }

    /// What is wrong with the connection or the settings; nil if nothing is.
    package func problem() async -> String? {
        let problem = await nextLane.run { [directory] () -> String? in
            do { try directory.check() } catch { return "\(error)" }
            return nil
        }
        return problem ?? "too many logins are waiting for it"
    }

    /// Reads the claims that a session has kept.
    package static func claims(ofSession text: String) -> ProviderClaims? {
        (try? JSONParser.parse(Array(text.utf8))).flatMap { claims($0, digest: "") }
    }

    private var nextLane: SlowWorkQueue { lanes[turn.wrappingAdd(1, ordering: .relaxed).newValue & 3] }

    private func note(_ outcome: Outcome, _ digest: [UInt8], _ pair: LoginThrottle.Pair, key: [UInt8]) {
        state.withLock { state in
            state.running[key] = nil
            switch outcome {
            case .right(let claims):
                state.throttle.noteRight(digest, of: pair, at: .now)
                if state.verified.count >= Self.verifiedLimit { state.verified = [:] }
                state.verified[digest] = (claims, .now)
            case .wrong:
                state.verified[digest] = nil
                state.throttle.forget(digest, of: pair)
            // Otherwise clients that retry during an outage would lock out a local administrator at their address.
            case .throttled, .unavailable: state.throttle.excuse(pair.source)
            }
        }
    }

    private func ask(_ username: String, _ password: [UInt8], rank: Int) async -> Outcome {
        let outcome = await nextLane.run(rank: rank) { [directory, logger] () -> Outcome in
            do {
                guard let user = try directory.user(named: username, password: password) else { return .wrong }
                return .right(try Self.claims(of: user))
            } catch {
                logger.error("cannot use the directory", metadata: ["error": "\(error)"])
                return .unavailable
            }
        }
        return outcome ?? .unavailable
    }

    private static func claims(of user: DirectoryUser) throws -> ProviderClaims {
        let value = JSONValue(members: [
            "iss": .string(realm), "aud": .string(realm), "sub": .string(user.name),
            // They hold as long as their request or session.
            "exp": .int(Int64(1) << 40),
            "name": user.displayName.map(JSONValue.string) ?? .null, "email": user.email.map(JSONValue.string) ?? .null,
            "groups": .array(Set(user.groups.values).sorted().map(JSONValue.string)),
            "memberOf": .array(user.groups.keys.sorted().map(JSONValue.string)),
        ])
        let bytes = value.serialized()
        guard bytes.count <= claimBytes, let claims = claims(value, digest: Digest.hexadecimal(Digest.of(bytes))) else {
            throw DirectoryFailure("the name or the groups of '\(user.name)' are too long. Narrow --ldap-group-base")
        }
        return claims
    }

    private static func claims(_ value: JSONValue, digest: String) -> ProviderClaims? {
        var settings = IdentityProvider.Settings(issuer: realm, audience: realm)
        settings.groupsClaim = "groups"
        var claims = try? ProviderClaims(claims: value, digest: digest, settings)
        claims?.realm = realm
        return claims
    }
}
