import COpenSSL

extension Digest {
    /// HMAC with SHA-256.
    package static func signature(of bytes: [UInt8], key: [UInt8]) -> [UInt8] {
        var signature = [UInt8](repeating: 0, count: 32)
        let isDone = HMAC(EVP_sha256(), key, Int32(key.count), bytes, bytes.count, &signature, nil) != nil
        precondition(isDone, "Expected OpenSSL to have HMAC with SHA-256")
        return signature
    }

    /// The hash of what does not fit into memory.
    ///
    /// - Parameter fill: writes the next piece into the buffer and returns its length; 0 at the end.
    package static func ofPieces(_ fill: (inout [UInt8]) throws -> Int) rethrows -> [UInt8] {
        let context = EVP_MD_CTX_new()
        defer { EVP_MD_CTX_free(context) }
        var (buffer, hash) = ([UInt8](repeating: 0, count: 256 << 10), [UInt8](repeating: 0, count: 32))
        var isDone = EVP_DigestInit_ex(context, EVP_sha256(), nil) == 1
        while case let count = try fill(&buffer), count > 0 {
            isDone = isDone && EVP_DigestUpdate(context, buffer, count) == 1
        }
        isDone = isDone && EVP_DigestFinal_ex(context, &hash, nil) == 1
        precondition(isDone, "Expected OpenSSL to have SHA-256")
        return hash
    }
}
