import HTTPTypes
import NIOCore
import HTTPMessages
import NIOPosix
import Testing

/// Sends requests one after the other over one connection.
struct APIClient: Sendable {
    let server: TestServer
    private let channel: any Channel

    /// Completes the promise of the request in progress.
    private final class Exchange: ChannelInboundHandler {
        typealias InboundIn = NIOHTTPClientResponseFull
        var promise: EventLoopPromise<NIOHTTPClientResponseFull>?

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            self.promise.take()?.succeed(self.unwrapInboundIn(data))
        }

        func errorCaught(context: ChannelHandlerContext, error: any Error) { self.promise.take()?.fail(error) }
        func channelInactive(context: ChannelHandlerContext) { self.promise.take()?.fail(ChannelError.eof) }
    }

    init(server: TestServer) async throws {
        self.server = server
        self.channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHTTPClientHandlers()
                    try pipeline.addHandlers(NIOHTTPClientResponseAggregator(maxContentLength: .max), Exchange())
                }
            }
            .connect(host: "127.0.0.1", port: server.port).get()
    }

    func close() { self.channel.close(promise: nil) }

    func send(
        _ method: String,
        _ path: String,
        _ body: String? = nil,
        headers: HTTPFields = [.contentType: "application/json"]
    ) async throws -> Reply {
        try await self.send(method, path, bytes: body.map { Array($0.utf8) }, headers: headers)
    }

    func send(_ method: String, _ path: String, bytes: [UInt8]?, headers: HTTPFields) async throws -> Reply {
        var fields = HeaderList([("Host", "localhost")] + headers.map { ($0.name.rawName, $0.value) })
        if let bytes { fields.set(name: "Content-Length", value: "\(bytes.count)") }
        let head = RequestHead(version: .http1_1, method: RequestMethod(rawValue: method), uri: path, headers: fields)
        let response = try await self.channel.eventLoop.submit { try self.write(head, bytes) }.get().get()
        var reply = Reply(status: Int(response.head.status.code), headers: [:], body: [])
        reply.body = response.body.map { Array(buffer: $0) } ?? []
        for (name, value) in response.head.headers {
            reply.headers.append(HTTPField(name: try #require(HTTPField.Name(name)), value: value))
        }
        return reply
    }

    private func write(_ head: RequestHead, _ body: [UInt8]?) throws -> EventLoopFuture<NIOHTTPClientResponseFull> {
        let exchange = try self.channel.pipeline.syncOperations.handler(type: Exchange.self)
        let promise = self.channel.eventLoop.makePromise(of: NIOHTTPClientResponseFull.self)
        exchange.promise = promise
        let timeout = self.channel.eventLoop.scheduleTask(in: .seconds(15)) { self.close() }
        promise.futureResult.whenComplete { _ in timeout.cancel() }
        let content: [HTTPClientRequestPart] = body.map { [.body(.byteBuffer(ByteBuffer(bytes: $0)))] } ?? []
        for part in [.head(head)] + content + [.end(nil)] {
            self.channel.pipeline.syncOperations.write(NIOAny(part), promise: nil)
        }
        self.channel.flush()
        return promise.futureResult
    }
}
