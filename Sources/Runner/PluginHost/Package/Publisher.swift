import Basics
import COpenSSL
import JobSchema

/// Somebody whose Ed25519 signature a node accepts. It covers `plugin.json`, which lists the hashes of all other files.
package struct Publisher: Sendable {
    package let name: String
    private let keyPEM: String

    package init(name: String, keyPEM: String) throws {
        try Self.withKey(keyPEM, isPrivate: false) { _, _ in }
        (self.name, self.keyPEM) = (name, keyPEM)
    }

    /// - Parameter body: gets the key and a context for one operation.
    private static func withKey<Value>(
        _ pem: String,
        isPrivate: Bool,
        _ body: (OpaquePointer, OpaquePointer?) -> Value
    ) throws -> Value {
        let key: OpaquePointer? = pem.withCString { text in
            let reader = copenssl_reader(text, Int32(clamping: pem.utf8.count))
            defer { BIO_free(reader) }
            // The callback keeps OpenSSL from asking for a password at the terminal.
            return isPrivate
                ? PEM_read_bio_PrivateKey(reader, nil, { _, _, _, _ in 0 }, nil)
                : PEM_read_bio_PUBKEY(reader, nil, nil, nil)
        }
        let context = EVP_MD_CTX_new()
        defer {
            EVP_MD_CTX_free(context)
            EVP_PKEY_free(key)
            ERR_clear_error()
        }
        guard let key, EVP_PKEY_is_a(key, "ED25519") == 1 else {
            throw PluginError(
                isPrivate
                    ? "The key is not an unencrypted Ed25519 key. Make one with: openssl genpkey -algorithm ed25519"
                    : "The key is not a public Ed25519 key. Get it with: openssl pkey -pubout -in PRIVATE_KEY"
            )
        }
        return body(key, context)
    }

    /// The content of `plugin.sig`.
    static func signature(of bytes: [UInt8], keyPEM: String) throws -> [UInt8] {
        var (signature, count) = ([UInt8](repeating: 0, count: 64), 64)
        let isSigned = try withKey(keyPEM, isPrivate: true) { key, context in
            EVP_DigestSignInit(context, nil, nil, nil, key) == 1
                && EVP_DigestSign(context, &signature, &count, bytes, bytes.count) == 1
        }
        guard isSigned else { throw PluginError("OpenSSL cannot sign with this key") }
        return Array(Base64.encode(signature).utf8) + [10]
    }

    fileprivate func hasSigned(_ bytes: [UInt8], _ signature: [UInt8]) throws -> Bool {
        try Self.withKey(keyPEM, isPrivate: false) { key, context in
            EVP_DigestVerifyInit(context, nil, nil, nil, key) == 1
                && EVP_DigestVerify(context, signature, signature.count, bytes, bytes.count) == 1
        }
    }
}

extension PluginPackage {
    /// The name of the one who has signed it. Nil if there are no publishers, so that no signature is needed.
    package func publisher(among publishers: [Publisher]) throws -> String? {
        guard !publishers.isEmpty else { return nil }
        guard let text = files[Self.signatureName], manifest.files != nil else {
            throw PluginError("The plug-in is not signed, and this node requires that. Get a signed package")
        }
        // Tools break the signature into lines.
        let digits = text.filter { Base64.alphabet.contains($0) || $0 == UInt8(ascii: "=") }
        let signature = Base64.decode(padded: String(decoding: digits, as: UTF8.self)) ?? []
        let bytes = files[PluginManifest.fileName] ?? []
        guard let publisher = try publishers.first(where: { try $0.hasSigned(bytes, signature) }) else {
            throw PluginError(
                "The signature is not that of a trusted publisher, or the plug-in was altered after signing. "
                    + "Get the original package, or add its publisher with --plugin-publisher"
            )
        }
        return publisher.name
    }
}
