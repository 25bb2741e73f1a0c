import COpenSSL
import System

/// The certificate with which clients are served: TLS 1.2 or 1.3, with forward secrecy and authenticated encryption
/// only (RFC 9325, section 4.2). Sessions can be resumed for as long as the context is in use.
///
/// `@unchecked Sendable`: nothing is changed after `init`, and OpenSSL locks its session cache itself.
package final class TLSServerContext: @unchecked Sendable {
    let pointer: OpaquePointer
    /// In the format of ALPN. OpenSSL reads the selected name from here.
    private let protocols: UnsafeMutableBufferPointer<UInt8>

    /// Reads PEM files.
    ///
    /// - Parameters:
    ///   - certificate: the server's certificate, followed by its chain.
    ///   - clientAuthorities: if set, every client must show a certificate that one of these has signed.
    ///   - protocols: for ALPN, the preferred one first. A client that offers none of them is served all the same.
    package init(certificate: String, key: String, clientAuthorities: String?, protocols: [String]) throws(NetworkError)
    {
        ERR_clear_error()
        defer { ERR_clear_error() }
        guard let context = SSL_CTX_new(TLS_server_method()) else {
            throw NetworkError("Cannot set up TLS: \(TLSFailure().reason)")
        }
        self.pointer = context
        let names = protocols.flatMap { [UInt8($0.utf8.count)] + $0.utf8 }
        self.protocols = .allocate(capacity: names.count)
        _ = self.protocols.initialize(from: names)
        guard copenssl_configure_server(context) == 1 else {
            throw NetworkError("Cannot set up TLS: \(TLSFailure().reason)")
        }
        do { try self.load(certificate: certificate, key: key, clientAuthorities: clientAuthorities) } catch {
            throw NetworkError("\(error)")
        }
        if !names.isEmpty {
            SSL_CTX_set_alpn_select_cb(context, Self.select, Unmanaged.passUnretained(self).toOpaque())
        }
    }

    deinit {
        SSL_CTX_free(self.pointer)
        self.protocols.deallocate()
    }

    private func load(certificate: String, key: String, clientAuthorities: String?) throws(PEMFailure) {
        try TLSIdentity(certificate: PEMText(file: certificate), key: PEMText(file: key)).install(in: self.pointer)
        guard let clientAuthorities else { return }
        try TrustStore.forClients(of: PEMText(file: clientAuthorities)).install(in: self.pointer)
        SSL_CTX_set_verify(self.pointer, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nil)
    }

    private static let select: SSL_CTX_alpn_select_cb_func = { _, name, length, offered, offeredLength, context in
        guard let context else { return SSL_TLSEXT_ERR_NOACK }
        let own = Unmanaged<TLSServerContext>.fromOpaque(context).takeUnretainedValue().protocols
        var selected: UnsafeMutablePointer<UInt8>?
        let result = SSL_select_next_proto(
            &selected,
            length,
            own.baseAddress,
            UInt32(own.count),
            offered,
            offeredLength
        )
        guard result == OPENSSL_NPN_NEGOTIATED else { return SSL_TLSEXT_ERR_NOACK }
        name?.pointee = UnsafePointer(selected)
        return SSL_TLSEXT_ERR_OK
    }
}
