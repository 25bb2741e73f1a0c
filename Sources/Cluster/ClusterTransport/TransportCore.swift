import Basics
import Networking
import RaftCore
import Synchronization
import System

/// The state of a node's transport. Used only on the loop's thread, and before the loop starts.
final class TransportCore {
    let loop: TransportLoop
    let configuration: TransportConfiguration
    /// As of the start. `currentIdentity` has the feature level that is now required of peers.
    let identity: Identity
    let handler: any TransportHandler
    let logger: Logger
    /// The queue sizes of each peer, shared with the sending threads.
    let gauges: GaugeTable
    let wallClock: @Sendable () -> Int64
    var context: TLSContext
    /// Where small pieces are gathered. Used within one call only.
    let recordSpace = UnsafeMutableRawBufferPointer.allocate(byteCount: Outbox.recordBytes, alignment: 16)

    private(set) var peers: [NodeID: Peer] = [:]
    /// All connections that are not closed.
    var connections: [UInt64: Connection] = [:]
    private var lastSerial: UInt64 = 0
    /// Accepted connections whose peer is not known yet, oldest first.
    private var strangers: [Connection] = []
    private var arrived: [RaftMessage] = []
    private let listener: Listener
    private(set) var isStopping = false
    /// The peer's reason for isolating this node; nil unless it is isolated.
    var exclusion: String?
    private var whenStopped: [@Sendable () -> Void] = []
    private let stopTimer: TransportTimer
    private var refusals = RefusalLog()
    let requests: RequestTable
    let fetchTimer: TransportTimer
    var fetches: [UInt64: BulkFetching] = [:]
    var sendingCount = 0

    var limits: TransportLimits { self.configuration.limits }
    /// The identity to send in hellos, and to check those of peers against.
    var currentIdentity: Identity { self.configuration.identity }

    init(
        loop: TransportLoop,
        listener: Listener,
        configuration: TransportConfiguration,
        handler: any TransportHandler,
        logger: Logger,
        context: TLSContext,
        gauges: GaugeTable,
        wallClock: @escaping @Sendable () -> Int64
    ) {
        self.loop = loop
        self.listener = listener
        self.configuration = configuration
        self.identity = configuration.identity
        self.handler = handler
        self.logger = logger
        self.context = context
        self.gauges = gauges
        self.wallClock = wallClock
        self.stopTimer = TransportTimer(loop)
        self.requests = RequestTable(loop)
        self.fetchTimer = TransportTimer(loop)
    }

    deinit { self.recordSpace.deallocate() }

    /// Whether connections may be made.
    var mayConnect: Bool { !self.isStopping && self.exclusion == nil }

    func nextSerial() -> UInt64 {
        self.lastSerial += 1
        return self.lastSerial
    }

    // MARK: Listening

    func startAccepting() {
        let core = LoopBound(self, on: self.loop.events)
        self.listener.start(limit: .max, on: [core.loop]) { core.value.accept($0) }
    }

    private func accept(_ socket: ByteStream) {
        guard self.mayConnect else { return socket.abort() }
        let connection = Connection(self, role: .accepted)
        connection.accept(socket)
        self.strangers.append(connection)
        if self.strangers.count > self.limits.unauthenticatedConnections {
            let limit = self.limits.unauthenticatedConnections
            self.strangers[0].refuse(Refusal(.tooMany, "More than \(limit) connections have not said hello"))
        }
    }

    // MARK: Peers

    func setPeers(_ addresses: [NodeID: PeerAddress]) {
        guard !self.isStopping else { return }
        for (node, address) in addresses where node != self.identity.node { self.peer(node).setAddress(address) }
        for (node, peer) in self.peers where addresses[node] == nil { peer.setAddress(nil) }
    }

    /// The peer with this identifier, made if there is none yet.
    func peer(_ node: NodeID) -> Peer {
        if let peer = self.peers[node] { return peer }
        let peer = Peer(self, node: node)
        self.peers[node] = peer
        self.gauges.add(peer.gauge, for: node)
        return peer
    }

    /// - Throws: `duplicateNode` when the node showed another data folder before.
    func checkDirectory(_ directory: String, of node: NodeID) throws(Refusal) {
        let peer = self.peer(node)
        if let known = self.configuration.directories?.directory(of: node) ?? peer.directoryID, known != directory {
            // Shorten the id: the refused node reads this too, and could impersonate the other with the whole id.
            throw Refusal(
                .duplicateNode,
                "Node \(node) now has the data folder \(Identity.shown(directory)) instead of "
                    + "\(Identity.shown(known, limit: 8))...: it was reformatted, or two nodes have the same "
                    + "identifier. A node that lost its disk must not return under its old identifier. Run 'thalweg "
                    + "cluster remove \(node)', then add it as a new node with 'thalweg cluster join'"
            )
        }
        peer.directoryID = directory
    }

