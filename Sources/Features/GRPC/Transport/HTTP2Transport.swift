import GRPCCore
import HTTPAPI
import NIOCore
import Lifecycle
import Synchronization

/// Carries gRPC over the API's own HTTP/2 connections. The library's transport would bring a second TLS stack, and
/// connections that the server's limits do not count.
final class HTTP2Transport: ServerTransport {
    typealias Bytes = [UInt8]
    typealias Handler = @Sendable (RPCStream<Inbound, Outbound>, ServerContext) async -> Void

    private let makeListener: @Sendable (any StreamProtocol) -> any Service
    private let methods = Mutex<[String: MethodDescriptor]>([:])

    init(makeListener: @escaping @Sendable (any StreamProtocol) -> any Service) { self.makeListener = makeListener }

    func configure(context: GRPCServerContext) {
        self.methods.withLock { methods in
            for method in context.methods { methods["/" + method.fullyQualifiedMethod] = method }
        }
    }

    func listen(streamHandler: @escaping Handler) async throws {
        try await self.makeListener(Dispatcher(methods: self.methods.withLock { $0 }, handler: streamHandler)).run()
    }

    /// The listener follows the shutdown of its service group.
    func beginGracefulShutdown() {}
}

/// Hands each complete request to the library, which decodes it and calls its service.
struct Dispatcher: StreamProtocol {
    /// By path.
    let methods: [String: MethodDescriptor]
    let handler: HTTP2Transport.Handler
    /// A worker has up to two calls open for each job type, and all of them share one connection.
    let streamCount = 2_000

    func accept(_ connection: any Channel) -> (handler: any ChannelHandler, initializer: StreamInitializer) {
        // It fails only if the connection has closed already.
        try? connection.pipeline.syncOperations.addHandler(SharedFlush())
        let windows = JobWindows(on: connection.eventLoop)
        let initializer: StreamInitializer = { channel, stream in
            try channel.pipeline.syncOperations.addHandler(CallHandler(stream, windows: windows, dispatcher: self))
        }
        return (ConnectionMonitor(onLoss: windows.giveBackAll), initializer)
    }

    func dispatch(_ message: IncomingMessage, of call: GRPCCall) async {
        let content: [UInt8]
        do {
            content = try await message.content(for: call)
        } catch {
            return call.writer.end(error.status)
        }
        let (parts, request) = AsyncThrowingStream.makeStream(of: RPCRequestPart<[UInt8]>.self)
        request.yield(.metadata([:]))
        request.yield(.message(content))
        request.finish()
        var context = ServerContext(
            descriptor: call.method,
            remotePeer: call.stream.peer.address,
            localPeer: "",
            cancellation: ServerContext.RPCCancellationHandle()
        )
        context.transportSpecific = call
        let stream = RPCStream(
            descriptor: call.method,
            inbound: HTTP2Transport.Inbound(wrapping: parts),
            outbound: HTTP2Transport.Outbound(wrapping: call.writer)
        )
        await self.handler(stream, context)
    }
}
