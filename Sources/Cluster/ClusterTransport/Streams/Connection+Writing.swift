import Networking

extension Connection {
    /// How much leaves the outbox at once: enough to be fast, little enough to let other connections have their turn.
    private static let chunkBytes = 256 << 10

    /// Sends queued frames, as far as the socket takes them. The rest stays in the outbox, where a request can still be
    /// withdrawn, and follows asynchronously.
    func flush() {
        self.isTouched = false
        guard self.phase != .closed, !self.isWriting, let socket, !socket.isClosed else { return }
        if self.phase != .held, !self.outbox.isEmpty { socket.write(self.takeChunk()) }
        if socket.pendingBytes > 0 || (self.phase != .held && !self.outbox.isEmpty) {
            self.isWriting = true
            return socket.write([]) { _ in
                self.isWriting = false
                self.flush()
            }
        }
        // Closing a socket with unread bytes could lose data in transit, so the peer's end is awaited.
        if self.phase == .closing { socket.endOutput() } else { self.core.drained(self) }
    }

    private func takeChunk() -> [UInt8] {
        var chunk: [UInt8] = []
        chunk.reserveCapacity(min(self.outbox.byteCount, Self.chunkBytes + Outbox.recordBytes))
        _ = self.outbox.drain(limit: Self.chunkBytes, gatheringIn: self.core.recordSpace) { bytes in
            chunk.append(contentsOf: bytes)
            return bytes.count
        }
        if !self.outbox.startedRequests.isEmpty {
            self.core.markStarted(self.outbox.startedRequests)
            self.outbox.startedRequests.removeAll(keepingCapacity: true)
        }
        return chunk
    }
}