    /// Records the folders of the connected peers, some of which may have just become members.
    func rememberDirectories() {
        guard let directories = self.configuration.directories else { return }
        for peer in self.peers.values where !peer.isGone {
            if let directory = peer.directoryID { directories.remember(directory, of: peer.node) }
        }
    }

    func becameReady(_ connection: Connection, stream: StreamKind) {
        guard let node = connection.peer else { return }
        self.strangers.removeAll { $0 === connection }
        let peer = self.peer(node)
        let lane = peer[stream]
        peer.lastRefusal = nil
        self.configuration.directories?.remember(connection.directoryID, of: node)
        if connection.role == .accepted {
            let old = lane.incoming
            lane.incoming = connection
            // The peer has restarted, or its old connection died unnoticed.
            old?.closeAfterFlush(.local)
            lane.retrySoon()
        } else {
            lane.outgoingReady()
        }
        peer.update()
        self.logger.debug(
            connection.role == .accepted ? "Stream accepted" : "Stream dialled",
            metadata: ["peer.node": "\(node)", "peer.stream": "\(stream)"]
        )
    }

    func saidGoodbye(_ node: NodeID) { self.peer(node).hasSaidGoodbye = true }

    /// Cleans up after a connection that carries no new frames.
    func leftUse(_ connection: Connection, end: ConnectionEnd) {
        self.strangers.removeAll { $0 === connection }
        self.logEnd(connection, end)
        for request in connection.incomingRequests.values { request.cancel() }
        connection.incomingRequests = [:]
        for sending in connection.sendings.values { sending.cancel() }
        connection.sendings = [:]
        self.fail(requestsOn: connection)
        self.fail(fetchesOn: connection)
        var node = connection.peer
        if case .dialed(let wanted, let stream) = connection.role {
            node = wanted
            if case .refused(let refusal) = end { self.peers[wanted]?.lastRefusal = refusal.text }
            self.peers[wanted]?[stream].outgoingEnded(connection, end)
        } else if let node, let stream = connection.stream, let lane = self.peers[node]?[stream] {
            if lane.incoming === connection { lane.incoming = nil }
        }
        if let node, let peer = self.peers[node] {
            self.probeLost(connection, of: peer)
            if self.configuration.directories != nil, peer.isGone { peer.directoryID = nil }
        }
        if let node, connection.readySince != 0, let peer = self.peers[node] {
            peer.closedSentBytes &+= connection.sentBytes
            peer.closedReceivedBytes &+= connection.receivedBytes
            peer.update()
            // Messages in flight may be lost, so Raft must not wait for their responses.
            if connection.stream == .consensus, !self.isStopping { self.handler.unreachable(node) }
        }
    }

    /// The connection is being closed.
    func closed(_ connection: Connection) {
        let rest = connection.outbox.removeAll()
        let messages = rest.count { $0.gauge != nil }
        if messages > 0, let node = connection.peer {
            self.peers[node]?.gauge.drop(messages)
            self.handler.unreachable(node)
        }
        self.connections[connection.serial] = nil
        if self.isStopping, self.connections.isEmpty { self.finishStopping() }
    }

    private func logEnd(_ connection: Connection, _ end: ConnectionEnd) {
        var metadata: Logger.Metadata = [:]
        if let node = connection.peer { metadata["peer.node"] = "\(node)" }
        if case .dialed(let node, let stream) = connection.role {
            metadata["peer.node"] = "\(node)"
            metadata["peer.stream"] = "\(stream)"
        }
        metadata["peer.address"] = "\(connection.remoteAddress)"
        guard case .refused(let refusal) = end else {
            if case .failed(let text) = end, connection.readySince != 0 {
                metadata["reason"] = "\(text)"
                self.logger.info("Connection lost", metadata: metadata)
            }
            return
        }
        let who = connection.peer.map { "node \($0)" } ?? connection.remoteAddress
        let times = self.refusals.note(refusal.code, of: who, at: self.loop.milliseconds)
        guard times > 0 else { return }
        metadata["reason"] = "\(refusal.text)"
        metadata["refusal.code"] = "\(refusal.code)"
        if times > 1 { metadata["refusal.times"] = "\(times)" }
        if refusal.code == .duplicateNode || refusal.code == .duplicateProcess {
            self.logger.error("Connection refused", metadata: metadata)
        } else {
            self.logger.warning("Connection refused", metadata: metadata)
        }
    }

    // MARK: Frames

