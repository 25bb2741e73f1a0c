import NIOCore

/// A large response that is sent in chunks. If the client is slow, the rest moves to the spool. Confined to one event
/// loop.
final class OutgoingBody {
    /// A client that keeps up has received its response by then.
    private static let patience = TimeAmount.milliseconds(100)

    private let loop: any EventLoop
    /// The unsent data is here or in `blocks`.
    private var bytes: ByteBuffer
    private var share: BodyBudget.Share?
    private var blocks = CircularBuffer<SpooledBody.Piece>(initialCapacity: 0)
    private var timer: Scheduled<Void>?

    init(_ bytes: ByteBuffer, share: BodyBudget.Share?, spool: Spool?, on loop: any EventLoop) {
        self.loop = loop
        self.bytes = bytes
        self.share = share
        guard let spool else { return }
        self.timer = loop.assumeIsolated().scheduleTask(in: Self.patience) { [weak self] in self?.move(to: spool) }
    }

    init(_ body: SpooledBody, on loop: any EventLoop) {
        self.loop = loop
        self.bytes = ByteBuffer()
        self.blocks = CircularBuffer(body.pieces)
    }

    deinit { self.timer?.cancel() }

    /// - Returns: nil after the last piece.
    func nextPiece() -> EventLoopFuture<ByteBuffer>? {
        if let block = self.blocks.popFirst() { return block.read(on: self.loop) }
        let count = min(Spool.blockBytes, self.bytes.readableBytes)
        guard count > 0, let piece = self.bytes.readSlice(length: count) else { return nil }
        // A slice would keep the whole response in memory while this chunk is sent.
        return self.loop.makeSucceededFuture(ByteBuffer(bytes: piece.readableBytesView))
    }

    /// Chunks are sent from memory in the meantime, and until the end if the spool is unavailable.
    private func move(to spool: Spool) {
        let start = self.bytes.readerIndex
        spool.store(self.bytes, countedBy: self.share, on: self.loop).assumeIsolated().whenSuccess { [weak self] in
            guard let self, self.bytes.readableBytes > 0 else { return }
            // Pieces are as large as blocks.
            let sent = (self.bytes.readerIndex - start) / Spool.blockBytes
            self.blocks = CircularBuffer($0.dropFirst(sent).map(SpooledBody.Piece.spooled))
            (self.bytes, self.share) = (ByteBuffer(), nil)
        }
    }
}
