import NIOCore
import HTTPMessages

/// Writing responses, and closing the connection after the last one.
extension ConnectionHandler {
    func answer(_ response: Response) {
        self.isTaskRunning = false
        self.client.working(nil)
        self.closePipe(.cutOff)
        guard self.phase == .working, let context else {
            if self.phase == .closed { self.ended.succeed() }
            return
        }
        self.idleness.touch()
        if response.feed != nil { return self.stream(response, context) }
        let isLast =
            !self.keepsAlive || self.isRequestOpen || self.isQuiescing || self.isInputEnded && self.waiting.isEmpty
        self.mustLinger = self.isRequestOpen
        self.write(response, isLast: isLast, context)
        if !isLast { self.takeWaiting(context) }
    }

    /// Writes a streamed response as the last one of this connection. A slow client is disconnected.
    private func stream(_ response: Response, _ context: ChannelHandlerContext) {
        var head = response.head(date: self.date.text, connection: "close")
        // HTTP/1.0 has no chunks: closing the connection ends the body.
        if self.isOldVersion || !self.wantsBody { head.version = .http1_0 }
        context.writeAndFlush(Self.wrapOutboundOut(.head(head)), promise: nil)
        guard self.wantsBody else { return self.writeLast(.end(nil), context) }
        let (client, channel) = (self.client, context.channel)
        let connection = NIOLoopBound(self, eventLoop: context.eventLoop)
        let task = Task(executorPreference: self.executor) {
            await client.whilePresent { await response.feed?(FeedWriter(channel: channel)) }
            channel.eventLoop.execute { connection.value.endFeed() }
        }
        client.working(task)
    }

    private func endFeed() {
        self.client.working(nil)
        if self.phase == .working, let context { self.writeLast(.end(nil), context) }
    }

    /// Responds to a malformed request and closes the connection.
    func refuseMalformed(_ status: Int, _ context: ChannelHandlerContext) {
        self.incoming = nil
        self.wantsBody = true
        self.mustLinger = true
        self.write(Response(status: status), isLast: true, context)
    }

    private func write(_ response: Response, isLast: Bool, _ context: ChannelHandlerContext) {
        let connection = isLast ? "close" : self.isOldVersion ? "keep-alive" : nil
        let head = response.head(date: self.date.text, connection: connection)
        context.write(Self.wrapOutboundOut(.head(head)), promise: nil)
        if let body = response.spooled, self.wantsBody {
            return self.send(OutgoingBody(body, on: context.eventLoop), isLast: isLast)
        }
        if let download = response.download, self.wantsBody { return self.send(download, isLast: isLast, context) }
        if let body = response.body, self.wantsBody {
            guard body.readableBytes <= Spool.blockBytes else {
                let spool = self.responder.backend.spool
                let outgoing = OutgoingBody(body, share: response.share, spool: spool, on: context.eventLoop)
                return self.send(outgoing, isLast: isLast)
            }
            let written = response.share.map { share in
                let promise = context.eventLoop.makePromise(of: Void.self)
                promise.futureResult.whenComplete { _ in withExtendedLifetime(share) {} }
                return promise
            }
            context.write(Self.wrapOutboundOut(.body(.byteBuffer(body))), promise: written)
        }
        self.endResponse(isLast: isLast, context)
    }

    private func send(_ body: OutgoingBody, isLast: Bool) {
        self.outgoing = body
        self.phase = .sending
        self.sendPiece(isLast: isLast)
    }

    /// Writes the next chunk of a large response, and repeats whenever the client has accepted one.
    ///
    /// - Parameter isLast: whether the response is the last one of this connection.
    private func sendPiece(isLast: Bool) {
        guard self.phase == .sending, let context else { return }
        guard let piece = self.outgoing?.nextPiece() else {
            self.outgoing = nil
            self.endResponse(isLast: isLast || self.isQuiescing, context)
            return self.takeWaiting(context)
        }
        let channel = context.channel
        let written = piece.flatMap { channel.writeAndFlush(OutboundOut.body(.byteBuffer($0))) }
        written.assumeIsolated().whenComplete { result in
            // The client detects the truncation from `Content-Length`.
            guard case .success = result else { return channel.close(promise: nil) }
            // Yield to other connections between chunks.
            channel.eventLoop.assumeIsolated().execute { self.sendPiece(isLast: isLast) }
        }
    }

    func endResponse(isLast: Bool, _ context: ChannelHandlerContext) {
        guard isLast else {
            self.phase = .idle
            context.writeAndFlush(Self.wrapOutboundOut(.end(nil)), promise: nil)
            return
        }
        self.writeLast(.end(nil), context)
    }

    /// Closes the connection once the client has received all responses.
    func closeWhenWritten(_ context: ChannelHandlerContext) {
        self.incoming = nil
        // No response was sent, and TLS may hold writes back for a handshake that never comes.
        guard self.number > 0 else {
            self.phase = .closing
            return context.close(promise: nil)
        }
        // An empty write, which completes after the pending ones.
        self.writeLast(.body(.byteBuffer(ByteBuffer())), context)
    }

    private func writeLast(_ part: HTTPServerResponsePart, _ context: ChannelHandlerContext) {
        self.phase = .closing
        self.waiting.removeAll()
        self.patience?.cancel()
        self.patience = nil
        let written = context.eventLoop.makePromise(of: Void.self)
        written.futureResult.assumeIsolated().whenComplete { _ in self.wroteLast() }
        context.writeAndFlush(Self.wrapOutboundOut(part), promise: written)
    }

    /// Closes the connection. A client that is still sending would lose the response, so half-close first in that case.
    private func wroteLast() {
        guard self.phase == .closing, let context else { return }
        self.isLastWritten = true
        // A stream ends with its response. Closing would reset it, and the client might drop the response.
        guard !self.isStream else { return }
        guard self.mustLinger, !self.isInputEnded else {
            context.close(promise: nil)
            return
        }
        context.close(mode: .output, promise: nil)
        self.patience = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(self.limits.bodyTimeout)) {
            self.context?.close(promise: nil)
        }
        if self.isReadHeld {
            self.isReadHeld = false
            context.read()
        }
    }
}
