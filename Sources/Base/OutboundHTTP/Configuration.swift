package import AsyncHTTPClient
package import NIOCore
import NIOSSL

extension HTTPClient.Configuration {
    /// What every HTTP client of the product starts from. It follows no redirect, which could lead past the check of an
    /// address or into plain text, and it reports a refused connection at once.
    ///
    /// - Parameters:
    ///   - connections: for each host, with HTTP/1.
    ///   - authorities: PEM files that are trusted beside the system's certificates.
    package static func outbound(
        connectTimeout: TimeAmount = .seconds(10),
        readTimeout: TimeAmount? = nil,
        connections: Int = 8,
        version: HTTPVersion = .automatic,
        authorities: [String] = []
    ) -> Self {
        var configuration = Self()
        configuration.redirectConfiguration = .disallow
        configuration.httpVersion = version
        configuration.timeout = Timeout(connect: connectTimeout, read: readTimeout)
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = connections
        if !authorities.isEmpty {
            var security = TLSConfiguration.makeClientConfiguration()
            security.additionalTrustRoots = authorities.map { .file($0) }
            configuration.tlsConfiguration = security
        }
        return configuration
    }

    /// Stays below the five seconds after which many servers close an idle connection.
    package var closingIdleConnections: Self {
        var configuration = self
        configuration.connectionPool.idleTimeout = .seconds(4)
        return configuration
    }
}
