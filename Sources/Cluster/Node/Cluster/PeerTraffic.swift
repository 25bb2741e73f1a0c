import Basics
import ClusterTransport
import RaftCore
import ReplicaCore
import Synchronization
import System

/// Dispatches messages and events from the transport to the node's parts.
final class PeerTraffic: TransportHandler {
    private let link: ClusterLink
    private let groups: NodeGroups
    private let requests: PeerRequests
    private let snapshots: SnapshotExchange
    private let services: [any NodeService]
    private let blame: CrashTracker
    private let right: LeadershipGate
    private let clock: NodeClock
    private let logger: Logger

    init(
        link: ClusterLink,
        groups: NodeGroups,
        requests: PeerRequests,
        snapshots: SnapshotExchange,
        services: [any NodeService],
        blame: CrashTracker,
        right: LeadershipGate,
        clock: NodeClock,
        logger: Logger
    ) {
        self.link = link
        self.groups = groups
        self.requests = requests
        self.snapshots = snapshots
        self.services = services
        self.blame = blame
        self.right = right
        self.clock = clock
        self.logger = logger
    }

    func received(_ messages: [RaftMessage]) {
        guard link.conflict.oldCopy == nil else { return }
        let now = clock.now
        var inputs: [(mailbox: GroupMailbox, input: ReplicaInput)] = []
        for message in messages {
            groups[message.group]?.signs.note(message, at: now)
            if case .snapshot = message.body {
                // The replica gets the message only after the files are fetched.
                snapshots.offered(message)
            } else if let runner = groups[message.group] {
                inputs.append((runner.mailbox, .received(message)))
            }
        }
        GroupMailbox.post(inputs)
    }

    func handle(_ request: IncomingRequest) {
        if link.conflict.oldCopy == nil { requests.handle(request) } else { requests.handleWithoutChange(request) }
    }

    func peerRefused(_ peer: NodeID) {
        logger.notice("a node's process is gone", metadata: ["node": "\(peer)"])
        requests.reports.died(peer)
        let news = groups.hosted.map { runner in
            (mailbox: runner.mailbox, input: ReplicaInput.peerDied(peer, random: .random(in: 0 ... .max)))
        }
        GroupMailbox.post(news)
    }

    func peerChanged(_ peer: NodeID, isConnected: Bool) {
        link.note(peer, isConnected: isConnected)
        if isConnected {
            Task { await blame.exchange(with: peer, over: link) }
            if link.conflict.accepted(by: peer) {
                logger.notice("this node is accepted again", metadata: ["node": "\(peer)"])
                right.set(.identity, isRaised: false)
            }
        } else {
            requests.reports.presence?.disconnected(peer)
        }
        logger.notice(
            isConnected ? "connected with a node" : "lost the connection with a node",
            metadata: ["node": "\(peer)"]
        )
    }

    func unreachable(_ peer: NodeID) {
        guard requests.reports.presence?.noteLoss(to: peer) ?? true else { return }
        // A sleeping group has no messages in flight.
        for runner in groups.hosted where !runner.view.withLock({ $0.isAsleep }) { runner.post(.unreachable(peer)) }
    }

    func identityRefused(by peer: NodeID, reason: String, isFinal: Bool) {
        guard link.conflict.refused(by: peer, reason: reason, isFinal: isFinal) else { return }
        logger.critical(
            "another node or process has this node's identity; this one serves nothing",
            metadata: ["node": "\(peer)", "reason": "\(reason)"]
        )
        stopServing()
    }

    /// Called when a peer shows that a standby site has taken over.
    ///
    /// - Returns: whether this node has not heard of that before.
    func superseded(by peer: NodeID) -> Bool {
        guard link.conflict.supersede() else { return false }
        logger.critical("another site has taken over; this node serves nothing", metadata: ["node": "\(peer)"])
        stopServing()
        return true
    }

    func stopServing() {
        right.set(.identity, isRaised: true)
        for runner in groups.all { runner.requests.notify(.conflict(link.conflict.reason)) }
    }

    func serve(_ request: BulkRequest) -> BulkAnswer {
        for service in services { if let answer = service.serve(request) { return answer } }
        return snapshots.serve(request)
    }

    func served(partOf request: BulkRequest) { snapshots.served(partOf: request) }
}
