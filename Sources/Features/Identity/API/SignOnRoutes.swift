import Authentication
import Basics
import Gateway
import HTTPAPI
import Identity
import StateMachine

/// Single sign-on. The provider sends the browser back to the console, which forwards the code. So both requests come
/// from the console's own origin, and no cookie has to cross sites.
enum SignOnRoutes {
    private static let path = "/thalweg/v1/session/sign-on"
    private static let attemptSeconds: Int64 = 15 * 60
    /// From one address. Anybody may send these requests, and each causes some to the provider.
    private static let requestsPerSecond: Int64 = 20

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "Get whether the console offers single sign-on, and whether the first administrator is missing",
            needs: .open,
            gives: SignOnOffer.shape
        ) { call in
            let isSetUp =
                call.gatekeeper == nil || call.services[(any IdentityGateway).self]?.lastKnown.isSetUp != false
            let isEnabled = call.gatekeeper?.settings.signOn != nil
            return .message(SignOnOffer(isEnabled: isEnabled, needsAdministrator: !isSetUp))
        },
        Route(
            .POST,
            path,
            "Begin single sign-on; the answer sets a cookie and says where the browser goes",
            needs: .open,
            audit: .session.readOnly,
            body: .ignored,
            gives: SignOnRedirect.shape,
            handler: begin
        ),
        Route(
            .POST,
            "\(path)/completion",
            "Log a browser in with the identity provider's code; the answer sets a cookie",
            needs: .open,
            audit: .session.action("CREATE"),
            takes: SignOnCompletion.shape,
            handler: complete
        ),
    ]

    @Sendable
    private static func begin(_ call: Call) async throws -> Response {
        let (signOn, redirectURI) = try Self.admit(call)
        let attempt = SingleSignOn.Attempt(secret: SecretHash.randomText(bytes: 32), redirectURI: redirectURI)
        let url = try await signOn.authorizationURL(for: attempt)
        var response = Response.message(SignOnRedirect(url: url, state: attempt.state))
        let name = Self.cookieName(attempt.state)
        response.fields.append(call.cookie(name, attempt.secret, path: Self.path, seconds: Self.attemptSeconds))
        return response
    }

    @Sendable
    private static func complete(_ call: Call) async throws -> Response {
        let body = try call.message(SignOnCompletion.self)
        let (signOn, redirectURI) = try Self.admit(call)
        let secret = call.request.cookie(Self.cookieName(body.state)) ?? ""
        let attempt = SingleSignOn.Attempt(secret: secret, redirectURI: redirectURI)
        guard !secret.isEmpty, SecretHash.areEqual(attempt.state, body.state) else {
            throw Problem.unauthorized("This login has expired, or was begun in another browser. Log in again")
        }
        let user: (claims: ProviderClaims, text: String)
        var name: String?
        do {
            user = try await signOn.redeem(body.code, of: attempt)
            name = user.claims.name
            if let reason = try await call.identityRegistry().omission(in: user.claims) {
                throw SingleSignOn.rejected(reason)
            }
        } catch let problem as Problem {
            call.gatekeeper?.log.noteFailure(of: name, problem.detail, call)
            throw problem
        }
        var response = try await LoginRoutes.beginSession(of: user.claims.subject, claims: user.text, call)
        response.fields.append(call.cookie(Self.cookieName(attempt.state), "", path: Self.path, seconds: 0))
        return response
    }

    /// Each attempt has its own, so that several tabs can log in at once.
    private static func cookieName(_ state: String) -> String { "thalweg_sign_on_\(state.prefix(8))" }

    private static func admit(_ call: Call) throws -> (SingleSignOn, redirectURI: String) {
        guard let signOn = call.gatekeeper?.settings.signOn else {
            let detail = "This server has no single sign-on; --oidc-client-id turns it on"
            throw Problem(status: 409, title: "INVALID_STATE", detail: detail)
        }
        // The server has compared it with the host, and the provider compares it with the client's registration.
        guard let origin = call.request.header("Origin") else {
            throw Problem.invalid("Single sign-on needs the header 'Origin'. Begin it in the console")
        }
        guard signOn.attempts.admits(call.peer.network, rate: Self.requestsPerSecond) else {
            throw Problem.tooMany("Too many logins come from this address. Retry in a second")
        }
        return (signOn, origin + call.basePath + "/")
    }
}
