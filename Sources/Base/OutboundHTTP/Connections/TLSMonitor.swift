import COpenSSL

/// Learns from OpenSSL what libcurl does not report: whom the server's certificate names, and how the server has
/// ended a TLS connection.
final class TLSMonitor {
    private static let refusals = [
        SSL3_AD_BAD_CERTIFICATE, SSL3_AD_UNSUPPORTED_CERTIFICATE, SSL3_AD_CERTIFICATE_REVOKED,
        SSL3_AD_CERTIFICATE_EXPIRED, SSL3_AD_CERTIFICATE_UNKNOWN, TLS1_AD_UNKNOWN_CA, TLS13_AD_CERTIFICATE_REQUIRED,
    ]

    private var lastAlert: Int32?
    /// That of the last handshake, whose chain libcurl has verified.
    private var certificate: OpaquePointer? { didSet { X509_free(oldValue) } }

    deinit { X509_free(certificate) }

    /// Without this alert, anybody on the way may have cut the stream off.
    var hasClosedCleanly: Bool { lastAlert == SSL3_AD_CLOSE_NOTIFY }

    var hasRefusedClient: Bool { lastAlert.map(Self.refusals.contains) ?? false }

    /// Whether the certificate lists this host name or IP address.
    func certifies(_ host: String) -> Bool {
        guard let certificate else { return false }
        if Network(host) != nil { return X509_check_ip_asc(certificate, host, 0) == 1 }
        let name = host.hasSuffix(".") ? String(host.dropLast()) : host
        // OpenSSL would take a leading dot for any subdomain.
        guard !name.isEmpty, !name.hasPrefix(".") else { return false }
        return X509_check_host(certificate, name, 0, UInt32(X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS), nil) == 1
    }

    /// - Parameter context: the `SSL_CTX` of one connection, which this object must outlive.
    func attach(to context: OpaquePointer?) {
        // With only one handshake, a server can refuse the client's certificate only before it has read a request. It
        // then need not support secure renegotiation. Swift does not import OpenSSL's names for these two options.
        let noRenegotiation: UInt64 = 1 << 30
        let legacyServerConnect: UInt64 = 1 << 2
        SSL_CTX_set_options(context, noRenegotiation | legacyServerConnect)
        SSL_CTX_set_post_handshake_auth(context, 0)

        certificate = nil
        SSL_CTX_set_ex_data(context, 0, Unmanaged.passUnretained(self).toOpaque())
        SSL_CTX_set_info_callback(context) { session, event, alert in
            guard let data = SSL_CTX_get_ex_data(SSL_get_SSL_CTX(session), 0) else { return }
            let monitor = Unmanaged<TLSMonitor>.fromOpaque(data).takeUnretainedValue()
            if event == SSL_CB_ALERT | SSL_CB_READ { monitor.lastAlert = alert & 0xFF }
            if event == SSL_CB_HANDSHAKE_DONE { monitor.certificate = SSL_get1_peer_certificate(session) }
        }
    }
}
