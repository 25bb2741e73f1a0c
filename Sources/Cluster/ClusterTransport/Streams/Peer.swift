import Basics
import RaftCore
import System

/// Another node, as seen by this one. Used only on the loop's thread.
final class Peer {
    let node: NodeID
    private unowned let core: TransportCore
    /// Where to dial it; nil while it is not known, for one that dialled us.
    private(set) var address: PeerAddress?
    private(set) var lanes: [PeerLane] = []
    let gauge = QueueGauge()
    var clock = ClockSamples()
    var clockReport = ClockReport()
    var lastRefusal: String?
    /// The data folder id that it showed first. Another one under the same node id is refused. With a
    /// `DirectoryRegistry`, this is kept only while the peer is connected.
    var directoryID: String?
    /// Set while two processes claim its identity.
    var probe: ProcessProbe?
    var hasSaidGoodbye = false
    /// Whether Raft messages reach it, as last reported to the handler.
    private var isConnected = false
    /// Whether it has been connected since its process was last reported dead.
    private var mayHint = false
    /// Whether its port refused the last attempt.
    private var isPortRefused = false
    var outstandingRequests = 0
    /// Bytes of connections that are closed.
    var closedSentBytes: UInt64 = 0
    var closedReceivedBytes: UInt64 = 0

    init(_ core: TransportCore, node: NodeID) {
        self.core = core
        self.node = node
        self.lanes = StreamKind.allCases.map { PeerLane(core, peer: self, stream: $0) }
    }

    subscript(stream: StreamKind) -> PeerLane { self.lanes[Int(stream.rawValue)] }

    /// Sets the address to dial; nil stops dialling.
    func setAddress(_ address: PeerAddress?) {
        guard self.address != address else { return }
        self.address = address
        for lane in self.lanes {
            lane.hangUp()
            lane.dial()
        }
        self.update()
    }

    /// Notifies the handler when the peer connects or disconnects.
    func update() {
        let isConnected = self[.consensus].usable != nil
        guard isConnected != self.isConnected else { return }
        self.isConnected = isConnected
        if isConnected {
            self.mayHint = true
            self.hasSaidGoodbye = false
        }
        self.core.logger.info(
            isConnected ? "Peer connected" : "Peer disconnected",
            metadata: ["peer.node": "\(self.node)"]
        )
        self.core.handler.peerChanged(self.node, isConnected: isConnected)
        if !isConnected, self.isPortRefused { self.portRefused() }
    }

    /// Whether it has no usable connection.
    var isGone: Bool { !self.connections.contains { $0.isReady } }

    /// The peer was reached at its address.
    func portAnswered() { self.isPortRefused = false }

    /// Handles a refused connection. That indicates a crash only if the peer was connected and did not say goodbye.
    func portRefused() {
        // The connection that the peer dialled may end a moment later than ours.
        self.isPortRefused = true
        guard self.mayHint, !self.isConnected else { return }
        self.mayHint = false
        guard !self.hasSaidGoodbye else { return }
        self.core.logger.notice("Peer's process is gone", metadata: ["peer.node": "\(self.node)"])
        self.core.handler.peerRefused(self.node)
    }

    var connections: [Connection] {
        self.lanes.flatMap { [$0.outgoing, $0.incoming] }.compactMap { $0 }
    }

    /// - Parameter correction: see `TransportConfiguration.date`.
    func status(correction: Int64) -> TransportPeerStatus {
        TransportPeerStatus(
            node: self.node,
            address: self.address,
            connectedStreams: Set(self.lanes.filter { $0.usable != nil }.map(\.stream)),
            roundTripMicroseconds: self.clock.best?.roundTrip,
            clockOffsetMicroseconds: self.clock.best.map { $0.offset &- correction * 1_000 },
            clock: self.clock.best.map { PeerClock(steadyOffsetMicroseconds: $0.offset, report: self.clockReport) },
            lastRefusal: self.lastRefusal,
            sentBytes: self.connections.reduce(self.closedSentBytes) { $0 &+ $1.sentBytes },
            receivedBytes: self.connections.reduce(self.closedReceivedBytes) { $0 &+ $1.receivedBytes },
            droppedMessages: UInt64(self.gauge.droppedCount),
            isPortRefused: self.isPortRefused && !self.isConnected,
            hasSaidGoodbye: self.hasSaidGoodbye
        )
    }
}
