import NIOCore

/// Passes large responses to TLS in chunks, at the client's pace. TLS would encrypt a whole response at once, and keep
/// a buffer of that size for the life of the connection. Small writes are coalesced, since each would become a separate
/// TLS record.
final class PacedWrites: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private static let pieceBytes = 64 << 10

    /// Once it is flushed, it holds something only while the channel is not writable.
    private var waiting = CircularBuffer<(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)>(initialCapacity: 0)
    /// Coalesced writes since the last flush. They precede `waiting`.
    private var gathered: (bytes: ByteBuffer, promise: EventLoopPromise<Void>?)?
    private var isPassingOn = false

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let bytes = Self.unwrapOutboundIn(data)
        let count = (self.gathered?.bytes.readableBytes ?? 0) + bytes.readableBytes
        guard self.waiting.isEmpty, count <= Self.pieceBytes else {
            self.handOver(context)
            return self.waiting.append((bytes, promise))
        }
        guard self.gathered != nil else {
            self.gathered = (bytes, promise)
            return
        }
        self.gathered?.bytes.writeImmutableBuffer(bytes)
        self.gathered?.promise.setOrCascade(to: promise)
    }

    func flush(context: ChannelHandlerContext) {
        self.handOver(context)
        context.flush()
        self.passOn(context)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        self.passOn(context)
        context.fireChannelWritabilityChanged()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.gathered.take()?.promise?.fail(ChannelError.ioOnClosedChannel)
        while let next = self.waiting.popFirst() { next.promise?.fail(ChannelError.ioOnClosedChannel) }
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        self.handOver(context)
        context.close(mode: mode, promise: promise)
    }

    private func handOver(_ context: ChannelHandlerContext) {
        guard let (bytes, promise) = self.gathered.take() else { return }
        context.write(Self.wrapOutboundOut(bytes), promise: promise)
    }

    private func passOn(_ context: ChannelHandlerContext) {
        guard !self.isPassingOn else { return }
        self.isPassingOn = true
        while !self.waiting.isEmpty, context.channel.isWritable, context.channel.isActive {
            var budget = Self.pieceBytes
            while budget > 0, var next = self.waiting.popFirst() {
                let piece = next.bytes.readSlice(length: min(budget, next.bytes.readableBytes)) ?? ByteBuffer()
                let isWhole = next.bytes.readableBytes == 0
                if !isWhole { self.waiting.prepend(next) }
                budget -= piece.readableBytes
                context.write(Self.wrapOutboundOut(piece), promise: isWhole ? next.promise : nil)
            }
            context.flush()
        }
        self.isPassingOn = false
    }
}
