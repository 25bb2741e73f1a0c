import Authentication
import Basics
import Gateway
import HTTPAPI
import Identity
import JSON
import StateMachine

/// The first administrator, API tokens, and sessions of browsers.
enum LoginRoutes {
    private static let sessionSeconds: Int64 = 12 * 3_600

    static let routes: [Route] = [
        Route(
            .GET,
            "/v2/authentication/me",
            "Get who the caller is",
            needs: .login,
            audit: .user,
            gives: [
                "username": .text, "displayName email": .text.orNull, "authorizedComponents groups roles": [.text],
                "tenants": [["tenantId": .text, "name description": .text.orNull]], "salesPlanType": .null,
                "c8Links": .variables, "canLogout": .boolean,
            ],
            handler: user
        ),
        Route(
            .POST,
            "/v2/setup/user",
            "Create the first administrator, who needs a password",
            needs: .open,
            audit: .user.action("CREATE"),
            takes: EntityRoutes.creation(of: .user),
            gives: .item(EntityKind.user.view),
            status: 201,
            handler: setUp
        ),
        Route(
            .POST,
            "/thalweg/v1/session",
            "Log a browser in; the answer sets a cookie",
            needs: .open,
            audit: .session.action("CREATE"),
            takes: PasswordLoginRequest.shape,
            handler: logIn
        ),
        Route(
            .DELETE,
            "/thalweg/v1/session",
            "Log a browser out",
            needs: .login,
            audit: .session,
            note: "Needs the session's cookie",
            handler: logOut
        ),
        Route(
            .POST,
            "/thalweg/v1/tokens",
            "Create an API token, which is shown only here",
            needs: .login,
            audit: .user.action("CREATE"),
            takes: APITokenRequest.shape,
            gives: .item(newTokenView),
            status: 201,
            note: "Needs your password, or `UPDATE` on the `USER`",
            handler: createToken
        ),
        Route(
            .POST,
            "/thalweg/v1/scoped-tokens",
            "Create a token for ten minutes that can call only some operations",
            needs: .login,
            audit: .session.action("CREATE"),
            takes: ScopedTokenRequest.shape,
            gives: .item(newTokenView),
            status: 201,
            handler: createScopedToken
        ),
        Route(
            .POST,
            "/thalweg/v1/tokens/search",
            "Search tokens",
            needs: .login,
            audit: .user,
            takes: .search(.of(tokenView)),
            gives: .page(tokenView),
            handler: searchTokens
        ),
        Route(
            .DELETE,
            "/thalweg/v1/tokens/{tokenId}",
            "Revoke a token",
            needs: .login,
            audit: .user,
            note: "Needs to be its user, or `UPDATE` on the `USER`"
        ) {
            try await $0.change(.revoke(tokenID: String($0.parameter)))
        },
    ]

    @Sendable
    private static func setUp(_ call: Call) async throws -> Response {
        guard try await !call.identityRegistry().isSetUp else {
            throw Problem.forbidden("This cluster already has an administrator. Log in as that user to create others")
        }
        if let settings = call.gatekeeper?.settings, let token = settings.setupToken,
            !(settings.trustsOwners && LocalUsers.owners.hasMade(call))
        {
            let shown = Request.credentials(in: call.request.header("Authorization") ?? "").value
            guard SecretHash.areEqual(shown, token) else {
                throw Problem.forbidden(
                    "The bearer token must be the content of the file 'setup-token' in this node's data folder. Use "
                        + "'thalweg admin init --setup-token-file'"
                )
            }
        }
        let user = try await EntityRoutes.record(.user, name: nil, call)
        guard !user.passwordHash.isEmpty else { throw Problem.invalid("The field 'password' is required") }
        return try await call.change(.setUp(user)) { _ in .item(user.row, EntityKind.user.view, status: 201) }
    }

