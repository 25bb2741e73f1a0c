import Basics
import RaftCore
import System

/// Decides between two processes with one identity. The one that is already connected wins, unless it no longer
/// responds. Its state belongs to the loop's thread.
final class ProcessProbe {
    /// In nanoseconds of the monotonic clock. Only pings sent since then prove that the older process is alive.
    let started: UInt64
    let timer: TransportTimer
    /// Connections of younger processes, in the order of their hellos.
    var held: [Connection] = []

    init(_ loop: TransportLoop) {
        self.started = TransportLoop.nanoseconds
        self.timer = TransportTimer(loop)
    }
}

extension TransportCore {
    /// Admits a connection with a valid hello, unless another process with its identity is connected. It is then held
    /// until that process responds or times out: a copied data folder must not replace its original, but a node whose
    /// host lost power must be able to return at once.
    func admit(_ connection: Connection) {
        guard let node = connection.peer else { return }
        let peer = self.peer(node)
        let rivals = Self.rivals(of: connection, at: peer)
        guard !rivals.isEmpty else { return connection.welcome() }
        connection.hold()
        if let probe = peer.probe { return probe.held.append(connection) }
        let probe = ProcessProbe(self.loop)
        probe.held = [connection]
        peer.probe = probe
        for rival in rivals {
            rival.enqueuePing()
            self.touch(rival)
        }
        probe.timer.start(after: self.limits.probeMilliseconds) { [unowned self, unowned peer] in
            self.silenceEnds(probe, of: peer)
        }
    }

    private static func rivals(of connection: Connection, at peer: Peer) -> [Connection] {
        peer.connections.filter { $0.isReady && $0.processID != connection.processID }
    }

    /// The older process has answered a ping.
    func answered(_ pong: WirePong, on connection: Connection, from peer: Peer) {
        guard let probe = peer.probe, pong.sent >= probe.started else { return }
        peer.probe = nil
        probe.timer.close()
        for newcomer in probe.held {
            newcomer.refuse(
                Refusal(
                    .duplicateProcess,
                    "Two processes have the identity of node \(peer.node), so a data folder was copied. One is "
                        + "connected from \(connection.remoteAddress) and alive. Stop the process at "
                        + "\(newcomer.remoteAddress) and delete its copy: every node needs an identity of its own"
                )
            )
        }
    }

    /// The older process did not respond, so it counts as gone even if its connections are open.
    private func silenceEnds(_ probe: ProcessProbe, of peer: Peer) {
        guard peer.probe === probe else { return }
        self.logger.notice(
            "A peer's process does not answer; a younger one takes its place",
            metadata: ["peer.node": "\(peer.node)"]
        )
        let rivals = probe.held.flatMap { Self.rivals(of: $0, at: peer) }
        peer.probe = nil
        probe.timer.close()
        let limit = self.limits.probeMilliseconds
        for rival in rivals {
            rival.close(
                .failed("The peer did not respond within \(limit) ms after another process with its identity connected")
            )
        }
        for connection in probe.held { self.release(connection) }
    }

    /// Handles the loss of a connection involved in a probe.
    func probeLost(_ connection: Connection, of peer: Peer) {
        guard let probe = peer.probe else { return }
        probe.held.removeAll { $0 === connection }
        let hasRivals = probe.held.contains { !Self.rivals(of: $0, at: peer).isEmpty }
        guard !hasRivals || self.isStopping else { return }
        peer.probe = nil
        probe.timer.close()
        guard !self.isStopping else { return }
        for connection in probe.held { self.release(connection) }
    }

    private func release(_ connection: Connection) {
        guard connection.phase == .held else { return }
        // Admit it again, since an earlier held process may just have taken the place.
        self.admit(connection)
    }

    // MARK: Being refused

    /// Handles a peer's refusal of this node.
    func refused(by node: NodeID, _ refusal: WireRefusal) -> Refusal {
        let reason = Identity.shown(refusal.reason, limit: Identity.longestReason)
        switch Refusal.Code(rawValue: refusal.code) {
        case .duplicateProcess: self.exclude(reason, by: node)
        case .duplicateNode: self.handler.identityRefused(by: node, reason: reason, isFinal: false)
        default: break
        }
        return Refusal(.refusedByPeer, "The peer refused: \(reason)")
    }

    /// Isolates this process because another has its identity. That lasts even after the other stops, since this one's
    /// data may be an old copy.
    private func exclude(_ reason: String, by node: NodeID) {
        guard self.exclusion == nil else { return }
        self.exclusion = reason
        self.logger.critical(
            "Another process with this node's identity is connected: this one is cut off until it is started again",
            metadata: ["peer.node": "\(node)", "reason": "\(reason)"]
        )
        self.handler.identityRefused(by: node, reason: reason, isFinal: true)
        // Later, since a connection is being read now.
        self.loop.post { $0.cutOff() }
    }

    private func cutOff() {
        guard !self.isStopping else { return }
        for peer in self.peers.values { for lane in peer.lanes { lane.hangUp() } }
        for connection in Array(self.connections.values) { connection.closeAfterFlush(.local) }
    }
}
