import NIOCore
package import NIOSSL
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
    private let context: Mutex<NIOSSLContext>

    package init(_ files: Files) throws(Failure) {
        self.files = files
        self.context = Mutex(try Self.load(files))
    }

    /// Reads the files again, for new connections. If that fails, the old certificate stays in use.
    package func reload() throws(Failure) {
        let loaded = try Self.load(self.files)
        self.context.withLock { $0 = loaded }
    }

    package func makeHandler() -> NIOSSLServerHandler { NIOSSLServerHandler(context: self.context.withLock { $0 }) }

    private static func load(_ files: Files) throws(Failure) -> NIOSSLContext {
        let chain = try Self.certificates(in: files.certificate)
        guard let key = try? NIOSSLPrivateKey(file: files.key, format: .pem) else {
            throw Failure(description: "Cannot read a PEM key without a password from '\(files.key)'")
        }
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) },
            privateKey: .privateKey(key)
        )
        configuration.minimumTLSVersion = .tlsv12
        configuration.cipherSuites = "ECDHE+AESGCM:ECDHE+CHACHA20"
        configuration.applicationProtocols = ["h2", "http/1.1"]
        // An idle client does not answer the closing alert, and would hold up a shutdown.
        configuration.shutdownTimeout = .seconds(1)
        configuration.trustRoots = .certificates([])
        if let authorities = files.clientAuthorities {
            configuration.trustRoots = .certificates(try Self.certificates(in: authorities))
            configuration.certificateVerification = .noHostnameVerification
        }
        do {
            return try NIOSSLContext(configuration: configuration)
        } catch {
            let reason = "'\(files.key)' is not the key of '\(files.certificate)'"
            throw Failure(description: "\(reason): \(error)")
        }
    }

    private static func certificates(in path: String) throws(Failure) -> [NIOSSLCertificate] {
        guard let found = try? NIOSSLCertificate.fromPEMFile(path), !found.isEmpty else {
            throw Failure(description: "Cannot read PEM certificates from '\(path)'")
        }
        return found
    }
}
