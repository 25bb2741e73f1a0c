internal import COpenSSL

/// Why a certificate cannot be created, read or used, and how to fix it.
package struct CertificateError: Error, Equatable, Sendable, CustomStringConvertible {
    package enum Kind: Equatable, Sendable {
        /// An argument or a given file is wrong.
        case input
        /// Existing files would be lost, or another process is using them.
        case refused
        /// The operating system or OpenSSL failed.
        case system
    }

    package let kind: Kind
    /// One sentence and what to do next.
    package let description: String

    static func input(_ text: String) -> CertificateError { CertificateError(kind: .input, description: text) }
    static func refused(_ text: String) -> CertificateError { CertificateError(kind: .refused, description: text) }
    static func system(_ text: String) -> CertificateError { CertificateError(kind: .system, description: text) }

    /// Wraps OpenSSL's last error on this thread, and clears the error queue.
    static func openSSL(_ what: String) -> CertificateError {
        .system("OpenSSL cannot create \(what): \(Self.lastReason())")
    }

    /// Returns OpenSSL's last error message on this thread, and clears the error queue.
    static func lastReason() -> String {
        let code = ERR_peek_last_error()
        ERR_clear_error()
        return ERR_reason_error_string(code).map { String(cString: $0) } ?? "unknown reason"
    }
}
