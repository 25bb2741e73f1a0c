import Foundation
import JSON
import JWTKit

/// A public key of an identity provider (RFC 7517), for one algorithm. The key decides what it is used with, never the
/// token: `none` and the HMACs are in no key's list.
struct SigningKey: Hashable, Sendable {
    let id: String?
    /// The key as JWTKit reads it, with its algorithm and its public members alone.
    private let document: String

    private static let keyLimit = 64
    /// In base 64: moduli of up to 8,192 bits and exponents of up to 64, which bounds the time of a check.
    private static let memberLimits = [("n", 1_368), ("e", 11), ("crv", 16), ("x", 88), ("y", 88)]

    /// The keys of a set that are meant for signatures; all others are passed over.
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

    private init?(_ key: JSONObject, algorithm: String) {
        var writer = JSONWriter()
        writer.beginObject()
        var members = [("kid", "key"), ("alg", algorithm), ("kty", key["kty"]?.stringValue ?? "")]
        for (name, limit) in Self.memberLimits {
            guard let text = key[name]?.stringValue else { continue }
            guard (1...limit).contains(text.utf8.count) else { return nil }
            members.append((name, text))
        }
        for (name, text) in members {
            writer.key(name)
            writer.string(text)
        }
        writer.endObject()
        id = key["kid"]?.stringValue
        document = String(decoding: writer.bytes, as: UTF8.self)
    }

    /// - Returns: nil if it is no valid key, or an RSA key of fewer than 2,048 bits.
    func verifier() async -> Verifier? {
        let algorithm = try? await JWTKeyCollection().add(jwk: JWK(json: document)).getKey()
        return algorithm.map { Verifier(key: self, algorithm: $0) }
    }

    /// Checks signatures with one key.
    struct Verifier: Sendable {
        let key: SigningKey
        fileprivate let algorithm: any JWTAlgorithm

        func verifies(_ signature: [UInt8], of message: [UInt8], algorithm name: String) -> Bool {
            algorithm.name == name && (try? algorithm.verify(signature, signs: message)) == true
        }
    }
}

/// Base 64 with the alphabet for URLs, without padding (RFC 7515, section 2).
enum Base64URL {
    static func decode(_ text: Substring) -> [UInt8]? {
        guard !text.contains(where: { "+/=".contains($0) }) else { return nil }
        let standard = String(text.map { $0 == "-" ? "+" : $0 == "_" ? "/" : $0 })
        let padding = String(repeating: "=", count: (4 - text.utf8.count % 4) % 4)
        return Data(base64Encoded: standard + padding).map { Array($0) }
    }
}
