import Basics
import Glibc
import Networking
import Protobuf
import RaftCore

/// Why a connection ended.
enum ConnectionEnd: Hashable, Sendable {
    /// The port refuses connections: no process listens there.
    case portRefused
    /// The network failed, the peer closed or was silent for too long.
    case failed(String)
    /// One side rejected the other.
    case refused(Refusal)
    /// The peer announced its shutdown.
    case goodbye
    /// This node closed it.
    case local
}

/// One TLS connection to a peer, dialled or accepted, for one stream. Used only on the loop's thread; the loop keeps it
/// until it is closed.
final class Connection: ByteStreamDelegate {
    enum Phase: Hashable {
        /// TCP is being set up. Next: handshaking, closed.
        case connecting
        /// Next: waitingForHello, closing, closed.
        case handshaking
        /// Next: held, ready, closing, closed.
        case waitingForHello
        /// The hello has arrived, and its sender's identity is being checked. Nothing is read meanwhile. Next: ready,
        /// closing, closed.
        case held
        /// Next: closing, closed.
        case ready
        /// Queued frames are still sent, and incoming ones are discarded. Next: closed.
        case closing
        case closed
    }

    enum Role: Hashable {
        case dialed(NodeID, StreamKind)
        case accepted
    }

    unowned let core: TransportCore
    /// Never used again by this transport, unlike the object's address.
    let serial: UInt64
    let role: Role
    private(set) var phase: Phase
    /// The peer's identity, once its certificate is verified.
    private(set) var certificate: CertificateName?
    private(set) var stream: StreamKind?
    /// The peer's data folder id from its hello; empty before.
    private(set) var directoryID = ""
    /// The peer's process id from its hello; zero before.
    private(set) var processID: UInt64 = 0
    /// Since when the connection is ready, by the loop's clock in milliseconds.
    private(set) var readySince: UInt64 = 0
    /// Requests of the peer that wait for their answer.
    var incomingRequests: [UInt64: IncomingRequest] = [:]
    /// Files that are being sent to the peer.
    var sendings: [UInt64: BulkSending] = [:]
    /// When a piece of any file last arrived, by the loop's clock in milliseconds.
    var lastPiece: UInt64 = 0

    private(set) var socket: ByteStream?
    /// Whether `flush` waits for the socket.
    var isWriting = false
    var outbox = Outbox()
    /// What arrived behind the hello of a connection that is held.
    private var heldBytes: [UInt8] = []
    private var reader: FrameReader
    private let timer: TransportTimer
    private var lastReceived: UInt64
    var isTouched = false
    /// The IP address at the other end, for the log.
    private(set) var remoteAddress = "unknown"
    private(set) var sentBytes: UInt64 = 0
    private(set) var receivedBytes: UInt64 = 0

    init(_ core: TransportCore, role: Role) {
        self.core = core
        self.serial = core.nextSerial()
        self.role = role
        self.phase = .connecting
        self.reader = FrameReader(limit: Self.helloBytes)
        self.timer = TransportTimer(core.loop)
        self.lastReceived = core.loop.milliseconds
        if case .dialed(_, let stream) = role { self.stream = stream }
        core.connections[self.serial] = self
    }

    /// The frame limit before authentication. A hello and a refusal are short.
    private static let helloBytes = 4_096

    var peer: NodeID? { self.certificate?.node }
    var isReady: Bool { self.phase == .ready }

    // MARK: Opening

    /// Starts to connect.
    func dial(_ address: NetworkAddress) {
        do {
            self.socket = try ByteStream.dial(address, on: self.core.loop.events)
        } catch {
            return self.close(.failed(error.description))
        }
        self.socket?.delegate = self
        self.timer.start(after: self.core.limits.connectMilliseconds) { [unowned self] in
            self.close(.failed("No TCP connection was made within \(self.core.limits.connectMilliseconds) ms"))
        }
    }

    func accept(_ socket: ByteStream) {
        self.socket = socket
        socket.delegate = self
        self.connected()
    }

