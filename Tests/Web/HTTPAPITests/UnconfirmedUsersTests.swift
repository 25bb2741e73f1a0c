import Authentication
import Basics
import Identity
import IdentityFeature
import System
import Testing

/// A node that has a quorum, but is too far behind to confirm its copy of the users.
private struct UnconfirmedIdentities: IdentityGateway {
    let lastKnown: IdentityRegistry
    let isUnconfirmed = true

    func inForce(isStrict: Bool) async -> IdentityRegistry? { nil }
    func spread() async -> [UInt64] { [] }
}

@Suite struct UnconfirmedUsersTests {
    @Test(arguments: [false, true])
    func `only users that the node knows may monitor it, and may do nothing else`(isStrict: Bool) async throws {
        let tokens = try ["admin", "guest"].map { name in
            let hash = try #require(SecretHash.make(Array("thw_\(name)_secret".utf8), .token))
            return TokenRecord(name, of: name, secretHash: hash, at: 0)
        }
        let registry = IdentityRegistry(
            entities: ["admin", "guest"].map { EntityRecord(EntityID(.user, $0)) },
            members: [MemberRecord(EntityID(.user, "admin"), of: EntityID(.role, "admin"))],
            authorizations: [],
            tokens: tokens
        )
        var settings = Gatekeeper.Settings()
        settings.isStrict = isStrict
        let gateway = ScriptedGateway(.init(notReadyReason: "no leader is known"))
        let identities = UnconfirmedIdentities(lastKnown: registry)
        let gate = Gatekeeper(settings, identities: identities, commands: gateway, logger: .silent)

        try await TestServer.run(gateway, gate: gate) { server async throws in
            let client = try await APIClient(server: server)
            defer { client.close() }
            func get(_ path: String, _ token: String?) async throws -> Reply {
                try await client.send(
                    "GET",
                    path,
                    headers: token.map { [FieldName("Authorization"): "Bearer \($0)"] } ?? [:]
                )
            }

            for path in ["/metrics", "/thalweg/v1/cluster/status", "/thalweg/v1/cluster/members"] {
                #expect(try await get(path, "thw_admin_secret").status == (isStrict ? 503 : 200), "\(path)")
                for token in [nil, "thw_admin_wrong", "thw_guest_secret"] {
                    let reply = try await get(path, token)
                    #expect(try reply.status == 503 && reply.detail().hasSuffix("no leader is known"), "\(path)")
                }
            }
            #expect(try await get("/v2/topology", "thw_admin_secret").status == 503)
        }
    }
}
