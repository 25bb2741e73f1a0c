import HummingbirdCore
import Logging
import NIOCore
import NIOPosix
import ServiceLifecycle

/// Hummingbird's server for a socket that listens already, which that one cannot take.
struct InheritedServer<Connections: ServerChildChannel, Available: AvailableConnectionsDelegate>: Service {
    let socket: Int32
    let connections: Connections
    let available: Available
    let onRunning: @Sendable (any Channel) async -> Void
    let logger: Logger

    func run() async throws {
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .childChannelOption(ChannelOptions.allowRemoteHalfClosure, value: true)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let limit = AvailableConnectionsChannelHandler(delegate: self.available)
                    try channel.pipeline.syncOperations.addHandler(limit)
                }
            }
            .bind(self.socket) { self.connections.setup(channel: $0, logger: self.logger) }
        await self.onRunning(listener.channel)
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

    private func serve(_ connection: Connections.Value) async {
        await withGracefulShutdownHandler {
            await self.connections.handle(value: connection, logger: self.logger)
        } onGracefulShutdown: {
            connection.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        }
    }
}
