import Basics
import ProcessKit
import System

/// A key of `--backup-key-file`, and the format of an encrypted file (`docs/reference/backup-format.md`).
package struct BackupKey: Sendable {
    /// What encryption adds to a file.
    static let addedBytes = headerBytes + Cipher.tagBytes
    private static let magic = Array("THALWEG".utf8) + [1]
    private static let idBytes = 8
    private static let saltBytes = 32
    private static let headerBytes = magic.count + idBytes + saltBytes
    /// Each file has a key of its own, so one nonce will do.
    private static let nonce = [UInt8](repeating: 0, count: Cipher.nonceBytes)

    private let secret: [UInt8]

    /// Reads a key file. Its first key encrypts new backups, and all of them decrypt.
    package static func all(in file: String) throws -> [BackupKey] {
        let bytes = try Files.read(file, limit: 1 << 20)
        guard let keys = Cipher.keys(in: String(decoding: bytes, as: UTF8.self)) else {
            throw NodeFailure(
                "'\(file)' must have one key of 64 hexadecimal digits on each line. Create one with: openssl rand "
                    + "-hex 32"
            )
        }
        return keys.map(BackupKey.init(secret:))
    }

    /// - Parameter lines: of a key file, and known to be valid.
    package static func all(lines: [String]) -> [BackupKey] {
        lines.flatMap { Cipher.keys(in: $0) ?? [] }.map(BackupKey.init(secret:))
    }

    /// The id of the key that a file names; nil if it is not encrypted.
    static func id(in file: [UInt8]) -> String? {
        file.starts(with: magic) ? Digest.hexadecimal(Array(file.dropFirst(magic.count).prefix(idBytes))) : nil
    }

    package var id: String { Digest.hexadecimal(rawID) }

    private var rawID: [UInt8] { Array(derived("id").prefix(Self.idBytes)) }

    /// A name that tells nothing about a piece's content, not even to somebody who guesses it.
    func conceal(_ name: String) -> [UInt8] { derived("name", Array(name.utf8)) }

    /// - Parameter context: the file's place in a backup, so that it cannot stand in for another.
    func seal(_ content: [UInt8], context: String) -> [UInt8] {
        let salt = (0..<Self.saltBytes).map { _ in UInt8.random(in: 0 ... .max) }
        let header = Self.magic + rawID + salt
        let key = derived("file", salt)
        let (body, tag) = Cipher.encrypt(content, key: key, nonce: Self.nonce, context: header + context.utf8)
        return header + body + tag
    }

    /// Nil if the file was changed, or sealed with another key or for another context.
    func open(_ file: [UInt8], context: String) -> [UInt8]? {
        guard file.count >= Self.addedBytes else { return nil }
        let header = Array(file.prefix(Self.headerBytes))
        return Cipher.decrypt(
            file[Self.headerBytes..<file.count - Cipher.tagBytes],
            tag: Array(file.suffix(Cipher.tagBytes)),
            key: derived("file", Array(header.suffix(Self.saltBytes))),
            nonce: Self.nonce,
            context: header + context.utf8
        )
    }

    private func derived(_ purpose: String, _ input: [UInt8] = []) -> [UInt8] {
        Digest.signature(of: Array("thalweg backup \(purpose):".utf8) + input, key: secret)
    }
}
