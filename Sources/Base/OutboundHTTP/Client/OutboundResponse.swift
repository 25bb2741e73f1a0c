package import Basics

/// A response whose body may still be arriving.
package struct OutboundResponse: Sendable {
    package let status: Int
    package let headers: HeaderList
    package let body: ResponseBody
}

/// The body of a response, for one reader. If it is released before its end, the connection is closed.
package final class ResponseBody: Sendable {
    private let inbox: ResponseInbox
    private let cancel: @Sendable () -> Void

    init(_ inbox: ResponseInbox, cancel: @escaping @Sendable () -> Void) {
        self.inbox = inbox
        self.cancel = cancel
    }

    deinit { if !inbox.hasEnded { cancel() } }

    /// What has arrived since the last call, which is never empty; nil at the end.
    package func next() async throws -> [UInt8]? {
        await wait(for: .piece)
        return try inbox.takePiece()
    }

    /// All of it.
    ///
    /// - Throws: `OutboundFailure` with the reason `tooLarge` beyond the limit.
    package func collect(upTo limit: Int) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        while let piece = try await next() { try Self.append(piece, to: &bytes, limit: limit) }
        return bytes
    }

    static func append(_ piece: [UInt8], to bytes: inout [UInt8], limit: Int) throws(OutboundFailure) {
        guard piece.count <= limit - bytes.count else {
            throw OutboundFailure(.tooLarge(limit: limit), isUnsent: false)
        }
        if bytes.isEmpty { bytes = piece } else { bytes += piece }
    }

    /// Cancelling the task ends the request, and so the wait.
    func wait(for need: ResponseInbox.Need) async {
        if Task.isCancelled { cancel() }
        guard !inbox.has(need) else { return }
        await withTaskCancellationHandler {
            await withCheckedContinuation { waiter in inbox.notify(of: need) { waiter.resume() } }
        } onCancel: {
            cancel()
        }
    }
}
