import COpenSSL
import System

/// Sets up a connection's TLS, and learns from OpenSSL what libcurl does not report: whom the server's certificate
/// names, why it was refused, and how the server has ended the connection.
final class TLSMonitor {
    private static let refusals = [
        SSL3_AD_BAD_CERTIFICATE, SSL3_AD_UNSUPPORTED_CERTIFICATE, SSL3_AD_CERTIFICATE_REVOKED,
        SSL3_AD_CERTIFICATE_EXPIRED, SSL3_AD_CERTIFICATE_UNKNOWN, TLS1_AD_UNKNOWN_CA, TLS13_AD_CERTIFICATE_REQUIRED,
    ]

    // Swift does not import OpenSSL's names for these options.
    private static let noRenegotiation: UInt64 = 1 << 30
    private static let legacyServerConnect: UInt64 = 1 << 2

    /// Why this side has failed the handshake.
    private(set) var problem: OutboundFailure.TLSProblem?
    /// Whether the server has asked for the client's certificate.
    private(set) var wasAsked = false
    private var lastAlert: Int32?
    /// The server's, once its chain is verified.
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
        if X509_check_host(certificate, name, 0, 0, nil) == 1 { return true }
        // OpenSSL expands no wildcard before a single label, but companies issue certificates for *.corp.
        let parent = name.drop { $0 != "." }
        let literally = UInt32(X509_CHECK_FLAG_NO_WILDCARDS)
        return !parent.isEmpty && X509_check_host(certificate, "*\(parent)", 0, literally, nil) == 1
    }

    /// - Parameter context: the `SSL_CTX` of one connection, which this object must outlive.
    /// - Returns: false if there is a `problem`.
    func prepare(_ context: OpaquePointer?, for security: ClientSecurity) -> Bool {
        certificate = nil
        lastAlert = nil
        wasAsked = false
        do {
            try security.trustStore().install(in: context)
            try security.identity?.install(in: context)
        } catch {
            problem = .unusable(error)
            return false
        }
        // A server asks late by renegotiating in TLS 1.2, and by a message of its own in TLS 1.3.
        SSL_CTX_set_options(context, Self.legacyServerConnect | (security.identifiesLate ? 0 : Self.noRenegotiation))
        SSL_CTX_set_post_handshake_auth(context, security.identifiesLate ? 1 : 0)
        let own = Unmanaged.passUnretained(self).toOpaque()
        SSL_CTX_set_cert_verify_callback(context, { TLSMonitor.at($1)?.verify($0) == true ? 1 : 0 }, own)
        SSL_CTX_set_ex_data(context, 0, own)
        SSL_CTX_set_info_callback(context) { session, event, alert in
            TLSMonitor.at(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(session), 0))?.note(event, alert: alert, in: session)
        }
        return true
    }

    private static func at(_ context: UnsafeMutableRawPointer?) -> TLSMonitor? {
        context.map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
    }

    private func verify(_ verification: OpaquePointer?) -> Bool {
        guard X509_verify_cert(verification) == 1 else {
            problem = .untrusted(ChainRefusal(verification))
            return false
        }
        let shown = X509_STORE_CTX_get0_cert(verification)
        // The name is checked only before a request.
        guard certificate == nil || X509_cmp(certificate, shown) == 0 else {
            problem = .other("the server changed its certificate while renegotiating")
            return false
        }
        X509_up_ref(shown)
        certificate = shown
        return true
    }

    private func note(_ event: Int32, alert: Int32, in session: OpaquePointer?) {
        if event == SSL_CB_ALERT | SSL_CB_READ { lastAlert = alert & 0xFF }
        if SSL_get_state(session) == TLS_ST_CR_CERT_REQ { wasAsked = true }
        // A server without RFC 5746 may be called, but cannot renegotiate safely.
        if event == SSL_CB_HANDSHAKE_DONE, SSL_ctrl(session, SSL_CTRL_GET_RI_SUPPORT, 0, nil) == 0 {
            SSL_set_options(session, Self.noRenegotiation)
        }
    }
}
