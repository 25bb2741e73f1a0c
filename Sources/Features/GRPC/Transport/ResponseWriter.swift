import Basics
import HTTPAPI
import HTTPFraming
import Networking

/// Writes the response of one call. Headers go out with the first message, because clients retry a failed call only if
/// nothing but its status has come.
final class ResponseWriter {
    private static let headers: HeaderList = [
        "content-type": "application/grpc", "grpc-accept-encoding": IncomingMessage.encodings.joined(separator: ","),
    ]
    private static let success: HeaderList = ["grpc-status": "0"]

    private let stream: HTTP2Stream
    private let context: ProtocolStream
    private var hasBegun = false
    /// Learns whether the current write has got through.
    private var waiter: CheckedContinuation<Bool, Never>?

    init(_ stream: HTTP2Stream, _ context: ProtocolStream) {
        self.stream = stream
        self.context = context
    }

    /// Whether the client has yet to take a message.
    var isWaiting: Bool { self.waiter != nil }

    /// Writes the only message of a response. A small one needs no wait, and leaves with the status.
    func answer(_ body: [UInt8]) async throws(CallError) {
        guard body.count <= BodyBudget.freeBytes else { return try await self.send(body, isLast: true) }
        self.write(body)
    }

    /// Returns when flow control has let the messages through.
    func send(_ body: [UInt8], isLast: Bool) async throws(CallError) {
        // It is sent even if the memory budget is exhausted, since a command's result cannot be requested again.
        let budget = self.context.roomForAnswer()
        _ = budget.resize(to: body.count)
        // A small last message costs no more than an idle stream, which is evicted when the server is full.
        var patience: LoopTimer?
        if !isLast || body.count > BodyBudget.freeBytes {
            patience = self.context.loop.after(self.context.backend.configuration.limits.idleTimeout, self.abandon)
        }
        let isWritten = await withCheckedContinuation { waiter in
            self.waiter = waiter
            self.write(body) { self.waiter.take()?.resume(returning: $0) }
            if isLast { self.end() }
        }
        patience?.cancel()
        withExtendedLifetime(budget) {}
        guard isWritten else { throw CallError(.cancelled, "The client has not taken the response") }
    }

    /// Writes the status, unless the response has ended already.
    func end(_ failure: CallError? = nil) {
        self.context.loop.assertCurrent()
        let status = failure?.trailers ?? Self.success
        guard !self.hasBegun else { return self.stream.end(trailers: status) }
        var headers = Self.headers
        headers.add(contentsOf: status)
        self.stream.respond(status: 200, headers: headers, isComplete: true)
    }

    /// Resets the stream. A write fails at once, since a client that does not read may never take the reset either.
    func abandon() {
        self.stream.reset()
        self.waiter.take()?.resume(returning: false)
    }

    private func write(_ body: [UInt8], completion: ((Bool) -> Void)? = nil) {
        self.context.loop.assertCurrent()
        if !exchange(&self.hasBegun, with: true) { self.stream.respond(status: 200, headers: Self.headers) }
        self.stream.write(body, completion: completion)
    }
}
