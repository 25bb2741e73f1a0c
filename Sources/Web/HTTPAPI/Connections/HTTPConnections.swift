import HTTPFraming
import Networking
import Synchronization

/// What serves a client's connection at present.
protocol ServedConnection: ByteStreamDelegate {
    /// The server is shutting down: finish the requests in progress, and close.
    func stop()

    /// Ends the long waits of the requests in progress.
    func interrupt()
}

extension ServedConnection {
    func interrupt() {}
}

/// The open connections of one port.
final class HTTPConnections: Sendable {
    private struct Entry: Sendable {
        let stream: LoopBound<ByteStream>
        let loop: EventLoop
        let client: ClientPresence

        func perform(_ work: @escaping @Sendable (ByteStream) -> Void) {
            self.loop.execute { work(self.stream.value) }
        }
    }

    private struct State {
        /// Until the connection is closed and its tasks have finished.
        var open: [ObjectIdentifier: Entry] = [:]
        var isStopping = false
        var stopped: CheckedContinuation<Void, Never>?
        /// The ports of other protocols.
        var beside: [HTTPConnections] = []
    }

    let limits: HTTPAPIConfiguration.Limits
    let limiter: ConnectionLimiter
    /// Served in place of REST. Without TLS its clients use HTTP/2 with prior knowledge.
    private let other: (any StreamProtocol)?
    private let state = Mutex(State())
    private let current: Mutex<APIResponder>

    init(responder: APIResponder, limits: HTTPAPIConfiguration.Limits) {
        self.current = Mutex(responder)
        self.limits = limits
        self.limiter = ConnectionLimiter(total: limits.connectionCount, perAddress: limits.connectionsPerAddress)
        self.other = nil
    }

    init(for other: any StreamProtocol, beside api: HTTPConnections) {
        self.current = Mutex(api.responder)
        self.limits = api.limits
        self.limiter = api.limiter
        self.other = other
        api.state.withLock { $0.beside.append(self) }
    }

    /// For a new request, which keeps it until it ends.
    var responder: APIResponder { self.current.withLock { $0 } }

    /// Returns when the requests in progress are interrupted, so that no later one is.
    func switchTo(_ responder: APIResponder) async {
        self.current.withLock { $0 = responder }
        let (open, beside) = self.state.withLock { (Array($0.open.values), $0.beside) }
        for entry in open {
            await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
                entry.perform { stream in
                    (stream.delegate as? any ServedConnection)?.interrupt()
                    done.resume()
                }
            }
        }
        for port in beside { await port.switchTo(responder) }
    }

    /// Called on the stream's loop.
    func accept(_ stream: ByteStream) {
        let peer = Peer(stream.remoteAddress, at: stream.localAddress)
        let loop = stream.loop
        let bound = LoopBound(stream, on: loop)
        guard let permit = self.limiter.take(for: peer.network, cutOff: { loop.execute { bound.value.abort() } }) else {
            return stream.abort()
        }
        let client = ClientPresence(peer: peer, permit: permit)
        let isAdmitted = self.state.withLock { state in
            if !state.isStopping {
                state.open[ObjectIdentifier(client)] = Entry(stream: bound, loop: loop, client: client)
            }
            return !state.isStopping
        }
        guard isAdmitted else {
            permit.giveUp()
            return stream.abort()
        }
        guard let tls = self.responder.backend.configuration.tls else { return self.serve(stream, client) }
        Handshake(stream, client, of: self).start(tls.context)
    }

    /// Begins to read requests, in the version that TLS has negotiated.
    func serve(_ stream: ByteStream, _ client: ClientPresence) {
        guard self.other != nil || stream.negotiatedProtocol == "h2" else {
            return HTTP1Connection(stream, client, of: self).start()
        }
        let spoken = self.other ?? RESTProtocol(streamCount: self.limits.streamCount)
        var limits = HTTP2Limits(streamCount: spoken.streamCount, headerBytes: self.limits.headerBytes)
        // Clients of gRPC measure the bandwidth with pings.
        if self.other != nil { limits.controlFrames = RateLimit(1_000, within: .seconds(1)) }
        HTTP2Connection(stream, client, speaking: spoken.accept(on: stream.loop), limits: limits, of: self)
            .start(pinging: self.other != nil)
    }

    /// A connection is closed, and its tasks have finished.
    func connectionEnded(of client: ClientPresence) {
        client.permit.giveUp()
        let stopped = self.state.withLock { state in
            state.open[ObjectIdentifier(client)] = nil
            return state.open.isEmpty ? state.stopped.take() : nil
        }
        stopped?.resume()
    }

    /// Returns when all connections have ended. If the task is cancelled, they are closed at once.
    func stop() async {
        let open = self.state.withLock { state in
            state.isStopping = true
            return Array(state.open.values)
        }
        for entry in open { entry.perform { ($0.delegate as? any ServedConnection)?.stop() } }
        await withTaskCancellationHandler {
            await withCheckedContinuation { (stopped: CheckedContinuation<Void, Never>) in
                self.state.withLock { if $0.open.isEmpty { stopped.resume() } else { $0.stopped = stopped } }
            }
        } onCancel: {
            for entry in open {
                entry.client.abandon()
                entry.perform { $0.close() }
            }
        }
    }
}
