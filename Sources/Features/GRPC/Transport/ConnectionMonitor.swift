import HTTPAPI
import NIOCore
import NIOHTTP2

/// Notices that a connection's client has gone. A machine that dies or is cut off closes nothing, so it is pinged.
final class ConnectionMonitor: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame
    typealias OutboundOut = HTTP2Frame

    private static let pingInterval = TimeAmount.seconds(10)
    private static let missedPingLimit = 2

    private let onLoss: () -> Void
    private var missedPings = 0
    private var timer: Scheduled<Void>?
    private var isShuttingDown = false

    /// - Parameter onLoss: called when the connection ends, unless the server is shutting down.
    init(onLoss: @escaping () -> Void) { self.onLoss = onLoss }

    func handlerAdded(context: ChannelHandlerContext) { self.schedulePing(context) }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.timer.take()?.cancel()
        if !self.isShuttingDown { self.onLoss() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        self.missedPings = 0
        context.fireChannelRead(data)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { self.isShuttingDown = true }
        context.fireUserInboundEventTriggered(event)
    }

    private func schedulePing(_ context: ChannelHandlerContext) {
        self.timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.pingInterval) {
            guard self.missedPings < Self.missedPingLimit else { return context.channel.cutOff() }
            self.missedPings += 1
            self.schedulePing(context)
            let ping = HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(), ack: false))
            context.writeAndFlush(Self.wrapOutboundOut(ping), promise: nil)
        }
    }
}
