package import Gateway
package import OutboundHTTP
import StateMachine

/// The API's address and limits. The caller decides which addresses are safe.
package struct HTTPAPIConfiguration: Sendable {
    /// Bounds for what clients may send and for how long they may wait.
    package struct Limits: Hashable, Sendable {
        /// Size of a body in bytes; a larger one is answered with 413.
        package var bodyBytes = 4 << 20
        /// The same for a deployment, whose files are stored as they are and must fit into one log entry.
        package var deploymentBytes = RequestSize.byteLimit
        /// Arrays and objects that may be open at once in a JSON body.
        package var jsonDepth = 128
        /// Size of all header fields of a request in bytes.
        package var headerBytes = 32 << 10
        /// Number of header fields of a request.
        package var headerCount = 100
        /// Connections open at once, each stream of HTTP/2 counting as one more; see `ConnectionLimiter`.
        package var connectionCount = 16_384
        /// The same for one address.
        package var connectionsPerAddress = 4096
        /// Streams open at once in one connection of HTTP/2.
        package var streamCount = 100
        /// Requests a second from one address; nil for no limit.
        package var addressRate: Int64?
        /// Memory for large requests in progress, and the same amount again for responses; see `BodyBudgets`.
        package var bytesInFlight = 256 << 20
        /// Bytes of large bodies that wait on the disk; see `Spool`.
        package var spoolBytes = 1 << 30
        /// How long the handshake of TLS may take.
        package var handshakeTimeout: Duration = .seconds(20)
        /// How long a body may take to arrive.
        package var bodyTimeout: Duration = .seconds(60)
        /// How long a connection may be idle while no request is in progress.
        package var idleTimeout: Duration = .seconds(75)
        /// How long a client waits for the result of a command.
        package var commandTimeout: Duration = .seconds(10)
        /// How long an operator waits for a change of the cluster's members or of its leader.
        package var administrationTimeout: Duration = .seconds(30)
        /// How long an activation waits for jobs if its `requestTimeout` is 0.
        package var longPolling: Duration = .seconds(10)
        /// The longest wait a client may ask for with `requestTimeout`; longer ones are cut to it.
        package var longestWait: Duration = .seconds(3600)
        /// Length of a variable's value in a search result, in UTF-16 code units, unless the client wants all of it.
        package var truncatedValueLength = 8192

        package init() {}
    }

    package var host: String
    /// 0 takes any free port; see `onServerRunning` of `makeServer`.
    package var port: Int
    /// A listening socket to use instead of a new one.
    package var inheritedSocket: Int32?
    package var limits: Limits
    /// A temporary file for bodies in transit; nil keeps them in memory.
    package var spoolPath: String?
    /// Nil serves plain text.
    package var tls: ServerTLS?
    /// The names that a request's `Host` may have besides IP addresses, in lower case.
    package var hostNames: Set<String> = ["localhost"]
    /// A path like `/flow`, below which everything is served as well; empty for none.
    package var basePath = ""
    /// The reverse proxies whose `X-Forwarded-For` and `X-Forwarded-Proto` count.
    package var trustedProxies: [Network] = []
    /// Nil serves everybody, as far as the gate admits them.
    package var localUsers: LocalUsers?
    /// Whether commands carry the `traceparent` of their requests.
    package var continuesTraces = false
    /// The Camunda version whose API is served; clients choose their features by it (`gatewayVersion`).
    package var compatibleVersion: String
    package var console = ConsoleSettings()
    /// What the routes of features use. A route whose service is missing responds with 501.
    package var services = Services()
    /// Each adds to `/metrics`, in the Prometheus text format.
    package var metrics: [@Sendable () -> String] = []
    /// The topology's `lastCompletedChangeId`: the number of the latest purge in test mode.
    package var lastChangeID: Int?

    package init(
        host: String = "127.0.0.1",
        port: Int = 8080,
        limits: Limits = Limits(),
        compatibleVersion: String = "8.10.0"
    ) {
        self.host = host
        self.port = port
        self.limits = limits
        self.compatibleVersion = compatibleVersion
    }
}
