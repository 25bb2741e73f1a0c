import Basics

/// The recent gaps between a peer's heartbeats, and how long a silence they justify (`docs/internals/raft.md`).
struct ArrivalWindow: Sendable {
    static let longestPatience: Int64 = 5_000
    /// Phi accrual: a normally distributed gap exceeds its mean by so many deviations once in 10^8, which is phi = 8.
    private static let deviations = 5.61
    private static let leastDeviation = 20.0
    /// Pauses that occur on healthy machines, in milliseconds: two TCP retransmissions, a busy core.
    private static let acceptablePause = 1_000.0
    private static let size = 100

    private var gaps: [Double] = []
    /// In milliseconds.
    private(set) var patience: Int64 = 1_500

    mutating func note(gap: Int64) {
        gaps.append(Double(gap))
        if gaps.count > Self.size { gaps.removeFirst() }
        var (sum, squares) = (0.0, 0.0)
        for gap in gaps {
            sum += gap
            squares += gap * gap
        }
        let mean = sum / Double(gaps.count)
        let deviation = max(Self.leastDeviation, max(0, squares / Double(gaps.count) - mean * mean).squareRoot())
        patience = min(Self.longestPatience, Int64(Self.acceptablePause + mean + Self.deviations * deviation))
    }
}

/// Decides which other nodes are up, from their heartbeats and their reports about each other.
///
/// Times are milliseconds in which this node was running, so a node that was paused itself does not suspect the others.
struct FailureDetector: Sendable {
    /// How long a node that was never heard may take to start.
    private static let startPatience: Int64 = 60_000

    private struct Peer {
        let knownSince: Int64
        var lastSign: Int64?
        var last: (heartbeat: Heartbeat, time: Int64)?
        var window = ArrivalWindow()
        var link = NodeFacts.Link()
        /// Other nodes report that it announced its stop before this node started.
        var isSaidToBeStopped = false
        var liveness = Liveness.unknown
    }

    private var peers: [NodeID: Peer] = [:]

    /// Heartbeats from non-members are ignored.
    mutating func receive(_ heartbeat: Heartbeat, from node: NodeID, now: Int64) {
        guard var peer = peers[node] else { return }
        // An outage says nothing about the usual gaps.
        if let last = peer.last, now - last.time <= ArrivalWindow.longestPatience {
            peer.window.note(gap: now - last.time)
        }
        peer.last = (heartbeat, now)
        peer.lastSign = now
        peers[node] = peer
        for report in heartbeat.peers where report.liveness != .unknown && peers[report.node]?.lastSign == nil {
            peers[report.node]?.isSaidToBeStopped = report.liveness == .stopped
        }
    }

    mutating func observe(_ others: [NodeID], links: [NodeID: NodeFacts.Link], now: Int64) {
        peers = peers.filter { others.contains($0.key) }
        for node in others {
            var peer = peers[node] ?? Peer(knownSince: now)
            if let link = links[node] {
                if link.receivedBytes > peer.link.receivedBytes { peer.lastSign = now }
                peer.link = link
            }
            peer.liveness = Self.judge(peer, now: now)
            if peer.liveness == .stopped || peer.liveness == .crashed { peer.last = nil }
            peers[node] = peer
        }
    }

    private static func judge(_ peer: Peer, now: Int64) -> Liveness {
        if peer.link.hasSaidGoodbye { return .stopped }
        guard let lastSign = peer.lastSign else {
            if peer.isSaidToBeStopped { return .stopped }
            if now - peer.knownSince < startPatience { return .unknown }
            return peer.link.isRefused ? .crashed : .silent
        }
        if peer.link.isRefused { return .crashed }
        return now - lastSign > peer.window.patience ? .silent : .up
    }

    /// What this node sees by itself, by node.
    var reports: [PeerReport] {
        peers.sorted { $0.key < $1.key }.map { node, peer in
            let roundTrip = peer.liveness == .up ? peer.link.roundTripMicroseconds : nil
            return PeerReport(node: node, liveness: peer.liveness, roundTripMicroseconds: roundTrip)
        }
    }

    /// The node's last heartbeat, if it is recent enough.
    func heartbeat(of node: NodeID, now: Int64) -> Heartbeat? {
        guard let peer = peers[node], peer.liveness == .up, let last = peer.last else { return nil }
        return now - last.time <= ArrivalWindow.longestPatience ? last.heartbeat : nil
    }

    /// A node is down only if no reachable node hears it.
    func verdict(on node: NodeID, now: Int64) -> Liveness {
        let own = peers[node]?.liveness ?? .unknown
        guard own.isDown else { return own }
        let others = peers.keys.compactMap { heartbeat(of: $0, now: now)?.liveness(of: node) }
        if others.contains(.up) { return .unreachable }
        return others.contains(.stopped) ? .stopped : own
    }
}
