import Basics
package import JSON

/// A JSON Web Token in its compact form (RFC 7519), parsed but not yet verified.
struct WebToken: Sendable {
    private static let byteLimit = 16 << 10

    let algorithm: String
    let keyID: String?
    let claims: JSONValue
    private let signed: [UInt8]
    private let signature: [UInt8]

    init?(_ text: String) {
        guard text.utf8.count <= Self.byteLimit else { return nil }
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        func object(_ part: Substring) -> JSONObject? {
            Base64.decode(url: part).flatMap { try? JSONParser.parse($0, limits: JSONLimits(depth: 16)) }?.objectValue
        }
        // No extension is understood, so none may be critical.
        guard parts.count == 3, let header = object(parts[0]), header["crit"] == nil, let claims = object(parts[1]),
            let algorithm = header["alg"]?.stringValue, let signature = Base64.decode(url: parts[2])
        else { return nil }
        self.algorithm = algorithm
        self.keyID = header["kid"]?.stringValue
        self.claims = .object(claims)
        self.signed = Array("\(parts[0]).\(parts[1])".utf8)
        self.signature = signature
    }

    func isSigned(by keys: [SigningKey]) -> Bool {
        keys.contains { mayBeSigned(by: $0) && $0.verifies(signature, of: signed, algorithm: algorithm) }
    }

    func mayBeSigned(by key: SigningKey) -> Bool { keyID == nil || key.id == keyID }
}

/// The claims of an identity provider's token.
package struct ProviderClaims: Sendable {
    /// By how many seconds the provider's clock may differ from this node's.
    private static let skew = 60.0

    /// The same for the same token.
    package let digest: String
    /// Of the client or the user.
    package let name: String
    package let isClient: Bool
    /// Who vouches for a user; it precedes their name in the audit log.
    package internal(set) var realm = "oidc"
    /// Outlasts a rename, and is never another person's. Nil for a client, or if the claims have none.
    package internal(set) var stableID: String?
    /// Whether the name is the same in any case, as those of a directory and mail addresses are.
    package internal(set) var ignoresCase = false
    /// When the claims were made, in milliseconds since 1970; 0 if that is not known.
    package internal(set) var seenAt: Int64 = 0
    package private(set) var groups: [String] = []
    /// Whether the provider says that it has left the groups out, as Entra ID does when there are too many.
    package private(set) var omitsGroups = false
    /// Whether `groups` should have come from what is left out.
    package private(set) var lacksGroups = false
    private let isEmailUnverified: Bool
    package let claims: JSONValue
    /// In seconds since 1970.
    private let begin: Double
    private let end: Double

    /// - Throws: what is wrong with the claims.
    init(_ token: WebToken, digest: String, _ settings: IdentityProvider.Settings) throws(ProviderFailure) {
        try self.init(claims: token.claims, digest: digest, settings)
    }

    /// For claims whose origin has been verified.
    package init(claims: JSONValue, digest: String, _ settings: IdentityProvider.Settings) throws(ProviderFailure) {
        func values(_ name: String?) -> [String] { name.map { Self.values($0, in: claims) } ?? [] }
        func time(_ name: String) -> Double? { claims.objectValue?[name]?.numberValue.flatMap { Double($0.text) } }
        guard claims.objectValue?["iss"]?.stringValue == settings.issuer else {
            throw .invalid("it is from another issuer")
        }
        guard values("aud").contains(settings.audience) else { throw .invalid("it is for another audience") }
        guard let end = time("exp") else { throw .invalid("it has no expiry") }
        let client = values(settings.clientIDClaim).first
        guard let name = client ?? values(settings.usernameClaim).first, (1...256).contains(name.utf8.count) else {
            let who = values("sub").first.map { " for '\($0.prefix(256))'" } ?? ""
            let advice = "Check --oidc-username-claim and --oidc-scopes"
            throw .invalid("the claim '\(settings.usernameClaim)' is missing\(who), or too long. \(advice)")
        }
        let isEmailUnverified = values("email_verified").first?.lowercased() == "false"
        let isEmail = values("email").first?.lowercased() == name.lowercased() && settings.usernameClaim != "sub"
        if isEmailUnverified, isEmail, client == nil {
            throw .invalid("the address '\(name)' is not verified. Verify it at the identity provider")
        }
        self.isEmailUnverified = isEmailUnverified
        self.digest = digest
        self.name = name
        self.isClient = client != nil
        self.claims = claims
        self.begin = time("nbf") ?? 0
        self.end = end
        self.groups = values(settings.groupsClaim)
        self.omitsGroups =
            values("groups").isEmpty && (!values("_claim_names.groups").isEmpty || values("hasgroups") == ["true"])
        self.lacksGroups = omitsGroups && ["groups", "$.groups"].contains(settings.groupsClaim)
        self.ignoresCase = ["email", "upn"].contains(settings.usernameClaim)
        self.seenAt = Int64(min(max(time("iat") ?? begin, 0), 1e12) * 1_000)
        if !isClient, let subject = values("sub").first, (1...256).contains(subject.utf8.count) {
            self.stableID = "oidc:\(settings.issuer) \(subject)"
        }
    }

    package var isOfDirectory: Bool { realm == DirectoryLogin.realm }
    package var displayName: String? { claims.objectValue?["name"]?.stringValue }
    /// Nil unless it is the person's own, as far as the provider knows.
    package var email: String? { isEmailUnverified ? nil : claims.objectValue?["email"]?.stringValue }

    /// - Parameter now: in seconds since 1970.
    package func isValid(at now: Double) -> Bool { begin - Self.skew <= now && now < end + Self.skew }

    /// Whether a claim is this value, or a list with it. A directory's values are compared as it compares them.
    package func has(_ claim: String, _ value: String) -> Bool {
        let known = Self.values(claim, in: claims)
        let name = claim.dropFirst(claim.hasPrefix("$.") ? 2 : 0)
        if name == "email", isEmailUnverified { return false }
        guard isOfDirectory else { return known.contains { $0.utf8.elementsEqual(value.utf8) } }
        if name == "memberOf" { return known.lazy.map(DistinguishedName.init).contains(DistinguishedName(value)) }
        return known.lazy.map { $0.lowercased() }.contains(value.lowercased())
    }

    /// - Parameter name: of a claim, or a path like `realm_access.roles`, which may begin with `$.`.
    static func values(_ name: String, in claims: JSONValue) -> [String] {
        var found = claims.objectValue?[name]
        if found == nil {
            found = claims
            for step in name.dropFirst(name.hasPrefix("$.") ? 2 : 0).split(separator: ".") {
                found = found?.objectValue?[String(step)]
            }
        }
        return (found?.arrayValue ?? found.map { [$0] } ?? []).compactMap {
            $0.stringValue ?? $0.numberValue?.text ?? $0.boolValue.map { "\($0)" }
        }
    }
}

/// Why a provider's token was not accepted.
package enum ProviderFailure: Error, Equatable, CustomStringConvertible {
    case invalid(String)
    /// The provider's keys could not be fetched, or the node is too busy.
    case unavailable

    package var description: String {
        if case .invalid(let reason) = self { reason } else { "the provider's keys are not available" }
    }
}
