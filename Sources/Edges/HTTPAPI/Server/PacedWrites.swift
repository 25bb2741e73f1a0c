import NIOCore

/// Hands large answers to TLS piece by piece, as the client takes them. TLS would encrypt a whole answer at once, and
/// keep a buffer of that size for as long as the connection lives.
final class PacedWrites: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private static let pieceBytes = 64 << 10

    /// Once it is flushed, it holds something only while the channel is not writable.
    private var waiting = CircularBuffer<(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)>(initialCapacity: 0)
    private var unflushedBytes = 0
    private var isPassingOn = false

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let bytes = Self.unwrapOutboundIn(data)
        guard self.waiting.isEmpty, self.unflushedBytes + bytes.readableBytes <= Self.pieceBytes else {
            return self.waiting.append((bytes, promise))
        }
        self.unflushedBytes += bytes.readableBytes
        context.write(data, promise: promise)
    }

    func flush(context: ChannelHandlerContext) {
        self.unflushedBytes = 0
        context.flush()
        self.passOn(context)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        self.passOn(context)
        context.fireChannelWritabilityChanged()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        while let next = self.waiting.popFirst() { next.promise?.fail(ChannelError.ioOnClosedChannel) }
    }

    private func passOn(_ context: ChannelHandlerContext) {
        guard !self.isPassingOn else { return }
        self.isPassingOn = true
        while !self.waiting.isEmpty, context.channel.isWritable, context.channel.isActive {
            var room = Self.pieceBytes
            while room > 0, var next = self.waiting.popFirst() {
                let piece = next.bytes.readSlice(length: min(room, next.bytes.readableBytes)) ?? ByteBuffer()
                let isWhole = next.bytes.readableBytes == 0
                if !isWhole { self.waiting.prepend(next) }
                room -= piece.readableBytes
                context.write(Self.wrapOutboundOut(piece), promise: isWhole ? next.promise : nil)
            }
            context.flush()
        }
        self.isPassingOn = false
    }
}
