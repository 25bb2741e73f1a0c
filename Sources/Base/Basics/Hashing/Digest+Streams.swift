import COpenSSL

extension Digest {
    /// HMAC with SHA-256.
    package static func signature(of bytes: [UInt8], key: [UInt8]) -> [UInt8] {
        guard let signature = signature(of: bytes, key: key, by: "sha256") else {
            preconditionFailure("Expected OpenSSL to have HMAC with SHA-256")
        }
        return signature
    }

    /// HMAC with any algorithm; nil if this machine's OpenSSL does not have it.
    package static func signature(of bytes: [UInt8], key: [UInt8], by algorithm: String) -> [UInt8]? {
        guard let digest = EVP_get_digestbyname(algorithm) else { return nil }
        var (signature, count) = ([UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE)), UInt32(0))
        guard HMAC(digest, key, Int32(key.count), bytes, bytes.count, &signature, &count) != nil else { return nil }
        return Array(signature.prefix(Int(count)))
    }

    /// The SHA-256 hash of a stream.
    ///
    /// - Parameter fill: writes the next chunk into the buffer and returns its length; 0 at the end.
    package static func ofPieces(_ fill: (inout [UInt8]) throws -> Int) rethrows -> [UInt8] {
        var buffer = [UInt8](repeating: 0, count: 256 << 10)
        let hash = try ofStream(by: "sha256") { add in
            while case let count = try fill(&buffer), count > 0 { add(buffer[..<count]) }
        }
        guard let hash else { preconditionFailure("Expected OpenSSL to have SHA-256") }
        return hash
    }

    /// The hash of a stream with any algorithm; nil if this machine's OpenSSL does not have it.
    ///
    /// - Parameter feed: calls its argument with each chunk.
    package static func ofStream(by algorithm: String, _ feed: ((ArraySlice<UInt8>) -> Void) throws -> Void) rethrows
        -> [UInt8]?
    {
        guard let context = EVP_MD_CTX_new() else { return nil }
        defer { EVP_MD_CTX_free(context) }
        guard EVP_DigestInit_ex(context, EVP_get_digestbyname(algorithm), nil) == 1 else { return nil }
        var (hash, count, isDone) = ([UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE)), UInt32(0), true)
        try feed { piece in
            isDone = isDone && piece.withUnsafeBytes { EVP_DigestUpdate(context, $0.baseAddress, $0.count) } == 1
        }
        return isDone && EVP_DigestFinal_ex(context, &hash, &count) == 1 ? Array(hash.prefix(Int(count))) : nil
    }
}
