import ClusterCertificates
import CommandParsing
import FeatureKit
import FleetFeature
import Glibc
import HTTPAPI
import IdentityFeature
import OutboundHTTP

/// Who may reach the server, and how.
struct AccessOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("Serve HTTPS with this certificate chain (PEM). Read again on SIGHUP.", valueName: "file"),
        completion: .file()
    )
    var tlsCert: String?

    @Option(
        help: .local("The key of that certificate (PEM).", valueName: "file", traits: [.notInherited]),
        completion: .file()
    )
    var tlsKey: String?

    @Option(
        help: .local(
            "Accept only clients with a certificate from these CAs.",
            valueName: "file",
            traits: [.compared(.presence)]
        ),
        completion: .file()
    )
    var tlsClientCa: String?

    @Option(
        help: .local(
            "A name that clients use for this server; repeatable. IP addresses, localhost, the machine's name and the "
                + "names in the certificate are always accepted.",
            valueName: "name",
            traits: [.inherited, .compared(.wordsInSite)]
        )
    )
    var allowHost: [String] = []

    @Option(
        help: .local(
            "The URL at which clients reach this node, for those that learn it from another node. Default: --host and "
                + "--port, or the host of its cluster address if it listens on all.",
            valueName: "url",
            traits: [.notInherited, .notRestored]
        )
    )
    var advertiseUrl: String?

    @Option(
        help: .local(
            "The maximum number of client connections; beyond it, the longest idle one is closed. Default: 16384, or "
                + "three quarters of the limit on open files if that is less.",
            valueName: "count",
            traits: [.notInherited]
        )
    )
    var maxConnections: Int?

    @Option(
        help: .local(
            "The same limit for each client address. Raise it behind a proxy.",
            valueName: "count",
            traits: [.inherited]
        )
    )
    var maxConnectionsPerAddress = HTTPAPIConfiguration.Limits().connectionsPerAddress

    @Option(
        help: .local(
            "The limit on requests per second from one address to this node.",
            valueName: "count",
            traits: [.inherited]
        )
    )
    var addressRateLimit: Int64?

    @Option(
        help: .local(
            "Also serve everything below this path, like /flow, for a proxy.",
            valueName: "path",
            traits: [.inherited, .compared(.words)]
        )
    )
    var basePath: String?

    @Option(
        help: .local(
            "The address or network of a reverse proxy whose X-Forwarded-For names the client; repeatable.",
            valueName: "network",
            traits: [.inherited, .compared(.wordsInSite)]
        )
    )
    var trustedProxy: [String] = []

    @Flag(
        help: .local(
            "Serve other machines without TLS or --auth, and other users and proxies without --auth.",
            traits: [.notInherited]
        )
    )
    var insecure = false

    private static let fewestConnections = 4

    func validate() throws {
        guard (tlsCert == nil) == (tlsKey == nil), tlsClientCa == nil || tlsCert != nil else {
            throw ValidationError("TLS requires both --tls-cert and --tls-key.")
        }
        guard min(maxConnections ?? .max, maxConnectionsPerAddress) >= Self.fewestConnections else {
            throw ValidationError(
                "--max-connections and --max-connections-per-address must be at least \(Self.fewestConnections)."
            )
        }
        if let addressRateLimit, addressRateLimit < 1 {
            throw ValidationError("--address-rate-limit must be at least 1.")
        }
        if let wrong = trustedProxy.first(where: { Network($0) == nil }) {
            throw ValidationError("--trusted-proxy must be an address or a range like 10.0.0.0/24, not '\(wrong)'.")
        }
        if let basePath {
            guard basePath.wholeMatch(of: /(\/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)*\/?/) != nil else {
                throw ValidationError("--base-path must be a path like /flow, of letters, digits and '-._~'.")
            }
            if let taken = ["v2", "dav", "assets", "inbound"].first(where: { (basePath + "/").hasPrefix("/\($0)/") }) {
                throw ValidationError("The server uses /\(taken) itself. Choose another --base-path.")
            }
        }
        if let advertiseUrl,
            Origin(advertiseUrl) == nil || advertiseUrl.lowercased().hasPrefix("https") != (tlsCert != nil)
        {
            throw ValidationError(
                "--advertise-url must be like https://node1.example.com:8080, with https exactly if the node has "
                    + "--tls-cert, not '\(advertiseUrl)'."
            )
        }
        for name in allowHost where name.isEmpty || name.contains(where: { ":/*, ".contains($0) }) {
            throw ValidationError("--allow-host takes a name like thalweg.example.com, not '\(name)'.")
        }
    }

    /// Rejects an address on which unauthenticated remote clients would be served.
    func check(host: String, login: LoginOptions) throws {
        guard !insecure, tlsClientCa == nil, !login.auth || tlsCert == nil, !Self.isLoopback(host) else { return }
        let danger =
            login.auth ? "passwords would travel in plain text" : "everybody who can reach it could do everything"
        throw ValidationError(
            "'\(host)' is not a loopback address: \(danger). Serve HTTPS (--tls-cert and --tls-key) with --auth or "
                + "with client certificates (--tls-client-ca), or add --insecure."
        )
    }

    /// Nil if logins, client certificates or the operator decide who is served.
    func localUsers(login: LoginOptions) -> LocalUsers? { login.auth || insecure || tlsClientCa != nil ? nil : .served }

    /// Whether only users of this machine can reach the server. One with further names is behind a proxy.
    func isLocal(host: String) -> Bool {
        Self.isLoopback(host) && allowHost.isEmpty && trustedProxy.isEmpty && basePath == nil && !insecure
    }

    private static func isLoopback(_ host: String) -> Bool { ["127.0.0.1", "::1", "localhost"].contains(host) }

    func configuration(host: String, port: Int) throws -> HTTPAPIConfiguration {
        var configuration = HTTPAPIConfiguration(host: host, port: port, limits: try limits())
        configuration.basePath = (basePath ?? "").split(separator: "/").map { "/" + $0 }.joined()
        configuration.trustedProxies = trustedProxy.compactMap { Network($0) }
        var names = allowHost + [host, Self.machineName]
        if let advertised = advertiseUrl.flatMap({ WebTarget($0) }) { names.append(advertised.host) }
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

    private func limits() throws -> HTTPAPIConfiguration.Limits {
        // Reserves file descriptors for the log and the state, without which the node would stop.
        let room = sysconf(Int32(_SC_OPEN_MAX)) / 4 * 3
        if let maxConnections, maxConnections > room {
            throw ValidationError(
                "--max-connections must be at most \(room), three quarters of the limit on open files. Lower it, or "
                    + "raise that limit (LimitNOFILE, ulimit -n), up to 65536."
            )
        }
        var limits = HTTPAPIConfiguration.Limits()
        limits.connectionCount = maxConnections ?? min(limits.connectionCount, room)
        limits.connectionsPerAddress = min(maxConnectionsPerAddress, limits.connectionCount)
        limits.addressRate = addressRateLimit
        return limits
    }

    private static var machineName: String {
        var bytes = [CChar](repeating: 0, count: 256)
        guard gethostname(&bytes, bytes.count) == 0 else { return "localhost" }
        return String(decoding: bytes.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
