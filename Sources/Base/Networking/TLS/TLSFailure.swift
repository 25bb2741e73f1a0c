import COpenSSL

/// Why a TLS connection has failed, or why OpenSSL refuses a file.
package struct TLSFailure: Error, Hashable {
    /// What is wrong with the peer's certificate.
    package enum CertificateProblem: Hashable, Sendable {
        case expired
        case notYetValid
        case unknownAuthority
        case other(String)

        init(code: Int32) {
            switch code {
            case X509_V_ERR_CERT_HAS_EXPIRED: self = .expired
            case X509_V_ERR_CERT_NOT_YET_VALID: self = .notYetValid
            case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
                X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY, X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE,
                X509_V_ERR_CERT_SIGNATURE_FAILURE, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
                self = .unknownAuthority
            default: self = .other(X509_verify_cert_error_string(Int(code)).map { String(cString: $0) } ?? "")
            }
        }
    }

    /// In OpenSSL's words.
    package let reason: String
    /// Set if the peer's certificate was rejected, with the URIs among its names.
    package var rejection: Rejection?

    package struct Rejection: Hashable, Sendable {
        package let problem: CertificateProblem
        package let names: [String]
    }

    /// Takes OpenSSL's errors of this thread, newest last.
    init(rejection: Rejection? = nil) {
        var texts: [String] = []
        while texts.count < 8, case let code = ERR_get_error(), code != 0 {
            texts.append(ERR_reason_error_string(code).map { String(cString: $0) } ?? "error \(code)")
        }
        ERR_clear_error()
        self.reason = texts.isEmpty ? "the connection ended" : texts.joined(separator: "; ")
        self.rejection = rejection
    }
}
