import Networking
import RaftCore
import System

/// One stream to a peer: the connection that this node dials, and the one that the peer dials. Both sides dial, so each
/// notices at once when the other's process exits. Used only on the loop's thread.
final class PeerLane {
    /// Name lookups block, and may take long.
    private static let lookups = BlockingPool(threads: 4, name: "lookup")
    private static let addressLimit = 8

    let stream: StreamKind
    unowned let peer: Peer
    private unowned let core: TransportCore
    private(set) var outgoing: Connection?
    var incoming: Connection? {
        didSet {
            guard oldValue != nil, self.outgoing?.isReady == true else { return }
            self.sharedUntil = self.core.loop.milliseconds &+ self.core.limits.idleMilliseconds
        }
    }
    /// Large frames go with the small ones for a while after their own connection was lost alone. If the path drops
    /// large packets, heartbeats then stall too, and a leader that cannot replicate is replaced.
    private var sharedUntil: UInt64 = 0
    private var backoff: Backoff
    private let timer: TransportTimer
    /// The addresses still to be tried for the current attempt.
    private var addresses: [NetworkAddress] = []
    /// Whether each address tried so far refused.
    private var allRefused = true
    /// Counts attempts, so that a late name resolution is ignored.
    private var attempt = 0
    private var isDialing = false

    init(_ core: TransportCore, peer: Peer, stream: StreamKind) {
        self.core = core
        self.peer = peer
        self.stream = stream
        self.timer = TransportTimer(core.loop)
        self.backoff = Backoff(
            first: core.limits.firstBackoffMilliseconds,
            longest: core.limits.longestBackoffMilliseconds
        )
    }

    /// The connection on which something can be sent now.
    var usable: Connection? {
        if let outgoing, outgoing.isReady { return outgoing }
        if let incoming, incoming.isReady { return incoming }
        return nil
    }

    /// A large frame takes the connection that the peer has dialled. Each direction of a connection is a queue of its
    /// own, so on both sides the small frames never wait behind the large ones.
    func usable(for frame: OutgoingFrame) -> Connection? {
        guard frame.isLarge, let incoming, incoming.isReady, self.core.loop.milliseconds >= self.sharedUntil else {
            return self.usable
        }
        return incoming
    }

    /// Stops dialling and closes what was dialled.
    func hangUp() {
        self.attempt += 1
        self.isDialing = false
        self.timer.stop()
        let connection = self.outgoing
        self.outgoing = nil
        connection?.closeAfterFlush(.local)
    }

    func close() {
        self.hangUp()
        self.timer.close()
    }

    // MARK: Dialling

    /// Connects, after the back-off if one is due, unless it is already connecting or connected.
    func dial() {
        guard self.peer.address != nil, self.outgoing == nil, !self.isDialing, self.core.mayConnect else { return }
        self.isDialing = true
        let wait = self.backoff.next(chance: Double.random(in: 0..<1))
        guard wait > 0 else { return self.resolve() }
        self.timer.start(after: wait) { [unowned self] in self.resolve() }
    }

    private func resolve() {
        guard let address = self.peer.address, self.core.mayConnect else { return }
        self.attempt += 1
        self.allRefused = true
        if let numeric = NetworkAddress(ip: address.host, port: Int(address.port)) {
            return self.resolved(.success([numeric]), in: self.attempt)
        }
        Self.lookups.submit { [loop = self.core.loop, node = self.peer.node, stream, attempt] in
            let result = Result { try NetworkAddress.resolve(address.host, port: Int(address.port)) }
            loop.post { $0.peers[node]?[stream].resolved(result, in: attempt) }
        }
    }

    private func resolved(_ result: Result<[NetworkAddress], any Error>, in attempt: Int) {
        guard self.attempt == attempt else { return }
        switch result {
        case .success(let addresses):
            self.addresses = Array(addresses.prefix(Self.addressLimit))
            self.dialNext()
        case .failure(let error):
            self.failed(.failed("\(error)"))
        }
    }

    private func dialNext() {
        guard !self.addresses.isEmpty else { return self.failed(.failed("No address is known for the peer")) }
        let connection = Connection(self.core, role: .dialed(self.peer.node, self.stream))
        self.outgoing = connection
        connection.dial(self.addresses.removeFirst())
    }

    /// Handles the end of the connection that this node dialled.
    func outgoingEnded(_ connection: Connection, _ end: ConnectionEnd) {
        guard self.outgoing === connection else { return }
        self.outgoing = nil
        self.sharedUntil = 0
        if end != .portRefused { self.allRefused = false }
        if connection.readySince == 0, !self.addresses.isEmpty, self.core.mayConnect { return self.dialNext() }
        // Reconnect at once after a connection that lasted, and with back-off otherwise.
        if connection.readySince != 0, self.core.loop.milliseconds &- connection.readySince >= 100 {
            self.backoff.reset()
        }
        self.failed(end)
    }

    private func failed(_ end: ConnectionEnd) {
        self.isDialing = false
        self.core.logger.trace(
            "Attempt ended",
            metadata: ["peer.node": "\(self.peer.node)", "peer.stream": "\(self.stream)", "reason": "\(end)"]
        )
        if end == .portRefused, self.allRefused, self.stream == .consensus { self.peer.portRefused() }
        self.dial()
    }

    /// The dialled connection is ready.
    func outgoingReady() {
        self.isDialing = false
        self.addresses = []
        if self.stream == .consensus { self.peer.portAnswered() }
    }

    /// Retries at once: the peer has just dialled us, so it is alive.
    func retrySoon() {
        guard self.outgoing == nil, self.isDialing, self.timer.isActive else { return }
        self.backoff.reset()
        self.isDialing = false
        self.timer.stop()
        self.dial()
    }
}
