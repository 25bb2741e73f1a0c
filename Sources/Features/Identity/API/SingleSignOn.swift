import Authentication
import Basics
import HTTPAPI
import JSON
import System

/// The console as a client of an OpenID Connect provider: the authorization code flow (OpenID Connect Core 1.0,
/// section 3.1) with PKCE (RFC 7636).
final class SingleSignOn: Sendable {
    struct Client: Sendable {
        let id: String
        /// Nil for a public client.
        let secret: String?
        let scopes: String
    }

    /// One login. Everything follows from a secret in the browser's cookie, so nodes keep nothing, and any node can
    /// finish what another has started.
    struct Attempt {
        let secret: String
        let redirectURI: String

        var state: String { self.derived("state") }
        var nonce: String { self.derived("nonce") }
        var verifier: String { self.derived("verifier") }

        var challenge: String { Base64.encode(url: Digest.of(Array(self.verifier.utf8))) }

        private func derived(_ purpose: String) -> String {
            Digest.hexadecimal(Digest.signature(of: Array(purpose.utf8), key: Array(self.secret.utf8)))
        }
    }

    /// The claims are stored with the session, and every node keeps all sessions in memory.
    private static let claimBytes = 16 << 10

    let attempts = RateLimiter()
    private let client: Client
    private let settings: IdentityProvider.Settings
    let provider: IdentityProvider
    private let logger: Logger

    /// - Parameter settings: with the client's id as the audience.
    init(_ client: Client, _ settings: IdentityProvider.Settings, logger: Logger) {
        // The claim that names the user may come only from the UserInfo endpoint.
        var ofIDTokens = settings
        ofIDTokens.usernameClaim = "sub"
        (self.client, self.settings, self.logger) = (client, settings, logger)
        self.provider = IdentityProvider(ofIDTokens, logger: logger)
    }

    /// Where the browser goes to log in.
    func authorizationURL(for attempt: Attempt) async throws -> String {
        let endpoint = try self.endpoint("authorization_endpoint", in: await self.discovery())
        let query = Self.form([
            ("response_type", "code"), ("client_id", self.client.id), ("redirect_uri", attempt.redirectURI),
            ("scope", self.client.scopes), ("state", attempt.state), ("nonce", attempt.nonce),
            ("code_challenge", attempt.challenge), ("code_challenge_method", "S256"),
        ])
        return endpoint + (endpoint.contains("?") ? "&" : "?") + query
    }

    /// Redeems the code that the browser has come back with.
    ///
    /// - Returns: the claims, also as the text to keep with the session.
    func redeem(_ code: String, of attempt: Attempt) async throws -> (claims: ProviderClaims, text: String) {
        let discovery = try await self.discovery()
        let tokens = try await self.tokens(for: code, attempt, discovery)
        var claims = try await self.verified(idToken: tokens["id_token"]?.stringValue ?? "", attempt)
        if let info = await self.userInfo(tokens["access_token"]?.stringValue, discovery) {
            guard info["sub"] == claims["sub"] else {
                throw Self.rejected("the user information is about another user")
            }
            // It belongs to the address that comes with it.
            if claims["email"] == nil, let mark = info["email_verified"] { claims.set("email_verified", mark) }
            for member in info.members where claims[member.key] == nil { claims.set(member.key, member.value) }
        }
        let text = String(decoding: JSONValue.object(claims).serialized(), as: UTF8.self)
        guard text.utf8.count <= Self.claimBytes else {
            throw Self.rejected("the claims exceed \(Self.claimBytes) bytes. Have the provider send fewer")
        }
        do throws(ProviderFailure) {
            return (try ProviderClaims(claims: .object(claims), digest: "", self.settings), text)
        } catch {
            throw Self.rejected("\(error)")
        }
    }

    /// Nil if they are of another issuer or client than this node has now.
    func claims(ofSession text: String) -> ProviderClaims? {
        (try? JSONParser.parse(Array(text.utf8))).flatMap { try? ProviderClaims(claims: $0, digest: "", self.settings) }
    }

    // MARK: The provider's endpoints

    private func discovery() async throws -> JSONObject {
        do {
            return try await self.provider.discovery()
        } catch {
            throw self.unavailable("\(error)")
        }
    }