    /// Without login, all callers are one user who may do everything.
    @Sendable
    private static func user(_ call: Call) async throws -> Response {
        let registry = call.caller == nil ? IdentityRegistry.empty : try await call.identityRegistry()
        let user = call.login?.proof.username.flatMap { registry[EntityID(.user, $0)] }
        let components = call.access?.resources(Permission("COMPONENT", "ACCESS"))
        let claims = call.login?.proof.claims
        return .object { writer in
            writer.member("username", call.access.map { $0.userName ?? $0.subject } ?? "anonymous")
            writer.optionalMember("displayName", user?.title ?? claims?.displayName)
            writer.optionalMember("email", user?.email ?? claims?.email)
            writer.stringsMember("authorizedComponents", components ?? ["*"])
            writer.key("tenants")
            writer.beginArray()
            for tenant in (call.access?.tenants ?? [defaultTenantID]).compactMap({ registry[EntityID(.tenant, $0)] }) {
                writer.beginObject()
                writer.optionalMember("name", tenant.title)
                writer.member("tenantId", tenant.entity.name)
                writer.optionalMember("description", tenant.details)
                writer.endObject()
            }
            writer.endArray()
            writer.stringsMember("groups", call.access?.groups ?? [])
            writer.stringsMember(
                "roles",
                (call.login?.principal.entities ?? []).filter { $0.kind == .role }.map(\.name)
            )
            writer.nullMember("salesPlanType")
            writer.key("c8Links")
            writer.beginObject()
            writer.endObject()
            writer.member("canLogout", call.login?.proof.session != nil)
        }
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

    /// Generates a token, and the record that the cluster stores of it.
    static func draw(for username: String, seconds: Int64?, scope: TokenScope? = nil, _ call: Call)
        async throws -> (String, TokenRecord)
    {
        let tokenID = SecretHash.randomText(bytes: 8)
        let secret = "\(tokenID)_\(SecretHash.randomText(bytes: 32))"
        let token = scope?.token(secret) ?? Gatekeeper.tokenPrefix + secret
        guard let hash = await call.secrets.hash(token: token) else { throw Problem.tooBusyToHash }
        var record = TokenRecord(tokenID, of: username, secretHash: hash, at: SystemClock.now)
        record.expiresAt = seconds.map { record.createdAt.later(by: $0 * 1_000) }
        call.note?.set(entity: tokenID)
        call.note?.set(related: username)
        return (token, record)
    }

    @Sendable
    private static func createToken(_ call: Call) async throws -> Response {
        let object = try call.object(isRequired: false)
        let body = try APITokenRequest(request: object)
        let username = try body.username ?? call.login?.proof.username ?? object.requiredString("username")
        try call.authorize(account: username)
        var (token, record) = try await Self.draw(for: username, seconds: body.seconds, call)
        record.title = body.name
        var checked: [UInt8] = []
        if case .password(username, let hash)? = call.login?.proof { checked = hash }
        return try await call.change(.issue(record, passwordHash: checked)) { _ in
            .item(ViewRow(values: Self.row(record).values + [.text(token)]), Self.newTokenView, status: 201)
        }
    }

    /// Needs no password: the token can do less than the credentials that create it, and does not outlast them.
    @Sendable
    private static func createScopedToken(_ call: Call) async throws -> Response {
        var parent = call.login?.proof.session
        if case .token(let token)? = call.login?.proof { parent = token }
        guard let username = parent?.username ?? call.login?.proof.username else {
            let detail = "A scoped token needs a login with a password, an API token or a session"
            throw Problem(status: 409, title: "INVALID_STATE", detail: detail)
        }
        let body = try call.message(ScopedTokenRequest.self)
        let scope = try TokenScope(operations: body.operations, parentID: parent?.tokenID)
        var (token, record) = try await Self.draw(for: username, seconds: TokenScope.seconds, scope: scope, call)
        (record.title, record.claims) = (body.name, parent?.claims)
        return try await call.change(.issue(record, passwordHash: [])) { _ in
            .item(ViewRow(values: Self.row(record).values + [.text(token)]), Self.newTokenView, status: 201)
        }
    }

    @Sendable
    private static func searchTokens(_ call: Call) async throws -> Response {
        let (now, own) = (SystemClock.now, call.login?.proof.username)
        let tokens = try await call.identityRegistry().tokens.filter { token in
            !token.hasExpired(at: now)
                && (token.username == own
                    || call.access?.allows(EntityKind.user.permission("READ"), on: token.username) ?? true)
        }
        return try call.search(tokens.map(Self.row), Self.tokenView)
    }

    // MARK: Sessions

    @Sendable
    private static func logIn(_ call: Call) async throws -> Response {
        guard let gate = call.gatekeeper else {
            throw Problem(status: 409, title: "INVALID_STATE", detail: "This server has no login; --auth turns it on")
        }
        let body = try call.message(PasswordLoginRequest.self)
        let proof = try await gate.proof(
            username: body.username,
            password: Array(body.password.utf8),
            call,
            call.identityRegistry()
        )
        if let claims = proof.claims {
            _ = try await gate.people.record(claims, in: call.identityRegistry())
            let text = String(decoding: claims.claims.serialized(), as: UTF8.self)
            return try await Self.beginSession(of: claims.subject, claims: text, call)
        }
        guard case .password(_, let hash) = proof else {
            throw Problem.unauthorized("The user name or password is wrong")
        }
        return try await Self.beginSession(of: body.username, passwordHash: hash, call)
    }

    /// - Parameter claims: of a user of the identity provider or the directory, who has no password here.
    static func beginSession(of username: String, passwordHash: [UInt8] = [], claims: String? = nil, _ call: Call)
        async throws -> Response
    {
        call.note?.set(actor: username)
        var (token, record) = try await Self.draw(for: username, seconds: Self.sessionSeconds, call)
        (record.isSession, record.claims) = (true, claims)
        return try await call.change(.issue(record, passwordHash: passwordHash)) { _ in
            Response(status: 204, fields: [call.cookie(Gatekeeper.cookieName, token, seconds: Self.sessionSeconds)])
        }
    }

    @Sendable
    private static func logOut(_ call: Call) async throws -> Response {
        guard let session = call.login?.proof.session else {
            throw Problem.notFound("The request has no session cookie, so there is no session to end")
        }
        return try await call.change(.revoke(tokenID: session.tokenID)) { _ in
            Response(status: 204, fields: [call.cookie(Gatekeeper.cookieName, "", seconds: 0)])
        }
    }
}

extension Call {
    /// The header for a cookie that scripts cannot read and cross-site requests do not send.
    func cookie(_ name: String, _ value: String, path: String = "/", seconds: Int64) -> (name: String, value: String) {
        // Behind a proxy only the browser knows that it uses TLS.
        let isSecure = self.isSecure || self.request.header("Origin")?.hasPrefix("https:") == true
        let attributes =
            "Path=\(self.basePath + path); Max-Age=\(seconds); HttpOnly; SameSite=Strict" + (isSecure ? "; Secure" : "")
        return ("Set-Cookie", "\(name)=\(value); \(attributes)")
    }
}
