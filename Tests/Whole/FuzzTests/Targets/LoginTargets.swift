import Basics
import Foundation
import Identity
import Records
import StateMachine

@testable import Authentication

extension FuzzTarget {
    static let loginTargets = [identityChanges, providerTokens]

    private static let identityChanges = FuzzTarget(
        name: "identity-changes",
        what: "changes of users and rights, with the rights of who asks",
        bytesLimit: 1_024,
        seeds: {
            let ada = EntityID(.user, "ada")
            let changes: [ChangeIdentity] = [
                .create(EntityRecord(ada)), .assign(MemberRecord(ada, of: ReadyRoles.admin)), .revoke(tokenID: "a"),
                .grant(AuthorizationRecord(ada, "USER", "*", ["READ"])),
                .setQuota(tenantID: "a", TenantQuota(requestsPerSecond: 1, storedBytes: 2)),
                .issue(TokenRecord("a", of: "ada", secretHash: [1], at: 2), passwordHash: [3]),
            ]
            return changes.map { change in
                var writer = ByteWriter()
                Command(change, by: Requester(Access(subject: "a", grants: [.work: ["b"]]))).write(to: &writer)
                return writer.bytes
            }
        },
        run: { input in
            var (reader, writer) = (ByteReader(input), ByteWriter())
            guard let command = try? identityCatalogue.command(from: &reader) else { return nil }
            command.write(to: &writer)
            reader = ByteReader(writer.bytes)
            let again = try? identityCatalogue.command(from: &reader)
            return again == command ? nil : "another command after writing it again"
        }
    )

    private static let identityCatalogue = Catalogue([.identity])

    /// The input is a key set, a header, claims and a signature, one a line. None of the seeds has a private key.
    private static let providerTokens = FuzzTarget(
        name: "provider-tokens",
        what: "key sets and tokens of an identity provider",
        bytesLimit: 2_048,
        seeds: {
            let (point, modulus) = (String(repeating: "A", count: 43), String(repeating: "x", count: 343))
            let keys = [
                ("ES256", #"{"kty":"EC","crv":"P-256","x":"\#(point)","y":"\#(point)"}"#),
                ("RS256", #"{"kty":"RSA","n":"\#(modulus)","e":"AQAB"}"#),
            ]
            return keys.map { algorithm, key in
                let claims = #"{"iss":"i","aud":["a"],"sub":"s","exp":1e9,"r":{"g":["x",1]}}"#
                let lines = [#"{"keys":[\#(key)]}"#, #"{"alg":"\#(algorithm)"}"#, claims, String(modulus.prefix(64))]
                return Array(lines.joined(separator: "\n").utf8)
            }
        },
        run: { input in
            let lines = input.split(separator: UInt8(ascii: "\n"))
            let parts = lines.dropFirst().map { line in
                String(
                    Data(line).base64EncodedString().map { $0 == "+" ? "-" : $0 == "/" ? "_" : $0 }.filter { $0 != "=" }
                )
            }
            _ = WebToken(String(decoding: input, as: UTF8.self))
            guard let token = WebToken(parts.joined(separator: ".")) else { return nil }
            var settings = IdentityProvider.Settings(issuer: "i", audience: "a")
            settings.groupsClaim = "$.r.g"
            _ = try? ProviderClaims(token, digest: "", settings).isValid(at: 0)
            let keys = SigningKey.all(in: Array(lines[0]))
            return token.isSigned(by: keys) ? "a signature that nobody made" : nil
        }
    )
}
