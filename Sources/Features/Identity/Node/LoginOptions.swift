package import Authentication
import CommandLineClient
import CommandParsing
import FeatureKit
import Gateway
import Glibc
import Identity
package import Node
package import System

/// Whether clients have to log in, and how. All nodes of a cluster are given the same.
package struct LoginOptions: ParsableArguments {
    private static let setupTokenFile = "setup-token"

    @Flag(
        help: .setting(
            "Require a login, check permissions and keep an audit log: see docs/guides/security.md.",
            .agreed,
            traits: [.notInherited]
        )
    )
    package var auth = false

    @Flag(
        help: .setting(
            "Isolate tenants: users see only the tenants that they are members of.",
            .agreed,
            traits: [.inherited]
        )
    )
    package var multiTenancy = false

    @Flag(
        help: .setting(
            "Reject all requests while this node is partitioned from the majority and could miss a revocation.",
            .agreedInSite,
            traits: [.inherited]
        )
    )
    var authStrict = false

    @Option(
        help: .setting(
            "The limit on requests per second from one user to this node.",
            valueName: "count",
            traits: [.inherited]
        )
    )
    var userRateLimit: Int64?

    @Option(
        help: .setting(
            "Also accept tokens of this OpenID Connect issuer.",
            valueName: "url",
            .agreedInSite,
            traits: [.leadsFamily, .familyNamesService]
        )
    )
    var oidcIssuer: String?

    @Option(help: .setting("The audience that those tokens must name.", valueName: "name", .agreedInSite))
    var oidcAudience: String?

    @Option(
        help: .setting(
            "The issuer's key set (JWKS). Default: found by OIDC discovery.",
            valueName: "url-or-file",
            traits: [.urlOrFile]
        ),
        completion: .file()
    )
    var oidcKeys: String?

    @Option(
        help: .setting(
            "Authorities of the issuer's certificate (PEM), to trust beside the system's.",
            valueName: "file",
            .file
        ),
        completion: .file()
    )
    var oidcCaFile: String?

    @Option(help: .setting("The claim that names the user.", valueName: "claim", .agreedInSite))
    var oidcUsernameClaim = "sub"

    @Option(help: .setting("The claim that identifies a client rather than a user.", valueName: "claim", .agreedInSite))
    var oidcClientIdClaim: String?

    @Option(help: .setting("The claim that lists the groups.", valueName: "claim", .agreedInSite))
    var oidcGroupsClaim: String?

    @Option(
        help: .setting(
            "Offer single sign-on in the console, as this client of the issuer.",
            valueName: "id",
            .agreedInSite
        )
    )
    var oidcClientId: String?

    @Option(
        help: .setting("A file with that client's secret. Default: a public client.", valueName: "file", .secretFile),
        completion: .file()
    )
    var oidcClientSecretFile: String?

    package var secretFile: String? { oidcClientSecretFile }

    @Option(help: .setting("The scopes that single sign-on asks for, separated by commas.", valueName: "scopes"))
    var oidcScopes = "openid,profile,email"

    package init() {}

    package func validate() throws {
        guard auth || !multiTenancy && !authStrict && oidcIssuer == nil else {
            throw ValidationError("--multi-tenancy, --auth-strict and --oidc-issuer require --auth.")
        }
        if let userRateLimit, !auth || userRateLimit < 1 {
            throw ValidationError("--user-rate-limit requires --auth, and must be at least 1.")
        }
        guard oidcClientId != nil || oidcClientSecretFile == nil else {
            throw ValidationError("--oidc-client-secret-file requires --oidc-client-id.")
        }
        guard let oidcIssuer, oidcAudience != nil || oidcClientId != nil else {
            let given = [oidcIssuer, oidcAudience, oidcKeys, oidcClientIdClaim, oidcGroupsClaim, oidcClientId]
            guard given.allSatisfy({ $0 == nil }), oidcCaFile == nil else {
                throw ValidationError(
                    "OpenID Connect requires both --oidc-issuer and --oidc-audience, "
                        + "or --oidc-issuer and --oidc-client-id for single sign-on."
                )
            }
            return
        }
        guard oidcClientId == nil || IdentityProvider.isSafe(url: oidcIssuer) else {
            throw ValidationError("Single sign-on requires an HTTPS address as --oidc-issuer.")
        }
        _ = try clientSecret()
        if let oidcCaFile, access(oidcCaFile, R_OK) != 0 {
            throw ValidationError("Cannot read --oidc-ca-file '\(oidcCaFile)'. Name a PEM file.")
        }
        let place = oidcKeys ?? oidcIssuer
        guard IdentityProvider.isSafe(url: place) || oidcKeys != nil && access(place, R_OK) == 0 else {
            throw ValidationError(
                "Cannot get the issuer's keys from '\(place)'. Use an HTTPS address or a readable file."
            )
        }
    }

    /// Nil without `--auth`.
    ///
    /// - Parameter isLocal: whether only users of this machine can reach the server.
    package func gate(of node: ThalwegNode, isLocal: Bool, directory: Directory?, _ logger: Logger) throws
        -> Gatekeeper?
    {
        let identities = node.services.required((any IdentityGateway).self)
        guard auth else {
            if identities.lastKnown.isSetUp {
                logger.warning("this server has accounts, but was started without --auth: they count for nothing")
            }
            return nil
        }
        var settings = Gatekeeper.Settings()
        (settings.hasTenants, settings.isStrict, settings.userRate) = (multiTenancy, authStrict, userRateLimit)
        let token = SecretHash.randomText(bytes: 32)
        (settings.setupToken, settings.trustsOwners) = (token, isLocal)
        settings.provider = provider(for: oidcAudience).map { IdentityProvider($0, logger: logger) }
        settings.signOn = try signOn(logger)
        settings.directory = directory.map { DirectoryLogin($0, logger: logger) }
        settings.featureLevel = { [status = node.status] in await status.clusterStatus().featureLevel }
        let gate = Gatekeeper(settings, identities: identities, commands: node.commands, logger: logger)
        let path = "\(node.folder.path)/\(Self.setupTokenFile)"
        unlink(path)
        guard !identities.lastKnown.isSetUp else { return gate }
        try node.folder.keep(secret: token, as: Self.setupTokenFile)
        let command = "thalweg admin init NAME" + (isLocal ? "" : " --setup-token-file \(path)")
        logger.notice("no administrator exists; create one", metadata: ["command": "\(command)"])
        return gate
    }

    /// Asks the identity provider for its keys. Nil if that works, or if there is none.
    package func tryProvider() async -> (text: String, isRefusal: Bool)? {
        guard let settings = provider(for: oidcAudience ?? oidcClientId) else { return nil }
        let silent = Logger(level: .critical) { _ in }
        return await IdentityProvider(settings, logger: silent).trial(needsDiscovery: oidcClientId != nil)
    }

    private func signOn(_ logger: Logger) throws -> SingleSignOn? {
        guard let oidcClientId, var settings = provider(for: oidcClientId) else { return nil }
        // Whoever logs in with a browser is a user.
        settings.clientIDClaim = nil
        let further = oidcScopes.split { $0 == "," || $0 == " " }.map(String.init).filter { $0 != "openid" }
        let scopes = (["openid"] + further).joined(separator: " ")
        let client = SingleSignOn.Client(id: oidcClientId, secret: try clientSecret(), scopes: scopes)
        return SingleSignOn(client, settings, logger: logger)
    }

    private func clientSecret() throws -> String? {
        try oidcClientSecretFile.map { try Self.line(in: $0, "the client's secret") }
    }

    static func line(in path: String, _ subject: String) throws -> String {
        let bytes = (try? FileContents.read(path, limit: 4_096)) ?? []
        let lines = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline)
        guard lines.count == 1 else {
            throw ValidationError("Cannot read \(subject) from '\(path)'. Use a readable file of one line.")
        }
        return String(lines[0])
    }

    private func provider(for audience: String?) -> IdentityProvider.Settings? {
        guard let oidcIssuer, let audience else { return nil }
        var settings = IdentityProvider.Settings(issuer: oidcIssuer, audience: audience)
        (settings.keys, settings.usernameClaim) = (oidcKeys, oidcUsernameClaim)
        (settings.clientIDClaim, settings.groupsClaim) = (oidcClientIdClaim, oidcGroupsClaim)
        settings.authorityFile = oidcCaFile
        return settings
    }
}
