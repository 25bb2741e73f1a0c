import COpenSSL
import Foundation
import JSON

/// A public key of an identity provider (RFC 7517). OpenSSL checks the signatures.
struct SigningKey: Hashable, Sendable {
    let id: String?
    /// The key decides what it is used with, never the token: `none` and the HMACs are in no key's list.
    let algorithms: [String]
    /// As a SubjectPublicKeyInfo in DER.
    private let encoded: [UInt8]
    /// Bytes of a coordinate; nil for RSA.
    private let pointBytes: Int?

    private static let keyLimit = 64
    private static let rsa: [UInt8] = [0x06, 0x09, 0x2A, 0x86, 0x48, 0x86, 0xF7, 0x0D, 0x01, 0x01, 0x01, 0x05, 0x00]
    private static let ellipticCurve: [UInt8] = [0x06, 0x07, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x02, 0x01]
    private static let curves: [String: (algorithm: String, bytes: Int, name: [UInt8])] = [
        "P-256": ("ES256", 32, [0x06, 0x08, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07]),
        "P-384": ("ES384", 48, [0x06, 0x05, 0x2B, 0x81, 0x04, 0x00, 0x22]),
    ]

    /// The keys of a set that can be used; all others are passed over.
    static func all(in document: [UInt8]) -> [SigningKey] {
        let keys = (try? JSONParser.parse(document))?.objectValue?["keys"]?.arrayValue ?? []
        return keys.prefix(keyLimit).compactMap { $0.objectValue.flatMap { SigningKey($0) } }
    }

    private init?(_ key: JSONObject) {
        func text(_ name: String) -> String? { key[name]?.stringValue }
        func bytes(_ name: String) -> [UInt8]? { text(name).flatMap { Base64URL.decode($0[...]) } }
        guard text("use") ?? "sig" == "sig" else { return nil }
        let (possible, kind, content): ([String], [UInt8], [UInt8])
        if text("kty") == "RSA", let modulus = bytes("n"), let exponent = bytes("e"),
            (256...1_024).contains(modulus.drop { $0 == 0 }.count), exponent.count <= 8
        {
            (possible, kind) = (["RS256", "RS384", "RS512"], Self.rsa)
            content = Self.element(0x30, Self.integer(modulus[...]) + Self.integer(exponent[...]))
            pointBytes = nil
        } else if text("kty") == "EC", let curve = text("crv").flatMap({ Self.curves[$0] }), let x = bytes("x"),
            let y = bytes("y"), x.count == curve.bytes, y.count == curve.bytes
        {
            (possible, kind) = ([curve.algorithm], Self.ellipticCurve + curve.name)
            content = [4] + x + y
            pointBytes = curve.bytes
        } else {
            return nil
        }
        id = text("kid")
        algorithms = possible.filter { text("alg") ?? $0 == $0 }
        encoded = Self.element(0x30, Self.element(0x30, kind) + Self.element(0x03, [0] + content))
    }

    func verifies(_ signature: [UInt8], of message: [UInt8], algorithm: String) -> Bool {
        guard algorithms.contains(algorithm) else { return false }
        var signature = signature
        if let pointBytes {
            guard signature.count == 2 * pointBytes else { return false }
            let (first, second) = (signature[..<pointBytes], signature[pointBytes...])
            signature = Self.element(0x30, Self.integer(first) + Self.integer(second))
        }
        let key = encoded.withUnsafeBufferPointer { buffer in
            var start = buffer.baseAddress
            return d2i_PUBKEY(nil, &start, buffer.count)
        }
        let context = EVP_MD_CTX_new()
        defer {
            EVP_MD_CTX_free(context)
            EVP_PKEY_free(key)
            ERR_clear_error()
        }
        guard key != nil, context != nil, let digest = EVP_get_digestbyname("SHA\(algorithm.suffix(3))") else {
            return false
        }
        return EVP_DigestVerifyInit(context, nil, digest, nil, key) == 1
            && EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
    }

    /// One element in DER, of less than 64 KiB.
    private static func element(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] {
        let (high, low) = (UInt8(content.count >> 8), UInt8(content.count & 255))
        let length: [UInt8] = high > 0 ? [0x82, high, low] : low > 127 ? [0x81, low] : [low]
        return [tag] + length + content
    }

    private static func integer(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
        let digits = Array(bytes.drop { $0 == 0 })
        return element(0x02, (digits.first ?? 128) > 127 ? [0] + digits : digits)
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
