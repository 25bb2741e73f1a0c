import Basics
import Foundation
package import JSON
import OutboundHTTP
import Synchronization
package import System

/// Checks the tokens of an OpenID Connect provider. Its keys are fetched when they are first needed, so a provider that
/// is down does not keep a node from starting.
package final class IdentityProvider: Sendable {
    package struct Settings: Sendable {
        package let issuer: String
        package let audience: String
        /// The URL or file of the key set; nil asks the issuer where it is.
        package var keys: String?
        /// Gets the key set in place of `keys`, for an address that the operator has not chosen.
        package var fetchKeys: (@Sendable () async throws -> [UInt8])?
        package var usernameClaim = "sub"
        /// A token that has this claim stands for a client.
        package var clientIDClaim: String?
        package var groupsClaim: String?
        /// A PEM file with authorities to trust beside the system's.
        package var authorityFile: String?

        package init(issuer: String, audience: String) {
            self.issuer = issuer
            self.audience = audience
        }
    }

    private struct State {
        var keys: [SigningKey] = []
        var lastFetch: (time: ContinuousClock.Instant, task: Task<Void, Never>)?
        /// Tokens whose signatures were valid, by digest.
        var verified: [String: ProviderClaims] = [:]
    }

    private static let documentBytes = 1 << 20
    private static let verifiedLimit = 5_000
    /// Keys are fetched again this often, and for a token with an unknown key at most this often.
    private static let refresh = (regular: Duration.seconds(300), soonest: Duration.seconds(10))

    private let settings: Settings
    private let logger: Logger
    private let secureClient: OutboundClient
    private let lane = SlowWorkQueue("signatures", limit: 1_024)
    private let state = Mutex(State())

    package init(_ settings: Settings, logger: Logger) {
        self.settings = settings
        self.logger = logger
        self.secureClient =
            settings.authorityFile.map { Self.client(proxies: .current, authorityFiles: [$0]) } ?? Self.clients.secure
    }

    /// Whether keys that come from this URL can be trusted: over TLS, or from this machine.
    package static func isSafe(url: String) -> Bool {
        guard let parts = URLComponents(string: url) else { return false }
        return parts.scheme == "https" || parts.scheme == "http" && ["127.0.0.1", "localhost"].contains(parts.host)
    }

    /// The claims of a token that the provider has signed for this audience. Its times are for the caller to check.
    package func claims(of text: String) async throws(ProviderFailure) -> ProviderClaims {
        let digest = Digest.hexadecimal(Digest.of(Array(text.utf8)))
        _ = fetch(ifOlderThan: Self.refresh.regular)
        if let claims = state.withLock({ $0.verified[digest] }) { return claims }
        guard let token = WebToken(text) else { throw .invalid("it is malformed") }
        let claims = try ProviderClaims(token, digest: digest, settings)
        let keys = try await verify(token)
        state.withLock { state in
            if state.verified.count >= Self.verifiedLimit { state.verified = [:] }
            if state.keys == keys { state.verified[digest] = claims }
        }
        return claims
    }

    /// The claims of any token that the provider has signed. All of them are for the caller to check.
    package func signedClaims(of text: String) async throws(ProviderFailure) -> JSONValue {
        guard let token = WebToken(text) else { throw .invalid("it is malformed") }
        _ = fetch(ifOlderThan: Self.refresh.regular)
        _ = try await verify(token)
        return token.claims
    }

    /// Whom a token says that it is from, for the log. Nothing is verified.
    package func allegedName(in text: String) -> String? {
        guard let claims = WebToken(text)?.claims else { return nil }
        return [settings.usernameClaim, "sub"].flatMap { ProviderClaims.values($0, in: claims) }.first
    }

    /// Why the provider cannot be used now; nil if it can.
    package func problem(needsDiscovery: Bool) async -> String? {
        do {
            if needsDiscovery, settings.keys != nil { _ = try await discovery() }
            _ = try await currentKeys()
            return nil
        } catch {
            return "\(settings.issuer): \(error)"
        }
    }

    /// Like `problem`, but tells a provider that is down from one whose response shows that the options are wrong.
    package func trial(needsDiscovery: Bool) async -> (text: String, isRefusal: Bool)? {
        do {
            let first = needsDiscovery ? discoveryURL : settings.keys ?? discoveryURL
            if first.contains("://"), case let status = try await send(to: first).status, status >= 500 || status == 429
            {
                return ("\(first) responds with status \(status)", false)
            }
            if needsDiscovery, settings.keys != nil { _ = try await discovery() }
            _ = try await currentKeys()
            return nil
        } catch {
            return ("\(settings.issuer): \(error)", !(error is OutboundFailure))
        }
    }

    private var discoveryURL: String {
        settings.issuer.dropLast(settings.issuer.hasSuffix("/") ? 1 : 0) + "/.well-known/openid-configuration"
    }

    /// - Returns: the keys that were in use.
    private func verify(_ token: WebToken) async throws(ProviderFailure) -> [SigningKey] {
        if !state.withLock({ $0.keys.contains(where: token.mayBeSigned) }) {
            await fetch(ifOlderThan: Self.refresh.soonest).value
        }
        let keys = state.withLock { $0.keys }
        guard !keys.isEmpty, let isSigned = await lane.run({ token.isSigned(by: keys) }) else { throw .unavailable }
        guard isSigned else { throw .invalid("it is not signed with a key of the issuer") }
        return keys
    }

    private func fetch(ifOlderThan age: Duration) -> Task<Void, Never> {
        state.withLock { state in
            if let last = state.lastFetch, .now - last.time < age { return last.task }
            let task = Task { await loadKeys() }
            state.lastFetch = (.now, task)
            return task
        }
    }

    /// If it fails, the keys that are known stay in use.
    private func loadKeys() async {
        do {
            let keys = try await currentKeys()
            state.withLock { state in
                if state.keys != keys { (state.keys, state.verified) = (keys, [:]) }
            }
        } catch {
            logger.error("cannot load the keys of the identity provider", metadata: ["error": "\(error)"])
        }
    }

    private func currentKeys() async throws -> [SigningKey] {
        let keys = SigningKey.all(in: try await keyDocument())
        guard !keys.isEmpty else { throw ProviderFailure.invalid("the key set has no usable key for signatures") }
        return keys
    }

    private func keyDocument() async throws -> [UInt8] {
        if let fetchKeys = settings.fetchKeys { return try await fetchKeys() }
        if let place = settings.keys {
            guard !place.contains("://") else { return try await send(to: place).body }
            let bytes = await lane.run(rank: -1) {
                try? FileHandle(forReadingAtPath: place)?.read(upToCount: Self.documentBytes)
            }
            guard let bytes = bytes ?? nil else { throw ProviderFailure.invalid("'\(place)' cannot be read") }
            return Array(bytes)
        }
        return try await send(to: discovery()["jwks_uri"]?.stringValue ?? "").body
    }

    /// The provider's description of itself (OpenID Connect Discovery 1.0).
    package func discovery() async throws -> JSONObject {
        let reply = try await send(to: discoveryURL)
        guard reply.status == 200 else {
            throw ProviderFailure.invalid("the request for the discovery document got status \(reply.status)")
        }
        guard let discovery = try JSONParser.parse(reply.body).objectValue,
            discovery["issuer"]?.stringValue == settings.issuer, discovery["jwks_uri"]?.stringValue != nil
        else {
            throw ProviderFailure.invalid("the discovery document names another issuer, or no keys")
        }
        return discovery
    }

    /// A GET request to the provider, or a POST if it has an encoded form.
    package func send(to url: String, authorization: String? = nil, form: String? = nil) async throws
        -> (status: Int, body: [UInt8])
    {
        guard Self.isSafe(url: url) else {
            throw ProviderFailure.invalid("'\(url.prefix(200))' is not an HTTPS address")
        }
        var request = OutboundRequest(form == nil ? .GET : .POST, url)
        if let authorization { request.headers.add(name: "Authorization", value: authorization) }
        if let form {
            request.body = .bytes(Array(form.utf8))
            request.headers.add(name: "Content-Type", value: "application/x-www-form-urlencoded")
        }
        // Plain HTTP is safe only because it does not leave this machine.
        let client = url.hasPrefix("https:") ? secureClient : Self.clients.local
        let response = try await client.send(request, timeout: .seconds(5))
        return (response.status, try await response.body.collect(upTo: Self.documentBytes))
    }

    /// They last as long as the process.
    private static let clients = (secure: client(proxies: .current), local: client(proxies: .none))

    private static func client(proxies: ProxySettings, authorityFiles: [String] = []) -> OutboundClient {
        OutboundClient(
            .init(
                readTimeout: .seconds(5),
                idleTimeout: OutboundClient.Settings.shortIdleTimeout,
                security: ClientSecurity(authorityFiles: authorityFiles),
                proxies: proxies
            )
        )
    }
}
