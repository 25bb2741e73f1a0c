import Basics
import HTTPAPI
import HTTPFraming
import Networking

/// Handles the stream of one call: collects its one request message, starts its task, and ends its waits when the
/// client leaves, its deadline passes or the server shuts down.
final class CallHandler: StreamHandler {
    /// Those of a timeout, in nanoseconds.
    private static let units: [Character: Double] = ["H": 3_600e9, "M": 60e9, "S": 1e9, "m": 1e6, "u": 1e3, "n": 1]

    private let call: GRPCCall
    private let stream: HTTP2Stream
    /// Nil once the call has started or was refused. Any further input is dropped.
    private var request: (method: ServedMethod, message: IncomingMessage)?
    private var isRunning = false
    private var isClosed = false
    private var deadline: LoopTimer?
    /// Resets the stream if its client keeps the server waiting.
    private var patience: LoopTimer?

    private var loop: EventLoop { self.call.stream.loop }

    init(_ call: GRPCCall, on stream: HTTP2Stream) {
        self.call = call
        self.stream = stream
    }

    /// - Parameter method: nil if the path names none.
    func begin(_ head: RequestHead, method: ServedMethod?) {
        // Most requests are complete by then, and need no timer.
        self.loop.later(self.limitRestOfRequest)
        guard head.method == .POST, head.headers.first(name: "content-type")?.hasPrefix("application/grpc") == true
        else { return self.stream.respond(status: 415, headers: HeaderList(), isComplete: true) }
        guard let method else {
            return self.refuse(CallError(Problem.unsupported("The method \(Problem.quoted(head.target))")))
        }
        let message = IncomingMessage(
            limit: self.call.stream.backend.configuration.limits.bodyBytes,
            encoding: head.headers.first(name: "grpc-encoding"),
            budget: self.call.stream.roomForRequest()
        )
        self.request = (method, message)
        if method.mayWait, let timeout = head.headers.first(name: "grpc-timeout").flatMap(Self.timeout) {
            self.deadline = self.loop.after(timeout) { self.call.interrupt(.deadline) }
        }
    }

    func received(_ bytes: [UInt8]) {
        do {
            try self.request?.message.append(bytes)
        } catch {
            self.refuse(error)
        }
    }

    func requestEnded() {
        guard self.request != nil else { return }
        self.isRunning = true
        let handler = LoopBound(self, on: self.loop)
        self.call.stream.start {
            await handler.value.run()
            if handler.loop.isCurrent {
                handler.value.finish()
            } else {
                handler.loop.execute { handler.value.finish() }
            }
        }
    }

    func stop() {
        if self.isRunning { self.call.interrupt(.shutdown) }
        self.resetOnceStalled()
    }

    func closed() {
        self.isClosed = true
        self.deadline.take()?.cancel()
        self.patience.take()?.cancel()
        if self.isRunning { self.call.interrupt(.clientLeft) } else { self.call.stream.end() }
    }

    /// Reads digits and a unit. Nil for anything else, and for a time that never comes.
    private static func timeout(_ text: String) -> Duration? {
        guard let unit = text.last.flatMap({ Self.units[$0] }), let count = UInt32(text.dropLast()) else { return nil }
        let nanoseconds = Double(count) * unit
        return nanoseconds < 1e18 ? .nanoseconds(Int64(nanoseconds)) : nil
    }

    private func run() async {
        guard let (method, message) = self.request.take() else { return }
        // Its share of the memory budget is held for as long as the call lasts.
        defer { withExtendedLifetime(message) {} }
        do {
            try await method.run(message.content(for: self.call), self.call)
            self.call.writer.end()
        } catch {
            let failure = error as? CallError ?? CallError(.internalError, "The call failed with an internal error")
            self.call.writer.end(failure)
        }
    }

    private func finish() {
        self.isRunning = false
        if self.isClosed { self.call.stream.end() }
    }

    private func refuse(_ error: CallError) {
        self.request = nil
        self.call.writer.end(error)
    }

    private func limitRestOfRequest() {
        guard self.stream.isRequestOpen, self.patience == nil, !self.isClosed else { return }
        self.patience = self.loop.after(self.call.stream.backend.configuration.limits.bodyTimeout) {
            if self.stream.isRequestOpen { self.stream.reset() }
        }
    }

    /// During a shutdown the server finishes its own work, but does not wait long for a client to send or to read.
    private func resetOnceStalled() {
        self.patience?.cancel()
        guard !self.isClosed else { return }
        self.patience = self.loop.after(.seconds(1)) {
            guard self.isRunning, !self.call.writer.isWaiting else { return self.call.writer.abandon() }
            self.stop()
        }
    }
}