    /// Starts the TLS handshake.
    func connected() {
        guard self.phase == .connecting, let socket else { return }
        self.phase = .handshaking
        self.remoteAddress = socket.remoteAddress.ip
        socket.startTLS(TLSEngine(self.core.context.mutual, isServer: self.role == .accepted))
        socket.isReading = true
        let limit = self.core.limits.handshakeMilliseconds
        self.timer.start(after: limit) { [unowned self] in
            self.refuse(Refusal(.tooSlow, "The TLS handshake did not finish within \(limit) ms"))
        }
    }

    func secured() {
        do { try self.handshakeEnded() } catch { self.refuse(error) }
        self.flush()
    }

    private func handshakeEnded() throws(Refusal) {
        let name = try CertificateName.ofPeer(in: self.socket?.tls)
        guard name.clusterID == self.core.identity.clusterID else {
            throw Refusal(
                .wrongCluster,
                "The peer is a node of cluster '\(name.clusterID)', not of cluster \(self.core.identity.clusterID)"
            )
        }
        self.phase = .waitingForHello
        let limit = self.core.limits.helloMilliseconds
        self.timer.start(after: limit) { [unowned self] in
            self.refuse(Refusal(.tooSlow, "The peer sent no hello within \(limit) ms"))
        }
        self.certificate = name
        if case .dialed(let wanted, let stream) = self.role {
            guard name.node == wanted else {
                throw Refusal(.wrongNode, "Node \(name.node) is at this address instead of node \(wanted)")
            }
            self.enqueue(.hello(self.core.currentIdentity.hello(for: stream)))
        }
    }

    // MARK: Reading

    func received(_ bytes: UnsafeRawBufferPointer) {
        guard self.phase != .closing, self.phase != .closed else { return }
        self.lastReceived = self.core.loop.milliseconds
        do { try self.readFrames(from: bytes) } catch { self.refuse(error) }
        self.core.deliver()
        self.flush()
    }

    func inputEnded(isClean: Bool) { self.close(.failed("The peer closed the connection")) }

    private func readFrames(from bytes: UnsafeRawBufferPointer) throws(Refusal) {
        var rest = bytes[...]
        while true {
            // What was read before a connection was held is still there.
            while self.phase == .waitingForHello || self.phase == .ready, let frame = try self.reader.next() {
                try self.handle(frame)
            }
            if self.phase == .held { self.heldBytes += rest }
            guard self.phase == .waitingForHello || self.phase == .ready, !rest.isEmpty else { return }
            let count = self.reader.fill { space in
                let part = UnsafeRawBufferPointer(rebasing: rest.prefix(space.count))
                space.copyMemory(from: part)
                return part.count
            }
            rest = rest.dropFirst(count)
            self.receivedBytes &+= UInt64(count)
        }
    }

    private func handle(_ frame: IncomingFrame) throws(Refusal) {
        let envelope: WireEnvelope
        do {
            envelope = try WireEnvelope(serialized: frame.header)
        } catch {
            throw Refusal(.malformed, "The peer sent a malformed header of \(frame.header.count) bytes")
        }
        if self.phase == .ready {
            try self.core.handle(envelope, frame.attachments, on: self)
            return
        }
        guard let name = self.certificate else { return }
        switch envelope.body {
        case .hello(let hello):
            if hello.epoch > self.core.identity.epoch {
                self.core.configuration.epoch.superseded(name.node, hello.epoch, Int(hello.groups))
            } else if hello.epoch < self.core.identity.epoch, self.role == .accepted {
                // The peer may have been removed since, and then nobody would dial it to lock it out.
                self.enqueue(.hello(self.core.currentIdentity.hello(for: .consensus)))
            }
            let stream = try self.core.currentIdentity.stream(openedBy: hello, certificate: name)
            if let expected = self.stream, expected != stream {
                throw Refusal(.malformed, "Expected the stream \(expected), but got \(stream)")
            }
            try self.core.checkDirectory(hello.directoryID, of: name.node)
            self.stream = stream
            self.directoryID = hello.directoryID
            self.processID = hello.processID
            self.core.admit(self)
        case .refusal(let refusal):
            throw self.core.refused(by: name.node, refusal)
        case .goodbye:
            self.core.saidGoodbye(name.node)
            self.close(.goodbye)
        default:
            throw Refusal(.malformed, "The peer's first frame is not a hello")
        }
    }

