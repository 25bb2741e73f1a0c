import NIOCore
import NIOPosix
import Lifecycle

/// Accepts connections and serves each until it ends. A graceful shutdown closes the listening socket, and lets the
/// connections finish the requests in progress.
struct HTTPListener: APIServer {
    let configuration: HTTPAPIConfiguration
    let connections: HTTPConnections
    /// Called with the port that the server is bound to.
    let onListening: @Sendable (Int) async -> Void

    private static let backlog: Int32 = 256
    /// Rejected connections take a moment to close.
    private static let spareConnections = 64

    var backend: Backend { self.connections.responder.backend }

    func listener(for other: any StreamProtocol, port: Int, onListening: @escaping @Sendable (Int) async -> Void)
        -> any Service
    {
        var configuration = self.configuration
        (configuration.port, configuration.inheritedSocket) = (port, nil)
        let connections = HTTPConnections(for: other, beside: self.connections)
        return HTTPListener(configuration: configuration, connections: connections, onListening: onListening)
    }

    func run() async throws {
        let listener = try await self.bind()
        await self.onListening(listener.channel.localAddress?.port ?? self.configuration.port)
        try await withThrowingDiscardingTaskGroup { group in
            try await withGracefulShutdownHandler {
                try await listener.executeThenClose { accepted in
                    for try await connection in accepted { group.addTask { await self.serve(connection) } }
                }
            } onGracefulShutdown: {
                listener.channel.close(promise: nil)
            }
        }
    }

    private func bind() async throws -> NIOAsyncChannel<HTTPConnections.Value, Never> {
        let limit = self.configuration.limits.connectionCount + Self.spareConnections
        let bootstrap = ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .serverChannelOption(.backlog, value: Self.backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptLimit(limit))
                }
            }
        if let socket = self.configuration.inheritedSocket {
            return try await bootstrap.bind(socket) { self.connections.setup(channel: $0) }
        }
        return try await bootstrap.bind(host: self.configuration.host, port: self.configuration.port) {
            self.connections.setup(channel: $0)
        }
    }

    private func serve(_ connection: HTTPConnections.Value) async {
        await withGracefulShutdownHandler {
            await self.connections.handle(value: connection)
        } onGracefulShutdown: {
            connection.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        }
    }
}

/// Stops accepting while too many connections are open, so that further ones wait in the kernel's backlog and take no
/// file descriptors.
private final class AcceptLimit: ChannelDuplexHandler {
    typealias InboundIn = any Channel
    typealias OutboundIn = Never

    private var free: Int
    private var isPaused = false

    init(_ limit: Int) { self.free = limit }

    func read(context: ChannelHandlerContext) {
        self.isPaused = self.free <= 0
        if !self.isPaused { context.read() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        self.free -= 1
        self.unwrapInboundIn(data).closeFuture.hop(to: context.eventLoop).assumeIsolated().whenComplete { _ in
            self.free += 1
            if self.isPaused { self.read(context: context) }
        }
        context.fireChannelRead(data)
    }
}
