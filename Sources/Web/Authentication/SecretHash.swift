import Basics
import COpenSSL

/// Salted, slow hashes of secrets: scrypt (RFC 7914), by OpenSSL. A hash names its own cost, so the cost can be raised.
package enum SecretHash {
    /// How hard a hash is to compute.
    package struct Cost: Sendable {
        let logarithm: UInt8
        let passes: UInt8

        /// 16 MiB, five passes: one of the settings that OWASP's guide to password storage gives.
        package static let password = Cost(logarithm: 14, passes: 5)
        /// For 256 random bits, which nobody can guess at any speed.
        package static let token = Cost(logarithm: 10, passes: 1)
    }

    private static let scheme: UInt8 = 1
    private static let saltBytes = 16
    private static let keyBytes = 32
    private static let headBytes = 3 + saltBytes
    private static let memoryLimit: UInt64 = 256 << 20

    /// Costs as much as the hash of a password, and matches none.
    package static let decoy = head(.password) + randomBytes(keyBytes)

    /// Blocks.
    ///
    /// - Returns: nil if there is not enough memory.
    package static func make(_ secret: [UInt8], _ cost: Cost) -> [UInt8]? {
        let head = head(cost)
        return key(secret, head).map { head + $0 }
    }

    /// Blocks.
    package static func matches(_ secret: [UInt8], _ hash: [UInt8]) -> Bool {
        guard hash.count == headBytes + keyBytes, hash[0] == scheme, hash[1] <= 20, hash[2] <= 16,
            let key = key(secret, Array(hash[..<headBytes]))
        else { return false }
        return Digest.areEqual(key, Array(hash[headBytes...]))
    }

    /// From the system's generator for secrets.
    package static func randomBytes(_ count: Int) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        let isDone = RAND_bytes(&bytes, Int32(count)) == 1
        precondition(isDone, "Expected OpenSSL to have random bytes")
        return bytes
    }

    /// Two hexadecimal digits for each random byte.
    package static func randomText(bytes count: Int) -> String { Digest.hexadecimal(randomBytes(count)) }

    /// Compares in constant time.
    package static func areEqual(_ left: String, _ right: String) -> Bool {
        Digest.areEqual(Digest.of(Array(left.utf8)), Digest.of(Array(right.utf8)))
    }

    private static func head(_ cost: Cost) -> [UInt8] {
        [scheme, cost.logarithm, cost.passes] + randomBytes(saltBytes)
    }

    private static func key(_ secret: [UInt8], _ head: [UInt8]) -> [UInt8]? {
        var key = [UInt8](repeating: 0, count: keyBytes)
        let (text, salt) = (secret.map { CChar(truncatingIfNeeded: $0) }, Array(head.suffix(saltBytes)))
        let (blocks, passes) = (UInt64(1) << UInt64(head[1]), UInt64(head[2]))
        guard EVP_PBE_scrypt(text, text.count, salt, salt.count, blocks, 8, passes, memoryLimit, &key, keyBytes) == 1
        else {
            ERR_clear_error()
            return nil
        }
        return key
    }
}
