import NIOCore

/// Defers a connection's flush until its event loop has done the work that is due. Commands are committed in batches,
/// so the responses to many calls then leave in one system call.
final class SharedFlush: ChannelOutboundHandler {
    typealias OutboundIn = NIOAny

    private var isDue = false

    func flush(context: ChannelHandlerContext) {
        guard !exchange(&self.isDue, with: true) else { return }
        context.eventLoop.assumeIsolated().execute { self.flushIfDue(context) }
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        self.flushIfDue(context)
        context.close(mode: mode, promise: promise)
    }

    func handlerRemoved(context: ChannelHandlerContext) { self.isDue = false }

    private func flushIfDue(_ context: ChannelHandlerContext) {
        if exchange(&self.isDue, with: false) { context.flush() }
    }
}
