import COpenSSL

/// SHA-256, by OpenSSL.
package enum Digest {
    /// With `EVP_sha256()`, OpenSSL would look the algorithm up for each hash. It is immutable.
    nonisolated(unsafe) private static let algorithm = EVP_MD_fetch(nil, "SHA256", nil)

    /// The 32 bytes of the hash.
    package static func of(_ bytes: [UInt8]) -> [UInt8] { bytes.withUnsafeBytes { of(bytes: $0) } }

    /// The same for a raw buffer.
    package static func of(bytes: UnsafeRawBufferPointer) -> [UInt8] {
        var hash = [UInt8](repeating: 0, count: 32)
        let isDone = EVP_Digest(bytes.baseAddress, bytes.count, &hash, nil, algorithm, nil) == 1
        precondition(isDone, "Expected OpenSSL to have SHA-256")
        return hash
    }

    /// Compares in constant time.
    package static func areEqual(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        left.count == right.count && CRYPTO_memcmp(left, right, left.count) == 0
    }

    /// Two digits for each byte, in lower case.
    package static func hexadecimal(_ bytes: [UInt8]) -> String {
        let digits = Array("0123456789abcdef".utf8)
        return String(unsafeUninitializedCapacity: 2 * bytes.count) { text in
            for (place, byte) in bytes.enumerated() {
                text[2 * place] = digits[Int(byte >> 4)]
                text[2 * place + 1] = digits[Int(byte & 15)]
            }
            return 2 * bytes.count
        }
    }
}
