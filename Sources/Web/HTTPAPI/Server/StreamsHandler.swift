import NIOCore
import NIOHTTP2

/// Handles the errors, idle timeout and shutdown of an HTTP/2 connection. Each of its streams has a
/// `ConnectionHandler`.
final class StreamsHandler: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame
    typealias OutboundOut = HTTP2Frame

    private let idleness: IdleTimer
    private let ended: EventLoopPromise<Void>
    /// Nil once the connection is closed.
    private var context: ChannelHandlerContext?
    /// Streams that are open, or whose request is still in progress.
    private var streamCount = 0
    private var lastStream = HTTP2StreamID.rootStream
    private var isLeaving = false

    init(idleTimeout: Duration, ended: EventLoopPromise<Void>) {
        self.idleness = IdleTimer(limit: idleTimeout)
        self.ended = ended
    }

    /// Counts a stream until its end.
    func add(_ stream: HTTP2StreamID, until end: EventLoopFuture<Void>) {
        self.streamCount += 1
        self.lastStream = max(self.lastStream, stream)
        end.assumeIsolated().whenComplete { _ in
            self.streamCount -= 1
            self.idleness.touch()
            guard self.streamCount == 0 else { return }
            if self.context == nil { self.ended.succeed() } else if self.isLeaving { self.leave() }
        }
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        self.idleness.start(
            on: context.eventLoop,
            isBusy: { self.streamCount > 0 },
            expire: {
                self.leave()
                self.context?.close(promise: nil)
            }
        )
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        self.idleness.stop()
        if self.streamCount == 0 { self.ended.succeed() }
    }

    /// Connection-level frames have been handled already.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {}

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        // A half-closed client could not even send flow control updates.
        case ChannelEvent.inputClosed: context.close(promise: nil)
        case is ChannelShouldQuiesceEvent: self.leave()
        default: break
        }
    }

    /// That includes floods of resets, of empty frames and of continuations, which the library counts.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if !(error is NIOHTTP2Errors.StreamError) { context.close(promise: nil) }
    }

    /// Sends GOAWAY. After the last stream, closes the connection once pending writes are done.
    private func leave() {
        guard let context else { return }
        self.isLeaving = true
        let goodbye = HTTP2Frame.FramePayload.goAway(
            lastStreamID: self.lastStream,
            errorCode: .noError,
            opaqueData: nil
        )
        let written = context.writeAndFlush(Self.wrapOutboundOut(HTTP2Frame(streamID: .rootStream, payload: goodbye)))
        guard self.streamCount == 0 else { return }
        written.assumeIsolated().whenComplete { _ in self.context?.close(promise: nil) }
    }
}
