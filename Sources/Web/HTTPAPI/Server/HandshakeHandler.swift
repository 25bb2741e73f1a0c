import NIOCore
import NIOTLS

/// Handles a connection until TLS has negotiated the HTTP version, and then removes itself.
final class HandshakeHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private let idleness: IdleTimer
    private let ended: EventLoopPromise<Void>
    /// Nil once it was called.
    private var serve: ((_ isHTTP2: Bool) throws -> Void)?

    /// - Parameter serve: adds the HTTP handlers, which become responsible for `ended`.
    init(limit: Duration, ended: EventLoopPromise<Void>, serve: @escaping (_ isHTTP2: Bool) throws -> Void) {
        self.idleness = IdleTimer(limit: limit)
        self.ended = ended
        self.serve = serve
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let channel = context.channel
        self.idleness.start(on: context.eventLoop, isBusy: { false }, expire: { channel.cutOff() })
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.idleness.stop()
        if exchange(&self.serve, with: nil) != nil { self.ended.succeed() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        case TLSUserEvent.handshakeCompleted(let name):
            do {
                try exchange(&self.serve, with: nil)?(name == "h2")
                context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
            } catch {
                self.ended.succeed()
                context.close(promise: nil)
            }
        case ChannelEvent.inputClosed, is ChannelShouldQuiesceEvent: context.close(promise: nil)
        default: context.fireUserInboundEventTriggered(event)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
