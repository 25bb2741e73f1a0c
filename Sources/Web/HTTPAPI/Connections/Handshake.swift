import Networking

/// Serves a connection until TLS has negotiated the HTTP version.
final class Handshake: ServedConnection {
    private let stream: ByteStream
    private let client: ClientPresence
    private let connections: HTTPConnections
    private var timer: LoopTimer?

    init(_ stream: ByteStream, _ client: ClientPresence, of connections: HTTPConnections) {
        self.stream = stream
        self.client = client
        self.connections = connections
    }

    func start(_ context: TLSServerContext) {
        let limits = self.connections.limits
        self.timer = self.stream.loop.after(min(limits.handshakeTimeout, limits.idleTimeout), self.stream.abort)
        self.stream.delegate = self
        self.stream.startTLS(context)
        self.stream.isReading = true
    }

    func secured() {
        self.timer.take()?.cancel()
        self.connections.serve(self.stream, self.client)
    }

    /// Nothing arrives before `secured` has replaced this delegate.
    func received(_ bytes: UnsafeRawBufferPointer) { self.stream.abort() }

    func inputEnded(isClean: Bool) { self.stream.abort() }

    func stop() { self.stream.abort() }

    func closed() {
        self.timer.take()?.cancel()
        self.connections.connectionEnded(of: self.client)
    }
}
