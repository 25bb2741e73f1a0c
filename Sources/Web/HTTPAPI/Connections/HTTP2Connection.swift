import Basics
import HTTPFraming
import Networking

/// Joins an HTTP/2 session to its socket, counts its streams against the server's limits, and ends the connection when
/// it is idle, silent or stopped.
final class HTTP2Connection: ServedConnection, HTTP2SessionDelegate {
    private static let writeBytes = 64 << 10
    private static let pingInterval = Duration.seconds(10)
    private static let missedPingLimit = 2

    private let stream: ByteStream
    private let client: ClientPresence
    private let connections: HTTPConnections
    private let spoken: any ProtocolConnection
    private let session: HTTP2Session
    private let idleness: IdleTimer
    /// Of streams that are open, or whose request is still in progress.
    private var handlers: [ObjectIdentifier: any StreamHandler] = [:]
    private var missedPings = 0
    private var pingTimer: LoopTimer?
    private var isStopping = false
    private var isClosing = false
    private var isClosed = false

    init(
        _ stream: ByteStream,
        _ client: ClientPresence,
        speaking spoken: any ProtocolConnection,
        limits: HTTP2Limits,
        of connections: HTTPConnections
    ) {
        self.stream = stream
        self.client = client
        self.connections = connections
        self.spoken = spoken
        self.session = HTTP2Session(limits: limits)
        self.idleness = IdleTimer(limit: connections.limits.idleTimeout, on: stream.loop)
    }

    func start(pinging: Bool) {
        self.stream.delegate = self
        self.session.start(delegate: self)
        self.idleness.start(
            isBusy: { !self.handlers.isEmpty },
            expire: {
                self.session.goAway()
                self.flush()
                self.stream.close()
            }
        )
        if pinging { self.schedulePing() }
        self.stream.isReading = true
    }

    // MARK: The socket

    func received(_ bytes: UnsafeRawBufferPointer) {
        self.missedPings = 0
        self.session.receive(bytes, at: self.stream.loop.now)
        if self.session.isCongested { self.flush() }
    }

    func becameWritable() { self.flush() }

    /// A half-closed client could not even give room for a response.
    func inputEnded(isClean: Bool) { self.stream.close() }

    func stop() {
        self.isStopping = true
        self.session.goAway()
        self.interrupt()
    }

    func interrupt() {
        for handler in self.handlers.values { handler.stop() }
    }

    func closed() {
        self.idleness.stop()
        self.pingTimer.take()?.cancel()
        self.session.close()
        self.isClosed = true
        if !self.isStopping { self.spoken.lost() }
        if self.handlers.isEmpty { self.connections.connectionEnded(of: self.client) }
    }

    /// Commands are committed in batches, so the responses to many requests then leave in one system call.
    func outputIsDue() { self.stream.loop.later(self.flush) }

    /// Not for use while the session is reading.
    func flush() {
        guard !self.isClosed else { return }
        while true {
            let bytes = self.session.output(upTo: self.stream.isWritable ? Self.writeBytes : 0)
            guard !bytes.isEmpty else { break }
            self.stream.write(bytes)
        }
        self.stream.isReading = !self.session.isCongested
        guard self.session.isFinished, !exchange(&self.isClosing, with: true) else { return }
        self.stream.write(self.session.output(upTo: Self.writeBytes))
        // Input after the close would reset the connection, and the client would lose the last frames.
        self.stream.endOutput { _ in self.closeSoon() }
        if self.session.hasFailed { self.closeSoon() }
    }

    /// Gives the client time to read the last frames, and to close the connection itself.
    private func closeSoon() {
        let isUrgent = self.isStopping || self.session.hasFailed
        self.stream.loop.after(.seconds(isUrgent ? 1 : 10), self.stream.close)
    }

    private func schedulePing() {
        self.pingTimer = self.stream.loop.after(Self.pingInterval) {
            guard self.missedPings < Self.missedPingLimit else { return self.stream.abort() }
            self.missedPings += 1
            self.schedulePing()
            self.session.ping()
        }
    }

    // MARK: Streams

    func opened(_ opened: HTTP2Stream, _ head: RequestHead) {
        let loop = self.stream.loop
        let bound = LoopBound(opened, on: loop)
        let permit = self.connections.limiter.take(for: self.client.peer.network, within: self.client.permit) {
            loop.execute { bound.value.reset() }
        }
        guard let permit else { return opened.reset() }
        let context = ProtocolStream(
            responder: self.connections.responder,
            client: ClientPresence(peer: self.client.peer, permit: permit),
            connection: LoopBound(self, on: loop),
            loop: loop
        )
        let handler = self.spoken.open(head, on: opened, context: context)
        opened.delegate = handler
        self.handlers[ObjectIdentifier(context.client)] = handler
        if self.isStopping { handler.stop() }
    }

    func streamEnded(of client: ClientPresence) {
        guard self.handlers.removeValue(forKey: ObjectIdentifier(client)) != nil else { return }
        client.permit.giveUp()
        self.idleness.touch()
        if self.isClosed, self.handlers.isEmpty { self.connections.connectionEnded(of: self.client) }
    }
}
