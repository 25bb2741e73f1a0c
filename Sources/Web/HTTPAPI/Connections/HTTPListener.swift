import Networking
import System

/// Accepts connections and serves each until it ends. A stop closes the listening socket, and lets the connections
/// finish the requests in progress.
struct HTTPListener: APIServer {
    let configuration: HTTPAPIConfiguration
    let connections: HTTPConnections
    /// Called with the port that the server is bound to.
    let onListening: @Sendable (Int) async -> Void

    /// Rejected connections take a moment to close.
    private static let spareConnections = 64

    var backend: Backend { self.connections.responder.backend }

    func listener(for other: any StreamProtocol, port: Int, onListening: @escaping @Sendable (Int) async -> Void)
        -> any Service
    {
        var configuration = self.configuration
        configuration.port = port
        configuration.inheritedSocket = nil
        let connections = HTTPConnections(for: other, beside: self.connections)
        return HTTPListener(configuration: configuration, connections: connections, onListening: onListening)
    }

    func switchTo(_ backend: Backend) async {
        let old = self.connections.responder
        await self.connections.switchTo(APIResponder(table: old.table, backend: backend, logger: old.logger))
    }

    func run() async throws {
        let listener =
            try self.configuration.inheritedSocket.map { try Listener(inherited: $0) }
            ?? Listener(host: self.configuration.host, port: self.configuration.port, backlog: 256)
        await self.onListening(listener.port)
        // Further connections wait in the kernel's backlog, and take no file descriptors.
        listener.start(limit: self.configuration.limits.connectionCount + Self.spareConnections) {
            self.connections.accept($0)
        }
        // A cancelled task ends its connections too, only without patience.
        try? await stopRequested()
        await listener.close()
        await self.connections.stop()
    }
}
