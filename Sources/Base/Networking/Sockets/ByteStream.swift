import Glibc

/// A TCP connection, with or without TLS. Used only on its loop, which keeps it until it is closed. It closes by itself
/// when it fails, or when both directions have ended.
package final class ByteStream {
    private enum OutputState {
        case open
        /// Pending writes are still sent.
        case ending
        /// Only close_notify is left to send.
        case notifying
        case ended
    }

    private static let lowWatermark = 32 << 10
    private static let highWatermark = 64 << 10
    /// Reads or writes of one stream before the others get their turn.
    private static let callsPerTurn = 8

    package let loop: EventLoop
    package let remoteAddress: NetworkAddress
    /// Held until `closed` has been called.
    package var delegate: (any ByteStreamDelegate)?
    /// False from when more than 64 KiB wait for the kernel until less than 32 KiB do, and once the stream is closed.
    package private(set) var isWritable = true
    package private(set) var isClosed = false
    package private(set) var failure: StreamFailure?
    package private(set) var tls: TLSEngine?

    let socket: Socket
    private var watcher: DescriptorWatcher?
    private let whenClosed: (() -> Void)?
    private var output = PendingOutput()
    private var outputState = OutputState.open
    private var whenOutputEnded: PendingOutput.Completion?
    private var isConnecting = false
    /// Whether writing waits for the socket to be reported as writable.
    private var isBlocked = false
    private var hasInputEnded = false
    /// Whether reading was paused before TLS had given up all that it holds.
    private var hasHeldInput = false

    /// While this is false, the delegate gets no input, and the peer is slowed down. A TLS handshake proceeds anyway,
    /// and a reset still closes the stream.
    package var isReading = false {
        didSet {
            self.loop.assertCurrent()
            // A pause changes what is watched only if input arrives meanwhile, so a short one costs no system call.
            guard self.isReading, !oldValue else { return }
            self.updateWatcher()
            if self.hasHeldInput { self.loop.later { self.decrypt() } }
        }
    }

    init(_ socket: Socket, to peer: NetworkAddress, on loop: EventLoop, whenClosed: (() -> Void)? = nil) {
        self.socket = socket
        self.remoteAddress = peer
        self.loop = loop
        self.whenClosed = whenClosed
        socket.enable(TCP_NODELAY, level: Int32(IPPROTO_TCP))
        do {
            self.watcher = try DescriptorWatcher(socket.descriptor, on: loop) { self.handle($0) }
        } catch {
            self.fail(.system(error.code))
        }
    }

    /// Starts to connect. The delegate gets `connected` or `closed`; the caller sets the time limit.
    package static func dial(_ address: NetworkAddress, on loop: EventLoop) throws(NetworkError) -> ByteStream {
        let socket = try Socket(for: address)
        let code = address.pass { connect(socket.descriptor, $0, $1) == 0 ? 0 : errno }
        let stream = ByteStream(socket, to: address, on: loop)
        stream.isConnecting = true
        stream.isBlocked = true
        if code == 0 || code == EINPROGRESS { stream.updateWatcher() } else { stream.fail(.system(code)) }
        return stream
    }

    /// Nil once the stream is closed.
    package var localAddress: NetworkAddress? { self.isClosed ? nil : self.socket.localAddress }

    /// What ALPN has selected.
    package var negotiatedProtocol: String? { self.tls?.negotiatedProtocol }

    /// The bytes that wait for the kernel.
    package var pendingBytes: Int { self.output.byteCount }

    /// Makes the system probe the peer while the connection is idle.
    package func enableKeepAlive() { if !self.isClosed { self.socket.enable(SO_KEEPALIVE, level: SOL_SOCKET) } }

    /// Speaks TLS from the next byte in each direction on. Later writes wait for the handshake.
    package func startTLS(_ context: TLSServerContext) { self.startTLS(TLSEngine(context)) }

    package func startTLS(_ engine: TLSEngine) {
        self.loop.assertCurrent()
        precondition(self.tls == nil, "TLS was started already")
        self.tls = engine
        // A client speaks first.
        if !engine.isServer { self.loop.later { self.decrypt() } }
        self.updateWatcher()
    }

    // MARK: Writing

    /// Writes at once as far as possible, and queues the rest.
    ///
    /// - Parameter completion: gets true once the kernel has these bytes and all earlier ones, and false if the stream
    ///   closes first or its output was ended. Never called within this call.
    package func write(_ bytes: [UInt8], completion: ((Bool) -> Void)? = nil) {
        self.loop.assertCurrent()
        guard !self.isClosed, self.outputState == .open else { return self.complete(completion, with: false) }
        self.output.append(bytes, needsEncryption: self.tls != nil, completion: completion)
        self.flush()
        if self.output.byteCount > Self.highWatermark { self.isWritable = false }
    }

    /// Tells the peer, after the pending writes, that nothing more comes.
    ///
    /// - Parameter completion: as for `write`.
    package func endOutput(completion: ((Bool) -> Void)? = nil) {
        self.loop.assertCurrent()
        guard !self.isClosed, self.outputState == .open else { return self.complete(completion, with: false) }
        self.whenOutputEnded = completion
        self.outputState = .ending
        self.flush()
    }

    private func flush() {
        var calls = 0
        while !self.isClosed, !self.isBlocked {
            do {
                guard try self.output.prepare(with: self.tls) else {
                    if self.advanceEnding() { continue }
                    return
                }
            } catch {
                return self.fail(.tls(error))
            }
            switch self.output.piece.isEmpty ? .bytes(0) : self.socket.send(self.output.piece) {
            case .bytes(let count): for completion in self.output.sent(count) { self.complete(completion, with: true) }
            case .wouldBlock: break
            case .failed(let code): return self.fail(.system(code))
            }
            calls += 1
            self.isBlocked = !self.output.piece.isEmpty || (calls >= Self.callsPerTurn && !self.output.isEmpty)
        }
        self.updateWatcher()
    }

    /// Takes the next step of `endOutput`. Returns whether that left something to send.
    private func advanceEnding() -> Bool {
        guard self.outputState == .ending || self.outputState == .notifying else { return false }
        if self.outputState == .ending, let tls {
            guard tls.isSecured else { return false }
            self.outputState = .notifying
            tls.end()
            return true
        }
        self.outputState = .ended
        self.socket.endOutput()
        self.complete(self.whenOutputEnded.take(), with: true)
        if self.hasInputEnded { self.abort() }
        return false
    }

    private func complete(_ completion: PendingOutput.Completion?, with isWritten: Bool) {
        if let completion { self.loop.later { completion(isWritten) } }
    }

    // MARK: Closing

    /// Closes at once, and drops what is unwritten. If nothing is, the peer gets close_notify, without waiting for it.
    package func close() {
        self.loop.assertCurrent()
        if !self.isClosed, self.output.isEmpty, self.tls?.isSecured == true {
            self.tls?.end()
            self.sendAlert()
        }
        self.abort()
    }

    /// Closes at once, without close_notify.
    package func abort() {
        self.loop.assertCurrent()
        guard !self.isClosed else { return }
        self.isClosed = true
        self.isWritable = false
        self.watcher.take()?.close()
        self.socket.close()
        for completion in self.output.removeAll() { self.complete(completion, with: false) }
        self.complete(self.whenOutputEnded.take(), with: false)
        self.loop.later {
            self.delegate.take()?.closed()
            self.whenClosed?()
        }
    }

    private func fail(_ failure: StreamFailure) {
        guard !self.isClosed else { return }
        self.failure = failure
        if case .tls = failure, self.output.piece.isEmpty { self.sendAlert() }
        self.abort()
    }

    private func sendAlert() {
        if let alert = self.tls?.takeOutput(), !alert.isEmpty { _ = self.socket.send(alert[...]) }
    }

    // MARK: Events

    private var wantsInput: Bool {
        !self.isClosed && !self.hasInputEnded && (self.isReading || self.tls?.isSecured == false)
    }

    private func updateWatcher() {
        var events: DescriptorWatcher.Events = self.isBlocked ? .writable : []
        if self.wantsInput { events.insert(.readable) }
        self.watcher?.watch(events.isEmpty ? .exceptional : events)
    }

    private func handle(_ events: DescriptorWatcher.Events) {
        if events.contains(.failed) { return self.handleError() }
        // Urgent data, or an orderly end while reading is paused. It would be reported again and again.
        if events == .exceptional { return self.watcher?.watch([]) ?? () }
        if events.contains(.writable) {
            self.isBlocked = false
            if exchange(&self.isConnecting, with: false) { self.delegate?.connected() }
            self.flush()
            self.reportWritability()
        }
        if events.contains(.readable) { for _ in 0..<Self.callsPerTurn / 2 { guard self.read() else { break } } }
        self.updateWatcher()
    }

    private func handleError() {
        let code = self.socket.takeError()
        // What arrived before a reset can still be read, and may say why the peer has left.
        while !self.isConnecting, self.wantsInput, case .bytes(let count) = self.receive(), count > 0 {
            self.deliver(count)
        }
        // This error means that the peer had closed in order, and the reset only answers what was sent after that.
        if code == EPIPE, self.wantsInput { self.reachEnd() }
        self.fail(.system(code == 0 ? ECONNRESET : code))
    }

    private func reportWritability() {
        guard !self.isWritable, !self.isClosed, self.output.byteCount < Self.lowWatermark else { return }
        self.isWritable = true
        self.delegate?.becameWritable()
    }

    // MARK: Reading

    private func receive() -> Socket.Transfer { self.socket.receive(into: self.loop.readSpace) }

    /// Returns whether more is likely to be waiting.
    private func read() -> Bool {
        if self.hasHeldInput { self.decrypt() }
        guard self.wantsInput else { return false }
        switch self.receive() {
        case .bytes(0): self.reachEnd()
        case .bytes(let count):
            self.deliver(count)
            return count == self.loop.readSpace.count
        case .wouldBlock: break
        case .failed(let code): self.fail(.system(code))
        }
        return false
    }

    private func deliver(_ count: Int) {
        let bytes = UnsafeRawBufferPointer(rebasing: self.loop.readSpace[..<count])
        guard let tls else { return self.delegate?.received(bytes) ?? () }
        tls.receive(bytes)
        self.decrypt()
    }

    /// Continues the handshake, and delivers what TLS holds for as long as the delegate wants it.
    private func decrypt() {
        guard let tls, !self.isClosed else { return }
        do {
            if !tls.isSecured, try tls.handshake() { self.delegate?.secured() }
            self.hasHeldInput = tls.isSecured
            while self.hasHeldInput, self.wantsInput {
                switch try tls.read(into: self.loop.plainSpace) {
                case .bytes(let count):
                    self.hasHeldInput = tls.hasInput
                    self.delegate?.received(UnsafeRawBufferPointer(rebasing: self.loop.plainSpace[..<count]))
                case .starved: self.hasHeldInput = false
                case .ended: self.endInput(isClean: true)
                }
            }
        } catch {
            return self.fail(.tls(error))
        }
        self.flush()
        // TLS answers some messages by itself. A peer that provokes answers and never reads them must not fill memory.
        if tls.outputBytes > Self.highWatermark { return self.fail(.system(ENOBUFS)) }
        self.reportWritability()
    }

    private func reachEnd() {
        if self.tls?.isSecured == false {
            self.fail(.endedDuringHandshake)
        } else {
            self.endInput(isClean: self.tls == nil)
        }
    }

    private func endInput(isClean: Bool) {
        self.hasInputEnded = true
        self.delegate?.inputEnded(isClean: isClean)
        if self.outputState == .ended { self.abort() }
    }
}
