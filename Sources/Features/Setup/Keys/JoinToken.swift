import Basics

/// What a machine needs to join. It holds the CA's certificate, so no connection is ever made on trust.
package struct JoinToken: Hashable, Sendable {
    package static let prefix = "thalweg1-"
    private static let checksumBytes = 4
    private static let pemLines = (first: "-----BEGIN CERTIFICATE-----", last: "-----END CERTIFICATE-----")

    package let url: String
    package let secret: String
    /// Whether the node at `url` serves clients with a certificate of another CA, such as a company's.
    package let hasOtherCertificate: Bool
    /// In DER.
    private let authority: [UInt8]

    /// - Parameter authority: one certificate in PEM.
    package init(url: String, secret: String, authority: String, hasOtherCertificate: Bool) {
        self.url = url
        self.secret = secret
        self.hasOtherCertificate = hasOtherCertificate
        self.authority = Base64.decode(authority.split(separator: "\n").dropFirst().dropLast().joined()) ?? []
    }

    /// Nil unless the text is a whole token. White space from copying it is ignored.
    package init?(_ text: String) {
        let word = text.filter { !$0.isWhitespace }
        guard word.hasPrefix(Self.prefix), let bytes = Base64.decode(String(word.dropFirst(Self.prefix.count))) else {
            return nil
        }
        let content = Array(bytes.dropLast(Self.checksumBytes))
        let parts = content.split(separator: 0, maxSplits: 3, omittingEmptySubsequences: false)
        guard parts.count == 4, Digest.of(content).starts(with: bytes.suffix(Self.checksumBytes)) else { return nil }
        url = String(decoding: parts[0], as: UTF8.self)
        secret = String(decoding: parts[1], as: UTF8.self)
        hasOtherCertificate = !parts[2].isEmpty
        authority = Array(parts[3])
    }

    package var text: String {
        let content = Array("\(url)\0\(secret)\0\(hasOtherCertificate ? "1" : "")\0".utf8) + authority
        return Self.prefix + Base64.encode(url: content + Digest.of(content).prefix(Self.checksumBytes))
    }

    package var authorityPEM: String {
        let digits = Array(Base64.encode(authority))
        let lines = stride(from: 0, to: digits.count, by: 64).map { String(digits[$0...].prefix(64)) }
        return ([Self.pemLines.first] + lines + [Self.pemLines.last]).map { $0 + "\n" }.joined()
    }

    package func pins(_ keyring: Keyring) -> Bool { keyring.certificates.contains(authorityPEM) }
}
