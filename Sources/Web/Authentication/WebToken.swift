import Encodings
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
    package private(set) var groups: [String] = []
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
            throw .invalid("it names neither a client nor a user")
        }
        self.digest = digest
        self.name = name
        self.isClient = client != nil
        self.claims = claims
        self.begin = time("nbf") ?? 0
        self.end = end
        self.groups = values(settings.groupsClaim)
    }

    /// - Parameter now: in seconds since 1970.
    package func isValid(at now: Double) -> Bool { begin - Self.skew <= now && now < end + Self.skew }

    /// Whether a claim is this value, or a list with it.
    package func has(_ claim: String, _ value: String) -> Bool {
        Self.values(claim, in: claims).contains { $0.utf8.elementsEqual(value.utf8) }
    }

    /// - Parameter name: of a claim, or a path like `realm_access.roles`, which may begin with `$.`.
    private static func values(_ name: String, in claims: JSONValue) -> [String] {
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
package enum ProviderFailure: Error, Equatable {
    case invalid(String)
    /// The provider's keys could not be fetched, or the node is too busy.
    case unavailable
}
