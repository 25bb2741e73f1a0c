import NIOCore
import HTTPMessages

extension IncomingRequest {
    /// Whether the route starts before the body has arrived.
    var isStreamed: Bool {
        guard self.target.mayStream else { return false }
        return self.head.headers.first(name: "Content-Length").flatMap { Int($0) }.map { $0 > BodyPipe.collectedBytes }
            ?? true
    }
}

/// Streaming of bodies that are too large to buffer, such as objects.
extension ConnectionHandler {
    /// Builds the request for a route. If it is streamed, further body parts go to its pipe.
    func piped(_ incoming: IncomingRequest, refusal: Problem?, _ context: ChannelHandlerContext) -> Request {
        var request = incoming.request(refusal: refusal)
        guard incoming.isStreamed else { return request }
        let (loop, waitsForContinue) = (context.eventLoop, incoming.waitsForContinue)
        let connection = NIOLoopBound(self, eventLoop: loop)
        self.pipe = BodyPipe { isFirst in
            loop.execute { connection.value.readOn(sayingContinue: isFirst && waitsForContinue) }
        }
        request.pipe = self.pipe
        self.watchPace()
        // Parts that were queued behind an earlier request.
        while self.pipe != nil, let next = self.waiting.popFirst() {
            if case .part(let part) = next { self.feedPipe(part) } else { self.closePipe(.cutOff) }
        }
        if self.isInputEnded { self.closePipe(.cutOff) }
        return request
    }

    func feedPipe(_ part: HTTPServerRequestPart) {
        if case .body(let bytes) = part { self.pipe?.add(bytes) }
        guard case .end = part else { return }
        self.isRequestOpen = false
        self.closePipe(nil)
    }

    /// - Parameter problem: nil if the body is complete.
    func closePipe(_ problem: Problem?) {
        guard let pipe = self.pipe.take() else { return }
        self.patience.take()?.cancel()
        pipe.finish(problem)
    }

    /// A streamed body has no time limit, as long as data keeps arriving.
    private func watchPace() {
        guard self.pipe != nil, let context else { return }
        let limit = self.limits.bodyTimeout
        self.patience = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(limit)) {
            guard self.pipe?.isStarved() == true else { return self.watchPace() }
            let detail = "The body arrives too slowly: fewer than \(BodyPipe.collectedBytes) bytes within \(limit)"
            self.closePipe(Problem(status: 408, title: "REQUEST_TIMEOUT", detail: detail))
        }
    }

    private func readOn(sayingContinue: Bool) {
        guard self.phase == .working, let context else { return }
        if sayingContinue, self.pipe != nil {
            let head = HTTPResponseHead(version: .http1_1, status: .continue)
            context.writeAndFlush(Self.wrapOutboundOut(.head(head)), promise: nil)
        }
        if exchange(&self.isReadHeld, with: false) { self.read(context: context) }
    }

    /// Writes the body after the head. The client detects truncation from `Content-Length`.
    func send(_ download: Download, isLast: Bool, _ context: ChannelHandlerContext) {
        self.phase = .sending
        let (channel, connection) = (context.channel, NIOLoopBound(self, eventLoop: context.eventLoop))
        Task(executorPreference: self.executor) {
            do {
                try await download.send { piece in
                    try await channel.writeAndFlush(OutboundOut.body(.byteBuffer(piece))).get()
                    channel.eventLoop.execute { connection.value.sentPiece() }
                }
                channel.eventLoop.execute { connection.value.sentDownload(isLast: isLast) }
            } catch {
                channel.close(promise: nil)
            }
        }
    }

    private func sentPiece() {
        self.idleness.touch()
        // A server that shuts down does not wait for gigabytes.
        if self.isQuiescing { self.context?.close(promise: nil) }
    }

    private func sentDownload(isLast: Bool) {
        guard self.phase == .sending, let context else { return }
        self.endResponse(isLast: isLast || self.isQuiescing, context)
        self.takeWaiting(context)
    }
}

extension Problem {
    static let cutOff = Problem.invalid("The request body was cut off, and nothing was stored. Send it again")
    static let shuttingDown = Problem(
        status: 503,
        title: "RESOURCE_EXHAUSTED",
        detail: "This node is shutting down, and nothing was stored. Send the request to another node"
    )
}
