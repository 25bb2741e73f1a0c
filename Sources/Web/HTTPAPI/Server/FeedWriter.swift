import Networking

/// Writes the body of a response from its task, such as server-sent events.
package struct FeedWriter: Sendable {
    /// How long `send` waits for a client that does not read.
    private static let patience = Duration.seconds(60)

    private let exchange: LoopBound<Exchange>
    private let loop: EventLoop

    init(_ exchange: Exchange, on loop: EventLoop) {
        self.exchange = LoopBound(exchange, on: loop)
        self.loop = loop
    }

    /// Writes without waiting. A client that has fallen behind is disconnected.
    package func callAsFunction(_ text: String) {
        self.loop.execute {
            let exchange = self.exchange.value
            if exchange.isWritable { exchange.write(Array(text.utf8)) } else { exchange.cutOff() }
        }
    }

    /// Writes at the client's pace, for feeds that may have a backlog.
    ///
    /// - Returns: false if the client is gone.
    package func send(_ bytes: [UInt8]) async -> Bool {
        await withTaskCancellationHandler {
            await self.wait { exchange, done in
                let timeout = self.loop.after(Self.patience, exchange.cutOff)
                exchange.write(bytes) { isWritten in
                    timeout.cancel()
                    done.resume(returning: isWritten)
                }
            }
        } onCancel: {
            self.loop.execute { self.exchange.value.cutOff() }
        }
    }

    /// Returns when the client has taken a piece of a body whose length is known.
    func sendPiece(_ bytes: [UInt8], ofDownload: Bool) async throws {
        let isWritten = await self.wait { exchange, done in
            exchange.write(bytes) { isWritten in
                if ofDownload { exchange.downloadAdvanced() }
                done.resume(returning: isWritten)
            }
        }
        guard isWritten else { throw CancellationError() }
    }

    private func wait(_ write: @escaping @Sendable (Exchange, CheckedContinuation<Bool, Never>) -> Void) async -> Bool {
        await withCheckedContinuation { done in self.loop.execute { write(self.exchange.value, done) } }
    }
}
