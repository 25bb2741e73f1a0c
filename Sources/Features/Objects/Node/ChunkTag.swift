import Authentication
import COpenSSL

/// The GMAC of a chunk's bytes, which is many times faster to compute than its name on some processors.
///
/// Neither the key nor a tag ever leaves the process. So one nonce will do, and other bytes have the same tag with a
/// chance below 2⁻¹⁰⁰, even if somebody has chosen them.
struct ChunkTag: Equatable, Sendable {
    private static let key = SecretHash.randomBytes(16)
    private static let nonce = [UInt8](repeating: 0, count: 12)

    private var value: UInt128 = 0

    /// Nil if OpenSSL fails.
    init?(of chunk: ChunkBuffer) {
        guard let cipher = EVP_CIPHER_CTX_new() else { return nil }
        defer {
            EVP_CIPHER_CTX_free(cipher)
            ERR_clear_error()
        }
        // GCM's final step writes nothing, but needs a buffer.
        var (count, rest) = (Int32(0), [UInt8](repeating: 0, count: 16))
        let isDone = chunk.withBytes { bytes in
            let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
            return EVP_EncryptInit_ex(cipher, EVP_aes_128_gcm(), nil, Self.key, Self.nonce) == 1
                && EVP_EncryptUpdate(cipher, nil, &count, start, Int32(bytes.count)) == 1
                && EVP_EncryptFinal_ex(cipher, &rest, &count) == 1
        }
        guard isDone, EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, 16, &value) == 1 else { return nil }
    }
}
