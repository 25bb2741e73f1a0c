import Glibc
import Synchronization

/// A listening TCP socket. Connections wait in the kernel until `start`.
package final class Listener: Sendable {
    private enum State {
        case bound
        case started(LoopBound<Acceptor>, loops: [EventLoop])
        case closed
    }

    package let port: Int
    private let socket: Socket
    private let state = Mutex(State.bound)

    /// Listens on the host's first address. Port 0 chooses a free one.
    package convenience init(host: String, port: Int, backlog: Int = 256) throws(NetworkError) {
        guard let address = try NetworkAddress.resolve(host, port: port).first else {
            throw NetworkError("'\(host)' has no IP address. Choose another host")
        }
        try self.init(address: address, backlog: backlog)
    }

    package convenience init(address: NetworkAddress, backlog: Int = 256) throws(NetworkError) {
        let socket = try Socket(for: address)
        socket.enable(SO_REUSEADDR, level: SOL_SOCKET)
        guard address.pass(to: { bind(socket.descriptor, $0, $1) }) == 0,
            listen(socket.descriptor, Int32(clamping: backlog)) == 0, let bound = socket.localAddress
        else {
            let code = errno
            socket.close()
            throw NetworkError("Cannot listen on \(address)", failedWith: code)
        }
        self.init(socket, port: bound.port)
    }

    /// Takes over a bound socket, such as one that was kept open across `exec`.
    package convenience init(inherited descriptor: Int32, backlog: Int = 256) throws(NetworkError) {
        let socket = Socket(descriptor: descriptor)
        guard let bound = socket.localAddress, listen(descriptor, Int32(clamping: backlog)) == 0,
            fcntl(descriptor, F_SETFD, FD_CLOEXEC) == 0
        else { throw NetworkError("The inherited descriptor \(descriptor) is not a TCP socket that can listen") }
        self.init(socket, port: bound.port)
    }

    private init(_ socket: Socket, port: Int) {
        self.socket = socket
        self.port = port
    }

    deinit { self.stop() }

    /// Spreads connections over the loops, and calls `accept` on the loop of each. Does nothing the second time.
    ///
    /// - Parameter limit: while so many streams are open, further connections wait in the kernel and take no
    ///   descriptors.
    package func start(
        limit: Int,
        on loops: [EventLoop] = EventLoop.shared,
        accept: @escaping @Sendable (ByteStream) -> Void
    ) {
        self.state.withLock { state in
            guard case .bound = state else { return }
            let acceptor = LoopBound(Acceptor(self.socket, loops: loops, limit: limit, accept: accept), on: loops[0])
            state = .started(acceptor, loops: loops)
            acceptor.loop.execute { acceptor.value.resume() }
        }
    }

    /// Starts closing the socket. On the first of the loops, or before `start`, the port is free at once.
    package func stop() {
        self.state.withLock { state in
            switch state {
            case .bound:
                self.socket.close()
                state = .closed
            case .started(let acceptor, _):
                if acceptor.loop.isCurrent { return acceptor.value.close() }
                acceptor.loop.execute { acceptor.value.close() }
            case .closed: break
            }
        }
    }

    /// Frees the port. Afterwards `accept` is not called any more; open streams are not affected.
    package func close() async {
        self.stop()
        guard case .started(_, let loops) = self.state.withLock({ $0 }) else { return }
        // The first loop closes the socket; the others may still have connections to deliver.
        for loop in loops {
            await withCheckedContinuation { done in if !loop.offer({ done.resume() }) { done.resume() } }
        }
    }
}

/// Accepts a listener's connections, on the first of its loops.
private final class Acceptor {
    /// How long to wait when the process has no descriptor or memory left.
    private static let retryDelay = Duration.milliseconds(50)
    private static let connectionsPerTurn = 16

    private let socket: Socket
    private let loops: [EventLoop]
    private let accept: @Sendable (ByteStream) -> Void
    private var free: Int
    private var nextLoop = 0
    private var watcher: DescriptorWatcher?
    private var retry: LoopTimer?
    private var isClosed = false

    init(_ socket: Socket, loops: [EventLoop], limit: Int, accept: @escaping @Sendable (ByteStream) -> Void) {
        self.socket = socket
        self.loops = loops
        self.free = limit
        self.accept = accept
    }

    func resume() {
        guard !self.isClosed else { return }
        if self.watcher == nil {
            self.watcher = try? DescriptorWatcher(self.socket.descriptor, on: self.loops[0]) { _ in self.acceptSome() }
        }
        guard let watcher else { return self.pause() }
        watcher.watch(self.free > 0 ? .readable : [])
    }

    func close() {
        guard !exchange(&self.isClosed, with: true) else { return }
        self.retry.take()?.cancel()
        self.watcher.take()?.close()
        self.socket.close()
    }

    private func pause() {
        self.watcher?.watch([])
        self.retry?.cancel()
        self.retry = self.loops[0].after(Self.retryDelay) { self.resume() }
    }

    private func acceptSome() {
        for _ in 0..<min(self.free, Self.connectionsPerTurn) {
            switch self.socket.accept() {
            case .success(let connection): self.handOver(connection.socket, from: connection.peer)
            case .failure(let error) where error.code == EAGAIN: return self.resume()
            case .failure(let error) where error.code == ECONNABORTED: continue
            case .failure: return self.pause()
            }
        }
        self.resume()
    }

    private func handOver(_ socket: Socket, from peer: NetworkAddress) {
        let loop = self.loops[self.nextLoop]
        self.nextLoop = (self.nextLoop + 1) % self.loops.count
        self.free -= 1
        let acceptor = LoopBound(self, on: self.loops[0])
        let isTaken = loop.offer { [accept] in
            let stream = ByteStream(socket, to: peer, on: loop) {
                acceptor.loop.execute {
                    acceptor.value.free += 1
                    acceptor.value.resume()
                }
            }
            accept(stream)
        }
        if !isTaken { socket.close() }
    }
}
