import NIOCore
import HTTPMessages

/// Writes the body of a response that is streamed, such as server-sent events.
package struct FeedWriter: Sendable {
    /// How long `send` waits for a client that does not read.
    private static let patience = TimeAmount.seconds(60)

    let channel: any Channel

    /// Writes without waiting. A client that has fallen behind is disconnected.
    package func callAsFunction(_ text: String) {
        guard self.channel.isWritable else { return self.channel.close(promise: nil) }
        self.channel.writeAndFlush(HTTPServerResponsePart.body(.byteBuffer(ByteBuffer(string: text))), promise: nil)
    }

    /// Writes at the client's pace, for feeds that may have a backlog.
    ///
    /// - Returns: false if the client is gone.
    package func send(_ bytes: [UInt8]) async -> Bool {
        let channel = self.channel
        let timeout = channel.eventLoop.scheduleTask(in: Self.patience) { channel.close(promise: nil) }
        defer { timeout.cancel() }
        let written = channel.eventLoop.makePromise(of: Void.self)
        channel.writeAndFlush(HTTPServerResponsePart.body(.byteBuffer(ByteBuffer(bytes: bytes))), promise: written)
        let result = written.futureResult.map { true }.recover { _ in false }
        return await withTaskCancellationHandler {
            (try? await result.get()) ?? false
        } onCancel: {
            channel.close(promise: nil)
        }
    }
}
