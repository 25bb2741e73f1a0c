import COpenSSL

/// The certificate of one of several equals, who accept each other if one authority has signed them all. TLS 1.3 only.
/// Nothing is resumed, so each connection shows its certificate.
///
/// `@unchecked Sendable`: nothing is changed after `init`; OpenSSL counts the context's users itself.
package final class MutualTLSContext: @unchecked Sendable {
    /// What cannot be used, and why in OpenSSL's words.
    package enum Failure: Error {
        case library(String)
        case certificate(String)
        case key(String)
        case authority(String)
    }

    private static let ciphers = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256"

    let pointer: OpaquePointer

    /// Reads PEM files.
    package init(certificate: String, key: String, authority: String) throws(Failure) {
        ERR_clear_error()
        guard let context = SSL_CTX_new(TLS_method()) else { throw .library(TLSFailure().reason) }
        self.pointer = context
        guard copenssl_configure(context) == 1, SSL_CTX_set_ciphersuites(context, Self.ciphers) == 1 else {
            throw .library(TLSFailure().reason)
        }
        guard SSL_CTX_use_certificate_chain_file(context, certificate) == 1 else {
            throw .certificate(TLSFailure().reason)
        }
        guard SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM) == 1, SSL_CTX_check_private_key(context) == 1
        else { throw .key(TLSFailure().reason) }
        guard SSL_CTX_load_verify_locations(context, authority, nil) == 1 else { throw .authority(TLSFailure().reason) }
    }

    deinit { SSL_CTX_free(self.pointer) }

    /// The first URIs among the names of the own certificate.
    package var names: [String] { uriNames(in: SSL_CTX_get0_certificate(self.pointer)) }

    /// Seconds until the own certificate expires; negative when it has.
    package var secondsLeft: Int64 {
        copenssl_seconds_until(X509_get0_notAfter(SSL_CTX_get0_certificate(self.pointer)))
    }
}

/// The first two URIs among a certificate's alternative names, which is enough to tell whether it has exactly one.
func uriNames(in certificate: OpaquePointer?) -> [String] {
    guard let certificate else { return [] }
    return (0..<2).compactMap { position in
        withUnsafeTemporaryAllocation(byteCount: 512, alignment: 1) { space -> String? in
            let text = space.assumingMemoryBound(to: CChar.self)
            let count = copenssl_uri_name(certificate, Int32(position), text.baseAddress, Int32(text.count))
            guard count != -1 else { return nil }
            guard count >= 0 else { return "(too long)" }
            return String(decoding: UnsafeRawBufferPointer(space)[..<Int(count)], as: UTF8.self)
        }
    }
}
