package import Networking
import Synchronization

/// The certificate with which clients are served: TLS 1.2 or 1.3, with forward secrecy and authenticated encryption
/// only (RFC 9325, section 4.2).
package final class ServerTLS: Sendable {
    /// Why the files cannot be used, in words for the operator.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    /// Paths of PEM files.
    package struct Files: Sendable {
        /// The server's certificate, followed by its chain.
        package var certificate: String
        package var key: String
        /// If set, every client must show a certificate that one of these authorities has signed.
        package var clientAuthorities: String?

        package init(certificate: String, key: String, clientAuthorities: String?) {
            self.certificate = certificate
            self.key = key
            self.clientAuthorities = clientAuthorities
        }
    }

    private let files: Files
    private let current: Mutex<TLSServerContext>

    package init(_ files: Files) throws(Failure) {
        self.files = files
        self.current = Mutex(try Self.load(files))
    }

    /// Reads the files again, for new connections. If that fails, the old certificate stays in use.
    package func reload() throws(Failure) {
        let loaded = try Self.load(self.files)
        self.current.withLock { $0 = loaded }
    }

    package var context: TLSServerContext { self.current.withLock { $0 } }

    private static func load(_ files: Files) throws(Failure) -> TLSServerContext {
        do {
            return try TLSServerContext(
                certificate: files.certificate,
                key: files.key,
                clientAuthorities: files.clientAuthorities,
                protocols: ["h2", "http/1.1"]
            )
        } catch {
            throw Failure(description: "\(error)")
        }
    }
}
