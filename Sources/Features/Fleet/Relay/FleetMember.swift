import JSON
import OutboundHTTP
import System

/// Why something about the fleet was not done, in words for the operator.
package enum FleetFailure: Error, Hashable {
    case invalid(String)
    case notAllowed(String)
    case unknown(String)
    /// The other cluster did not respond, or its response was invalid.
    case unreachable(String)
}

/// Another cluster, and how to reach it.
package struct FleetMember: Sendable {
    package let name: String
    package let colour: ClusterColour?
    /// Of its nodes.
    package let addresses: [Origin]
    /// Nil for a cluster without login. It leaves this node only for these addresses.
    let token: String?
    /// As PEM; nil trusts what the system trusts.
    private let authority: String?

    var security: ClientSecurity { ClientSecurity(trustsSystem: authority == nil, authorities: authority) }

    /// - Throws: `FleetFailure.invalid`.
    package init(name: String, colour: String?, addresses: [String], token: String?, authority: String?) throws {
        func require(_ holds: Bool, _ expected: String) throws {
            if !holds { throw FleetFailure.invalid("This must be \(expected)") }
        }
        self.name = name
        self.colour = colour.flatMap(ClusterColour.init)
        self.addresses = addresses.compactMap(Origin.init)
        self.token = token
        self.authority = authority
        try require(
            name.utf8.count <= 40 && name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]*/) != nil,
            "a name of 1 to 40 letters, digits, dots, dashes and underscores"
        )
        let colours = ClusterColour.allCases.map(\.rawValue).joined(separator: ", ")
        try require(colour == nil || self.colour != nil, "one of the colours \(colours)")
        try require(
            (1...9).contains(addresses.count) && self.addresses.count == addresses.count,
            "1 to 9 addresses like https://thalweg.example.com:8080, without a path"
        )
        try require(
            token.map { (1...8_192).contains($0.utf8.count) && $0.utf8.allSatisfy { (33...126).contains($0) } } ?? true,
            "a token as 'thalweg tokens create' prints it"
        )
        try require(
            authority.map { $0.utf8.count <= 16_384 && (try? PEMText($0.utf8, named: "").checkCertificates()) != nil }
                ?? true,
            "the certificate of an authority as PEM, of at most 16 KiB"
        )
    }

    init(stored: JSONValue) throws {
        let object = stored.objectValue
        try self.init(
            name: object?["name"]?.stringValue ?? "",
            colour: object?["colour"]?.stringValue,
            addresses: object?["addresses"]?.arrayValue?.compactMap(\.stringValue) ?? [],
            token: object?["token"]?.stringValue,
            authority: object?["authority"]?.stringValue
        )
    }

    /// With the token: for the node's own file alone.
    var stored: JSONValue {
        JSONValue(members: [
            "name": .string(name), "colour": colour.map { .string($0.rawValue) } ?? .null,
            "addresses": .array(addresses.map { .string($0.description) }),
            "token": token.map(JSONValue.string) ?? .null, "authority": authority.map(JSONValue.string) ?? .null,
        ])
    }
}
