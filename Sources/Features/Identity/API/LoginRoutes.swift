import Authentication
import Identifiers
import Identity
import JSON
import NIOHTTP1
import ProcessEngine

/// The first administrator, API tokens, and sessions of browsers.
enum LoginRoutes {
    private static let sessionSeconds: Int64 = 12 * 3_600
    private static let longestTokenSeconds: Int64 = 100 * 365 * 86_400

    static let routes = [
        Route(.POST, "/v2/setup/user", setUp).needing(.open),
        Route(.POST, "/thalweg/v1/session", logIn).needing(.open),
        Route(.DELETE, "/thalweg/v1/session", logOut).needing(.login),
        Route(.POST, "/thalweg/v1/tokens", createToken).needing(.login),
        Route(.POST, "/thalweg/v1/tokens/search", searchTokens).needing(.login),
        Route(.DELETE, "/thalweg/v1/tokens/{tokenId}") { try await $0.change(.revoke(tokenID: String($0.parameter))) }
            .needing(.login),
    ]

    @Sendable
    private static func setUp(_ call: Call) async throws -> Response {
        guard try await !call.book().isSetUp else {
            throw Problem.forbidden("Expected a cluster without an administrator, but this one has one")
        }
        if let token = call.backend.gate?.settings.setupToken {
            let shown = Request.credentials(in: call.request.header("Authorization") ?? "").value
            guard SecretHash.areEqual(shown, token) else {
                throw Problem.forbidden(
                    "Expected the content of the file 'setup-token' in this node's data folder as the bearer token; "
                        + "use 'thalweg admin init --setup-token-file'"
                )
            }
        }
        let user = try await EntityRoutes.record(.user, name: nil, call)
        guard !user.passwordHash.isEmpty else { throw Problem.invalid("Expected a 'password', but got none") }
        return try await call.change(.setUp(user)) { _ in .item(user.row, EntityKind.user.view, status: 201) }
    }

    // MARK: Tokens

    private static let tokenFields = [
        ViewField("tokenId", .string), ViewField("username", .string), ViewField("name", .string, isNullable: true),
        ViewField("kind", .enumeration(["API", "SESSION"])), ViewField("createdAt", .date, in: [.sort, .item]),
        ViewField("expiresAt", .date, isNullable: true, in: [.sort, .item]),
    ]

    static let tokenView = View.listing("token", tokenFields)
    static let newTokenView = View.listing("new token", tokenFields + [ViewField("token", .string)])

    private static func row(_ token: TokenRecord) -> ViewRow {
        ViewRow(values: [
            .key(token.key), .text(token.tokenID), .text(token.username), ViewValue(text: token.title),
            .text(token.isSession ? "SESSION" : "API"), .integer(token.createdAt.rawValue),
            token.expiresAt.map { .integer($0.rawValue) } ?? .null,
        ])
    }

    /// A new token, and what the cluster keeps of it.
    private static func draw(for username: String, seconds: Int64?, _ call: Call) async throws -> (String, TokenRecord)
    {
        let tokenID = SecretHash.randomText(bytes: 8)
        let token = "\(Gatekeeper.tokenPrefix)\(tokenID)_\(SecretHash.randomText(bytes: 32))"
        guard let hash = await call.backend.secrets.hash(token: token) else { throw Problem.tooBusyToHash }
        var record = TokenRecord(tokenID, of: username, secretHash: hash, at: Gatekeeper.now)
        record.expiresAt = seconds.map { record.createdAt.later(by: $0 * 1_000) }
        call.note?.set(entity: tokenID)
        call.note?.set(related: username)
        return (token, record)
    }

    @Sendable
    private static func createToken(_ call: Call) async throws -> Response {
        let body = try call.object(allowed: ["username", "name", "expiresInSeconds"], isRequired: false)
        let username = try body.string("username") ?? call.caller?.proof.username ?? body.requiredString("username")
        try call.authorize(account: username)
        let seconds = try body.integer("expiresInSeconds", in: 1...Self.longestTokenSeconds)
        var (token, record) = try await Self.draw(for: username, seconds: seconds, call)
        record.title = try body.string("name")
        var checked: [UInt8] = []
        if case .password(username, let hash)? = call.caller?.proof { checked = hash }
        return try await call.change(.issue(record, passwordHash: checked)) { _ in
            .item(ViewRow(values: Self.row(record).values + [.text(token)]), Self.newTokenView, status: 201)
        }
    }

    @Sendable
    private static func searchTokens(_ call: Call) async throws -> Response {
        let (now, own) = (Gatekeeper.now, call.caller?.proof.username)
        let tokens = try await call.book().tokens.filter { token in
            !token.hasExpired(at: now)
                && (token.username == own
                    || call.access?.allows(EntityKind.user.permission("READ"), on: token.username) ?? true)
        }
        return try call.search(tokens.map(Self.row), Self.tokenView)
    }

    // MARK: Sessions

    @Sendable
    private static func logIn(_ call: Call) async throws -> Response {
        guard let gate = call.backend.gate else {
            throw Problem(status: 409, title: "INVALID_STATE", detail: "This server has no login; --auth turns it on")
        }
        let body = try call.object(allowed: ["username", "password"])
        let (username, password) = (try body.requiredString("username"), try body.requiredString("password"))
        let proof = try await gate.proof(username: username, password: Array(password.utf8), call, call.book())
        guard case .password(_, let hash) = proof else { throw Problem.unauthorized("no password") }
        call.note?.set(actor: username)
        var (token, record) = try await Self.draw(for: username, seconds: Self.sessionSeconds, call)
        record.isSession = true
        return try await call.change(.issue(record, passwordHash: hash)) { _ in
            Self.cookie(token, seconds: Self.sessionSeconds, call)
        }
    }

    @Sendable
    private static func logOut(_ call: Call) async throws -> Response {
        guard case .token(let session)? = call.caller?.proof, session.isSession else {
            throw Problem.notFound("Expected the cookie of a session, but got none")
        }
        return try await call.change(.revoke(tokenID: session.tokenID)) { _ in Self.cookie("", seconds: 0, call) }
    }

    /// No script reads it, and no other site has it sent.
    private static func cookie(_ value: String, seconds: Int64, _ call: Call) -> Response {
        // Behind a proxy only the browser knows that it uses TLS.
        let isSecure =
            call.backend.configuration.tls != nil || call.request.header("Origin")?.hasPrefix("https:") == true
        let attributes = "Path=/; Max-Age=\(seconds); HttpOnly; SameSite=Strict" + (isSecure ? "; Secure" : "")
        return Response(status: 204, fields: [("Set-Cookie", "\(Gatekeeper.cookieName)=\(value); \(attributes)")])
    }
}
