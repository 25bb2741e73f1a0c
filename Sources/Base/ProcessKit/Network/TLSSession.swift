import COpenSSL
import Glibc
import System

/// The client side of TLS on a connected, non-blocking socket. It writes without `MSG_NOSIGNAL`, so the process must
/// ignore SIGPIPE.
///
/// It is for blocking code that owns its socket, and only ever a client that checks a host's name. `TLSEngine` serves
/// event loops, and has neither a socket nor such a client.
package final class TLSSession {
    /// How the server's certificate is verified. The system's authorities are always trusted.
    package struct Trust {
        let host: String
        let authorityFiles: [String]
        let authorities: String

        /// - Parameter authorities: certificates in PEM.
        package init(host: String, authorityFiles: [String], authorities: String) {
            (self.host, self.authorityFiles, self.authorities) = (host, authorityFiles, authorities)
        }
    }

    private let handle: OpaquePointer

    /// - Parameter trust: nil accepts any certificate, so send nothing secret to a server of somebody else.
    package init(descriptor: Int32, trust: Trust?) throws(SystemFailure) {
        guard let context = SSL_CTX_new(TLS_client_method()) else { throw Self.unusable }
        defer { SSL_CTX_free(context) }
        if let trust { try Self.load(trust, into: context) }
        guard let handle = SSL_new(context) else { throw Self.unusable }
        self.handle = handle
        SSL_ctrl(handle, SSL_CTRL_SET_MIN_PROTO_VERSION, Int(TLS1_2_VERSION), nil)
        SSL_set_read_ahead(handle, 1)
        guard SSL_set_fd(handle, descriptor) == 1 else { throw Self.unusable }
        guard let host = trust?.host else { return }
        SSL_set_verify(handle, SSL_VERIFY_PEER, nil)
        if X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(handle), host) == 1 { return }
        var name = Array(host.utf8CString)
        SSL_ctrl(handle, SSL_CTRL_SET_TLSEXT_HOSTNAME, Int(TLSEXT_NAMETYPE_host_name), &name)
        guard SSL_set1_host(handle, host) == 1 else { throw Self.unusable }
    }

    deinit { SSL_free(handle) }

    private static func load(_ trust: Trust, into context: OpaquePointer) throws(SystemFailure) {
        var texts = trust.authorities.isEmpty ? [] : [PEMText(trust.authorities.utf8, named: "the setting 'ca'")]
        // OpenSSL's own variables for further authorities.
        texts += ["SSL_CERT_FILE", "SSL_CERT_DIR"].compactMap(SystemText.environment).flatMap {
            $0.split(separator: ":")
        }
        .compactMap { try? PEMText(file: String($0)) }.filter { !$0.text.isEmpty }
        do {
            texts += try trust.authorityFiles.map(PEMText.init(file:))
            try TrustStore.of(texts, includesSystem: true).install(in: context)
        } catch {
            throw SystemFailure("\(error)")
        }
        // Any trusted certificate ends a chain, not only a root.
        X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), UInt(X509_V_FLAG_PARTIAL_CHAIN))
    }

    private static var unusable: SystemFailure { SystemFailure("cannot set up TLS: \(lastError ?? "no memory")") }

    private static var lastError: String? { ERR_reason_error_string(ERR_peek_last_error()).map { String(cString: $0) } }

    /// Why the last call has failed, if OpenSSL knows.
    package var failure: String? { Self.lastError }

    // These three return a positive number on success. Otherwise ask `awaitedEvents`.

    package func connect() -> Int {
        ERR_clear_error()
        return Int(SSL_connect(handle))
    }

    /// More may be buffered although the socket is empty, so read before polling.
    package func read(into space: UnsafeMutableRawBufferPointer) -> Int {
        ERR_clear_error()
        return Int(SSL_read(handle, space.baseAddress, Int32(clamping: space.count)))
    }

    package func write(_ bytes: UnsafeRawBufferPointer) -> Int {
        ERR_clear_error()
        return Int(SSL_write(handle, bytes.baseAddress, Int32(clamping: bytes.count)))
    }

    /// What to poll for before a call is repeated; nil if it has failed.
    package func awaitedEvents(after result: Int) -> Int32? {
        switch SSL_get_error(handle, Int32(result)) {
        case SSL_ERROR_WANT_READ: POLLIN
        case SSL_ERROR_WANT_WRITE: POLLOUT
        default: nil
        }
    }

    /// The server's certificate in DER, after the handshake.
    package var certificate: [UInt8]? { Self.certificate(of: handle) }

    /// The same for an `SSL` that another library owns.
    package static func certificate(of session: OpaquePointer) -> [UInt8]? {
        var start: UnsafeMutablePointer<UInt8>?
        guard let certificate = SSL_get0_peer_certificate(session), case let count = i2d_X509(certificate, &start),
            count > 0
        else { return nil }
        defer { CRYPTO_free(start, "", 0) }
        return Array(UnsafeBufferPointer(start: start, count: Int(count)))
    }

    /// Why the server's certificate is not trusted; nil if that did not fail the handshake.
    package var distrust: String? {
        let result = SSL_get_verify_result(handle)
        return result == X509_V_OK ? nil : String(cString: X509_verify_cert_error_string(result))
    }
}
