import COpenSSL
import Glibc
import Synchronization

/// Trusted certificates, parsed once for all connections.
///
/// `@unchecked Sendable`: nothing is changed after `init`, and OpenSSL locks its store itself.
package final class TrustStore: @unchecked Sendable {
    private struct Content: Hashable {
        let authorities: [PEMText]
        let includesSystem: Bool
    }

    private static let cacheLimit = 256
    /// OpenSSL keeps what it has read of the system's folder, from which an authority may be removed.
    private static let cacheTime = Duration.seconds(600)
    private static let cache = Mutex<[Content: TrustStore]>([:])

    private let pointer = X509_STORE_new()
    private let expiry = ContinuousClock.now + cacheTime

    package static func of(_ authorities: [PEMText], includesSystem: Bool) throws(PEMFailure) -> TrustStore {
        let content = Content(authorities: authorities, includesSystem: includesSystem)
        if let known = cache.withLock({ $0[content] }), known.expiry > .now { return known }
        let store = try TrustStore(content)
        cache.withLock { cache in
            if cache.count >= cacheLimit { cache.removeAll() }
            cache[content] = store
        }
        return store
    }

    /// For a server's clients. It could accept none of them without a root, and they would not learn why.
    package static func forClients(of authorities: PEMText) throws(PEMFailure) -> TrustStore {
        let certificates = try authorities.certificates()
        if let last = certificates.last, !certificates.contains(where: \.isRoot) {
            throw PEMFailure(
                "\(authorities.name) has the authority \(last.subject) without its root. Add \(last.issuer)"
            )
        }
        return try of([authorities], includesSystem: false)
    }

    private init(_ content: Content) throws(PEMFailure) {
        for text in content.authorities {
            for certificate in try text.certificates() { X509_STORE_add_cert(pointer, certificate.pointer) }
        }
        guard content.includesSystem else { return }
        // OpenSSL reads only the certificate that it needs from its folder. The container image has only the bundle.
        if access(X509_get_default_cert_dir(), F_OK) == 0 {
            X509_STORE_load_path(pointer, X509_get_default_cert_dir())
        } else {
            X509_STORE_load_file(pointer, "/etc/ssl/certs/ca-certificates.crt")
        }
        ERR_clear_error()
    }

    deinit { X509_STORE_free(pointer) }

    /// Takes precedence over the context's own store, which libcurl changes.
    ///
    /// - Parameter context: an `SSL_CTX`.
    package func install(in context: OpaquePointer?) {
        for use in [SSL_CTRL_SET_VERIFY_CERT_STORE, SSL_CTRL_SET_CHAIN_CERT_STORE] {
            SSL_CTX_ctrl(context, use, 1, .init(pointer))
        }
    }
}
