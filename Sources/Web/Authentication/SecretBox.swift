import Basics
import Synchronization
import System

/// Encrypts secrets that must be read back, with OpenSSL's AES-256-GCM. A ciphertext names its key, so keys can be
/// rotated. A node has one, whose keys can change while it runs.
package final class SecretBox: Sendable {
    private static let nameBytes = 4

    /// The first key encrypts; all of them decrypt.
    private let state: Mutex<[[UInt8]]>
    private var keys: [[UInt8]] { state.withLock { $0 } }

    /// Nil unless the text has one key of 64 hexadecimal digits on each line.
    package init?(keys text: String) {
        guard let keys = Cipher.keys(in: text) else { return nil }
        state = Mutex(keys)
    }

    /// Decrypts with the other's keys too.
    package func learn(from other: SecretBox) {
        let added = other.keys
        state.withLock { keys in keys += added.filter { [keys] in !keys.contains($0) } }
    }

    /// Encrypts as the other does from now on.
    package func follow(_ other: SecretBox) {
        let first = other.keys
        state.withLock { keys in keys = first + keys.filter { !first.contains($0) } }
    }

    /// The value, encrypted with the first key. Nil if it cannot be opened.
    package func resealed(_ sealed: String, context: [UInt8]) -> String? {
        // Repeatable, so that saving the same value again is still found to change nothing.
        open(sealed, context: context).map {
            sealed.hasPrefix(keyID) ? sealed : seal($0, context: context, isRepeatable: true)
        }
    }

    /// Names the key that encrypts, as each ciphertext does.
    package var keyID: String { Digest.hexadecimal(Self.name(of: keys[0])) }

    /// - Parameters:
    ///   - context: associated data. Decryption needs the same context.
    ///   - isRepeatable: whether the same secret and context give the same ciphertext. The nonce is then their
    ///     signature, under a key that is used for nothing else.
    package func seal(_ secret: [UInt8], context: [UInt8], isRepeatable: Bool = false) -> String {
        let key = keys[0]
        let nonceKey = Digest.signature(of: Array("nonce".utf8), key: key)
        let nonce =
            isRepeatable
            ? Array(Digest.signature(of: Digest.of(context) + secret, key: nonceKey).prefix(Cipher.nonceBytes))
            : SecretHash.randomBytes(Cipher.nonceBytes)
        let (body, tag) = Cipher.encrypt(secret, key: key, nonce: nonce, context: context)
        return Digest.hexadecimal(Self.name(of: key) + nonce + tag + body)
    }

    /// Nil if it was sealed with another key or for another context, or was changed since.
    package func open(_ sealed: String, context: [UInt8]) -> [UInt8]? {
        let tagStart = Self.nameBytes + Cipher.nonceBytes
        guard let bytes = Cipher.bytes(hexadecimal: sealed[...]), bytes.count >= tagStart + Cipher.tagBytes,
            let key = keys.first(where: { bytes.starts(with: Self.name(of: $0)) })
        else { return nil }
        let (nonce, tag) = (Array(bytes[Self.nameBytes..<tagStart]), Array(bytes[tagStart...].prefix(Cipher.tagBytes)))
        return Cipher.decrypt(
            bytes[(tagStart + Cipher.tagBytes)...],
            tag: tag,
            key: key,
            nonce: nonce,
            context: context
        )
    }

    private static func name(of key: [UInt8]) -> [UInt8] { Array(Digest.of(key).prefix(nameBytes)) }
}
