import COpenSSL

/// A certificate with its chain and its key, by which a server or a client proves who it is.
package struct TLSIdentity: Hashable, Sendable {
    private let chain: PEMText
    private let key: PEMText

    package init(certificate: PEMText, key: PEMText) {
        chain = certificate
        self.key = key
    }

    /// Throws unless a client can use it, by the system's rules for the strength of keys and signatures.
    package func checkForClient() throws(PEMFailure) {
        let context = SSL_CTX_new(TLS_client_method())
        defer { SSL_CTX_free(context) }
        try install(in: context)
    }

    /// - Parameter context: an `SSL_CTX`.
    package func install(in context: OpaquePointer?) throws(PEMFailure) {
        let certificates = try chain.certificates()
        let secret = try key.key()
        defer {
            EVP_PKEY_free(secret)
            ERR_clear_error()
        }
        guard let own = certificates.firstIndex(where: { X509_check_private_key($0.pointer, secret) == 1 }) else {
            throw PEMFailure("\(key.name) is not the key of \(chain.name). Give the key that it was requested with")
        }
        guard own == 0 else {
            throw PEMFailure(
                "The chain in \(chain.name) is in the wrong order. Put \(certificates[own].subject) first, and each "
                    + "issuer after the certificate that it has signed"
            )
        }
        guard SSL_CTX_use_certificate(context, certificates[0].pointer) == 1,
            SSL_CTX_use_PrivateKey(context, secret) == 1
        else { throw PEMFailure(refusal(of: certificates[0])) }
        for issuer in certificates.dropFirst() {
            guard SSL_CTX_ctrl(context, SSL_CTRL_CHAIN_CERT, 1, .init(issuer.pointer)) == 1 else {
                throw PEMFailure(refusal(of: issuer) + ". If peers trust it already, remove it from the chain")
            }
        }
    }

    /// Explains OpenSSL's last error.
    private func refusal(of certificate: ParsedCertificate) -> String {
        let error = ERR_peek_last_error()
        let reason =
            switch ERR_GET_REASON(error) {
            case SSL_R_EE_KEY_TOO_SMALL, SSL_R_CA_KEY_TOO_SMALL: certificate.shortKey
            case SSL_R_CA_MD_TOO_WEAK: certificate.weakSignature
            default: "cannot be used: \(ERR_reason_error_string(error).map { String(cString: $0) } ?? "error \(error)")"
            }
        return "The certificate \(certificate.subject) in \(chain.name) \(reason)"
    }
}
