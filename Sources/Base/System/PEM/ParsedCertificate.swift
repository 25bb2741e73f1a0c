import COpenSSL

/// Owns one of OpenSSL's certificates.
final class ParsedCertificate {
    let pointer: OpaquePointer

    init(_ pointer: OpaquePointer) { self.pointer = pointer }

    deinit { X509_free(pointer) }

    var subject: String { Self.text(X509_get_subject_name(pointer)) }
    var issuer: String { Self.text(X509_get_issuer_name(pointer)) }
    var isRoot: Bool { X509_self_signed(pointer, 0) == 1 }

    /// Continues a sentence about the certificate.
    var shortKey: String {
        "has a key of only \(EVP_PKEY_get_bits(X509_get0_pubkey(pointer))) bits, which is too weak. "
            + "Have it issued again with RSA of at least 2048 bits, or with P-256"
    }

    /// Likewise.
    var weakSignature: String {
        var digest: Int32 = 0
        X509_get_signature_info(pointer, &digest, nil, nil, nil)
        let name = digest == NID_sha1 ? "SHA-1" : OBJ_nid2sn(digest).map { String(cString: $0) } ?? "a digest"
        return "is signed with \(name), which is too weak. Have it issued again with SHA-256"
    }

    /// Escapes what is not printable.
    private static func text(_ name: OpaquePointer?) -> String {
        var line = [UInt8](repeating: 0, count: 160)
        X509_NAME_oneline(name, &line, Int32(line.count))
        return "'\(String(decoding: line.prefix { $0 != 0 }.dropFirst(), as: UTF8.self))'"
    }
}

/// Why a peer's chain of certificates was refused.
package struct ChainRefusal: Hashable, Sendable, CustomStringConvertible {
    package let description: String
    /// Whether trusting another authority would help. The caller knows where that is configured.
    package let lacksAuthority: Bool

    /// - Parameter verification: the `X509_STORE_CTX` that has failed.
    package init(_ verification: OpaquePointer?) {
        let code = X509_STORE_CTX_get_error(verification)
        let plain = String(cString: X509_verify_cert_error_string(Int(code)))
        lacksAuthority = [
            X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
            X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN,
            X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE, X509_V_ERR_CERT_SIGNATURE_FAILURE,
        ].contains(code)
        guard let certificate = X509_dup(X509_STORE_CTX_get_current_cert(verification)).map(ParsedCertificate.init)
        else {
            description = "its certificate is not trusted: \(plain)"
            return
        }
        let reason =
            switch code {
            case X509_V_ERR_CERT_HAS_EXPIRED: "has expired. Have it renewed, or check this machine's date"
            case X509_V_ERR_CERT_NOT_YET_VALID: "is not valid yet. Check this machine's date"
            case X509_V_ERR_EE_KEY_TOO_SMALL, X509_V_ERR_CA_KEY_TOO_SMALL: certificate.shortKey
            case X509_V_ERR_CA_MD_TOO_WEAK: certificate.weakSignature
            case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
                "is not trusted without its root. Add \(certificate.issuer) to the trusted certificates"
            case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
                "is not trusted: its issuer \(certificate.issuer) is neither known here nor sent by the server"
            default: "is not trusted: \(plain)"
            }
        let owner = X509_STORE_CTX_get_error_depth(verification) == 0 ? "its" : "its authority's"
        description = "\(owner) certificate \(certificate.subject) \(reason)"
    }
}