    private func endpoint(_ name: String, in discovery: JSONObject) throws -> String {
        guard let url = discovery[name]?.stringValue, IdentityProvider.isSafe(url: url) else {
            throw self.unavailable("the discovery document has no HTTPS address as '\(name)'")
        }
        return url
    }

    private func tokens(for code: String, _ attempt: Attempt, _ discovery: JSONObject) async throws -> JSONObject {
        var fields = [
            ("grant_type", "authorization_code"), ("code", code), ("redirect_uri", attempt.redirectURI),
            ("code_verifier", attempt.verifier), ("client_id", self.client.id),
        ]
        var authorization: String?
        if let secret = self.client.secret {
            let methods = discovery["token_endpoint_auth_methods_supported"]?.arrayValue ?? []
            if methods.contains(.string("client_secret_post")), !methods.contains(.string("client_secret_basic")) {
                fields.append(("client_secret", secret))
            } else {
                let pair = "\(self.client.id.percentEncoded):\(secret.percentEncoded)"
                authorization = "Basic " + Base64.encode(Array(pair.utf8))
            }
        }
        let url = try self.endpoint("token_endpoint", in: discovery)
        let reply: (status: Int, body: [UInt8])
        do {
            reply = try await self.provider.send(to: url, authorization: authorization, form: Self.form(fields))
        } catch {
            throw self.unavailable("\(error)")
        }
        let body = (try? JSONParser.parse(reply.body))?.objectValue
        if reply.status == 200, let body { return body }
        guard (400..<500).contains(reply.status) else {
            throw self.unavailable("the token endpoint responded with status \(reply.status) and no tokens")
        }
        let reason = body?["error"]?.stringValue.map { Problem.quoted($0) } ?? "status \(reply.status)"
        throw Self.rejected("the provider refused the code with \(reason). Try again, or check the client's secret")
    }

    /// Section 3.1.3.7. `IdentityProvider` checks the signature, the issuer and the audience.
    private func verified(idToken: String, _ attempt: Attempt) async throws -> JSONObject {
        let token: ProviderClaims
        do {
            token = try await self.provider.claims(of: idToken)
        } catch {
            guard case .invalid(let reason) = error else { throw self.unavailable("its keys are not available") }
            throw Self.rejected("the ID token is invalid: \(reason)")
        }
        let claims = token.claims.objectValue ?? JSONObject()
        guard token.isValid(at: Double(SystemClock.now.rawValue) / 1_000), claims["iat"]?.numberValue != nil else {
            throw Self.rejected("the ID token is not valid at this time. Check the clocks")
        }
        guard SecretHash.areEqual(claims["nonce"]?.stringValue ?? "", attempt.nonce) else {
            throw Self.rejected("the ID token belongs to another login")
        }
        let hasOneAudience = (claims["aud"]?.arrayValue?.count ?? 1) == 1
        guard claims["azp"].map({ $0.stringValue == self.client.id }) ?? hasOneAudience else {
            throw Self.rejected("the ID token was issued to another client")
        }
        return claims
    }

    /// Many providers put names and groups only here. Without them a user has fewer permissions, never more.
    private func userInfo(_ accessToken: String?, _ discovery: JSONObject) async -> JSONObject? {
        guard let accessToken, let url = discovery["userinfo_endpoint"]?.stringValue else { return nil }
        let reply = try? await self.provider.send(to: url, authorization: "Bearer \(accessToken)")
        if let reply, reply.status == 200, let info = (try? JSONParser.parse(reply.body))?.objectValue { return info }
        self.logger.warning("the identity provider sent no user information; using the ID token alone")
        return nil
    }

    private func unavailable(_ reason: String) -> Problem {
        self.logger.error("cannot use the identity provider", metadata: ["error": "\(reason)"])
        let detail = "The identity provider is not available. Try again, or see the server's log"
        return Problem(status: 503, title: "UNAVAILABLE", detail: detail)
    }

    static func rejected(_ reason: String) -> Problem { .unauthorized("Single sign-on failed: \(reason)") }

    private static func form(_ fields: [(String, String)]) -> String {
        fields.map { "\($0.0)=\($0.1.percentEncoded)" }.joined(separator: "&")
    }
}
