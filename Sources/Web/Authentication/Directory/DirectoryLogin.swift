import Basics
import JSON
import Synchronization
package import System

/// Checks passwords with a directory, under the same limits as local ones. Its users are described by claims, like
/// those of an identity provider.
package final class DirectoryLogin: Sendable {
    package enum Outcome: Sendable {
        case right(ProviderClaims)
        /// Both with the reason, which is for administrators only.
        case wrong(String, hasEntry: Bool), unavailable(String)
        case throttled
    }

    /// A name and a password, as they were typed.
    package struct Credentials: Sendable {
        fileprivate let username: String
        fileprivate let password: [UInt8]
        fileprivate let digest: [UInt8]

        fileprivate var key: String { "password " + Digest.hexadecimal(digest) }
    }

    private struct State {
        var throttle = LoginThrottle()
        /// Requests with the same credentials from the same address share one question.
        var running: [[UInt8]: Task<Outcome, Never>] = [:]
    }

    package static let realm = "ldap"
    /// The claims are stored with a session, and every node keeps all sessions in memory.
    private static let claimBytes = 128 << 10
    private static let busy = "too many logins are waiting for the directory"

    private let directory: Directory
    /// A client that sends its password with each request does not cost the directory a login each time.
    private let watch: DirectoryWatch
    private let lanes = (0..<4).map { _ in SlowWorkQueue("directory", limit: 16) }
    private let turn = Atomic(0)
    private let state = Mutex(State())
    private let pepper = SecretHash.randomBytes(32)

    package init(_ directory: Directory, logger: Logger) {
        self.directory = directory
        self.watch = DirectoryWatch(memory: directory.memory, logger: logger)
    }

    // MARK: Logins

    package func credentials(username: String, password: [UInt8]) -> Credentials {
        let digest = Digest.of(pepper + username.utf8 + [0xFF] + password)
        return Credentials(username: username, password: password, digest: digest)
    }

    /// - Parameter source: the client's address.
    package func check(_ typed: Credentials, from source: String) async -> Outcome {
        let pair = LoginThrottle.Pair(source: source, storedHash: Digest.of(Array(typed.username.utf8)))
        let key = typed.digest + source.utf8
        let (outcome, task) = state.withLock { state -> (Outcome, Task<Outcome, Never>?) in
            if let task = state.running[key] { return (.throttled, task) }
            var rank = 0
            switch state.throttle.decide(typed.digest, of: pair, at: .now) {
            case .wait: return (.throttled, nil)
            case .hash(let failures): rank = failures
            case .known: if let claims = watch.recent(typed.key) { return (.right(claims), nil) }
            }
            let task = Task { [rank] in
                let outcome = await ask(typed, rank: rank)
                note(outcome, typed.digest, pair, key: key)
                return outcome
            }
            state.running[key] = task
            return (.throttled, task)
        }
        return await task?.value ?? outcome
    }

    private var nextLane: SlowWorkQueue { lanes[turn.wrappingAdd(1, ordering: .relaxed).newValue & 3] }

    private func note(_ outcome: Outcome, _ digest: [UInt8], _ pair: LoginThrottle.Pair, key: [UInt8]) {
        state.withLock { state in
            state.running[key] = nil
            switch outcome {
            case .right: state.throttle.noteRight(digest, of: pair, at: .now)
            case .wrong: state.throttle.forget(digest, of: pair)
            // Otherwise clients that retry during an outage would lock out a local administrator at their address.
            case .throttled, .unavailable: state.throttle.excuse(pair.source)
            }
        }
    }

    private func ask(_ typed: Credentials, rank: Int) async -> Outcome {
        let outcome = await nextLane.run(rank: rank) { [directory, watch] () -> Outcome in
            do {
                switch try directory.user(typed: typed.username, password: typed.password) {
                case .refused(let reason, let hasEntry):
                    watch.withdraw(typed.key)
                    return .wrong(reason, hasEntry: hasEntry)
                case .user(let user):
                    let claims = try Self.claims(of: user)
                    let standing = DirectoryStanding(claims)
                    for key in [typed.key, user.stableID ?? "name \(user.name)"] { watch.note(standing, as: key) }
                    return .right(claims)
                }
            } catch {
                return .unavailable("\(error)")
            }
        }
        return outcome ?? .unavailable(Self.busy)
    }

    // MARK: After the login

    /// Whether the credentials of a request that is still open would log in now. Nil if that is not known.
    package func standing(of typed: Credentials) async -> DirectoryStanding? {
        await standing(typed.key) { try $0.user(typed: typed.username, password: typed.password) }
    }

    /// What the directory says of a user now. Nil if that is not known.
    ///
    /// - Parameter stableID: of their claims. The name counts only without one.
    package func standing(of stableID: String?, named name: String) async -> DirectoryStanding? {
        let id = stableID.map { String($0.dropFirst(Self.realm.count + 1)) }
        return await standing(id ?? "name \(name)") { try $0.user(id: id, name: name) }
    }

    private func standing(_ key: String, _ ask: @escaping @Sendable (Directory) throws -> DirectoryAnswer) async
        -> DirectoryStanding?
    {
        await watch.standing(key) { [directory] in
            do {
                guard case .user(let user) = try ask(directory) else { return nil }
                return try Self.claims(of: user)
            } catch let failure as DirectoryFailure where failure.kind == .user {
                return nil
            }
        }
    }

    // MARK: Diagnosis

    /// Looks a user up as a login does, but without a password, and with the way to each group.
    package func explain(_ typed: String) async -> (outcome: Outcome, user: DirectoryUser?) {
        let found = await nextLane.run { [directory] () -> (Outcome, DirectoryUser?) in
            do {
                switch try directory.user(typed: typed, password: nil, explains: true) {
                case .refused(let reason, let hasEntry): return (.wrong(reason, hasEntry: hasEntry), nil)
                case .user(let user): return (.right(try Self.claims(of: user)), user)
                }
            } catch {
                return (.unavailable("\(error)"), nil)
            }
        }
        return found ?? (.unavailable(Self.busy), nil)
    }

    /// What is wrong with each server that cannot be used. Logins go to the first of the others from now on.
    package func problems() async -> (each: [String], isUsable: Bool, isRefused: Bool) {
        let results = await directory.trial()
        let usable = results.firstIndex { $0 == nil }
        if let usable { directory.prefer(usable) }
        return (results.compactMap { $0?.text }, usable != nil, results.contains { $0?.isRefusal == true })
    }

    // MARK: Claims

    /// Reads the claims that a session has kept.
    package static func claims(ofSession text: String) -> ProviderClaims? {
        (try? JSONParser.parse(Array(text.utf8))).flatMap { claims($0, digest: "") }
    }

    private static func claims(of user: DirectoryUser) throws -> ProviderClaims {
        let value = JSONValue(members: [
            "iss": .string(realm), "aud": .string(realm), "sub": .string(user.name),
            "id": user.stableID.map(JSONValue.string) ?? .null,
            // They hold as long as their request or session.
            "exp": .int(Int64(1) << 40),
            "name": user.displayName.map(JSONValue.string) ?? .null, "email": user.email.map(JSONValue.string) ?? .null,
            "groups": .array(Set(user.groups.map(\.name)).sorted().map(JSONValue.string)),
            "memberOf": .array(user.groups.map(\.entry).sorted().map(JSONValue.string)),
        ])
        let bytes = value.serialized()
        guard bytes.count <= claimBytes, var claims = claims(value, digest: Digest.hexadecimal(Digest.of(bytes))) else {
            let reason = "the name or the groups of '\(user.name)' are too long. Narrow --ldap-group-base"
            throw DirectoryFailure(reason, kind: .user)
        }
        claims.seenAt = DirectoryStanding.now
        return claims
    }

    private static func claims(_ value: JSONValue, digest: String) -> ProviderClaims? {
        var settings = IdentityProvider.Settings(issuer: realm, audience: realm)
        settings.groupsClaim = "groups"
        guard var claims = try? ProviderClaims(claims: value, digest: digest, settings) else { return nil }
        claims.realm = realm
        claims.stableID = value.objectValue?["id"]?.stringValue.map { "\(realm):\($0)" }
        claims.ignoresCase = true
        return claims
    }
}
