package import HTTPAPI
import NIOCore
import HTTPMessages
import NIOPosix
import Lifecycle
import Synchronization

package struct FTPSSettings: Sendable {
    let host: String
    let port: Int
    let passivePorts: ClosedRange<Int>
    /// The IPv4 address that replies to PASV name instead of the server's own.
    let publicAddress: String?
    let tls: ServerTLS
    let idleTimeout: TimeAmount
    /// Whether an upload counts as complete if its connection is closed without TLS's closing alert.
    let allowsMissingCloseNotify: Bool
    let sessionLimit: Int
    let sessionsPerAddress: Int

    /// - Parameter limits: the HTTP server's, which apply too if they are lower.
    package init(
        host: String,
        port: Int,
        passivePorts: ClosedRange<Int>,
        publicAddress: String?,
        tls: ServerTLS,
        idleSeconds: Int,
        allowsMissingCloseNotify: Bool,
        limits: HTTPAPIConfiguration.Limits
    ) {
        (self.host, self.port, self.passivePorts, self.publicAddress) = (host, port, passivePorts, publicAddress)
        (self.tls, idleTimeout) = (tls, .seconds(Int64(idleSeconds)))
        self.allowsMissingCloseNotify = allowsMissingCloseNotify
        sessionLimit = min(1_000, limits.connectionCount)
        sessionsPerAddress = min(100, limits.connectionsPerAddress)
    }

    /// For the login, and for opening a data connection.
    var connectTimeout: TimeAmount { min(.seconds(30), idleTimeout) }
    /// For a transfer that makes no progress.
    var stallTimeout: TimeAmount { min(.seconds(60), idleTimeout) }
}

/// Serves the object store by FTP with explicit TLS (RFC 4217). A graceful shutdown interrupts transfers, which clients
/// can resume on another node.
package final class FTPSServer: Service {
    private let settings: FTPSSettings
    private let backend: Backend
    private let uploads = RecentUploads()
    /// By the client's network.
    private let sessions = Mutex<(all: Int, byAddress: [String: Int])>((0, [:]))

    package init(_ settings: FTPSSettings, backend: Backend) { (self.settings, self.backend) = (settings, backend) }

    package func run() async throws {
        let listener: NIOAsyncChannel<Link, Never> = try await ServerBootstrap(
            group: MultiThreadedEventLoopGroup.singleton
        )
        .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
        // Firewalls forget a control connection that is idle during a long transfer.
        .childChannelOption(.socketOption(.so_keepalive), value: 1)
        .serverChannelInitializer { channel in
            channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(AcceptErrors()) }
        }
        .bind(host: settings.host, port: settings.port) { channel in
            channel.eventLoop.makeCompletedFuture { try Link(channel, .control) }
        }
        try await withThrowingDiscardingTaskGroup { group in
            try await withGracefulShutdownHandler {
                try await listener.executeThenClose { accepted in
                    for try await control in accepted { group.addTask { await self.serve(control) } }
                }
            } onGracefulShutdown: {
                listener.channel.close(promise: nil)
            }
        }
    }

    private func serve(_ control: Link) async {
        defer { control.channel.close(promise: nil) }
        let client = ProtocolClient(of: backend, address: control.channel.remoteAddress)
        let network = client.call(headers: HeaderList()).peer.network
        defer { count(-1, from: network) }
        guard count(1, from: network) else {
            let refusal = Reply(421, "There are too many connections. Try again later")
            try? await control.send(refusal.bytes, within: .seconds(1))
            return
        }
        await withTaskCancellationOrGracefulShutdownHandler {
            await FTPSession(control, settings, backend, uploads).run()
        } onCancelOrGracefulShutdown: {
            control.interrupt(.shutdown)
        }
    }

    /// - Returns: whether the sessions are within their limits.
    @discardableResult
    private func count(_ change: Int, from network: String) -> Bool {
        sessions.withLock { sessions in
            let own = sessions.byAddress[network, default: 0] + change
            sessions.all += change
            sessions.byAddress[network] = own == 0 ? nil : own
            return sessions.all <= settings.sessionLimit && own <= settings.sessionsPerAddress
        }
    }
}

/// A connection that fails while it is accepted must not end the listener, and with it the node.
private final class AcceptErrors: ChannelInboundHandler {
    typealias InboundIn = any Channel

    func errorCaught(context: ChannelHandlerContext, error: any Error) {}
}
