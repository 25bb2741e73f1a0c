import COpenSSL
import Glibc

/// OpenSSL's state for one connection to a mail server, whose certificate and name it verifies.
final class TLSSession {
    let handle: OpaquePointer

    init(_ server: MailServer, descriptor: Int32) throws {
        guard let context = SSL_CTX_new(TLS_client_method()) else { throw Self.unusable }
        defer { SSL_CTX_free(context) }
        SSL_CTX_set_default_verify_paths(context)
        // The container image has the system's certificates, but not OpenSSL's links to them.
        if access(X509_get_default_cert_dir(), F_OK) != 0 {
            SSL_CTX_load_verify_locations(context, "/etc/ssl/certs/ca-certificates.crt", nil)
        }
        for path in server.authorityFiles where SSL_CTX_load_verify_locations(context, path, nil) != 1 {
            throw MailFailure("TLS", "cannot read certificates from \(path)")
        }
        for certificate in Self.certificates(in: server.authorities ?? "") {
            X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate)
            X509_free(certificate)
        }
        // Any trusted certificate ends a chain, not only a root.
        X509_STORE_set_flags(SSL_CTX_get_cert_store(context), UInt(X509_V_FLAG_PARTIAL_CHAIN))
        guard let handle = SSL_new(context) else { throw Self.unusable }
        self.handle = handle
        SSL_set_verify(handle, SSL_VERIFY_PEER, nil)
        SSL_ctrl(handle, SSL_CTRL_SET_MIN_PROTO_VERSION, Int(TLS1_2_VERSION), nil)
        let isAddress = X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(handle), server.host) == 1
        if !isAddress {
            var name = Array(server.host.utf8CString)
            SSL_ctrl(handle, SSL_CTRL_SET_TLSEXT_HOSTNAME, Int(TLSEXT_NAMETYPE_host_name), &name)
        }
        guard isAddress || SSL_set1_host(handle, server.host) == 1, SSL_set_fd(handle, descriptor) == 1 else {
            throw Self.unusable
        }
    }

    deinit { SSL_free(handle) }

    private static var unusable: MailFailure { MailFailure("TLS", "cannot set up TLS: \(lastError ?? "no memory")") }

    static var lastError: String? { ERR_reason_error_string(ERR_peek_last_error()).map { String(cString: $0) } }

    /// The caller frees them.
    fileprivate static func certificates(in text: String) -> [OpaquePointer] {
        text.withCString { start in
            let stream = copenssl_reader(start, Int32(text.utf8.count))
            defer { BIO_free(stream) }
            var all: [OpaquePointer] = []
            while let certificate = PEM_read_bio_X509(stream, nil, nil, nil) { all.append(certificate) }
            ERR_clear_error()
            return all
        }
    }

    /// What to poll for before a call is repeated; nil if it has failed.
    func awaitedEvents(after result: Int) -> Int32? {
        switch SSL_get_error(handle, Int32(result)) {
        case SSL_ERROR_WANT_READ: POLLIN
        case SSL_ERROR_WANT_WRITE: POLLOUT
        default: nil
        }
    }

    /// Nil unless the handshake has failed because of the certificate.
    func distrust(of server: MailServer) -> MailFailure? {
        let result = SSL_get_verify_result(handle)
        guard result != X509_V_OK else { return nil }
        let reason = String(cString: X509_verify_cert_error_string(result))
        return MailFailure("TLS", "the certificate of \(server.name) is not trusted: \(reason)")
    }
}

extension MailServer {
    /// Whether a text has a certificate in PEM.
    package static func hasCertificate(_ text: String) -> Bool {
        let all = TLSSession.certificates(in: text)
        for certificate in all { X509_free(certificate) }
        return !all.isEmpty
    }
}
