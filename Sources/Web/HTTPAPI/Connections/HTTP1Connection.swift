import Basics
import HTTPFraming
import Networking

/// Serves the requests of an HTTP/1 connection, one at a time. Pipelined requests wait in the parser, and reading
/// pauses when too many do.
final class HTTP1Connection: ServedConnection {
    private enum Phase {
        case serving
        /// The last response is being sent.
        case closing
        /// The last response has been sent, and the client's input is dropped until it ends.
        case lingering
        case closed
    }

    private static let pipelinedBytes = 64 << 10

    private let stream: ByteStream
    private let client: ClientPresence
    private let connections: HTTPConnections
    private let idleness: IdleTimer
    private var parser: RequestParser
    private var phase = Phase.serving
    private var exchange: Exchange?
    private var version = RequestHead.Version.http11
    /// Whether another request may follow the current one.
    private var keepsAlive = true
    private var isChunked = false
    /// The end of the current request has not arrived yet.
    private var isRequestOpen = false
    private var isAdvancing = false
    /// The client has half-closed the connection.
    private var isInputEnded = false
    private var isStopping = false
    private var lingerTimer: LoopTimer?

    init(_ stream: ByteStream, _ client: ClientPresence, of connections: HTTPConnections) {
        let limits = connections.limits
        self.stream = stream
        self.client = client
        self.connections = connections
        self.idleness = IdleTimer(limit: limits.idleTimeout, on: stream.loop)
        self.parser = RequestParser(byteLimit: limits.headerBytes, fieldLimit: limits.headerCount)
    }

    func start() {
        self.idleness.start(isBusy: { self.exchange?.isWorking == true }, expire: self.stream.close)
        self.stream.delegate = self
        self.stream.isReading = true
    }

    func received(_ bytes: UnsafeRawBufferPointer) {
        guard self.phase == .serving || self.isRequestOpen else { return }
        self.parser.append(bytes.assumingMemoryBound(to: UInt8.self))
        self.advance()
    }

    func becameWritable() { self.advance() }

    func inputEnded(isClean: Bool) {
        self.isInputEnded = true
        self.client.left()
        if self.phase == .lingering { self.stream.close() } else { self.advance() }
    }

    func stop() {
        self.isStopping = true
        self.client.left()
        if let exchange { exchange.stop() } else { self.closeWhenWritten() }
    }

    func interrupt() {
        if self.exchange != nil { self.stop() }
    }

    func closed() {
        self.phase = .closed
        self.idleness.stop()
        self.lingerTimer.take()?.cancel()
        self.client.left()
        if let exchange { exchange.abandon() } else { self.connections.connectionEnded(of: self.client) }
    }

    /// Passes on what has arrived, as long as the client reads its responses.
    private func advance() {
        guard !self.isAdvancing, self.phase != .closed else { return }
        self.isAdvancing = true
        defer { self.isAdvancing = false }
        while self.isRequestOpen || self.phase == .serving && self.exchange == nil && self.stream.isWritable {
            do {
                guard let part = try self.parser.next() else {
                    self.awaitInput()
                    break
                }
                self.take(part)
            } catch {
                self.refuse(error)
                break
            }
        }
        // Reading goes on during a request, which is how a client that has left is noticed.
        let isFull =
            self.exchange?.isFull == true || self.exchange != nil && self.parser.unreadCount > Self.pipelinedBytes
        self.stream.isReading = self.phase != .serving || !isFull && self.stream.isWritable
    }

    private func take(_ part: RequestParser.Part) {
        switch part {
        case .head(let head):
            self.isRequestOpen = true
            self.version = head.version
            // An upgrade is ignored, so what follows it may be in another protocol.
            self.keepsAlive = head.keepsConnection && !head.headers.contains(name: "Upgrade")
            let responder = self.connections.responder
            self.exchange = Exchange(
                head,
                from: self.client,
                over: self,
                responder,
                self.idleness,
                on: self.stream.loop
            )
            self.exchange?.start()
        case .body(let bytes): self.exchange?.received(bytes)
        case .end:
            self.isRequestOpen = false
            self.exchange?.requestEnded()
            if self.phase == .lingering { self.stream.close() }
        }
    }

    private func awaitInput() {
        guard self.isInputEnded else { return self.exchange?.awaitBody() ?? () }
        if self.parser.isWithinRequest { self.refuse(.invalid) } else { self.closeWhenWritten() }
    }

    /// Responds to a malformed request, unless its route is running and will.
    private func refuse(_ error: MalformedRequest) {
        self.isRequestOpen = true
        guard self.exchange?.cutOffRequest() != true, self.phase == .serving else { return }
        var headers = Response(status: error.status).headers()
        headers.add(name: "Connection", value: "close")
        self.stream.write(ResponseEncoding.message(status: error.status, headers: headers))
        self.closeWhenWritten()
    }

    /// A client that is still sending would lose the response if the connection were closed, so it is only half closed.
    private func closeWhenWritten() {
        guard self.phase == .serving else { return }
        self.phase = .closing
        self.stream.write([]) { _ in
            guard self.phase == .closing else { return }
            guard self.isRequestOpen || self.parser.hasInput, !self.isInputEnded else { return self.stream.close() }
            self.phase = .lingering
            self.stream.endOutput()
            self.stream.isReading = true
            let patience = self.isRequestOpen ? self.connections.limits.bodyTimeout : .seconds(1)
            self.lingerTimer = self.stream.loop.after(patience, self.stream.close)
        }
    }
}

extension HTTP1Connection: ExchangeCarrier {
    var isWritable: Bool { self.stream.isWritable }

    func sendContinue() { self.stream.write(ResponseEncoding.message(status: 100, headers: HeaderList())) }

    func readOn() { self.advance() }

    func prepareEarlyAnswer(_ answer: @escaping () -> Void) { answer() }

    func respond(status: Int, headers: HeaderList, body: ResponseBody) {
        var headers = headers
        var version = RequestHead.Version.http11
        if self.isRequestOpen || self.isStopping || self.isInputEnded && !self.parser.hasInput {
            self.keepsAlive = false
        }
        if case .feed(let isSent) = body {
            self.keepsAlive = false
            // HTTP/1.0 has no chunks: closing the connection ends the body.
            self.isChunked = isSent && self.version == .http11
            if self.isChunked { headers.add(name: "Transfer-Encoding", value: "chunked") } else { version = .http10 }
        }
        if !self.keepsAlive || self.version == .http10 {
            headers.add(name: "Connection", value: self.keepsAlive ? "keep-alive" : "close")
        }
        let message = ResponseEncoding.message(status: status, headers: headers, version: version, body: body.bytes)
        self.stream.write(message, completion: body.completion)
    }

    func write(_ bytes: [UInt8], completion: ((Bool) -> Void)?) {
        self.stream.write(self.isChunked ? ResponseEncoding.chunk(bytes) : bytes, completion: completion)
    }

    func cutOff() { self.stream.close() }

    func exchangeEnded(isAnswered: Bool) {
        self.exchange = nil
        guard self.phase != .closed else { return self.connections.connectionEnded(of: self.client) }
        guard isAnswered else { return }
        if self.isChunked { self.stream.write(ResponseEncoding.lastChunk) }
        if !self.keepsAlive || self.isStopping { self.closeWhenWritten() }
        self.advance()
    }
}
