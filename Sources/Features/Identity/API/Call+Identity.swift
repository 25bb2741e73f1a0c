import Authentication
import Gateway
package import HTTPAPI
package import Identity
import JSON
import StateMachine

/// Helpers of the routes for users, permissions and tokens.
extension Call {
    /// Names the nodes that have not confirmed a change of identities.
    static let unconfirmedField = "Thalweg-Unconfirmed-Nodes"

    /// Nil on a server without login.
    var gatekeeper: Gatekeeper? { self.backend.gate as? Gatekeeper }
    var login: Login? { self.caller as? Login }
    var secrets: SecretChecker { self.gatekeeper?.secrets ?? self.backend.shared { SecretChecker() } }

    var usage: UsageMeter {
        let queries = self.backend.queries
        return self.backend.shared { UsageMeter { try await queries.usage(of: $0) } }
    }

    private func identities() throws(Problem) -> any IdentityGateway {
        guard let identities = self.services[(any IdentityGateway).self] else { throw .unsupported("Keeping users") }
        return identities
    }

    /// The identities that requests are checked against.
    package func identityRegistry() async throws(Problem) -> IdentityRegistry {
        try await self.identities().registry(isStrict: self.gatekeeper?.settings.isStrict ?? false)
    }

    /// Makes a change, and responds once it is in effect on every node that serves. An `Idempotency-Key` is not used: a
    /// repeated request has another salt.
    func change(_ change: ChangeIdentity, then respond: (Answer) -> Response = { _ in .done() }) async throws
        -> Response
    {
        try await self.change(identities: Command(change), then: respond)
    }

    func change(identities command: Command, then respond: (Answer) -> Response = { _ in .done() }) async throws
        -> Response
    {
        // Otherwise its holder could obtain credentials without a scope.
        if case .scoped? = self.login?.proof {
            throw Problem.forbidden("A scoped token cannot change users, permissions or tokens")
        }
        let identities = try self.identities()
        var response = respond(try await self.submitFurther(command))
        let silent = await identities.spread()
        if !silent.isEmpty {
            response.fields.append((Self.unconfirmedField, silent.map { String($0) }.joined(separator: ", ")))
        }
        return response
    }

    /// For routes that hand out the cluster's keys, which outrank every permission.
    package func requireFullLogin() throws(Problem) {
        guard let proof = self.login?.proof else { throw .forbidden("This needs a login, which --auth turns on") }
        if case .scoped = proof { throw .forbidden("A scoped token cannot obtain the cluster's keys") }
    }

    /// Creates an API token on the node's own authority; nil if that is rejected, as for an unknown user.
    package func issueToken(for username: String, named title: String) async throws -> String? {
        var (token, record) = try await LoginRoutes.draw(for: username, seconds: nil, self)
        record.title = title
        if case .rejected = try await self.submitAsNode(ChangeIdentity.issue(record, passwordHash: [])) { return nil }
        return token
    }

    /// Revokes tokens on the node's own authority, and waits until that is in effect. One that is gone is no error.
    package func revokeTokens(_ tokenIDs: [String]) async throws {
        for tokenID in tokenIDs {
            let answer = try await self.submitAsNode(ChangeIdentity.revoke(tokenID: tokenID))
            if case .rejected(let rejection) = answer, rejection.code != .notFound {
                throw Call.rejected(rejection, ChangeIdentity.name)
            }
        }
        _ = try await self.identities().spread()
    }

    /// For a change of a user's password or tokens. Changing one's own requires the password, so that a stolen token or
    /// cookie cannot obtain a credential that outlasts it.
    func authorize(account username: String) throws {
        if case .password(username, _)? = self.login?.proof { return }
        try self.authorize { try $0.require(EntityKind.user.permission("UPDATE"), on: username) }
    }

    /// Searches rows that are in memory.
    ///
    /// - Parameter more: writes further members of the response.
    func search(
        _ rows: [ViewRow],
        _ view: View,
        body: [UInt8]? = nil,
        more: (inout JSONWriter) -> Void = { _ in }
    ) throws -> Response {
        let schema = SearchSchema.of(view)
        let request = try SearchTranslator.request(body ?? self.jsonBody(), schema: schema)
        guard request.filter.isCheap else {
            throw Problem.invalid("The filter must have at most 200 values or characters of patterns")
        }
        return try self.response(request.page(of: rows), to: request, schema, more: more)
    }
}

extension IdentityGateway {
    /// What requests are checked against; 503 if the node cannot be sure.
    func registry(isStrict: Bool) async throws(Problem) -> IdentityRegistry {
        guard let registry = await self.inForce(isStrict: isStrict) else { throw .identitiesUnsure }
        return registry
    }
}

extension View {
    /// A view of rows that are in memory, each of which begins with a key.
    static func listing(_ noun: String, _ fields: [ViewField], key: ViewField = ViewField("key", .key, in: .sort))
        -> View
    {
        View(noun, noun, of: EntityRecord.table, [key] + fields, allowsAlternatives: true)
    }
}

extension Problem {
    static let tooBusyToHash = Problem(
        status: 503,
        title: "RESOURCE_EXHAUSTED",
        detail: "This node is busy checking other secrets; try again"
    )
}