    func handle(_ envelope: WireEnvelope, _ attachments: [[UInt8]], on connection: Connection) throws(Refusal) {
        guard let node = connection.peer, let stream = connection.stream else { return }
        switch (envelope.body, stream) {
        case (.raft(let message), .consensus):
            self.receive(message, attachments, from: node)
        case (.ping(let ping), _):
            var pong = WirePong()
            pong.sent = ping.sent
            pong.wallClockOfPing = ping.wallClock
            let (correction, report) = self.configuration.date()
            pong.wallClock = self.wallClock() + correction * 1_000
            pong.clockStep = report.stepMilliseconds
            pong.isClockConfirmed = report.isConfirmed
            pong.hasClockGap = report.hasGap
            connection.enqueue(.pong(pong))
            // That one may wait behind entries, which would distort the comparison of clocks.
            if stream == .consensus, let other = self.peer(node)[stream].usable, other !== connection {
                other.enqueue(.pong(pong))
                self.touch(other)
            }
        case (.pong(let pong), _):
            let now = TransportLoop.nanoseconds
            guard pong.sent <= now else { return }
            self.answered(pong, on: connection, from: self.peer(node))
            guard stream == .consensus else { return }
            self.peer(node).clock.add(
                roundTrip: Int64((now - pong.sent) / 1_000),
                sentAt: pong.wallClockOfPing,
                peerAt: pong.wallClock
            )
            self.peer(node).clockReport = ClockReport(
                stepMilliseconds: pong.clockStep,
                isConfirmed: pong.isClockConfirmed,
                hasGap: pong.hasClockGap
            )
            self.logger.trace("Clock compared", metadata: ["peer.node": "\(node)"])
        case (.goodbye, _):
            self.saidGoodbye(node)
            connection.closeAfterFlush(.goodbye)
        case (.refusal(let refusal), _):
            throw self.refused(by: node, refusal)
        case (.request, .requests), (.cancel, .requests), (.answer, .requests):
            try self.handleRequest(envelope, attachments, on: connection, from: node)
        case (.fetch, .bulk), (.credit, .bulk), (.piece, .bulk), (.fetchFailure, .bulk):
            try self.handleBulk(envelope, attachments, on: connection, from: node)
        default:
            // A newer peer may know more than we do; it finds out by the missing answer.
            self.logger.error(
                "Frame of unknown kind dropped",
                metadata: ["peer.node": "\(node)", "peer.stream": "\(stream)"]
            )
        }
    }

    private func receive(_ wire: WireRaft, _ attachments: [[UInt8]], from node: NodeID) {
        do throws(UnknownMessage) {
            let message = try RaftMessage(wire, attachments: attachments)
            guard message.from == node, message.to == self.identity.node else {
                throw UnknownMessage(
                    text: "Expected a message from \(node) to \(self.identity.node), "
                        + "but got one from \(message.from) to \(message.to)"
                )
            }
            self.arrived.append(message)
        } catch {
            self.logger.error(
                "Consensus message dropped",
                metadata: ["peer.node": "\(node)", "reason": "\(error.text)"]
            )
        }
    }

    /// Delivers the messages of one read.
    func deliver() {
        guard !self.arrived.isEmpty else { return }
        let messages = self.arrived
        self.arrived.removeAll(keepingCapacity: messages.count <= 1_024)
        self.handler.received(messages)
    }

    // MARK: Sending

    /// Queues consensus frames; their space was reserved in the peers' gauges.
    func send(_ frames: [(node: NodeID, frame: OutgoingFrame)], dropped: Set<NodeID>) {
        var unreachable = dropped
        for (node, frame) in frames {
            guard let connection = self.peers[node]?[.consensus].usable(for: frame) else {
                frame.gauge?.release(frame.byteCount)
                frame.gauge?.drop(1)
                unreachable.insert(node)
                continue
            }
            connection.enqueue(frame)
            self.touch(connection)
        }
        for node in unreachable.sorted() { self.handler.unreachable(node) }
    }

    /// Schedules a flush of the connection at the end of this loop iteration.
    func touch(_ connection: Connection) {
        guard !connection.isTouched else { return }
        connection.isTouched = true
        self.loop.events.later { connection.flush() }
    }

    // MARK: Stopping

    /// Says goodbye to everybody and closes everything; then calls back.
    func stop(_ done: @escaping @Sendable () -> Void) {
        self.whenStopped.append(done)
        guard !self.isStopping else {
            if self.connections.isEmpty { self.finishStopping() }
            return
        }
        for connection in self.connections.values where connection.isReady {
            connection.enqueue(.goodbye(WireGoodbye()))
        }
        self.beginStopping()
        self.stopTimer.start(after: self.limits.goodbyeMilliseconds) { [unowned self] in self.abort() }
        for connection in self.connections.values {
            if connection.isReady { connection.closeAfterFlush(.local) }
            if connection.readySince == 0 { connection.close(.local) }
        }
        if self.connections.isEmpty { self.finishStopping() }
    }

    /// Closes everything as a crash would.
    func abort() {
        if !self.isStopping { self.beginStopping() }
        for connection in Array(self.connections.values) { connection.close(.local) }
        if self.connections.isEmpty { self.finishStopping() }
    }

    private func beginStopping() {
        self.isStopping = true
        self.listener.stop()
        for peer in self.peers.values { for lane in peer.lanes { lane.close() } }
        self.failAllRequests()
        self.failAllFetches()
    }

    private func finishStopping() {
        self.stopTimer.close()
        self.requests.close()
        self.fetchTimer.close()
        self.loop.close()
        let callbacks = self.whenStopped
        self.whenStopped = []
        for callback in callbacks { callback() }
    }
}
