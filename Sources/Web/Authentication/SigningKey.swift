import Basics
import JSON

/// A public key of an identity provider (RFC 7517), for one algorithm. The key decides what it is used with, never the
/// token: `none` and the HMACs are in no key's list.
struct SigningKey: Hashable, Sendable {
    let id: String?
    let algorithm: String
    private let key: PublicKey

    private static let keyLimit = 64

    /// The signature keys of a key set. Other keys are skipped.
    static func all(in document: [UInt8]) -> [SigningKey] {
        let keys = (try? JSONParser.parse(document))?.objectValue?["keys"]?.arrayValue ?? []
        return keys.prefix(keyLimit).compactMap(\.objectValue).flatMap { key in
            algorithms(of: key).compactMap { SigningKey(key, algorithm: $0) }
        }
    }

    private static func algorithms(of key: JSONObject) -> [String] {
        guard key["use"]?.stringValue ?? "sig" == "sig" else { return [] }
        let possible: [String] =
            switch (key["kty"]?.stringValue, key["crv"]?.stringValue) {
            case ("RSA", _): ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"]
            case ("EC", "P-256"): ["ES256"]
            case ("EC", "P-384"): ["ES384"]
            case ("EC", "P-521"): ["ES512"]
            case ("OKP", "Ed25519"): ["EdDSA"]
            default: []
            }
        return possible.filter { key["alg"]?.stringValue ?? $0 == $0 }
    }

    /// Fails for an invalid key, and for an RSA key of fewer than 2,048 bits.
    private init?(_ members: JSONObject, algorithm: String) {
        func bytes(_ name: String) -> [UInt8] {
            // Some providers pad these values or use the standard alphabet, although RFC 7518 allows neither.
            Base64.decode(String((members[name]?.stringValue ?? "").prefix { $0 != "=" })) ?? []
        }
        let key: PublicKey? =
            switch algorithm {
            case "ES256": PublicKey(curve: .p256, x: bytes("x"), y: bytes("y"))
            case "ES384": PublicKey(curve: .p384, x: bytes("x"), y: bytes("y"))
            case "ES512": PublicKey(curve: .p521, x: bytes("x"), y: bytes("y"))
            case "EdDSA": PublicKey(ed25519: bytes("x"))
            default: PublicKey(modulus: bytes("n"), exponent: bytes("e"))
            }
        guard let key else { return nil }
        self.id = members["kid"]?.stringValue
        self.algorithm = algorithm
        self.key = key
    }

    func verifies(_ signature: [UInt8], of message: [UInt8], algorithm name: String) -> Bool {
        guard name == algorithm else { return false }
        let digest = algorithm == "EdDSA" ? nil : "SHA\(algorithm.suffix(3))"
        return key.verifies(signature, of: message, digest: digest, usesPSS: algorithm.hasPrefix("PS"))
    }
}
