import COpenSSL

/// AES-256-GCM, by OpenSSL. A key and a nonce must never be used together for two different texts.
package enum Cipher {
    package static let nonceBytes = 12
    package static let tagBytes = 16
    private static let keyBytes = 32

    /// The keys of a key file. Nil unless the text has one key of 64 hexadecimal digits on each line.
    package static func keys(in text: String) -> [[UInt8]]? {
        let lines = text.split(whereSeparator: \.isWhitespace)
        let keys = lines.compactMap(bytes(hexadecimal:)).filter { $0.count == keyBytes }
        return keys.isEmpty || keys.count != lines.count ? nil : keys
    }

    /// Nil for other text.
    package static func bytes(hexadecimal text: Substring) -> [UInt8]? {
        let digits = text.utf8.compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        guard digits.count == text.utf8.count, digits.count.isMultiple(of: 2) else { return nil }
        return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
    }

    /// - Parameter context: associated data. Decryption needs the same context.
    package static func encrypt(_ text: [UInt8], key: [UInt8], nonce: [UInt8], context: [UInt8])
        -> (body: [UInt8], tag: [UInt8])
    {
        var tag = [UInt8](repeating: 0, count: tagBytes)
        guard let body = apply(text[...], key: key, nonce: nonce, context: context, tag: &tag, encrypts: true) else {
            preconditionFailure("Expected OpenSSL to have AES-256-GCM")
        }
        return (body, tag)
    }

    /// Nil if it was encrypted with another key or for another context, or was changed since.
    package static func decrypt(_ body: ArraySlice<UInt8>, tag: [UInt8], key: [UInt8], nonce: [UInt8], context: [UInt8])
        -> [UInt8]?
    {
        var tag = tag
        return apply(body, key: key, nonce: nonce, context: context, tag: &tag, encrypts: false)
    }

    private static func apply(
        _ input: ArraySlice<UInt8>,
        key: [UInt8],
        nonce: [UInt8],
        context: [UInt8],
        tag: inout [UInt8],
        encrypts: Bool
    ) -> [UInt8]? {
        guard key.count == keyBytes, nonce.count == nonceBytes, tag.count == tagBytes, let cipher = EVP_CIPHER_CTX_new()
        else { return nil }
        defer {
            EVP_CIPHER_CTX_free(cipher)
            ERR_clear_error()
        }
        var count: Int32 = 0
        guard EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nil, key, nonce, encrypts ? 1 : 0) == 1,
            EVP_CipherUpdate(cipher, nil, &count, context, Int32(context.count)) == 1
        else { return nil }
        let output = [UInt8](unsafeUninitializedCapacity: input.count) { room, filled in
            let result = input.withUnsafeBufferPointer {
                $0.isEmpty ? 0 : EVP_CipherUpdate(cipher, room.baseAddress, &count, $0.baseAddress, Int32($0.count))
            }
            filled = result == 1 ? Int(count) : 0
        }
        // GCM's final step writes nothing, but needs a buffer.
        var rest = [UInt8](repeating: 0, count: tagBytes)
        guard output.count == input.count,
            encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, Int32(tagBytes), &tag) == 1,
            EVP_CipherFinal_ex(cipher, &rest, &count) == 1,
            !encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, Int32(tagBytes), &tag) == 1
        else { return nil }
        return output
    }
}
