import COpenSSL
import Hashing

/// Encrypts secrets that must be read back, with OpenSSL's AES-256-GCM. A ciphertext names its key, so keys can be
/// rotated.
package struct SecretBox: Sendable {
    private static let keyBytes = 32
    private static let nameBytes = 4
    private static let nonceBytes = 12
    private static let tagBytes = 16

    /// The first key encrypts; all of them decrypt.
    private let keys: [[UInt8]]

    /// Nil unless the text has one key of 64 hexadecimal digits on each line.
    package init?(keys text: String) {
        let lines = text.split(whereSeparator: \.isWhitespace)
        keys = lines.compactMap { Self.bytes(hexadecimal: $0) }.filter { $0.count == Self.keyBytes }
        guard !keys.isEmpty, keys.count == lines.count else { return nil }
    }

    /// - Parameters:
    ///   - context: associated data. Decryption needs the same context.
    ///   - isRepeatable: whether the same secret and context give the same ciphertext. The nonce is then their
    ///     signature, under a key that is used for nothing else.
    package func seal(_ secret: [UInt8], context: [UInt8], isRepeatable: Bool = false) -> String {
        let nonceKey = Digest.signature(of: Array("nonce".utf8), key: keys[0])
        let nonce =
            isRepeatable
            ? Array(Digest.signature(of: Digest.of(context) + secret, key: nonceKey).prefix(Self.nonceBytes))
            : SecretHash.randomBytes(Self.nonceBytes)
        var tag = [UInt8](repeating: 0, count: Self.tagBytes)
        guard let body = Self.apply(secret, key: keys[0], nonce: nonce, context: context, tag: &tag, encrypts: true)
        else { preconditionFailure("Expected OpenSSL to have AES-256-GCM") }
        return Digest.hexadecimal(Self.name(of: keys[0]) + nonce + tag + body)
    }

    /// Nil if it was sealed with another key or for another context, or was changed since.
    package func open(_ sealed: String, context: [UInt8]) -> [UInt8]? {
        let tagStart = Self.nameBytes + Self.nonceBytes
        guard let bytes = Self.bytes(hexadecimal: sealed[...]), bytes.count >= tagStart + Self.tagBytes,
            let key = keys.first(where: { bytes.starts(with: Self.name(of: $0)) })
        else { return nil }
        var tag = Array(bytes[tagStart..<tagStart + Self.tagBytes])
        let (nonce, body) = (Array(bytes[Self.nameBytes..<tagStart]), Array(bytes[(tagStart + Self.tagBytes)...]))
        return Self.apply(body, key: key, nonce: nonce, context: context, tag: &tag, encrypts: false)
    }

    private static func name(of key: [UInt8]) -> [UInt8] { Array(Digest.of(key).prefix(nameBytes)) }

    private static func apply(
        _ input: [UInt8],
        key: [UInt8],
        nonce: [UInt8],
        context: [UInt8],
        tag: inout [UInt8],
        encrypts: Bool
    ) -> [UInt8]? {
        guard let cipher = EVP_CIPHER_CTX_new() else { return nil }
        defer {
            EVP_CIPHER_CTX_free(cipher)
            ERR_clear_error()
        }
        // GCM's final step writes nothing, but needs a buffer.
        var (output, rest) = ([UInt8](repeating: 0, count: input.count + 1), [UInt8](repeating: 0, count: tagBytes))
        var count: Int32 = 0
        guard EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nil, key, nonce, encrypts ? 1 : 0) == 1,
            EVP_CipherUpdate(cipher, nil, &count, context, Int32(context.count)) == 1,
            EVP_CipherUpdate(cipher, &output, &count, input, Int32(input.count)) == 1,
            encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, Int32(tagBytes), &tag) == 1,
            EVP_CipherFinal_ex(cipher, &rest, &count) == 1,
            !encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, Int32(tagBytes), &tag) == 1
        else { return nil }
        return output.dropLast()
    }

    private static func bytes(hexadecimal text: Substring) -> [UInt8]? {
        let digits = text.utf8.compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        guard digits.count == text.utf8.count, digits.count.isMultiple(of: 2) else { return nil }
        return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }
}
