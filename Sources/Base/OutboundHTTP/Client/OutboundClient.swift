import Basics
import CCurl
import Synchronization
import System

/// Sends HTTP requests, directly or through a proxy, over connections that no other client uses.
///
/// It sends no request twice, except a GET that has got no byte on a reused connection. It follows no redirect, which
/// could lead past the check of an address or into plain text, and it decodes no content.
package final class OutboundClient: Sendable {
    package struct Settings: Sendable {
        /// Stays below the five seconds after which many servers close an idle connection.
        package static let shortIdleTimeout = Duration.seconds(4)

        let connectTimeout: Duration
        let readTimeout: Duration?
        let idleTimeout: Duration
        let connections: Int
        let security: ClientSecurity
        let proxies: ProxySettings
        /// Where every request goes, also through a proxy, whatever the name in its URL resolves to.
        var address: String?

        /// - Parameters:
        ///   - connectTimeout: for a new connection with its handshake, and for the wait for a free one.
        ///   - readTimeout: how long the server may be silent while it is the one that is waited for.
        ///   - connections: for each server.
        package init(
            connectTimeout: Duration = .seconds(10),
            readTimeout: Duration? = nil,
            idleTimeout: Duration = .seconds(60),
            connections: Int = 8,
            security: ClientSecurity = ClientSecurity(),
            proxies: ProxySettings = .current
        ) {
            self.connectTimeout = connectTimeout
            self.readTimeout = readTimeout
            self.idleTimeout = idleTimeout
            self.connections = connections
            self.security = security
            self.proxies = proxies
        }
    }

    private let settings: Settings
    /// Made for the first request, so that a client without requests loads no library and starts no thread.
    private let pool = Mutex<ConnectionPool?>(nil)
    private let isShutDown = Atomic(false)

    package init(_ settings: Settings) { self.settings = settings }

    /// Returns as soon as the head of the response has arrived.
    ///
    /// - Parameter timeout: until then.
    /// - Throws: `OutboundFailure`, `CancellationError`, and what the producer of the request's body throws.
    package func send(_ request: OutboundRequest, timeout: Duration? = nil) async throws -> OutboundResponse {
        try Task.checkCancellation()
        let inbox = ResponseInbox()
        let body = try start(request, timeout: timeout, inbox)
        await body.wait(for: .head)
        let head = try inbox.head()
        return OutboundResponse(status: head.status, headers: head.headers, body: body)
    }

    /// Blocks the thread until all of the response has arrived, and needs no other of Swift's threads for that.
    package func sendBlocking(_ request: OutboundRequest, until deadline: ContinuousClock.Instant, limit: Int) throws
        -> (status: Int, body: [UInt8])
    {
        let inbox = ResponseInbox()
        let body = try start(request, timeout: nil, inbox)
        // Its release ends the request.
        defer { withExtendedLifetime(body) {} }
        let arrival = MonotonicSemaphore(value: 0)
        var bytes: [UInt8] = []
        while true {
            inbox.notify(of: .piece) { arrival.signal() }
            let seconds = (deadline - .now) / .seconds(1)
            guard seconds > 0, arrival.wait(seconds: seconds) else {
                throw OutboundFailure(.timedOut, isUnsent: false)
            }
            guard let piece = try inbox.takePiece() else { return (try inbox.head().status, bytes) }
            try ResponseBody.append(piece, to: &bytes, limit: limit)
        }
    }

    /// Cancels the requests and closes the connections. Later requests are cancelled too.
    package func shutDown() async {
        isShutDown.store(true, ordering: .sequentiallyConsistent)
        await pool.withLock { $0 }?.close()
    }

    private func start(_ request: OutboundRequest, timeout: Duration?, _ inbox: ResponseInbox) throws -> ResponseBody {
        guard let target = WebTarget(request.url) else {
            throw OutboundFailure.unsent(.invalid("the address is not like https://api.example.com/orders"))
        }
        let destination = Destination(
            host: target.host,
            origin: target.origin,
            security: target.isSecure ? request.security ?? settings.security : nil,
            proxy: try settings.proxies.server(for: target),
            address: settings.address
        )
        var request = request
        if destination.isForwarded, destination.proxy?.login != nil {
            request.headers.remove(name: "Proxy-Authorization")
        }
        let line = (destination.isForwarded ? target.origin : "") + target.resource
        let parts: [RequestPart] =
            [(CCURL_PART_METHOD, request.method.rawValue), (CCURL_PART_TARGET, line)]
            + (try request.headerLines()).map { (CCURL_PART_HEADER, $0) }
        let pool = try openPool()
        let plan = Transfer.Plan(
            destination: destination,
            parts: parts,
            body: request.announcedBody,
            method: request.method,
            timeout: timeout
        )
        return ResponseBody(inbox, cancel: pool.submit(plan, inbox))
    }

    private func openPool() throws -> ConnectionPool {
        try pool.withLock { pool in
            guard !isShutDown.load(ordering: .sequentiallyConsistent) else { throw CancellationError() }
            let open = try pool ?? ConnectionPool(settings, driver: CurlDriver.shared())
            pool = open
            return open
        }
    }
}
