import Basics
package import HTTPAPI
import Networking
import Synchronization
import System

package struct FTPSSettings: Sendable {
    let host: String
    let port: Int
    let passivePorts: ClosedRange<Int>
    /// The IPv4 address that replies to PASV name instead of the server's own.
    let publicAddress: String?
    let tls: ServerTLS
    let idleTimeout: Duration
    /// Whether an upload counts as complete if its connection is closed without TLS's closing alert.
    let allowsMissingCloseNotify: Bool
    let sessionLimit: Int
    let sessionsPerAddress: Int
    /// Who may open a data connection; nil for everybody at the client's address.
    var localUsers: LocalUsers?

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
        (self.tls, idleTimeout) = (tls, .seconds(idleSeconds))
        self.allowsMissingCloseNotify = allowsMissingCloseNotify
        sessionLimit = min(1_000, limits.connectionCount)
        sessionsPerAddress = min(100, limits.connectionsPerAddress)
    }

    /// For the login, and for opening a data connection.
    var connectTimeout: Duration { min(.seconds(30), idleTimeout) }
    /// For a transfer that makes no progress.
    var stallTimeout: Duration { min(.seconds(60), idleTimeout) }
}

/// Serves the object store by FTP with explicit TLS (RFC 4217). A graceful shutdown interrupts transfers, which clients
/// can resume on another node.
package final class FTPSServer: Service {
    /// Refused connections take a moment to close.
    private static let spareConnections = 64

    private let settings: FTPSSettings
    private let backend: Backend
    private let uploads = RecentUploads()
    /// By the client's network.
    private let sessions = Mutex<(all: Int, byAddress: [String: Int])>((0, [:]))

    package init(_ settings: FTPSSettings, backend: Backend) {
        var settings = settings
        settings.localUsers = backend.configuration.localUsers
        (self.settings, self.backend) = (settings, backend)
    }

    package func run() async throws {
        let listener = try Listener(host: settings.host, port: settings.port)
        let (accepted, arrivals) = AsyncStream.makeStream(of: Link.self)
        listener.start(limit: settings.sessionLimit + Self.spareConnections) { stream in
            // Firewalls forget a control connection that is idle during a long transfer.
            stream.enableKeepAlive()
            if case .terminated = arrivals.yield(Link(stream, .control)) { stream.abort() }
        }
        await withDiscardingTaskGroup { group in
            await withStopHandler {
                for await control in accepted { group.addTask { await self.serve(control) } }
            } onStop: {
                arrivals.finish()
            }
            await listener.close()
        }
    }

    private func serve(_ control: Link) async {
        defer { control.close() }
        let client = ProtocolClient(of: backend, address: control.remoteAddress)
        let network = client.call(headers: HeaderList()).peer.network
        defer { count(-1, from: network) }
        guard count(1, from: network) else {
            let refusal = Reply(421, "There are too many connections. Try again later")
            try? await control.send(refusal.bytes, within: .seconds(1))
            return
        }
        await withTaskCancellationHandler {
            await withStopHandler {
                await FTPSession(control, settings, backend, uploads).run()
            } onStop: {
                control.interrupt(.shutdown)
            }
        } onCancel: {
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
