import ArgumentParser
import ClusterCertificates
import Glibc
import HTTPAPI

/// Who may reach the server, and how.
struct AccessOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("Serve HTTPS with this certificate chain (PEM). Read again on SIGHUP.", valueName: "file"),
        completion: .file()
    )
    var tlsCert: String?

    @Option(help: ArgumentHelp("The key of that certificate (PEM).", valueName: "file"), completion: .file())
    var tlsKey: String?

    @Option(
        help: ArgumentHelp("Admit only clients with a certificate from these authorities.", valueName: "file"),
        completion: .file()
    )
    var tlsClientCa: String?

    @Option(
        help: ArgumentHelp(
            "A name that clients use for this server; repeatable. IP addresses, localhost, the machine's name and the "
                + "names in the certificate are always accepted.",
            valueName: "name"
        )
    )
    var allowHost: [String] = []

    @OptionGroup var login: LoginOptions

    @Flag(help: "Listen on an address that others can reach, even without TLS or without --auth.")
    var insecure = false

    func validate() throws {
        guard (tlsCert == nil) == (tlsKey == nil), tlsClientCa == nil || tlsCert != nil else {
            throw ValidationError("Expected both --tls-cert and --tls-key for TLS.")
        }
        for name in allowHost where name.isEmpty || name.contains(where: { ":/*, ".contains($0) }) {
            throw ValidationError("Expected a name like thalweg.example.com for --allow-host, but got '\(name)'.")
        }
    }

    /// Refuses an address on which strangers would be served.
    func check(host: String) throws {
        guard !insecure, tlsClientCa == nil, !login.auth || tlsCert == nil, !Self.isLoopback(host) else { return }
        let danger =
            login.auth ? "passwords would travel in plain text" : "everybody who can reach it could do everything"
        throw ValidationError(
            "Expected a loopback address, but got '\(host)': \(danger). Serve HTTPS (--tls-cert and --tls-key) with "
                + "--auth or with client certificates (--tls-client-ca), or add --insecure."
        )
    }

    /// Whether only users of this machine can reach the server. One with further names is behind a proxy.
    func isLocal(host: String) -> Bool { Self.isLoopback(host) && allowHost.isEmpty && !insecure }

    private static func isLoopback(_ host: String) -> Bool { ["127.0.0.1", "::1", "localhost"].contains(host) }

    func configuration(host: String, port: Int) throws -> HTTPAPIConfiguration {
        var configuration = HTTPAPIConfiguration(host: host, port: port)
        var names = allowHost + [host, Self.machineName]
        if let tlsCert, let tlsKey {
            do {
                configuration.tls = try ServerTLS(
                    .init(certificate: tlsCert, key: tlsKey, clientAuthorities: tlsClientCa)
                )
                names += try CertificateSummary.read(tlsCert).first?.hosts.map { "\($0)" } ?? []
            } catch {
                throw ValidationError("\(error).")
            }
        }
        configuration.hostNames.formUnion(names.map { $0.lowercased() })
        return configuration
    }

    private static var machineName: String {
        var bytes = [CChar](repeating: 0, count: 256)
        guard gethostname(&bytes, bytes.count) == 0 else { return "localhost" }
        return String(decoding: bytes.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
