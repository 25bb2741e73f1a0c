import CCurl
import COpenSSL
import Foundation

/// Whom a client trusts, and how it proves who it is. Requests share a connection only if all of this is equal.
package struct ClientSecurity: Hashable, Sendable {
    /// A certificate with its chain, and its key, in PEM.
    package struct Identity: Hashable, Sendable {
        let certificate: String
        let key: String

        package init(certificate: String, key: String) {
            self.certificate = certificate
            self.key = key
        }

        /// Whether the key is that of the first certificate.
        package var isConsistent: Bool {
            let certificates = PEMText.certificates(in: certificate)
            let key = PEMText.key(in: key)
            defer {
                certificates.forEach(X509_free)
                EVP_PKEY_free(key)
                ERR_clear_error()
            }
            guard let first = certificates.first, let key else { return false }
            return X509_check_private_key(first, key) == 1
        }
    }

    private static let systemBundle = "/etc/ssl/certs/ca-certificates.crt"
    /// OpenSSL reads only the certificate that it needs from this folder, whereas the bundle takes 25 ms to parse. The
    /// container image has only the bundle.
    private static let systemFolder = X509_get_default_cert_dir().flatMap {
        access($0, F_OK) == 0 ? String(cString: $0) : nil
    }

    package var trustsSystem: Bool
    /// Certificates in PEM.
    package var authorities: String?
    /// PEM files, which are read for each new connection.
    package var authorityFiles: [String]
    package var identity: Identity?

    package init(trustsSystem: Bool = true, authorities: String? = nil, authorityFiles: [String] = []) {
        self.trustsSystem = trustsSystem
        self.authorities = authorities
        self.authorityFiles = authorityFiles
    }

    /// The same for libcurl.
    func parts() throws(OutboundFailure) -> [RequestPart] {
        var parts: [RequestPart] = []
        var files = authorityFiles
        if trustsSystem, let folder = Self.systemFolder {
            parts.append((CCURL_PART_AUTHORITY_FOLDER, folder))
        } else if trustsSystem, access(Self.systemBundle, R_OK) == 0 {
            // libcurl keeps a parsed file for later connections, but ignores it beside certificates in memory.
            let isAlone = files.isEmpty && authorities == nil
            if isAlone {
                parts.append((CCURL_PART_AUTHORITY_FILE, Self.systemBundle))
            } else {
                files.append(Self.systemBundle)
            }
        }
        var texts = authorities.map { [$0] } ?? []
        for file in files {
            guard let text = PEMText.read(file), !text.isEmpty else { throw .unsent(.tls(.unreadableAuthorities)) }
            texts.append(text)
        }
        if !texts.isEmpty { parts.append((CCURL_PART_AUTHORITIES, texts.joined(separator: "\n"))) }
        if let identity { parts += [(CCURL_PART_CERTIFICATE, identity.certificate), (CCURL_PART_KEY, identity.key)] }
        return parts
    }
}

/// Checks certificates and keys where they are configured, long before a connection needs them.
package enum PEMText {
    /// Nil if the file cannot be read.
    package static func read(_ path: String) -> String? {
        guard let file = FileHandle(forReadingAtPath: path), let bytes = try? file.readToEnd() else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Whether it has a certificate, and none that is damaged.
    package static func hasCertificates(_ text: String) -> Bool {
        let found = certificates(in: text)
        found.forEach(X509_free)
        return !found.isEmpty && found.count >= text.ranges(of: "-----BEGIN CERTIFICATE-----").count
    }

    /// Whether it has a private key without a passphrase.
    package static func hasKey(_ text: String) -> Bool {
        key(in: text).map(EVP_PKEY_free) != nil
    }

    /// The caller frees them.
    fileprivate static func certificates(in text: String) -> [OpaquePointer] {
        reading(text) { stream in Array(AnyIterator { PEM_read_bio_X509(stream, nil, { _, _, _, _ in -1 }, nil) }) }
    }

    /// The caller frees it. Without a callback, OpenSSL would ask the terminal for a passphrase.
    fileprivate static func key(in text: String) -> OpaquePointer? {
        reading(text) { PEM_read_bio_PrivateKey($0, nil, { _, _, _, _ in -1 }, nil) }
    }

    private static func reading<Value>(_ text: String, _ body: (OpaquePointer?) -> Value) -> Value {
        text.withCString { start in
            let stream = copenssl_reader(start, Int32(clamping: strlen(start)))
            defer {
                BIO_free(stream)
                ERR_clear_error()
            }
            return body(stream)
        }
    }
}
