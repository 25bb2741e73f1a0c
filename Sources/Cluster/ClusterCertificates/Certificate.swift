import Basics
internal import COpenSSL
import System

/// A private key. Confined to the thread that created it.
final class PrivateKey {
    let handle: OpaquePointer

    /// A new key on the curve P-256.
    init() throws(CertificateError) {
        guard let key = copenssl_new_key() else { throw .openSSL("a new key") }
        handle = key
    }

    /// Reads a key without a password.
    init(pem: [UInt8], name: String) throws(CertificateError) {
        let key = withReader(pem) { reader in
            // Supplies an empty password, or OpenSSL would prompt for one at the terminal.
            PEM_read_bio_PrivateKey(reader, nil, { _, _, _, _ in 0 }, nil)
        }
        guard let key else {
            throw .input(
                "Cannot read a private key in PEM without a password from '\(name)': "
                    + CertificateError.lastReason()
            )
        }
        handle = key
    }

    deinit { EVP_PKEY_free(handle) }

    func pem() throws(CertificateError) -> [UInt8] {
        let bytes = withWriter { PEM_write_bio_PrivateKey($0, handle, nil, nil, 0, nil, nil) == 1 }
        guard let bytes else { throw .openSSL("the key's text") }
        return bytes
    }
}

/// An X.509 certificate. Confined to the thread that created it.
final class Certificate {
    let handle: OpaquePointer

    /// Takes ownership of the handle.
    init(_ handle: OpaquePointer) { self.handle = handle }

    deinit { X509_free(handle) }

    /// How many certificates one file may hold.
    static let countLimit = 32

    /// Reads all certificates of a file, in their order; at least one.
    static func all(pem: [UInt8], name: String) throws(CertificateError) -> [Certificate] {
        var found: [Certificate] = []
        let isComplete = withReader(pem) { reader -> Bool? in
            while found.count <= countLimit, let next = PEM_read_bio_X509(reader, nil, { _, _, _, _ in 0 }, nil) {
                found.append(Certificate(next))
            }
            // OpenSSL reports the end of the input as "no start line".
            let reason = Int32(truncatingIfNeeded: ERR_peek_last_error() & 0x7F_FFFF)
            return reason == PEM_R_NO_START_LINE
        }
        guard isComplete == true, !found.isEmpty else {
            let reason = found.count > countLimit ? "more than \(countLimit)" : CertificateError.lastReason()
            throw .input("Cannot read certificates in PEM from '\(name)': \(reason)")
        }
        ERR_clear_error()
        return found
    }

    func pem() throws(CertificateError) -> [UInt8] {
        guard let bytes = withWriter({ PEM_write_bio_X509($0, handle) == 1 }) else {
            throw .openSSL("the certificate's text")
        }
        return bytes
    }

    /// Seconds since 1970; nil when the certificate's own field cannot be read.
    var notBefore: Int64? { Certificate.seconds(X509_get0_notBefore(handle)) }
    /// The last second of validity, in seconds since 1970; nil if the field cannot be read.
    var notAfter: Int64? { Certificate.seconds(X509_get0_notAfter(handle)) }

    /// The serial number in hexadecimal digits.
    var serial: String {
        guard let number = ASN1_INTEGER_to_BN(X509_get0_serialNumber(handle), nil) else { return "" }
        defer { BN_free(number) }
        guard let text = BN_bn2hex(number) else { return "" }
        defer { CRYPTO_free(text, #file, #line) }
        return String(cString: text).lowercased()
    }

    /// SHA-256 of the whole certificate in hexadecimal digits.
    var fingerprint: String {
        var digest = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var count: UInt32 = 0
        guard X509_digest(handle, EVP_sha256(), &digest, &count) == 1 else { return "" }
        return Digest.hexadecimal(Array(digest.prefix(Int(count))))
    }

    var isAuthority: Bool { X509_check_ca(handle) == 1 }

    func fits(_ key: PrivateKey) -> Bool {
        defer { ERR_clear_error() }
        return X509_check_private_key(handle, key.handle) == 1
    }

    /// Whether this certificate was signed with the authority's key.
    func isSigned(by authority: Certificate) -> Bool {
        defer { ERR_clear_error() }
        return X509_verify(handle, X509_get0_pubkey(authority.handle)) == 1
    }

    /// Nil if one of `authorities` signed this certificate and it is valid for both client and server authentication at
    /// `now` (seconds since 1970); otherwise OpenSSL's error message.
    func problem(against authorities: [Certificate], at now: Int64) -> String? {
        guard let store = X509_STORE_new() else { return "out of memory" }
        defer { X509_STORE_free(store) }
        for authority in authorities { X509_STORE_add_cert(store, authority.handle) }
        defer { ERR_clear_error() }
        let result = copenssl_verify(handle, store, now)
        return result == X509_V_OK ? nil : String(cString: X509_verify_cert_error_string(Int(result)))
    }

    /// The subject alternative names.
    var names: CertificateNames {
        var names = CertificateNames()
        guard let list = copenssl_names(handle) else {
            ERR_clear_error()
            return names
        }
        defer { copenssl_free_names(list) }
        for index in 0..<max(0, copenssl_name_count(list)) {
            var bytes: UnsafePointer<UInt8>?
            var count: Int32 = 0
            let kind = copenssl_name(list, index, &bytes, &count)
            let content = Array(UnsafeBufferPointer(start: bytes, count: Int(max(0, count))))
            switch kind {
            case GEN_URI: names.uris.append(String(decoding: content, as: UTF8.self))
            case GEN_DNS: (try? HostName(String(decoding: content, as: UTF8.self))).map { names.hosts.append($0) }
            case GEN_IPADD: HostName(addressBytes: content).map { names.hosts.append($0) }
            default: break
            }
        }
        return names
    }

    private static func seconds(_ time: UnsafePointer<ASN1_TIME>?) -> Int64? {
        var seconds: Int64 = 0
        return copenssl_seconds(time, &seconds) == 1 ? seconds : nil
    }
}

/// The subject alternative names of a certificate.
struct CertificateNames {
    var uris: [String] = []
    var hosts: [HostName] = []

    /// The subject, if the URIs name exactly one.
    var subject: CertificateSubject? {
        let subjects = uris.compactMap { CertificateSubject(uri: $0) }
        return subjects.count == 1 ? subjects[0] : nil
    }
}

/// Passes `bytes` to `body` as an OpenSSL BIO.
private func withReader<Result>(_ bytes: [UInt8], _ body: (OpaquePointer) -> Result?) -> Result? {
    ERR_clear_error()
    return Array(PEMText(bytes, named: "").text.utf8).withUnsafeBytes { buffer -> Result? in
        guard let count = Int32(exactly: buffer.count), let reader = copenssl_reader(buffer.baseAddress, count) else {
            return nil
        }
        defer { BIO_free(reader) }
        return body(reader)
    }
}

/// Returns what `body` writes to an OpenSSL BIO; nil if it returns false.
private func withWriter(_ body: (OpaquePointer) -> Bool) -> [UInt8]? {
    guard let writer = BIO_new(BIO_s_mem()) else { return nil }
    defer { BIO_free(writer) }
    guard body(writer) else { return nil }
    var start: UnsafeMutablePointer<CChar>?
    let count = copenssl_written(writer, &start)
    return UnsafeRawBufferPointer(start: start, count: max(0, count)).map { $0 }
}