    /// Stops reading until the sender of the hello is admitted or refused.
    func hold() {
        guard self.phase == .waitingForHello else { return }
        self.phase = .held
        self.timer.stop()
        self.socket?.isReading = false
    }

    /// Admits the sender of the hello.
    func welcome() {
        guard let stream = self.stream, self.phase == .waitingForHello || self.phase == .held else { return }
        let wasHeld = self.phase == .held
        if self.role == .accepted { self.enqueue(.hello(self.core.currentIdentity.hello(for: stream))) }
        self.becomeReady()
        guard wasHeld else { return }
        self.socket?.isReading = true
        exchange(&self.heldBytes, with: []).withUnsafeBytes { self.received($0) }
    }

    private func becomeReady() {
        guard let stream = self.stream else { return }
        self.phase = .ready
        self.readySince = self.core.loop.milliseconds
        self.reader.limit = self.core.limits.frameBytes(of: stream)
        let interval = self.core.limits.pingMilliseconds
        self.timer.start(after: 1, repeating: interval) { [unowned self] in self.tick() }
        self.core.becameReady(self, stream: stream)
    }

    private func tick() {
        let silence = self.core.loop.milliseconds &- self.lastReceived
        if silence > self.core.limits.idleMilliseconds {
            return self.close(.failed("The peer has been silent for \(silence) ms"))
        }
        // Only the dialling side pings; both sides learn that the other is alive.
        guard case .dialed = self.role else { return }
        self.enqueuePing()
        self.flush()
    }

    func enqueuePing() {
        var ping = WirePing()
        ping.sent = TransportLoop.nanoseconds
        ping.wallClock = self.core.wallClock()
        self.enqueue(.ping(ping))
    }

    // MARK: Writing

    /// Queues a short frame of the transport itself.
    func enqueue(_ body: WireEnvelope.Body) {
        guard let frame = try? OutgoingFrame(body) else { return }
        self.enqueue(frame)
    }

    /// Queues a frame; it leaves with the next `flush`.
    func enqueue(_ frame: OutgoingFrame) {
        self.sentBytes &+= UInt64(frame.byteCount)
        self.outbox.append(frame)
    }

    // MARK: Closing

    /// Sends the peer the reason for its refusal, if the handshake is complete, and closes.
    func refuse(_ refusal: Refusal) {
        guard self.phase != .closing, self.phase != .closed else { return }
        let canHear = self.phase == .waitingForHello || self.phase == .held || self.phase == .ready
        if canHear, refusal.code != .refusedByPeer {
            var frame = WireRefusal()
            frame.code = refusal.code.rawValue
            frame.reason = refusal.text
            self.enqueue(.refusal(frame))
        }
        self.closeAfterFlush(.refused(refusal))
    }

    /// Closes once everything that waits was sent, or after a second.
    func closeAfterFlush(_ end: ConnectionEnd) {
        guard self.phase != .closing, self.phase != .closed else { return }
        guard self.socket?.tls?.isSecured == true else { return self.close(end) }
        // Keep reading, to see the peer's end of the stream.
        self.socket?.isReading = true
        self.phase = .closing
        self.core.leftUse(self, end: end)
        self.timer.start(after: self.core.limits.goodbyeMilliseconds) { [unowned self] in self.close(end) }
        self.flush()
    }

    /// Closes at once.
    func close(_ end: ConnectionEnd) {
        guard self.phase != .closed else { return }
        let wasInUse = self.phase != .closing
        self.phase = .closed
        self.timer.close()
        if wasInUse { self.core.leftUse(self, end: end) }
        self.core.closed(self)
        self.socket?.abort()
    }

    /// The socket has closed, by `close` or by itself.
    func closed() {
        switch self.socket?.failure {
        case .tls(let failure): self.close(.refused(Refusal(failure, isServer: self.role == .accepted)))
        case .system(ECONNREFUSED): self.close(.portRefused)
        case .system(let code):
            self.close(.failed((self.phase == .connecting ? "Cannot connect: " : "") + NetworkError.text(of: code)))
        case .endedDuringHandshake, nil: self.close(.failed("The peer closed the connection"))
        }
    }
}
