package import NIOCore
import HTTPMessages
import NIOHTTP2
import NIOSSL

/// Sets up each accepted connection, and waits until it closes.
final class HTTPConnections: Sendable {
    struct Value: Sendable {
        let channel: any Channel
        /// Nil for a rejected connection.
        fileprivate let client: ClientPresence?
        /// Succeeds when the connection is closed and its tasks have finished.
        fileprivate let ended: EventLoopFuture<Void>
    }

    /// Closes a connection or stream that exceeds the connection limit.
    private final class OverflowHandler: ChannelInboundHandler {
        typealias InboundIn = NIOAny

        func channelActive(context: ChannelHandlerContext) { context.close(promise: nil) }
    }

    let responder: APIResponder
    private let limits: HTTPAPIConfiguration.Limits
    private let date = DateHeader()
    private let limiter: ConnectionLimiter
    /// Served in place of REST. Without TLS its clients use HTTP/2 with prior knowledge.
    private let other: (any StreamProtocol)?

    init(responder: APIResponder, limits: HTTPAPIConfiguration.Limits) {
        self.responder = responder
        self.limits = limits
        self.limiter = ConnectionLimiter(total: limits.connectionCount, perAddress: limits.connectionsPerAddress)
        self.other = nil
    }

    init(for other: any StreamProtocol, beside api: HTTPConnections) {
        var limits = api.limits
        limits.streamCount = other.streamCount
        self.responder = api.responder
        self.limits = limits
        self.limiter = api.limiter
        self.other = other
    }

    func setup(channel: any Channel) -> EventLoopFuture<Value> {
        channel.eventLoop.makeCompletedFuture {
            guard let (client, ended) = try self.permit(channel, of: Peer(channel.remoteAddress)) else {
                return Value(channel: channel, client: nil, ended: channel.closeFuture)
            }
            if let tls = self.responder.backend.configuration.tls {
                let limit = min(self.limits.handshakeTimeout, self.limits.idleTimeout)
                let handshake = HandshakeHandler(limit: limit, ended: ended) { isHTTP2 in
                    try self.serve(channel, client, ended, isHTTP2: isHTTP2)
                }
                try channel.pipeline.syncOperations.addHandlers(tls.makeHandler(), PacedWrites(), handshake)
            } else {
                try self.serve(channel, client, ended, isHTTP2: false)
            }
            return Value(channel: channel, client: client, ended: ended.futureResult)
        }
    }

    func handle(value: Value) async {
        await withTaskCancellationHandler {
            // It never fails.
            try? await value.ended.get()
        } onCancel: {
            value.client?.abandon()
            value.channel.close(promise: nil)
        }
    }

    /// Admits a connection or stream, which keeps its permit until the promise succeeds.
    ///
    /// - Returns: nil if it is rejected.
    private func permit(_ channel: any Channel, of peer: Peer, within parent: ConnectionLimiter.Permit? = nil) throws
        -> (ClientPresence, EventLoopPromise<Void>)?
    {
        guard let permit = self.limiter.take(for: peer.network, within: parent, cutOff: { channel.cutOff() }) else {
            try channel.pipeline.syncOperations.addHandler(OverflowHandler())
            return nil
        }
        let ended = channel.eventLoop.makePromise(of: Void.self)
        ended.futureResult.whenComplete { _ in permit.giveUp() }
        return (ClientPresence(peer: peer, permit: permit), ended)
    }

    private func handler(_ client: ClientPresence, _ ended: EventLoopPromise<Void>, isStream: Bool) -> ConnectionHandler
    {
        ConnectionHandler(responder: self.responder, date: self.date, client: client, isStream: isStream, ended: ended)
    }

    private func serve(_ channel: any Channel, _ client: ClientPresence, _ ended: EventLoopPromise<Void>, isHTTP2: Bool)
        throws
    {
        guard isHTTP2 || self.other != nil else { return try self.serveHTTP1(channel, client, ended) }
        try self.serveHTTP2(channel, client, ended)
    }

    private func serveHTTP1(_ channel: any Channel, _ client: ClientPresence, _ ended: EventLoopPromise<Void>) throws {
        var decoderLimits = NIOHTTPDecoderLimitConfiguration()
        decoderLimits.maxHeaderFieldSize = self.limits.headerBytes
        decoderLimits.maxHeaderListSize = self.limits.headerBytes
        decoderLimits.maxHeaderFieldCount = self.limits.headerCount
        // `ConnectionHandler` handles pipelining and errors, and all response headers are our own.
        try channel.pipeline.syncOperations.configureHTTPServerPipeline(
            withPipeliningAssistance: false,
            withErrorHandling: false,
            withOutboundHeaderValidation: false,
            withEncoderConfiguration: .init(),
            withDecoderLimitConfiguration: decoderLimits
        )
        try channel.pipeline.syncOperations.addHandler(self.handler(client, ended, isStream: false))
    }

    private func serveHTTP2(_ channel: any Channel, _ client: ClientPresence, _ ended: EventLoopPromise<Void>) throws {
        var connection = NIOHTTP2Handler.ConnectionConfiguration()
        connection.initialSettings = [
            HTTP2Setting(parameter: .maxConcurrentStreams, value: self.limits.streamCount),
            HTTP2Setting(parameter: .maxHeaderListSize, value: self.limits.headerBytes),
        ]
        var stream = NIOHTTP2Handler.StreamConfiguration()
        stream.streamResetFrameRateLimit.maximumCount = 2 * self.limits.streamCount
        // As for a socket: a feed whose client lags by more is disconnected.
        (stream.outboundBufferSizeLowWatermark, stream.outboundBufferSizeHighWatermark) = (32 << 10, 64 << 10)
        let accepted = self.other?.accept(channel)
        let initializer = accepted?.initializer
        if accepted != nil {
            // Clients measure the bandwidth with pings, and cancel calls at their deadline.
            connection.controlFrameRateLimit.maximumCount = 1_000
            connection.controlFrameRateLimit.windowLength = .seconds(1)
            stream.streamErrorRateLimit.maximumCount = 2 * self.limits.streamCount
        }
        let streams = NIOLoopBound(
            StreamsHandler(idleTimeout: self.limits.idleTimeout, ended: ended),
            eventLoop: channel.eventLoop
        )
        _ = try channel.pipeline.syncOperations.configureHTTP2Pipeline(
            mode: .server,
            connectionConfiguration: connection,
            streamConfiguration: stream
        ) { stream in
            stream.eventLoop.makeCompletedFuture {
                let id = try stream.syncOptions?.getOption(HTTP2StreamChannelOptions.streamID) ?? .rootStream
                guard let (own, ended) = try self.permit(stream, of: client.peer, within: client.permit) else { return }
                streams.value.add(id, until: ended.futureResult)
                if let initializer {
                    return try initializer(stream, ProtocolStream(responder: self.responder, client: own, ended: ended))
                }
                try stream.pipeline.syncOperations.addHandlers(
                    HTTP2FramePayloadToHTTP1ServerCodec(),
                    self.handler(own, ended, isStream: true)
                )
            }
        }
        if let accepted { try channel.pipeline.syncOperations.addHandler(accepted.handler) }
        try channel.pipeline.syncOperations.addHandler(streams.value)
    }
}

extension Channel {
    /// Closes without a TLS close_notify, which would keep the socket open until the client acknowledges it.
    package func cutOff() {
        self.eventLoop.execute {
            let tls = try? self.pipeline.syncOperations.context(handlerType: NIOSSLServerHandler.self)
            if let tls { tls.close(promise: nil) } else { self.close(promise: nil) }
        }
    }
}
